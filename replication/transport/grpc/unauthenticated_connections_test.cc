#include "replication/transport/grpc/unauthenticated_connections.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

// Both ends of a connection.
class Pair {
 public:
  Pair() { EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds_.data()), 0); }
  ~Pair() {
    for (const int fd : fds_) close(fd);
  }
  Pair(const Pair&) = delete;
  Pair& operator=(const Pair&) = delete;

  int server() const { return fds_[0]; }
  bool HasEnded() const {
    char byte = 0;
    return recv(fds_[1], &byte, 1, MSG_DONTWAIT) == 0;
  }

 private:
  std::array<int, 2> fds_ = {};
};

constexpr absl::Duration kLimit = UnauthenticatedConnections::kTimeout;
const base::MonotonicTime kStart;

TEST(UnauthenticatedConnectionsTest, ConnectionIsClosedUnlessReleasedInTime) {
  UnauthenticatedConnections connections;
  const Pair proven;
  const Pair silent;
  const Pair later;
  ASSERT_TRUE(connections.Add(proven.server(), "127.0.0.1:1", kStart));
  ASSERT_TRUE(connections.Add(silent.server(), "127.0.0.1:2", kStart));
  ASSERT_TRUE(connections.Add(later.server(), "127.0.0.1:3", kStart + absl::Seconds(1)));
  connections.Release("ipv4:127.0.0.1:1");
  connections.EndOverdue(kStart + kLimit - absl::Milliseconds(1));
  EXPECT_FALSE(silent.HasEnded());
  connections.EndOverdue(kStart + kLimit);
  EXPECT_FALSE(proven.HasEnded());
  EXPECT_TRUE(silent.HasEnded());
  EXPECT_FALSE(later.HasEnded());
  EXPECT_EQ(connections.size(), 1u);
}

TEST(UnauthenticatedConnectionsTest, SlowClientGetsTwiceAsLongAtItsNextAttempt) {
  UnauthenticatedConnections connections;
  const std::array<Pair, 3> first;
  for (const Pair& pair : first) ASSERT_TRUE(connections.Add(pair.server(), "10.0.0.1:1", kStart));
  connections.EndOverdue(kStart + kLimit);
  const Pair second;
  ASSERT_TRUE(connections.Add(second.server(), "10.0.0.1:2", kStart + kLimit));
  connections.EndOverdue(kStart + 3 * kLimit - absl::Milliseconds(1));
  EXPECT_FALSE(second.HasEnded());
  connections.EndOverdue(kStart + 3 * kLimit);
  EXPECT_TRUE(second.HasEnded());

  const Pair much_later;
  ASSERT_TRUE(connections.Add(much_later.server(), "10.0.0.1:3", kStart + absl::Hours(1)));
  EXPECT_EQ(connections.timeout(), kLimit);
}

TEST(UnauthenticatedConnectionsTest, ConnectionIsClosedAfterTooManyCalls) {
  UnauthenticatedConnections connections;
  const Pair pair;
  ASSERT_TRUE(connections.Add(pair.server(), "127.0.0.1:1", kStart));
  for (int i = 0; i < UnauthenticatedConnections::kCallsMax; ++i)
    connections.CountCall("127.0.0.1:1");
  connections.CountCall("127.0.0.1:2");
  EXPECT_FALSE(pair.HasEnded());
  connections.CountCall("127.0.0.1:1");
  EXPECT_TRUE(pair.HasEnded());
  EXPECT_EQ(connections.size(), 0u);
}

TEST(UnauthenticatedConnectionsTest, GrpcsNamesAreRecognized) {
  const std::vector<std::pair<std::string, std::string>> names = {
      {"::1:5", "ipv6:%5B::1%5D:5"},
      {"fe80::1%eth0:5", "ipv6:%5Bfe80::1%25eth0%5D:5"},
      {"::ffff:10.0.0.1:5", "ipv4:10.0.0.1:5"}};
  UnauthenticatedConnections connections;
  const Pair pair;
  for (const auto& [name, grpcs_name] : names) {
    ASSERT_TRUE(connections.Add(pair.server(), name, kStart));
    connections.Release(grpcs_name);
    EXPECT_EQ(connections.size(), 0u) << name;
  }
}

TEST(UnauthenticatedConnectionsTest, OldestConnectionIsClosedAtTheLimit) {
  UnauthenticatedConnections connections;
  std::vector<std::unique_ptr<Pair>> pairs;
  for (size_t i = 0; i <= UnauthenticatedConnections::kConnectionsMax; ++i) {
    pairs.push_back(std::make_unique<Pair>());
    ASSERT_TRUE(connections.Add(pairs.back()->server(), std::to_string(i), kStart));
  }
  EXPECT_TRUE(pairs[0]->HasEnded());
  EXPECT_FALSE(pairs[1]->HasEnded());
  EXPECT_EQ(connections.size(), UnauthenticatedConnections::kConnectionsMax);
}

}  // namespace
}  // namespace warren::replication
