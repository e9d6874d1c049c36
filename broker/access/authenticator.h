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
  std::string backend = {};  // Only this backend is asked. Empty: any. Required for kStoredUser.
  bool is_for_http = false;  // The HTTP API may have backends of its own.
  // Another backend has accepted the credentials and named `user`. Only permissions are wanted.
  bool is_authenticated = false;
};

// Returns the text by which a link or a trace remembers its owner: "ann" for an internal user, and
// "ldap:ann" for another backend's. OwnerCredentials() turns it into credentials of kStoredUser.
std::string OwnerName(const Principal& principal);
Credentials OwnerCredentials(std::string_view owner);

struct Login {
  PrincipalPointer principal = nullptr;  // Null: refused.
  std::string why_not = {};              // For the log. Must not be sent to the client.
  bool is_error = false;  // A backend could not decide, so the password may be right.
};
using LoginFn = base::Callback<void(Login)>;

// A source of users. Thread safety: any thread.
class AuthBackend {
 public:
  virtual ~AuthBackend() = default;
  // The name that Principal::backend() of its users returns.
  virtual std::string_view name() const { return kInternalBackend; }
  // Must not block. Calls `done` once, on any thread, possibly during this call. The duration must
  // not reveal whether the user exists.
  virtual void LogIn(const Credentials& credentials, const Peer& peer, LoginFn done) = 0;
  // After this call, the backend and its principals call no callbacks on other threads.
  virtual void Stop() {}
};

using TopologyFn = std::function<std::shared_ptr<const Topology>()>;  // Callable on any thread.

// The backends of a node, in the order in which they are asked.
using AuthChain = std::vector<std::shared_ptr<AuthBackend>>;
struct AuthChains {
  AuthChain clients;
  AuthChain http = {};  // Empty: the same.
};
using AuthChainsFactory = std::function<AuthChains(TopologyFn)>;

// Asks its backends in order, until one accepts the credentials. All protocols and the HTTP API log
// in through the one authenticator of the node.
//
// Thread safety: any thread.
class Authenticator {
 public:
  // `loopback_users` may only connect from this machine. Requires: `chains.clients` is not empty.
  Authenticator(AuthChains chains, std::vector<std::string> loopback_users);

  // Calls `done` once, on any thread, possibly during this call.
  void LogIn(Credentials credentials, Peer peer, LoginFn done) const;
  // Call before the threads that callbacks use are stopped.
  void Stop() const;

 private:
  struct Attempt;
  void AskNextBackend(const std::shared_ptr<Attempt>& attempt) const;

  const AuthChains chains_;
  const std::vector<std::string> loopback_users_;
};

}  // namespace warren::broker
