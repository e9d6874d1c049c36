// Authenticator: turns the credentials of a client into a principal.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/callback.h"
#include "base/secret.h"
#include "broker/access/principal.h"
#include "broker/ports/peer.h"

namespace warren::broker {

struct Credentials {
  enum class Kind : uint8_t {
    kPassword,
    kCertificate,  // TLS has verified a certificate with the name `user`.
    kToken,        // `secret` is the token. `user` may be empty.
    // The cluster has authenticated the user earlier, and now acts for it, for example in a shovel.
    // Must never be built from the input of a client.
    kStoredUser,
  };
  Kind kind = Kind::kPassword;
  std::string user = {};
  base::Secret secret = {};
};

struct Login {
  PrincipalPointer principal = nullptr;  // Null: refused.
  std::string why_not = {};              // For the log. Must not be sent to the client.
};
using LoginFn = base::Callback<void(Login)>;

// A source of users. Thread safety: any thread.
class AuthBackend {
 public:
  virtual ~AuthBackend() = default;
  // Must not block. Calls `done` once, on any thread, possibly during this call. The duration must
  // not reveal whether the user exists.
  virtual void LogIn(const Credentials& credentials, const Peer& peer, LoginFn done) = 0;
  // After this call, the backend and its principals call no callbacks on other threads.
  virtual void Stop() {}
};

using TopologyFn = std::function<std::shared_ptr<const Topology>()>;  // Callable on any thread.
using AuthBackendFactory = std::function<std::shared_ptr<AuthBackend>(TopologyFn)>;

// Asks its backends in order, until one accepts the credentials. All protocols and the HTTP API log
// in through the one authenticator of the node.
//
// Thread safety: any thread.
class Authenticator {
 public:
  // `loopback_users` may only connect from this machine. Requires: `backends` is not empty.
  Authenticator(std::vector<std::shared_ptr<AuthBackend>> backends,
                std::vector<std::string> loopback_users);

  // Calls `done` once, on any thread, possibly during this call.
  void LogIn(Credentials credentials, Peer peer, LoginFn done) const;
  // Call before the threads that callbacks use are stopped.
  void Stop() const;

 private:
  struct Attempt;
  void AskNextBackend(const std::shared_ptr<Attempt>& attempt) const;

  const std::vector<std::shared_ptr<AuthBackend>> backends_;
  const std::vector<std::string> loopback_users_;
};

}  // namespace warren::broker
