#include "management/login.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"

#include "base/text.h"
#include "management/http/url.h"

namespace warren::management {
namespace {

constexpr std::string_view kBasic = "basic ";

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

Caller LoginCheck::Check(const amqp::Credentials& credentials, const broker::Peer& peer) const {
  const broker::Login login =
      broker_.LogIn({.user = credentials.username, .secret = credentials.password}, peer);
  if (login.principal != nullptr) {
    ++accepted_;
    return {.principal = login.principal,
            .user = login.principal->name(),
            .tags = login.principal->Tags(*broker_.topology())};
  }
  ++refused_;
  broker::SharedState& shared = broker_.core().shared();
  shared.logins.OnFailure(peer.address, credentials.username, shared.clock->Now());
  log_.Warning("management.login_refused", {{"from", peer.address}, {"why", login.why_not}});
  return {};
}

}  // namespace warren::management
