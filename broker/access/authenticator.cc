#include "broker/access/authenticator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "broker/access/claimed_name.h"

namespace warren::broker {

std::string OwnerName(const Principal& principal) {
  return UserIdentity{std::string(principal.backend()), principal.login_name()}.ToText();
}

Credentials OwnerCredentials(std::string_view owner) {
  UserIdentity user = UserIdentity::Parse(owner);
  return {.kind = Credentials::Kind::kStoredUser,
          .user = std::move(user.name),
          .backend = std::move(user.backend)};
}

struct Authenticator::Attempt {
  Credentials credentials;
  Peer peer;
  LoginFn done;
  AuthChain backends = {};
  size_t next = 0;     // The backend to ask.
  Login refusal = {};  // With the reasons of all backends that were asked.
};

Authenticator::Authenticator(AuthChains chains, std::vector<std::string> loopback_users)
    : chains_(std::move(chains)), loopback_users_(std::move(loopback_users)) {}

void Authenticator::LogIn(Credentials credentials, Peer peer, LoginFn done) const {
  const auto attempt = std::make_shared<Attempt>(Attempt{
      .credentials = std::move(credentials), .peer = std::move(peer), .done = std::move(done)});
  const std::string& wanted = attempt->credentials.backend;
  const bool is_stored = attempt->credentials.kind == Credentials::Kind::kStoredUser;
  const auto add = [&](const AuthChain& chain) {
    for (const std::shared_ptr<AuthBackend>& backend : chain) {
      if (wanted.empty() ? !is_stored : backend->name() == wanted) {
        attempt->backends.push_back(backend);
      }
    }
  };
  add(attempt->credentials.is_for_http && !chains_.http.empty() ? chains_.http : chains_.clients);
  // The owner of a link may be known only to the HTTP API.
  if (is_stored && attempt->backends.empty()) add(chains_.http);
  if (attempt->backends.empty()) {
    return attempt->done({.why_not = absl::StrCat("there is no backend '", wanted, "'")});
  }
  AskNextBackend(attempt);
}

void Authenticator::AskNextBackend(const std::shared_ptr<Attempt>& attempt) const {
  AuthBackend& backend = *attempt->backends[attempt->next++];
  backend.LogIn(attempt->credentials, attempt->peer, [this, attempt, &backend](Login login) {
    Login& refusal = attempt->refusal;
    if (login.principal != nullptr) {
      const bool is_remote =
          !attempt->peer.is_loopback && attempt->credentials.kind != Credentials::Kind::kStoredUser;
      const auto is_user = [&user = *login.principal](const std::string& name) {
        return name == user.name() || name == user.login_name() || name == user.identity().name;
      };
      if (!is_remote || std::ranges::none_of(loopback_users_, is_user)) {
        return attempt->done(std::move(login));
      }
      refusal = {.why_not = "the user may only connect from this machine"};
    } else {
      if (attempt->next > 1) refusal.why_not += "; ";
      if (attempt->backends.size() > 1) refusal.why_not.append(backend.name()).append(": ");
      refusal.why_not += login.why_not;
      refusal.is_error |= login.is_error;
      if (attempt->next < attempt->backends.size()) return AskNextBackend(attempt);
    }
    const std::string& claimed = attempt->credentials.user;
    if (!claimed.empty()) {
      const std::string shown = ShortClaimedName(claimed);
      refusal.why_not = absl::StrCat(
          "user '", shown, "': ", absl::StrReplaceAll(refusal.why_not, {{claimed, shown}}));
    }
    attempt->done(std::move(refusal));
  });
}

void Authenticator::Stop() const {
  for (const AuthChain* const chain : {&chains_.clients, &chains_.http}) {
    for (const std::shared_ptr<AuthBackend>& backend : *chain) backend->Stop();
  }
}

}  // namespace warren::broker
