// PeerConnectionGate: accepts the connections of each gRPC server.
#pragma once

#include <grpcpp/server_builder.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <thread>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/clock.h"
#include "base/logging/logger.h"
#include "replication/transport/grpc/connection_rate.h"
#include "replication/transport/grpc/repeated_log_filter.h"
#include "replication/transport/grpc/unauthenticated_connections.h"

namespace warren::replication {

// Accepts connections, checks the first byte that arrives, and passes the connection to gRPC if the
// protocol (TLS or plaintext) is accepted. gRPC itself reports nothing about failed
// handshakes. This class logs the reason, and sends an answer that appears in the client's error
// message.
//
// UnauthenticatedConnections has the time limit for connections without data, and closes those
// whose clients do not authenticate. The oldest connection without data is also closed when there
// are too many of them, or when the process has no file descriptors left. The listeners of gRPC
// have no such limits, and never accept again after they have lacked a descriptor once.
//
// Runs on its own thread. Stop() and the destructor wait for it.
class PeerConnectionGate {
 public:
  struct Options {
    UnauthenticatedConnections* unproven = nullptr;  // Borrowed.
    // If this many descriptors are open, a new connection closes older ones; see
    // base/process/descriptor_limit.h. A low value also lowers the number of unauthenticated
    // connections.
    uint64_t descriptors_max = UINT64_MAX;
    base::Logger log;
    const base::Clock* clock = nullptr;
  };

  // `address` is host:port; port 0 selects a free port. Returns INVALID_ARGUMENT if the address is
  // malformed or unknown, and UNAVAILABLE if it cannot be used. "unix:/PATH" is a Unix socket; the
  // mode of its file authenticates the clients, and port() is 0.
  static absl::StatusOr<std::unique_ptr<PeerConnectionGate>> Open(const std::string& address,
                                                                  const Options& options);
  ~PeerConnectionGate();

  uint16_t port() const { return port_; }

  // The receiver of each protocol's connections. Null: the protocol is refused.
  struct Acceptors {
    std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> plaintext;
    std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> tls;
  };
  // Starts accepting connections. Call once.
  void Start(Acceptors acceptors);
  void Stop();

 private:
  struct Caller {
    int fd = -1;
    std::string address;
    base::MonotonicTime since;
    absl::Duration timeout;
  };
  enum class Verdict { kWait, kPlaintext, kTls, kOverdue, kGone };

  PeerConnectionGate(const Options& options, int listener, int wake_fd, uint16_t port)
      : options_(options), listener_(listener), wake_fd_(wake_fd), port_(port) {}

  void Run();
  void Admit();
  // Frees descriptors by closing the oldest connection. Returns false if there is none.
  bool CloseOldest();
  size_t UnauthenticatedMax() const;  // Of connections without data, and again of the others.
  // Returns whether gRPC may serve the connection.
  bool Track(const Caller& caller, base::MonotonicTime now);
  Verdict Look(const Caller& caller) const;
  void Settle(const Caller& caller, Verdict verdict);
  void TurnAway(const Caller& caller, Verdict protocol);

  const Options options_;
  const int listener_;
  const int wake_fd_;  // Becomes readable to end the thread.
  const uint16_t port_;
  Acceptors acceptors_;
  // For the thread only.
  std::deque<Caller> callers_;  // Connections without data, the oldest first.
  RepeatedLogFilter repeats_;
  ConnectionRate rate_;
  std::thread thread_;
};

}  // namespace warren::replication
