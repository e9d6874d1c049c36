// UnauthenticatedConnections: limits the resources of clients that have not proven that they know
// the cluster's secret.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "base/clock.h"
#include "base/growing_timeout.h"

namespace warren::replication {

// The connections that gRPC serves and whose clients have not been authenticated yet. gRPC owns the
// connections and has no limit for them. This class keeps a duplicate of each file descriptor, and
// uses it to close connections that take too long or make too many calls. If there are too many
// connections, it closes the oldest; a peer usually needs only milliseconds to authenticate, so it
// still succeeds.
//
// The time limit doubles when a connection exceeds it, because the client may be a slow peer. Any
// client can therefore raise it. The limits on connections and calls bound the resources anyway.
//
// Thread safety: any thread.
class UnauthenticatedConnections {
 public:
  static constexpr size_t kConnectionsMax = 128;
  static constexpr absl::Duration kTimeout = absl::Seconds(10);  // The initial time limit.
  static constexpr int kCallsMax = 8;                            // A peer needs two.

  explicit UnauthenticatedConnections(absl::Duration timeout = kTimeout);
  ~UnauthenticatedConnections();
  UnauthenticatedConnections(const UnauthenticatedConnections&) = delete;
  UnauthenticatedConnections& operator=(const UnauthenticatedConnections&) = delete;

  // Must be called before the connection is passed to gRPC. `client` is the client's address and
  // port. Returns false if the process has no file descriptor left.
  bool Add(int fd, std::string_view client, base::MonotonicTime now);
  // Call when the client makes a call. Has no effect after Release().
  void CountCall(std::string_view client);
  // Returns a new descriptor of the client's connection, which the caller must close; -1 if there
  // is none, as after Release().
  int Duplicate(std::string_view client) const;
  // Call when the client has proven that it knows the secret: the connection remains open, and its
  // limit on frames ends.
  void Release(std::string_view client);
  // Returns the clients that were released since the last call, as they were passed to Add().
  std::vector<std::string> TakeReleased();
  // Closes connections that have exceeded the time limit that applied when they were added.
  void EndOverdue(base::MonotonicTime now);
  // Closes the oldest connection. Returns false if there is none.
  bool EndOldest();
  size_t size() const;

  // Returns the time limit for a new connection.
  absl::Duration timeout() const;
  // Call when a connection that was never added has exceeded the limit `given`.
  void CountTimeout(absl::Duration given, base::MonotonicTime now);

 private:
  struct Connection {
    int fd = -1;         // The duplicate.
    int served_fd = -1;  // gRPC's descriptor, which it may have closed.
    std::string client;
    std::string as_added;
    base::MonotonicTime since;
    absl::Duration timeout;
    int calls = 0;
  };
  using Connections = std::deque<Connection>;

  // Require mutex_.
  Connections::iterator End(const Connections::iterator& connection);
  void Grow(absl::Duration exceeded, base::MonotonicTime now);

  const absl::Duration initial_timeout_;
  mutable std::mutex mutex_;
  Connections connections_;            // Guarded by mutex_. The oldest is first.
  base::GrowingTimeout timeout_;       // Guarded by mutex_.
  base::MonotonicTime slow_at_;        // Guarded by mutex_. When a connection was last slow.
  std::vector<std::string> released_;  // Guarded by mutex_.
};

}  // namespace warren::replication
