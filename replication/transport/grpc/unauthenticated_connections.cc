#include "replication/transport/grpc/unauthenticated_connections.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"

#include "base/text/text.h"
#include "replication/transport/config.h"
#include "replication/transport/grpc/stranger_limit.h"

namespace warren::replication {
namespace {

// The time limit returns to its initial value if no connection was slow for this long.
constexpr absl::Duration kSlowMemory = absl::Minutes(10);

// gRPC formats addresses as URIs, "ipv6:%5B::1%5D:5" or "ipv4:127.0.0.1:5". getnameinfo() returns
// "::1:5" or, for IPv4 on a dual-stack socket, "::ffff:127.0.0.1:5".
std::string Normalized(std::string_view client) {
  const std::string plain = absl::StrReplaceAll(
      base::Text(client), {{"%5B", ""}, {"%5D", ""}, {"%25", "%"}, {"[", ""}, {"]", ""}});
  absl::string_view rest = plain;
  if (!absl::ConsumePrefix(&rest, "ipv4:")) absl::ConsumePrefix(&rest, "ipv6:");
  if (absl::StrContains(rest, '.')) absl::ConsumePrefix(&rest, "::ffff:");
  return std::string(rest);
}

}  // namespace

UnauthenticatedConnections::UnauthenticatedConnections(absl::Duration timeout)
    : initial_timeout_(timeout),
      timeout_(absl::ToChronoNanoseconds(timeout), absl::ToChronoNanoseconds(kHandshakeTimeMax)) {}

UnauthenticatedConnections::~UnauthenticatedConnections() {
  for (const Connection& connection : connections_) close(connection.fd);
}

bool UnauthenticatedConnections::Add(int fd, std::string_view client, base::MonotonicTime now) {
  const std::lock_guard lock(mutex_);
  if (connections_.size() >= kConnectionsMax) End(connections_.begin());
  // Successes do not lower the limit: fast peers would take it away from a slow one.
  if (now - slow_at_ >= kSlowMemory) timeout_.Reset();
  const int duplicate = fcntl(fd, F_DUPFD_CLOEXEC, 0);
  if (duplicate < 0) return false;
  connections_.push_back({.fd = duplicate,
                          .served_fd = fd,
                          .client = Normalized(client),
                          .as_added = std::string(client),
                          .since = now,
                          .timeout = absl::FromChrono(timeout_.limit())});
  return true;
}

void UnauthenticatedConnections::CountCall(std::string_view client) {
  const std::string name = Normalized(client);
  const std::lock_guard lock(mutex_);
  const auto found =
      std::find_if(connections_.begin(), connections_.end(),
                   [&name](const Connection& connection) { return connection.client == name; });
  if (found != connections_.end() && ++found->calls > kCallsMax) End(found);
}

int UnauthenticatedConnections::Duplicate(std::string_view client) const {
  const std::string name = Normalized(client);
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(connections_, name, &Connection::client);
  return found == connections_.end() ? -1 : fcntl(found->fd, F_DUPFD_CLOEXEC, 0);
}

void UnauthenticatedConnections::Release(std::string_view client) {
  const std::string name = Normalized(client);
  const std::lock_guard lock(mutex_);
  std::erase_if(connections_, [&](const Connection& connection) {
    if (connection.client != name) return false;
    EndStrangerLimit(connection.served_fd, connection.fd);
    close(connection.fd);
    released_.push_back(connection.as_added);
    return true;
  });
}

std::vector<std::string> UnauthenticatedConnections::TakeReleased() {
  const std::lock_guard lock(mutex_);
  return std::exchange(released_, {});
}

void UnauthenticatedConnections::EndOverdue(base::MonotonicTime now) {
  const std::lock_guard lock(mutex_);
  for (auto it = connections_.begin(); it != connections_.end();) {
    if (now - it->since >= initial_timeout_) slow_at_ = now;
    if (now - it->since < it->timeout) {
      ++it;
      continue;
    }
    Grow(it->timeout, now);
    it = End(it);
  }
}

bool UnauthenticatedConnections::EndOldest() {
  const std::lock_guard lock(mutex_);
  if (connections_.empty()) return false;
  End(connections_.begin());
  return true;
}

size_t UnauthenticatedConnections::size() const {
  const std::lock_guard lock(mutex_);
  return connections_.size();
}

absl::Duration UnauthenticatedConnections::timeout() const {
  const std::lock_guard lock(mutex_);
  return absl::FromChrono(timeout_.limit());
}

void UnauthenticatedConnections::CountTimeout(absl::Duration given, base::MonotonicTime now) {
  const std::lock_guard lock(mutex_);
  Grow(given, now);
}

// Connections that exceed the same limit double it only once.
void UnauthenticatedConnections::Grow(absl::Duration exceeded, base::MonotonicTime now) {
  slow_at_ = now;
  if (absl::FromChrono(timeout_.limit()) <= exceeded) timeout_.OnTimeout();
}

UnauthenticatedConnections::Connections::iterator UnauthenticatedConnections::End(
    const Connections::iterator& connection) {
  shutdown(connection->fd, SHUT_RDWR);  // gRPC notices the shutdown and closes its own descriptor.
  close(connection->fd);
  return connections_.erase(connection);
}

}  // namespace warren::replication
