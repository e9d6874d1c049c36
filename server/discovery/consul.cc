// Consul's HTTP API: a service with a TTL check, and a key.
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/percent_encoding.h"
#include "server/discovery/registry.h"
#include "server/discovery/reply.h"

namespace warren::server {
namespace {

std::string ConsulSeconds(absl::Duration duration) {
  return absl::StrCat(absl::ToInt64Seconds(duration), "s");
}

std::string ConsulAddress(const std::string& host, const std::string& port) {
  const bool is_v6 = host.contains(':') && !host.starts_with('[');
  return is_v6 ? absl::StrCat("[", host, "]:", port) : absl::StrCat(host, ":", port);
}

class Consul final : public Registry {
 public:
  Consul(ConsulSettings settings, Self self, SendFn send)
      : settings_(std::move(settings)),
        self_(std::move(self)),
        send_(std::move(send)),
        server_(ConsulAddress(settings_.host, absl::StrCat(settings_.port))),
        id_(settings_.id.empty()
                ? absl::StrCat(settings_.service, ":", self_.name.substr(self_.name.find('@') + 1))
                : settings_.id) {}

  absl::Status Register(absl::Duration ttl) override {
    boost::json::object check{{"TTL", ConsulSeconds(ttl)}, {"Status", "passing"}};
    if (settings_.deregister_after) {
      check["DeregisterCriticalServiceAfter"] = ConsulSeconds(*settings_.deregister_after);
    }
    boost::json::array tags;
    if (HasClusterTag()) tags.emplace_back(settings_.cluster_name);
    for (const std::string& tag : settings_.tags) tags.emplace_back(tag);
    boost::json::object meta;
    for (const auto& [key, value] : settings_.meta) meta[key] = value;
    meta["cluster"] = settings_.cluster_name;
    meta["erlang-node-name"] = self_.name;
    meta["warren-address"] = self_.address;
    std::string address = settings_.address;
    if (settings_.has_own_address) {
      address = self_.address.substr(0, self_.address.rfind(':'));
      std::erase_if(address, [](char c) { return c == '[' || c == ']'; });
    }
    const boost::json::object service{{"ID", id_},          {"Name", settings_.service},
                                      {"Address", address}, {"Port", settings_.service_port},
                                      {"Tags", tags},       {"Meta", meta},
                                      {"Check", check}};
    return Put("/v1/agent/service/register", boost::json::serialize(service));
  }

  absl::StatusOr<bool> Renew() override {
    const std::string path = "/v1/agent/check/pass/service:" + base::EncodePercent(id_);
    WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, Call("PUT", path));
    // Older agents answer 500 for an unknown check.
    if (reply.status == 404 || reply.status == 500) return false;
    if (reply.status != 200) return UnexpectedReply(path, reply, settings_.token);
    return true;
  }

  absl::Status Deregister() override {
    return Put("/v1/agent/service/deregister/" + base::EncodePercent(id_), "");
  }

  absl::StatusOr<std::vector<std::string>> List() override {
    std::string path = "/v1/health/service/" + base::EncodePercent(settings_.service);
    if (HasClusterTag()) path += "?tag=" + base::EncodePercent(settings_.cluster_name);
    WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, Call("GET", path));
    const boost::json::value entries = ParseOrNull(reply.body);
    if (reply.status != 200 || !entries.is_array()) {
      return UnexpectedReply(path, reply, settings_.token);
    }
    std::vector<std::string> addresses;
    for (const boost::json::value& entry : entries.get_array()) {
      if (IsSeed(entry)) addresses.push_back(AddressOf(entry));
    }
    return addresses;
  }

  absl::StatusOr<std::optional<std::string>> ReadLock() override {
    const std::string path = LockPath() + "?raw&consistent";
    WARREN_ASSIGN_OR_RETURN(net::HttpReply reply, Call("GET", path));
    if (reply.status == 404) return std::optional<std::string>();
    if (reply.status != 200) return UnexpectedReply(path, reply, settings_.token);
    return std::optional(std::move(reply.body));
  }

  absl::Status CreateLock(const std::string& holder) override {
    return Put(LockPath() + "?cas=0", holder);
  }

  std::string Describe() const override { return "Consul at " + server_; }
  std::string LockKey() const override {
    return absl::StrCat(settings_.lock_prefix, "/", settings_.cluster_name, "/warren_cluster");
  }

 private:
  bool HasClusterTag() const { return settings_.cluster_name != "default"; }

  std::string LockPath() const {
    return "/v1/kv/" + base::EncodePercent(LockKey(), [](char c) {
             return c == '/' || base::IsUnreservedInUri(c);
           });
  }

  bool IsSeed(const boost::json::value& entry) const {
    for (const boost::json::value& check : ArrayAt(entry, "/Checks")) {
      const std::string status = TextAt(check, "/Status");
      if (status != "passing" && (status != "warning" || !settings_.includes_warnings)) {
        return false;
      }
    }
    const std::string cluster = TextAt(entry, "/Service/Meta/cluster");
    return cluster.empty() || cluster == settings_.cluster_name;
  }

  // A scheduler such as Nomad may have registered the node. It then has this node's port.
  std::string AddressOf(const boost::json::value& entry) const {
    std::string address = TextAt(entry, "/Service/Meta/warren-address");
    if (!address.empty()) return address;
    std::string host = TextAt(entry, "/Service/Meta/erlang-node-name");
    host.erase(0, host.find('@') + 1);
    if (host.empty()) host = TextAt(entry, "/Service/Address");
    if (host.empty()) host = TextAt(entry, "/Node/Address");
    return ConsulAddress(host, self_.address.substr(self_.address.rfind(':') + 1));
  }

  absl::StatusOr<net::HttpReply> Call(const char* method, const std::string& path,
                                      std::string body = "") const {
    net::HttpCall call{
        .method = method,
        .url = absl::StrCat(settings_.uses_tls ? "https://" : "http://", server_, path),
        .body = std::move(body),
        .tls = settings_.tls};
    if (!settings_.token.empty()) {
      call.fields.emplace_back("X-Consul-Token", settings_.token.Reveal());
    }
    return send_(std::move(call));
  }

  absl::Status Put(const std::string& path, std::string body) const {
    WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, Call("PUT", path, std::move(body)));
    return reply.status == 200 ? absl::OkStatus() : UnexpectedReply(path, reply, settings_.token);
  }

  const ConsulSettings settings_;
  const Self self_;
  const SendFn send_;
  const std::string server_;
  const std::string id_;
};

}  // namespace

std::unique_ptr<Registry> MakeConsul(ConsulSettings settings, Registry::Self self,
                                     Registry::SendFn send) {
  return std::make_unique<Consul>(std::move(settings), std::move(self), std::move(send));
}

}  // namespace warren::server
