#include "management/login.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"

#include "base/text/text.h"
#include "broker/events/audit.h"
#include "management/http/reply.h"
#include "management/http/url.h"

namespace warren::management {
namespace {

constexpr std::string_view kBasic = "basic ";
constexpr std::string_view kBearer = "bearer ";

bool HasToken(const net::HttpRequest& request) {
  return !ParseBearer(request.headers.Get("authorization")).empty() ||
         absl::StrContains(request.path, "/auth/oauth/");
}

std::optional<amqp::Credentials> FormOf(const net::HttpRequest& request) {
  return absl::StrContains(request.path, "/login") ? ParseLoginForm(request.body) : std::nullopt;
}

broker::Credentials PasswordCredentials(const amqp::Credentials& given) {
  return {.user = given.username, .secret = given.password, .is_for_http = true};
}

broker::Credentials TokenCredentials(std::string_view token) {
  return {.kind = broker::Credentials::Kind::kToken,
          .secret = base::Secret(std::string(token)),
          .is_for_http = true};
}

}  // namespace

bool IsBasic(std::string_view authorization) {
  return absl::StartsWithIgnoreCase(base::Text(authorization), base::Text(kBasic));
}

std::string_view ParseBearer(std::string_view authorization) {
  if (!absl::StartsWithIgnoreCase(base::Text(authorization), base::Text(kBearer))) return {};
  return authorization.substr(kBearer.size());
}

std::optional<amqp::Credentials> ParseBasic(std::string_view authorization) {
  std::string decoded;
  if (!IsBasic(authorization)) return std::nullopt;
  const std::string_view encoded = authorization.substr(kBasic.size());
  if (!absl::Base64Unescape(base::Text(encoded), &decoded)) return std::nullopt;
  const size_t colon = decoded.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return amqp::Credentials{.username = decoded.substr(0, colon),
                           .password = base::Secret(decoded.substr(colon + 1))};
}

std::optional<amqp::Credentials> ParseLoginForm(std::string_view body) {
  // Anyone can send this request. A decoded form needs up to 60 times its size.
  constexpr size_t kFormBytesMax = 4096;
  if (body.size() > kFormBytesMax) return std::nullopt;
  const Query form(body);
  return amqp::Credentials{.username = form.Get("username"),
                           .password = base::Secret(form.Get("password"))};
}

broker::Peer PeerOf(const net::HttpRequest& request) {
  const std::string_view address = request.peer_address;
  broker::Peer peer;
  peer.address = request.peer_address;
  peer.tls = request.is_tls;
  peer.is_loopback =
      address.starts_with("127.") || address == "::1" || address.starts_with("::ffff:127.");
  return peer;
}

absl::Duration LoginCheck::DelayOf(const net::HttpRequest& request) const {
  const broker::SharedState& shared = broker_.core().shared();
  const auto delay_of = [&](const std::optional<amqp::Credentials>& credentials) {
    return credentials ? shared.logins.DelayOf(request.peer_address, credentials->username,
                                               shared.clock->Now())
                       : absl::ZeroDuration();
  };
  // Refused tokens count for the user without a name.
  return std::max(
      {delay_of(ParseBasic(request.headers.Get("authorization"))), delay_of(FormOf(request)),
       delay_of(HasToken(request) ? std::optional(amqp::Credentials()) : std::nullopt)});
}

void LoginCheck::Begin(const net::HttpRequest& request, bool is_form,
                       base::Callback<void(std::optional<Caller>)> done) const {
  const std::string_view authorization = is_form ? "" : request.headers.Get("authorization");
  const std::string_view token = ParseBearer(authorization);
  const std::optional<amqp::Credentials> given =
      is_form ? ParseLoginForm(request.body) : ParseBasic(authorization);
  if (token.empty() && (!given || !accepts_basic())) return done(std::nullopt);
  const broker::Credentials credentials =
      given ? PasswordCredentials(*given) : TokenCredentials(token);
  const broker::Peer peer = PeerOf(request);
  broker_.core().shared().authenticator->LogIn(
      credentials, peer,
      [check = *this, user = credentials.user, peer, hash = absl::HashOf(authorization), is_form,
       done = std::move(done)](const broker::Login& login) mutable {
        Caller caller = check.OnLogin(login, user, peer);
        if (caller.principal != nullptr && !is_form) check.Remember(hash, caller);
        done(std::move(caller));
      });
}

void LoginCheck::Remember(size_t hash, const Caller& caller) const {
  constexpr size_t kIdentitiesMax = 4096;
  const absl::MutexLock lock(&identities_->mutex);
  std::map<size_t, std::string>& known = identities_->by_hash;
  if (known.size() >= kIdentitiesMax && !known.contains(hash)) {
    const auto next = known.upper_bound(hash);  // As good as a random one.
    known.erase(next == known.end() ? known.begin() : next);
  }
  known[hash] = caller.identity;
}

std::string LoginCheck::LastIdentityOf(const net::HttpRequest& request) const {
  const absl::MutexLock lock(&identities_->mutex);
  const auto found = identities_->by_hash.find(absl::HashOf(request.headers.Get("authorization")));
  return found == identities_->by_hash.end() ? "" : found->second;
}

Caller LoginCheck::Check(const amqp::Credentials& credentials, const broker::Peer& peer) const {
  return LogIn(PasswordCredentials(credentials), peer);
}

Caller LoginCheck::CheckToken(std::string_view token, const broker::Peer& peer) const {
  return LogIn(TokenCredentials(token), peer);
}

bool LoginCheck::AnswersAtOnce(const net::HttpRequest& request) const {
  const std::string_view authorization = request.headers.Get("authorization");
  if (!ParseBearer(authorization).empty()) return false;
  const std::optional<amqp::Credentials> given = ParseBasic(authorization);
  if (!given || !accepts_basic()) return true;
  broker::SharedState& shared = broker_.core().shared();
  const auto is_answered = std::make_shared<bool>(false);
  shared.authenticator->LogIn(
      PasswordCredentials(*given), PeerOf(request),
      [&shared, is_answered, thread = std::this_thread::get_id(), address = request.peer_address,
       user = given->username](const broker::Login& login) {
        if (std::this_thread::get_id() == thread) {
          *is_answered = login.principal == nullptr || !login.principal->check_interval();
        } else if (login.principal == nullptr && !login.is_error) {
          shared.logins.OnFailure(address, user, shared.clock->Now());  // The body may never come.
        }
      });
  return *is_answered;
}

Caller LoginCheck::LogIn(const broker::Credentials& credentials, const broker::Peer& peer) const {
  return OnLogin(broker_.LogIn(credentials, peer), credentials.user, peer);
}

Caller LoginCheck::OnLogin(const broker::Login& login, const std::string& user,
                           const broker::Peer& peer) const {
  if (login.principal != nullptr) {
    ++counters_->accepted;
    return {.principal = login.principal,
            .user = login.principal->name(),
            .identity = login.principal->identity().ToText(),
            .tags = login.principal->Tags(*broker_.topology())};
  }
  OnRefusal(login, user, peer);
  return {.is_undecided = login.is_error};
}

void LoginCheck::OnRefusal(const broker::Login& login, const std::string& user,
                           const broker::Peer& peer) const {
  ++counters_->refused;
  broker::SharedState& shared = broker_.core().shared();
  // A password may be a guess even if one backend has failed, because others have checked it.
  if (!login.is_error || !user.empty()) {
    shared.logins.OnFailure(peer.address, user, shared.clock->Now());
  }
  log_.Warning("management.login_refused", {{"from", peer.address}, {"why", login.why_not}});
  broker::AuditRefusedLogin(broker_.config().audit,
                            {.user = user, .interface = "HTTP", .address = peer.address},
                            login.why_not);
}

net::HttpResponse LoginCheck::AskForLogin(net::HttpResponse response) const {
  response.headers.Add("www-authenticate", accepts_basic()
                                               ? "Basic realm=\"RabbitMQ Management\""
                                               : "Bearer realm=\"RabbitMQ Management\"");
  return response;
}

net::HttpResponse LoginCheck::Refuse(const Caller& caller, Scheme scheme) const {
  if (caller.is_undecided) {
    return RefuseRequest(503, "an authentication backend could not check the login; try again");
  }
  net::HttpResponse response = Failure(401, "not_authorized", Text("Login failed"));
  if (scheme == Scheme::kBasic) return AskForLogin(std::move(response));
  response.headers.Add("www-authenticate", "Bearer error=\"invalid_token\"");
  return response;
}

net::HttpResponse LoginCheck::RefuseBasic() const {
  return AskForLogin(Failure(401, "not_authorized", Text("Basic authentication is disabled")));
}

}  // namespace warren::management
