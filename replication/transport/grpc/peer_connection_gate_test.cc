#include "replication/transport/grpc/peer_connection_gate.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/testing/reserved_port.h"
#include "replication/transport/grpc/testing/test_node.h"

namespace warren::replication {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

using NewConnection = grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters;

// Answers each connection with "welcome", and closes it.
class Greeter final : public grpc::experimental::ExternalConnectionAcceptor {
 public:
  void HandleNewConnection(NewConnection* connection) override {
    EXPECT_EQ(send(connection->fd, "welcome", 7, MSG_NOSIGNAL), 7);
    shutdown(connection->fd, SHUT_WR);
    close(connection->fd);
  }
};

// A client with blocking calls.
class Caller {
 public:
  explicit Caller(uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    const auto* any = reinterpret_cast<const sockaddr*>(&address);
    EXPECT_EQ(connect(fd_, any, sizeof(address)), 0);
  }
  ~Caller() { close(fd_); }
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  void Say(std::string_view bytes) const {
    EXPECT_EQ(send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // Reads until the other side closes.
  std::string HearAll() const {
    std::string all;
    char buffer[256];
    for (ssize_t got = 0; (got = recv(fd_, buffer, sizeof(buffer), 0)) > 0;) {
      all.append(buffer, static_cast<size_t>(got));
    }
    return all;
  }
  // Returns whether the other side has closed without sending anything.
  bool IsClosed() const {
    char byte = 0;
    return recv(fd_, &byte, 1, MSG_DONTWAIT) == 0;
  }

 private:
  const int fd_;
};

class PeerConnectionGateTest : public ::testing::Test {
 protected:
  void Open(bool with_tls, absl::Duration timeout, uint64_t descriptors_max = UINT64_MAX) {
    unproven_.emplace(timeout);
    auto door = PeerConnectionGate::Open("127.0.0.1:0", {.unproven = &*unproven_,
                                                         .descriptors_max = descriptors_max,
                                                         .log = base::Logger(&pipeline_),
                                                         .clock = &clock_});
    ASSERT_TRUE(door.ok()) << door.status();
    door_ = *std::move(door);
    PeerConnectionGate::Acceptors acceptors;
    (with_tls ? acceptors.tls : acceptors.plaintext) = std::make_unique<Greeter>();
    door_->Start(std::move(acceptors));
  }

  base::SystemClock clock_;
  RecordedLog log_;
  base::LogPipeline pipeline_{{}, &log_, &clock_};
  std::optional<UnauthenticatedConnections> unproven_;
  std::unique_ptr<PeerConnectionGate> door_;
};

TEST_F(PeerConnectionGateTest, OldConnectionsAreClosedWhenDescriptorsRunOut) {
  const int lowest_free = dup(0);
  close(lowest_free);
  Open(false, absl::Minutes(5), static_cast<uint64_t>(lowest_free) + 44);
  std::vector<std::unique_ptr<Caller>> silent;  // The clients' own sockets need descriptors too.
  for (int i = 0; i < 30; ++i) silent.push_back(std::make_unique<Caller>(door_->port()));
  const Caller last(door_->port());
  last.Say("PRI");
  EXPECT_EQ(last.HearAll(), "welcome");
  EXPECT_TRUE(silent.front()->IsClosed());
}

constexpr std::string_view kTlsBytes = "\x16\x03\x01";
constexpr std::string_view kHttpBytes = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

TEST_F(PeerConnectionGateTest, PlaintextConnectionIsAccepted) {
  Open(/*with_tls=*/false, absl::Minutes(1));
  const Caller caller(door_->port());
  caller.Say(kHttpBytes);
  EXPECT_EQ(caller.HearAll(), "welcome");
  const Caller another(door_->port());
  another.Say(kTlsBytes);
  EXPECT_THAT(another.HearAll(), HasSubstr("speaks plaintext"));
  EXPECT_TRUE(log_.AwaitLine({"peer.refused", "address=127.0.0.1:", "tls: "}));
}

TEST_F(PeerConnectionGateTest, TlsConnectionIsAccepted) {
  Open(/*with_tls=*/true, absl::Minutes(1));
  const Caller caller(door_->port());
  caller.Say(kTlsBytes);
  EXPECT_EQ(caller.HearAll(), "welcome");
  const Caller another(door_->port());
  another.Say(kHttpBytes);
  EXPECT_THAT(another.HearAll(), StartsWith("HTTP/1.1 426 "));
  EXPECT_TRUE(log_.AwaitLine({"peer.refused", "address=127.0.0.1:", "plaintext: "}));
}

TEST_F(PeerConnectionGateTest, SilentConnectionIsClosed) {
  Open(/*with_tls=*/true, absl::Milliseconds(1));
  const Caller caller(door_->port());
  EXPECT_EQ(caller.HearAll(), "");
  EXPECT_EQ(unproven_->timeout(), absl::Milliseconds(2));
}

TEST_F(PeerConnectionGateTest, SilentConnectionsDoNotBlockOthers) {
  Open(/*with_tls=*/true, absl::Minutes(1));
  std::vector<std::unique_ptr<Caller>> silent;
  for (int i = 0; i < 300; ++i) silent.push_back(std::make_unique<Caller>(door_->port()));
  const Caller caller(door_->port());
  caller.Say(kTlsBytes);
  EXPECT_EQ(caller.HearAll(), "welcome");
}

// Keeps connections open without sending anything.
class Keeper final : public grpc::experimental::ExternalConnectionAcceptor {
 public:
  ~Keeper() override {
    for (const int fd : fds_) close(fd);
  }
  void HandleNewConnection(NewConnection* connection) override { fds_.push_back(connection->fd); }

 private:
  std::vector<int> fds_;
};

TEST(FrontDoorTimeoutTest, UnprovenConnectionIsClosedAfterTheTimeout) {
  base::ManualClock clock;
  UnauthenticatedConnections unproven;
  auto door =
      PeerConnectionGate::Open("127.0.0.1:0", {.unproven = &unproven, .log = {}, .clock = &clock});
  ASSERT_TRUE(door.ok()) << door.status();
  (*door)->Start({.plaintext = std::make_unique<Keeper>(), .tls = nullptr});
  const Caller caller((*door)->port());
  caller.Say(kHttpBytes);
  while (unproven.size() == 0) std::this_thread::yield();
  clock.Advance(UnauthenticatedConnections::kTimeout);
  EXPECT_EQ(caller.HearAll(), "");
}

TEST_F(PeerConnectionGateTest, CanStopWithWaitingConnections) {
  Open(/*with_tls=*/true, absl::Minutes(10));
  const Caller caller(door_->port());
  door_->Stop();
  door_.reset();
  EXPECT_EQ(caller.HearAll(), "");
}

TEST(FrontDoorAddressTest, InvalidAddressIsAnError) {
  const auto code = [](const std::string& address) {
    return PeerConnectionGate::Open(address, {}).status().code();
  };
  EXPECT_EQ(code("nowhere"), absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(code("127.0.0.1:no_port"), absl::StatusCode::kInvalidArgument);
  const auto door = PeerConnectionGate::Open("127.0.0.1:0", {});
  ASSERT_TRUE(door.ok());
  EXPECT_EQ(code("127.0.0.1:" + std::to_string((*door)->port())), absl::StatusCode::kUnavailable);
}

TEST(RepeatedLogFilterTest, EachKeyPassesOncePerMinute) {
  RepeatedLogFilter guard;
  base::MonotonicTime now;
  EXPECT_TRUE(guard.ShouldLog("one", now));
  EXPECT_FALSE(guard.ShouldLog("one", now + absl::Seconds(59)));
  EXPECT_TRUE(guard.ShouldLog("two", now + absl::Seconds(59)));
  EXPECT_TRUE(guard.ShouldLog("one", now + absl::Seconds(60)));
}

}  // namespace
}  // namespace warren::replication
