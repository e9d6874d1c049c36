#include "auth/http/backend.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace warren::auth::http {
namespace {

using broker::AccessRequest;
using broker::Answer;

// The reason never repeats the body, because a server may repeat the password there.
Answer ReadAnswer(const absl::StatusOr<net::HttpReply>& reply, std::string* tags) {
  if (!reply.ok()) return {.is_error = true, .reason = std::string(reply.status().message())};
  if (reply->status == 403) return {.reason = "the server answered with the status 403"};
  if (reply->status != 200 && reply->status != 201) {
    return {.is_error = true,
            .reason = absl::StrCat("the server answered with the status ", reply->status)};
  }
  const std::string body = absl::AsciiStrToLower(absl::StripAsciiWhitespace(reply->body));
  const std::pair<std::string, std::string> words = absl::StrSplit(body, absl::MaxSplits(' ', 1));
  if (words.first != "allow" && words.first != "deny") {
    return {.is_error = true, .reason = "the server answered neither allow nor deny"};
  }
  *tags = words.second;
  return {.is_allowed = words.first == "allow", .reason = "the server answered " + words.first};
}

}  // namespace

class Backend::User final : public broker::Principal {
 public:
  User(std::shared_ptr<const Backend> backend, std::string name, std::vector<std::string> tags,
       std::string address)
      : backend_(std::move(backend)),
        name_(std::move(name)),
        tags_(std::move(tags)),
        address_(std::move(address)) {}

  const std::string& name() const override { return name_; }
  std::string_view backend() const override { return backend_->name(); }
  std::vector<std::string> Tags(const broker::Topology&) const override { return tags_; }
  // The server must see each key that is published.
  broker::Decision Decide(const AccessRequest& request, const broker::Topology&,
                          cluster::AccessRules*) const override {
    const bool has_no_key = request.kind == AccessRequest::Kind::kEveryKey && request.key.empty();
    return has_no_key ? broker::Decision::kRefused : broker::Decision::kPending;
  }

  void Ask(const AccessRequest& request, AnswerFn done) const override {
    using Kind = AccessRequest::Kind;
    const std::string vhost(request.vhost);
    net::HttpFields parameters = {{"username", name_}, {"vhost", vhost}};
    const bool is_topic = request.kind == Kind::kKey || request.kind == Kind::kEveryKey;
    auto url = is_topic ? &Settings::topic_url : &Settings::resource_url;
    if (request.kind == Kind::kVhost) {
      url = &Settings::vhost_url;
      parameters.emplace_back("ip", address_.empty() ? "unknown" : address_);
    } else {
      const char* const resource = request.kind == Kind::kQueue ? "queue" : "exchange";
      parameters.emplace_back("resource", is_topic ? "topic" : resource);
      parameters.emplace_back("name", request.name);
      parameters.emplace_back("permission", cluster::RightName(request.right));
    }
    parameters.emplace_back("tags", absl::StrJoin(tags_, " "));
    if (is_topic) {
      parameters.emplace_back("routing_key", request.key);
      parameters.emplace_back("variable_map.username", name_);
      parameters.emplace_back("variable_map.vhost", vhost);
    }
    if (!request.client_id.empty())
      parameters.emplace_back(is_topic ? "variable_map.client_id" : "client_id", request.client_id);
    backend_->Request(url, parameters,
                      [done = std::move(done)](Answer answer, const std::string&) mutable {
                        done(std::move(answer));
                      });
  }

 private:
  const std::shared_ptr<const Backend> backend_;
  const std::string name_;
  const std::vector<std::string> tags_;
  const std::string address_;
};

void Backend::Reload(Settings settings) {
  const std::lock_guard lock(mutex_);
  settings_ = std::move(settings);
}

void Backend::LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
                    broker::LoginFn done) {
  using Kind = broker::Credentials::Kind;
  if (credentials.user.empty()) return done({.why_not = "there is no user name"});
  net::HttpFields parameters = {{"username", credentials.user}};
  if (credentials.kind == Kind::kPassword || credentials.kind == Kind::kToken) {
    // A server could take it for the login with a certificate, which has no password.
    if (credentials.secret.empty()) return done({.why_not = "the password is empty"});
    parameters.emplace_back("password", credentials.secret.Reveal());
  }
  Request(&Settings::user_url, parameters,
          [self = shared_from_this(), name = credentials.user, address = peer.address,
           done = std::move(done)](const Answer& answer, const std::string& tags) mutable {
            if (!answer.is_allowed) {
              return done({.why_not = answer.reason, .is_error = answer.is_error});
            }
            std::vector<std::string> words = absl::StrSplit(tags, ' ', absl::SkipEmpty());
            done({.principal = std::make_shared<User>(self, name, std::move(words), address)});
          });
}

void Backend::Request(std::string Settings::*url, const net::HttpFields& parameters,
                      VerdictFn done) const {
  constexpr size_t kAnswerBytesMax = 16 << 10;
  std::unique_lock lock(mutex_);
  net::HttpCall call{.url = settings_.*url,
                     .tls = settings_.tls,
                     .connect_timeout = settings_.connect_timeout,
                     .timeout = settings_.timeout,
                     .reply_bytes_max = kAnswerBytesMax};
  const bool posts = settings_.posts;
  lock.unlock();
  if (posts) {
    call.method = "POST";
    call.fields = {{"Content-Type", "application/x-www-form-urlencoded"}};
    call.body = net::EncodeForm(parameters);
  } else {
    call.url += (call.url.contains('?') ? "&" : "?") + net::EncodeForm(parameters);
  }
  client_.Send(std::move(call),
               [done = std::move(done)](const absl::StatusOr<net::HttpReply>& reply) mutable {
                 std::string tags;
                 Answer answer = ReadAnswer(reply, &tags);
                 done(std::move(answer), tags);
               });
}

}  // namespace warren::auth::http
