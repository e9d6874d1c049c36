// Streams to peers that are slow, silent, or known by a name.
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/sockets/host_probe.h"
#include "replication/transport/grpc/testing/scripted_dns.h"
#include "replication/transport/grpc/testing/slow_link.h"
#include "replication/transport/grpc/testing/test_node.h"

namespace warren::replication::slow_peer_test {
namespace {

constexpr StreamClass kControl = StreamClass::kControl;
const NodeId kA = TestNode::IdOf('a');
const NodeId kB = TestNode::IdOf('b');

std::string PortIn(const std::string& address) { return address.substr(address.rfind(':') + 1); }

// A port whose kernel ignores connection attempts, because its backlog is full.
class SilentPort {
 public:
  SilentPort() {
    EXPECT_EQ(listen(port_.fd(), 0), 0);
    filler_ = ConnectToLoopback(port_.address());
  }
  ~SilentPort() { close(filler_); }
  const std::string& address() const { return port_.address(); }
  void Answer() { EXPECT_EQ(listen(port_.fd(), SOMAXCONN), 0); }

 private:
  ReservedPort port_;
  int filler_ = -1;
};

class SlowPeerTest : public ::testing::Test {
 protected:
  SlowPeerTest() { a_.options().resolver = dns_.resolver(); }

  void StartAWithBAt(const std::string& address) {
    a_.Start({{.node = kB, .name = "b", .address = address}});
  }
  void StartAWithBByName() { StartAWithBAt("b.test:" + PortIn(b_.Address().address)); }
  void Answer(std::vector<std::string> hosts) { dns_.Answer(std::move(hosts)); }

  ScriptedDns dns_;
  TestNode a_{'a'};
  TestNode b_{'b'};
};

TEST_F(SlowPeerTest, HandshakeThatExceedsTheFirstLimitsSucceeds) {
  a_.options().config.connect_timeout = absl::Milliseconds(2);
  b_.Start({a_.Address()});
  const SlowLink link(b_.Address().address, absl::Milliseconds(30));
  StartAWithBAt(link.address());
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "peer=b"}));
}

TEST_F(SlowPeerTest, AbandonedAttemptsKeepNoConnections) {
  a_.options().config.connect_timeout = absl::Milliseconds(2);
  b_.Start({});
  SlowLink link(b_.Address().address, absl::Hours(1));
  StartAWithBAt(link.address());
  EXPECT_LE(link.OpenAmongFirst(4 * kStreamClasses), kStreamClasses);
}

TEST_F(SlowPeerTest, SilentHostIsReportedAfterTheDialLimit) {
  a_.options().config.keepalive_timeout = absl::Minutes(1);  // The kernel must not end the dial.
  const SilentPort port;
  StartAWithBAt(port.address());
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnavailable));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "no answer within 500ms"}));
}

TEST_F(SlowPeerTest, ProbeNoticesALateAnswer) {
  SilentPort port;
  HostProbe probe;
  probe.Continue({{.host = "127.0.0.1", .port = PortIn(port.address())}});
  EXPECT_FALSE(probe.HasAnswer());
  port.Answer();
  while (!probe.HasAnswer()) absl::SleepFor(absl::Milliseconds(10));
}

TEST_F(SlowPeerTest, ProbeNoticesARefusal) {
  const ReservedPort port;
  HostProbe probe;
  EXPECT_FALSE(probe.HasFailed());
  probe.Continue({{.host = "127.0.0.1", .port = PortIn(port.address())}});
  while (!probe.HasFailed()) absl::SleepFor(absl::Milliseconds(10));
  probe.Stop();
  EXPECT_FALSE(probe.HasFailed());
}

TEST_F(SlowPeerTest, PendingLookupDelaysNoOtherStream) {
  StartAWithBByName();
  dns_.AwaitLookups(1);
  b_.Start({a_.Address()});
  ASSERT_TRUE(b_.listener().AwaitConnects(kA, kControl, 1));
  Answer({"127.0.0.1"});
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
}

TEST_F(SlowPeerTest, LastAddressIsUsedWhileDnsHangs) {
  Answer({"::1", "127.0.0.1"});
  b_.Start({a_.Address()});
  StartAWithBByName();
  ASSERT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
  dns_.Hang();
  b_.Start({a_.Address()});
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 2));
}

TEST_F(SlowPeerTest, NewAddressIsFoundAfterAFailure) {
  Answer({"127.0.0.2"});
  b_.Start({{.node = kA, .name = "a", .address = "127.0.0.1:1"}});  // b cannot hurry a.
  StartAWithBByName();
  ASSERT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnavailable));
  dns_.AwaitLookups(8);  // By now, probes have replaced the attempts.
  Answer({"127.0.0.1"});
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
}

TEST_F(SlowPeerTest, UnknownNameIsReported) {
  dns_.Answer(absl::UnavailableError("no such name"));
  StartAWithBByName();
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "DNS has no address for this host"}));
}

}  // namespace
}  // namespace warren::replication::slow_peer_test
