#include "auth/pair_backend.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "auth/settings.h"

namespace warren::auth {
namespace {

using broker::PrincipalPointer;

class PairPrincipal final : public broker::Principal {
 public:
  PairPrincipal(std::string_view backend, PrincipalPointer authn, PrincipalPointer authz)
      : backend_(backend), authn_(std::move(authn)), authz_(std::move(authz)) {}

  const std::string& name() const override { return Account().name(); }
  const std::string& login_name() const override { return authn_->login_name(); }
  std::string_view backend() const override { return backend_; }
  broker::UserIdentity identity() const override {
    // The owner of a link is looked up only in the second backend.
    const bool is_stored = authn_ == authz_ && authz_->backend() != broker::kInternalBackend;
    return is_stored ? broker::UserIdentity{std::string(backend_), login_name()}
                     : Account().identity();
  }
  std::vector<std::string> Tags(const broker::Topology& topology) const override {
    std::vector<std::string> tags = authn_->Tags(topology);
    const std::optional<Kind> kind = FindKind(authz_->backend());
    if (kind == Kind::kHttp || kind == Kind::kOauth) return tags;
    for (std::string& tag : authz_->Tags(topology)) {
      if (std::ranges::count(tags, tag) == 0) tags.push_back(std::move(tag));
    }
    return tags;
  }
  std::optional<absl::Time> expiry() const override {
    const std::optional<absl::Time> first = authn_->expiry(), second = authz_->expiry();
    return !first || (second && *second < *first) ? second : first;
  }
  bool IsDeleted(const broker::Topology& topology) const override {
    return authn_->IsDeleted(topology) || authz_->IsDeleted(topology);
  }
  uint64_t version() const override { return authz_->version(); }
  std::optional<absl::Duration> check_interval() const override { return authz_->check_interval(); }
  broker::Decision Decide(const broker::AccessRequest& request, const broker::Topology& topology,
                          cluster::AccessRules* rules) const override {
    return authz_->Decide(request, topology, rules);
  }
  std::string Explain(const broker::AccessRequest& request,
                      const broker::Topology& topology) const override {
    return authz_->Explain(request, topology);
  }
  void Ask(const broker::AccessRequest& request, AnswerFn done) const override {
    authz_->Ask(request, std::move(done));
  }

 private:
  // A user who has the permissions of an internal user is that user, whoever checks the password.
  const Principal& Account() const {
    return authz_->backend() == broker::kInternalBackend ? *authz_ : *authn_;
  }

  const std::string_view backend_;
  const PrincipalPointer authn_;
  const PrincipalPointer authz_;
};

class PairBackend final : public broker::AuthBackend {
 public:
  PairBackend(std::shared_ptr<AuthBackend> authn, std::shared_ptr<AuthBackend> authz)
      : authn_(std::move(authn)), authz_(std::move(authz)) {}

  std::string_view name() const override { return authn_->name(); }
  void LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
             broker::LoginFn done) override {
    if (credentials.kind == broker::Credentials::Kind::kStoredUser) {
      return Authorize(nullptr, credentials, peer, std::move(done));
    }
    authn_->LogIn(credentials, peer,
                  [this, credentials, peer, done = std::move(done)](broker::Login login) mutable {
                    if (login.principal == nullptr) return done(std::move(login));
                    Authorize(login.principal, credentials, peer, std::move(done));
                  });
  }
  void Stop() override {
    authn_->Stop();
    authz_->Stop();
  }

 private:
  void Authorize(const PrincipalPointer& known, broker::Credentials credentials,
                 const broker::Peer& peer, broker::LoginFn done) {
    if (known != nullptr) credentials.user = known->login_name();
    credentials.is_authenticated = true;
    authz_->LogIn(
        credentials, peer, [this, known, done = std::move(done)](broker::Login login) mutable {
          if (login.principal == nullptr) {
            login.why_not =
                absl::StrCat("authz by ", std::string(authz_->name()), ": ", login.why_not);
          } else {
            login.principal = std::make_shared<PairPrincipal>(
                name(), known != nullptr ? known : login.principal, login.principal);
          }
          done(std::move(login));
        });
  }

  const std::shared_ptr<AuthBackend> authn_;
  const std::shared_ptr<AuthBackend> authz_;
};

}  // namespace

std::shared_ptr<broker::AuthBackend> MakePairBackend(std::shared_ptr<broker::AuthBackend> authn,
                                                     std::shared_ptr<broker::AuthBackend> authz) {
  return std::make_shared<PairBackend>(std::move(authn), std::move(authz));
}

}  // namespace warren::auth
