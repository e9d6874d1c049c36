#include "broker/access/authenticator.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace warren::broker {

struct Authenticator::Attempt {
  Credentials credentials;
  Peer peer;
  LoginFn done;
  size_t next = 0;  // The backend to ask.
};

Authenticator::Authenticator(std::vector<std::shared_ptr<AuthBackend>> backends,
                             std::vector<std::string> loopback_users)
    : backends_(std::move(backends)), loopback_users_(std::move(loopback_users)) {}

void Authenticator::LogIn(Credentials credentials, Peer peer, LoginFn done) const {
  AskNextBackend(std::make_shared<Attempt>(Attempt{
      .credentials = std::move(credentials), .peer = std::move(peer), .done = std::move(done)}));
}

void Authenticator::AskNextBackend(const std::shared_ptr<Attempt>& attempt) const {
  backends_[attempt->next++]->LogIn(
      attempt->credentials, attempt->peer, [this, attempt](Login login) {
        if (login.principal == nullptr && attempt->next < backends_.size()) {
          return AskNextBackend(attempt);
        }
        const std::string& claimed = attempt->credentials.user;
        const bool is_remote = !attempt->peer.is_loopback &&
                               attempt->credentials.kind != Credentials::Kind::kStoredUser;
        if (login.principal != nullptr && is_remote &&
            std::ranges::count(loopback_users_, login.principal->name()) > 0) {
          login = {.why_not = "the user may only connect from this machine"};
        }
        if (login.principal == nullptr && !claimed.empty()) {
          login.why_not = absl::StrCat("user '", claimed, "': ", login.why_not);
        }
        attempt->done(std::move(login));
      });
}

void Authenticator::Stop() const {
  for (const std::shared_ptr<AuthBackend>& backend : backends_) backend->Stop();
}

}  // namespace warren::broker
