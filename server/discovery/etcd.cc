// The JSON gateway of etcd's API v3. Keys and values are in base64, and numbers are texts.
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/status_macros.h"
#include "server/discovery/registry.h"
#include "server/discovery/reply.h"

namespace warren::server {
namespace {

std::string EtcdValueOf(const boost::json::value& pair) {
  std::string value;
  return absl::Base64Unescape(TextAt(pair, "/value"), &value) ? value : "";
}

class Etcd final : public Registry {
 public:
  Etcd(EtcdSettings settings, Self self, SendFn send)
      : settings_(std::move(settings)), self_(std::move(self)), send_(std::move(send)) {
    if (settings_.endpoints.empty()) {
      settings_.endpoints.push_back(
          net::Endpoint{.address = settings_.host, .port = settings_.port}.ToText());
    }
  }

  absl::Status Register(absl::Duration ttl) override {
    const int64_t seconds = absl::ToInt64Seconds(ttl);
    WARREN_ASSIGN_OR_RETURN(const auto granted, Call("/v3/lease/grant", {{"TTL", seconds}}));
    lease_ = TextAt(granted, "/ID");
    const boost::json::object entry{
        {"node", self_.name}, {"address", self_.address}, {"lease_id", lease_}, {"ttl", seconds}};
    return Call("/v3/kv/put", {{"key", OwnKey()},
                               {"value", absl::Base64Escape(boost::json::serialize(entry))},
                               {"lease", lease_}})
        .status();
  }

  absl::StatusOr<bool> Renew() override {
    WARREN_ASSIGN_OR_RETURN(const auto reply, Call("/v3/lease/keepalive", {{"ID", lease_}}));
    const std::string ttl = TextAt(reply, "/result/TTL");
    if (ttl.empty() || ttl == "0") return false;
    // An operator, or another process with this node's name, may have deleted the key.
    WARREN_ASSIGN_OR_RETURN(const auto found, Call("/v3/kv/range", {{"key", OwnKey()}}));
    return !ArrayAt(found, "/kvs").empty();
  }

  absl::Status Deregister() override {
    return lease_.empty() ? absl::OkStatus() : Call("/v3/lease/revoke", {{"ID", lease_}}).status();
  }

  absl::StatusOr<std::vector<std::string>> List() override {
    // '0' follows '/'.
    WARREN_ASSIGN_OR_RETURN(
        const auto reply,
        Call("/v3/kv/range", {{"key", absl::Base64Escape(Key("discovery", "nodes/"))},
                              {"range_end", absl::Base64Escape(Key("discovery", "nodes0"))}}));
    std::vector<std::string> addresses;
    for (const boost::json::value& pair : ArrayAt(reply, "/kvs")) {
      addresses.push_back(TextAt(ParseOrNull(EtcdValueOf(pair)), "/address"));
    }
    return addresses;
  }

  absl::StatusOr<std::optional<std::string>> ReadLock() override {
    WARREN_ASSIGN_OR_RETURN(const auto reply,
                            Call("/v3/kv/range", {{"key", absl::Base64Escape(LockKey())}}));
    const boost::json::array& pairs = ArrayAt(reply, "/kvs");
    return pairs.empty() ? std::nullopt : std::optional(EtcdValueOf(pairs.front()));
  }

  absl::Status CreateLock(const std::string& holder) override {
    const std::string key = absl::Base64Escape(LockKey());
    boost::json::object put;
    put["request_put"] = boost::json::object{{"key", key}, {"value", absl::Base64Escape(holder)}};
    boost::json::object request;
    request["compare"].emplace_array().emplace_back(boost::json::object{
        {"key", key}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", "0"}});
    request["success"].emplace_array().emplace_back(std::move(put));
    return Call("/v3/kv/txn", request).status();
  }

  std::string Describe() const override {
    return "etcd at " + absl::StrJoin(settings_.endpoints, ", ");
  }
  std::string LockKey() const override { return Key("locks", "warren_cluster"); }

 private:
  std::string Key(const char* folder, const std::string& name) const {
    return absl::StrCat("/rabbitmq/", folder, "/", settings_.key_prefix, "/clusters/",
                        settings_.cluster_name, "/", name);
  }

  std::string OwnKey() const { return absl::Base64Escape(Key("discovery", "nodes/" + self_.name)); }

  // Tries each endpoint once, beginning with the one that has answered last. A token that has
  // expired gets one more attempt. The error has the reasons of all attempts.
  absl::StatusOr<boost::json::value> Call(const char* path, const boost::json::object& request) {
    size_t attempts = settings_.endpoints.size() + (token_.empty() ? 0 : 1);
    std::vector<std::string> reasons;
    while (true) {
      absl::StatusOr<boost::json::value> reply = LogInAndPost(path, request);
      if (reply.ok()) return reply;
      token_ = base::Secret();
      endpoint_ = (endpoint_ + 1) % settings_.endpoints.size();
      reasons.emplace_back(reply.status().message());
      if (--attempts == 0) return absl::Status(reply.status().code(), absl::StrJoin(reasons, "; "));
    }
  }

  absl::StatusOr<boost::json::value> LogInAndPost(const char* path,
                                                  const boost::json::object& request) {
    if (!settings_.user.empty() && token_.empty()) {
      WARREN_ASSIGN_OR_RETURN(const auto reply, Post("/v3/auth/authenticate",
                                                     {{"name", settings_.user},
                                                      {"password", settings_.password.Reveal()}}));
      token_ = base::Secret(TextAt(reply, "/token"));
    }
    return Post(path, request);
  }

  absl::StatusOr<boost::json::value> Post(const char* path,
                                          const boost::json::object& request) const {
    net::HttpCall call{.method = "POST",
                       .url = absl::StrCat(settings_.tls ? "https://" : "http://",
                                           settings_.endpoints[endpoint_], path),
                       .fields = {{"Content-Type", "application/json"}},
                       .body = boost::json::serialize(request),
                       .tls = settings_.tls.value_or(net::ClientTls())};
    if (!token_.empty()) call.fields.emplace_back("Authorization", token_.Reveal());
    WARREN_ASSIGN_OR_RETURN(const net::HttpReply reply, send_(std::move(call)));
    boost::json::value body = ParseOrNull(reply.body);
    const boost::json::object* const fields = body.if_object();
    if (reply.status == 200 && fields != nullptr &&
        (fields->contains("header") || fields->contains("result"))) {
      return body;
    }
    return UnexpectedReply(path, reply, token_.empty() ? settings_.password : token_);
  }

  EtcdSettings settings_;
  const Self self_;
  const SendFn send_;
  size_t endpoint_ = 0;
  base::Secret token_;
  std::string lease_;
};

}  // namespace

std::unique_ptr<Registry> MakeEtcd(EtcdSettings settings, Registry::Self self,
                                   Registry::SendFn send) {
  return std::make_unique<Etcd>(std::move(settings), std::move(self), std::move(send));
}

}  // namespace warren::server
