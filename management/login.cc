#include "management/login.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"

#include "base/text.h"
#include "management/url.h"

namespace warren::management {
namespace {

constexpr std::string_view kBasic = "basic ";
constexpr char kMechanism[] = "PLAIN";

// Returns the configuration with password logins enabled, even if AMQP clients must use
// certificates.
broker::BrokerConfig WithPasswords(const broker::BrokerConfig& config) {
  broker::BrokerConfig changed;
  changed.mechanisms = {kMechanism};
  changed.loopback_users = config.loopback_users;
  return changed;
}

}  // namespace

bool IsBasic(std::string_view authorization) {
  return absl::StartsWithIgnoreCase(base::Text(authorization), base::Text(kBasic));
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

LoginCheck::LoginCheck(broker::Broker* broker, base::Logger log)
    : broker_(*broker),
      config_(WithPasswords(broker->config())),
      log_(std::move(log)),
      authorizer_(broker::MakeAuthorizer(config_)) {}

absl::Duration LoginCheck::DelayOf(const net::HttpRequest& request) const {
  const broker::SharedState& shared = broker_.core().shared();
  const auto delay_of = [&](const std::optional<amqp::Credentials>& credentials) {
    return credentials ? shared.logins.DelayOf(request.peer_address, credentials->username,
                                               shared.clock->Now())
                       : absl::ZeroDuration();
  };
  const bool may_have_form = absl::StrContains(request.path, "/login");
  return std::max(delay_of(ParseBasic(request.headers.Get("authorization"))),
                  delay_of(may_have_form ? ParseLoginForm(request.body) : std::nullopt));
}

broker::Login LoginCheck::Check(const amqp::Credentials& credentials,
                                const broker::Peer& peer) const {
  const std::shared_ptr<const broker::Topology> topology = broker_.topology();
  const std::string response = amqp::EncodePlain(credentials);
  const absl::MutexLock lock(&mutex_);
  broker::Login login = authorizer_->Authenticate(*topology, kMechanism, response, peer);
  ++(login.user.empty() ? counts_.refused : counts_.accepted);
  if (login.user.empty()) {
    broker::SharedState& shared = broker_.core().shared();
    shared.logins.OnFailure(peer.address, credentials.username, shared.clock->Now());
    log_.Warning("management.login_refused", {{"from", peer.address}, {"why", login.why_not}});
  }
  return login;
}

}  // namespace warren::management
