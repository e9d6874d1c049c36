#include "broker/access/catalog_backend.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cluster/access/password.h"

namespace warren::broker {
namespace {

class CatalogUser final : public Principal {
 public:
  explicit CatalogUser(std::string name) : name_(std::move(name)) {}

  const std::string& name() const override { return name_; }
  std::vector<std::string> Tags(const Topology& topology) const override {
    const cluster::User* const user = topology.FindUser(name_);
    return user == nullptr ? std::vector<std::string>() : user->tags;
  }
  bool IsDeleted(const Topology& topology) const override {
    return topology.FindUser(name_) == nullptr;
  }
  Decision Decide(const AccessRequest& request, const Topology& topology,
                  cluster::AccessRules* rules) const override {
    return Allows(request, topology, rules) ? Decision::kAllowed : Decision::kRefused;
  }
  std::string Explain(const AccessRequest& request, const Topology& topology) const override {
    using Kind = AccessRequest::Kind;
    const auto rule = [&request](const char* kind, const std::string& pattern) {
      return absl::StrCat("the ", kind, " for ", std::string(cluster::RightName(request.right)),
                          " is '", pattern, "'");
    };
    const bool is_write = request.right == Right::kWrite;
    if (request.kind == Kind::kKey || request.kind == Kind::kEveryKey) {
      const auto* const topic = topology.FindTopicPermission(name_, request.vhost, request.name);
      if (topic == nullptr) return "no topic permission restricts the exchange";
      return rule("topic permission", is_write ? topic->write : topic->read);
    }
    const cluster::Permission* const permission = topology.FindPermission(name_, request.vhost);
    if (permission == nullptr) return "the user has no permissions in the virtual host";
    if (request.kind == Kind::kVhost) return "the user has permissions in the virtual host";
    if (request.right == Right::kConfigure) return rule("permission", permission->configure);
    return rule("permission", is_write ? permission->write : permission->read);
  }

 private:
  bool Allows(const AccessRequest& request, const Topology& topology,
              cluster::AccessRules* rules) const {
    using Kind = AccessRequest::Kind;
    const cluster::Asker asker{
        .user = name_, .vhost = request.vhost, .client_id = request.client_id};
    if (request.kind != Kind::kKey && request.kind != Kind::kEveryKey) {
      const cluster::Permission* const permission = topology.FindPermission(name_, request.vhost);
      if (request.kind == Kind::kVhost) return permission != nullptr;
      return rules->MayUse(permission, request.right, request.name, asker);
    }
    const cluster::TopicPermission* const topic =
        topology.FindTopicPermission(name_, request.vhost, request.name);
    if (topic == nullptr) return true;
    if (request.kind == Kind::kKey) {
      return rules->MayUseTopic(topic, request.right, request.key, asker);
    }
    const std::string& pattern = request.right == Right::kWrite ? topic->write : topic->read;
    return pattern == ".*" || pattern == "^.*" || pattern == "^.*$";
  }

  const std::string name_;
};

class CatalogBackend final : public AuthBackend {
 public:
  explicit CatalogBackend(TopologyFn topology) : topology_(std::move(topology)) {}

  void LogIn(const Credentials& credentials, const Peer&, LoginFn done) override {
    if (credentials.kind == Credentials::Kind::kToken && !credentials.is_authenticated) {
      return done({.why_not = "internal users have no tokens"});
    }
    const std::shared_ptr<const Topology> topology = topology_();
    const cluster::User* const user = topology->FindUser(credentials.user);
    const bool has_password =
        credentials.kind == Credentials::Kind::kPassword && !credentials.is_authenticated;
    if (user == nullptr) {
      if (has_password) cluster::VerifyUnknownUser(credentials.secret);
      return done({.why_not = "the user does not exist"});
    }
    if (has_password && !cluster::VerifyPassword(user->password, credentials.secret)) {
      return done({.why_not = "the password is wrong"});
    }
    done({.principal = std::make_shared<CatalogUser>(user->name)});
  }

 private:
  const TopologyFn topology_;
};

}  // namespace

std::shared_ptr<AuthBackend> MakeCatalogBackend(TopologyFn topology) {
  return std::make_shared<CatalogBackend>(std::move(topology));
}

bool IsCatalogAdministrator(const Topology& topology, std::string_view owner) {
  const Credentials stored = OwnerCredentials(owner);
  return stored.backend == kInternalBackend &&
         CatalogUser(stored.user).HasTag(topology, "administrator");
}

bool IsUnrestrictedAdministrator(const Topology& topology, std::string_view owner,
                                 const std::vector<std::string>& vhosts) {
  const auto has_all = [&](const std::string& vhost) {
    const cluster::Permission* const of = topology.FindPermission(owner, vhost);
    bool has_topics = false;
    topology.ForEachTopicPermission(owner, vhost,
                                    [&has_topics](const auto&) { has_topics = true; });
    return of != nullptr && of->configure == ".*" && of->write == ".*" && of->read == ".*" &&
           !has_topics;
  };
  return IsCatalogAdministrator(topology, owner) && std::ranges::all_of(vhosts, has_all);
}

}  // namespace warren::broker
