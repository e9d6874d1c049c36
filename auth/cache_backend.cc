#include "auth/cache_backend.h"

#include <openssl/sha.h>

#include <random>

#include "absl/strings/str_cat.h"

namespace warren::auth {
namespace {

std::string NewSalt() {
  std::random_device random;
  return absl::StrCat(random(), ",", random(), ",", random(), ",", random(), ",");
}

}  // namespace

CacheBackend::CacheBackend(std::shared_ptr<broker::AuthBackend> backend, const Settings* settings,
                           const base::Clock* clock)
    : backend_(std::move(backend)), settings_(*settings), clock_(*clock), salt_(NewSalt()) {}

std::string CacheBackend::KeyOf(const broker::Credentials& credentials,
                                const broker::Peer& peer) const {
  const std::string text =
      absl::StrCat(salt_, static_cast<int>(credentials.kind), credentials.is_authenticated,
                   credentials.is_for_http, peer.is_loopback, peer.address, ",",
                   credentials.user.size(), ",", credentials.user, credentials.secret.Reveal());
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  return digest;
}

void CacheBackend::LogIn(const broker::Credentials& credentials, const broker::Peer& peer,
                         broker::LoginFn done) {
  std::string key = KeyOf(credentials, peer);
  std::unique_lock lock(mutex_);
  DropOld();
  if (const auto found = logins_.find(key); found != logins_.end()) {
    broker::Login login = found->second;
    const auto expiry = login.principal != nullptr ? login.principal->expiry() : std::nullopt;
    if (!expiry || clock_.WallNow() < *expiry) {
      ++(login.principal != nullptr ? hits_.allowed : hits_.refused);
      lock.unlock();
      return done(std::move(login));
    }
  }
  auto keep = [this, key = std::move(key), clears = clears_,
               done = std::move(done)](broker::Login login) mutable {
    if (login.principal != nullptr || (settings_.caches_refusals && !login.is_error)) {
      const std::lock_guard relock(mutex_);
      if (clears == clears_ && logins_.emplace(key, login).second) {
        keys_by_age_.emplace_back(clock_.Now(), std::move(key));
        DropOld();
      }
    }
    done(std::move(login));
  };
  lock.unlock();
  backend_->LogIn(credentials, peer, std::move(keep));
}

void CacheBackend::DropOld() {
  const base::MonotonicTime now = clock_.Now();
  while (!keys_by_age_.empty() && (keys_by_age_.size() > kLoginsMax ||
                                   now - keys_by_age_.front().first >= settings_.cache_time)) {
    logins_.erase(keys_by_age_.front().second);
    keys_by_age_.pop_front();
  }
}

void CacheBackend::Clear() {
  const std::lock_guard lock(mutex_);
  logins_.clear();
  keys_by_age_.clear();
  ++clears_;
}

BackendCounters CacheBackend::counters() const {
  const std::lock_guard lock(mutex_);
  return {.backend = NameOf(Kind::kCache), .logins = hits_};
}

}  // namespace warren::auth
