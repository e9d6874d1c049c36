// PeerAuthenticator: admits calls of nodes that know the cluster's secret. Format:
// docs/formats/peer_authentication.md.
#pragma once

#include <array>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "base/secret.h"
#include "replication/transport/config.h"
#include "replication/transport/grpc/call_cipher.h"
#include "replication/transport/grpc/repeated_log_filter.h"
#include "replication/transport/grpc/unauthenticated_connections.h"

namespace warren::replication {

// The secret that a node proves, and a second one that it accepts while the secret is changed. A
// change does not affect calls that have begun.
//
// Thread safety: any thread.
class PeerSecrets {
 public:
  explicit PeerSecrets(base::Secret own, base::Secret accepted = {})
      : secrets_(std::move(own), std::move(accepted)) {}

  // An empty `accepted` means that there is no second secret. Returns whether a secret has changed.
  bool Set(const base::Secret& own, const base::Secret& accepted);
  std::pair<base::Secret, base::Secret> both() const;  // The node's own secret is first.
  base::Secret own() const { return both().first; }

 private:
  mutable std::mutex mutex_;
  std::pair<base::Secret, base::Secret> secrets_;  // Guarded by mutex_.
};

// Issues challenges and checks the clients' proofs. A challenge is valid for one call on the
// connection that requested it, for a time between kChallengeLife and twice that. Challenges are
// recognised without being stored, so clients without the secret cannot use up memory.
//
// If the secret is empty, every client that follows the protocol is admitted.
//
// Thread safety: any thread.
class PeerAuthenticator {
 public:
  static constexpr absl::Duration kChallengeLife = kHandshakeTimeMax;

  // Borrows the clock.
  PeerAuthenticator(base::Secret secret, const base::Clock* clock, base::Logger log);
  PeerAuthenticator(std::shared_ptr<const PeerSecrets> secrets, const base::Clock* clock,
                    base::Logger log);

  base::Secret secret() const { return secrets_->own(); }
  UnauthenticatedConnections& connections() { return connections_; }

  // `client` is the client's address and port.
  std::string NewChallenge(std::string_view client);
  // Returns the server's end of a call of `method`. Returns UNAUTHENTICATED, and logs the refusal,
  // if the client does not know the secret, and UNAVAILABLE if the challenge was already used or is
  // too old. Both messages are constant and may be sent to the client.
  absl::StatusOr<CallCipher> Admit(std::string_view method, std::string_view client,
                                   std::string_view proof);

 private:
  // Challenges are created with the key of the current period, and accepted until the end of the
  // next one.
  struct Period {
    std::string key;
    base::MonotonicTime begun;
    std::set<std::string> used;  // Contains only challenges with a valid proof.
  };

  // Require mutex_.
  void BeginPeriodIfDue();
  Period* PeriodOf(std::string_view challenge, std::string_view client);
  void LogRefusal(std::string_view client);

  const std::shared_ptr<const PeerSecrets> secrets_;
  const base::Clock* const clock_;
  const base::Logger log_;
  UnauthenticatedConnections connections_;

  std::mutex mutex_;
  std::array<Period, 2> periods_;  // Guarded by mutex_. The current one is first.
  RepeatedLogFilter refusals_;     // Guarded by mutex_.
};

}  // namespace warren::replication
