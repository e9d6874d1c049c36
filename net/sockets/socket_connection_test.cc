#include "net/sockets/socket_connection.h"

#include <sys/socket.h>

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/test_client.h"
#include "net/testing/test_server.h"

namespace warren::net {
namespace {

using ::testing::ElementsAre;
using ::testing::Optional;

TEST(SocketConnectionTest, EchoesData) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("hello\nworld\n"));
  EXPECT_EQ(client.Receive(12), "hello\nworld\n");
  ASSERT_TRUE(client.Send("peer\n"));
  EXPECT_EQ(client.Receive(14), "127.0.0.1 1  \n");
}

TEST(SocketConnectionTest, PartialFramesAreBuffered) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  for (const char c : std::string("in parts\n")) {
    ASSERT_TRUE(client.Send(std::string(1, c)));
  }
  EXPECT_EQ(client.Receive(9), "in parts\n");
}

TEST(SocketConnectionTest, LargeFramesArriveWhole) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  std::string bytes;
  std::string expected;
  for (const size_t size : {10u, 20'000u, 100'000u, 300'000u, 1'000'000u, 3u}) {
    absl::StrAppend(&bytes, "#", size, " \n", std::string(size, 'x'), "line\n");
    absl::StrAppend(&expected, size, "\nline\n");
  }
  ASSERT_TRUE(client.Send(bytes));
  EXPECT_EQ(client.Receive(expected.size()), expected);
  // The conversation announces how many bytes it needs, so it is not called for each packet.
  const absl::MutexLock lock(&server.world().mutex);
  EXPECT_LT(server.world().calls, 30u);
}

TEST(SocketConnectionTest, ExcessOutputIsSentLater) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  // More than the kernel's buffers hold, while the client does not read.
  const std::string line = std::string(1'000'000, 'y') + "\n";
  std::thread sender([&] {
    for (int i = 0; i < 32; ++i) client.Send(line);
  });
  for (int i = 0; i < 32; ++i) ASSERT_EQ(client.Receive(line.size()).size(), line.size());
  sender.join();
}

// A turn then reaches its limit with nothing left in the connection's own buffer.
TEST(SocketConnectionTest, OutputInSmallPiecesReachesASilentClient) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("flood\n"));
  constexpr size_t kBytes = 6 + (16 << 20);
  EXPECT_EQ(client.Receive(kBytes).size(), kBytes);
}

TEST(SocketConnectionTest, LastOutputBeyondTheLimitOfATurnIsSent) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("flood\nbye\n"));
  constexpr size_t kBytes = 10 + (16 << 20);
  EXPECT_EQ(client.Receive(kBytes).size(), kBytes);
}

TEST(SocketConnectionTest, PausedConversationGetsNoInput) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("hush\n"));
  EXPECT_EQ(client.Receive(5), "hush\n");
  ASSERT_TRUE(client.Send("more\n"));
  std::function<void()> wake;
  {
    const absl::MutexLock lock(&server.world().mutex);
    EXPECT_EQ(server.world().calls, 1u);
    wake = server.world().wake.at(0);
  }
  server.thread(0).Do([&] { wake(); });
  EXPECT_EQ(client.Receive(5), "more\n");
}

TEST(SocketConnectionTest, BufferedInputComesFirst) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("hush\nsecond\nhush\nthird\nfou"));
  EXPECT_EQ(client.Receive(5), "hush\n");
  ASSERT_TRUE(client.Send("rth\n"));
  const auto wake = [&](size_t number) {
    std::function<void()> call;
    {
      const absl::MutexLock lock(&server.world().mutex);
      call = server.world().wake.at(number);
    }
    server.thread(0).Do([&] { call(); });
  };
  wake(0);
  EXPECT_EQ(client.Receive(12), "second\nhush\n");
  wake(1);
  EXPECT_EQ(client.Receive(13), "third\nfourth\n");
}

TEST(SocketConnectionTest, LargeInputSurvivesRepeatedPauses) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  constexpr size_t kPauses = 12;
  const auto part = [](size_t number) {
    return std::string(30'000, static_cast<char>('a' + number)) + "\nhush\n";
  };
  std::string bytes;
  for (size_t i = 0; i < kPauses; ++i) bytes += part(i);
  std::thread sender([&] { client.Send(bytes); });
  for (size_t i = 0; i < kPauses; ++i) {
    EXPECT_EQ(client.Receive(part(i).size()), part(i));
    std::function<void()> wake;
    {
      const absl::MutexLock lock(&server.world().mutex);
      wake = server.world().wake.at(i);
    }
    server.thread(0).Do([&] { wake(); });
  }
  sender.join();
}

TEST(SocketConnectionTest, LastOutputReachesAClientThatKeepsSending) {
  TestServer server({}, std::nullopt);
  for (int i = 0; i < 20; ++i) {
    TestClient client(server.port());
    // The conversation never reads the bytes after "bye". With a plain close(), the client would
    // get a reset.
    ASSERT_TRUE(client.Send("bye\n" + std::string(100'000, 'z')));
    client.EndWriting();
    EXPECT_THAT(client.ReceiveAll(), Optional(std::string("bye\n")));
  }
}

TEST(SocketConnectionTest, DisconnectIsReported) {
  TestServer server({}, std::nullopt);
  {
    TestClient client(server.port());
    ASSERT_TRUE(client.Send("a\n"));
    EXPECT_EQ(client.Receive(2), "a\n");
  }
  EXPECT_THAT(server.AwaitClosed(1), ElementsAre("the peer closed the connection"));
  {
    TestClient client(server.port());
    ASSERT_TRUE(client.Send("hush\n"));  // It learns of the reset even though it does not read.
    EXPECT_EQ(client.Receive(5), "hush\n");
    client.Reset();
  }
  EXPECT_EQ(server.AwaitClosed(2).size(), 2u);
}

TEST(SocketConnectionTest, ResetIsDetectedWithUnreadInput) {
  TestServer server({}, std::nullopt);
  TestClient client(server.port());
  // Like a publisher that is blocked by an alarm: the second line is complete, but waits.
  ASSERT_TRUE(client.Send("hush\nmore\n"));
  EXPECT_EQ(client.Receive(5), "hush\n");
  client.Reset();
  EXPECT_THAT(server.AwaitClosed(1), ElementsAre("the peer has closed the connection"));
}

TEST(SocketConnectionTest, EachStepOfTheLastInputHasItsOwnTime) {
  TestServer server({}, std::nullopt);
  EchoWorld& world = server.world();
  server.thread(0).Do([&] { world.finishes = true; });
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("hush\nhush\nhush\nhush\n"));
  EXPECT_EQ(client.Receive(5), "hush\n");
  client.Reset();
  for (size_t step = 0; step < 3; ++step) {
    const auto is_waiting = [&]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(world.mutex) {
      return world.peers_gone > 0 && world.hushed > step;
    };
    {
      const absl::MutexLock lock(&world.mutex);
      world.mutex.Await(absl::Condition(&is_waiting));
    }
    server.thread(0).Do([&] { server.SkipSeconds(4); });
    for (int turn = 0; turn < 2; ++turn) server.thread(0).Do([] {});
    const absl::MutexLock lock(&world.mutex);
    ASSERT_TRUE(world.closed.empty());
    server.thread(0).Post(world.wake.at(step));
  }
}

TEST(SocketConnectionTest, BlockedConversationEndsWithItsPeer) {
  TestServer server({}, std::nullopt);
  {
    TestClient client(server.port());
    ASSERT_TRUE(client.Send("block\nmore\n"));
    EXPECT_EQ(client.Receive(6), "block\n");
  }
  EXPECT_THAT(server.AwaitClosed(1), ElementsAre("the peer has closed the connection"));
}

TEST(SocketConnectionTest, WholeHandshakeHasOneDeadline) {
  SocketSettings settings;
  settings.handshake_timeout = absl::Hours(1);
  TestServer server(settings, std::nullopt);
  server.world().opens_at_once = false;
  TestClient slow(server.port());
  ASSERT_TRUE(slow.Send("a\n"));
  EXPECT_EQ(slow.Receive(2), "a\n");
  TestClient quick(server.port());
  ASSERT_TRUE(quick.Send("open\n"));
  EXPECT_EQ(quick.Receive(5), "open\n");

  server.thread(0).Do([&] { server.SkipSeconds(2 * 3600); });
  for (int turn = 0; turn < 2; ++turn) server.thread(0).Do([] {});  // Runs the expired timers.
  EXPECT_THAT(server.AwaitClosed(1), ElementsAre("the handshake took too long"));
  EXPECT_EQ(server.counters(0).handshakes_failed, 1u);
  ASSERT_TRUE(quick.Send("still here\n"));
  EXPECT_EQ(quick.Receive(11), "still here\n");
}

TEST(SocketConnectionTest, HalfOpenConnectionsAreLimitedPerAddress) {
  SocketSettings settings;
  settings.half_open_per_address_max = 2;
  TestServer server(settings, std::nullopt);
  server.world().opens_at_once = false;
  TestClient first(server.port());
  TestClient second(server.port());
  ASSERT_TRUE(first.Send("a\n"));
  ASSERT_TRUE(second.Send("a\n"));
  EXPECT_EQ(first.Receive(2), "a\n");
  EXPECT_EQ(second.Receive(2), "a\n");
  TestClient refused(server.port());
  EXPECT_EQ(refused.Receive(1), "");
  ASSERT_TRUE(first.Send("open\n"));
  EXPECT_EQ(first.Receive(5), "open\n");
  TestClient third(server.port());
  ASSERT_TRUE(third.Send("b\n"));
  EXPECT_EQ(third.Receive(2), "b\n");
}

TEST(SocketConnectionTest, LimitAppliesToClientsBehindAProxy) {
  SocketSettings settings;
  settings.proxy_protocol = true;
  settings.half_open_per_address_max = 1;
  TestServer server(settings, std::nullopt);
  server.world().opens_at_once = false;
  const auto says = [](int last) {
    return absl::StrCat("PROXY TCP4 10.0.0.", last, " 10.0.0.9 5 6\r\na\n");
  };
  TestClient first(server.port());
  TestClient second(server.port());
  ASSERT_TRUE(first.Send(says(1)));
  ASSERT_TRUE(second.Send(says(2)));
  EXPECT_EQ(first.Receive(2), "a\n");
  EXPECT_EQ(second.Receive(2), "a\n");
  TestClient refused(server.port());
  ASSERT_TRUE(refused.Send(says(1)));
  EXPECT_EQ(refused.Receive(1), "");
  EXPECT_EQ(server.counters(0).refused, 1u);
}

TEST(SocketConnectionTest, ClientsDoNotTakeReservedDescriptors) {
  TestServer server({}, std::nullopt);
  const auto set_max = [&](uint64_t descriptors) {
    server.thread(0).Do([&] { server.plan().descriptors_max = descriptors; });
  };
  TestClient first(server.port());
  ASSERT_TRUE(first.Send("a\n"));
  EXPECT_EQ(first.Receive(2), "a\n");
  set_max(3);  // The standard streams already use three.
  TestClient refused(server.port());
  EXPECT_EQ(refused.Receive(1), "");
  EXPECT_EQ(server.counters(0).refused, 1u);
  ASSERT_TRUE(first.Send("b\n"));
  EXPECT_EQ(first.Receive(2), "b\n");
  set_max(UINT64_MAX);
  TestClient next(server.port());
  ASSERT_TRUE(next.Send("c\n"));
  EXPECT_EQ(next.Receive(2), "c\n");
}

TEST(SocketConnectionTest, RefusedClientsAreDisconnected) {
  TestServer server({}, std::nullopt);
  server.world().accepts = false;
  TestClient client(server.port());
  EXPECT_EQ(client.Receive(1), "");
}

TEST(SocketConnectionTest, ProxyHeaderSetsTheClientsAddress) {
  SocketSettings settings;
  settings.proxy_protocol = true;
  TestServer server(settings, std::nullopt);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("PROXY TCP4 10.1.2.3 10.0.0.1 5 6\r\npeer\n"));
  EXPECT_EQ(client.Receive(13), "10.1.2.3 0  \n");

  TestClient slow(server.port());
  for (const char c : std::string("PROXY TCP6 ::1 ::1 5 6\r\npeer\n")) {
    ASSERT_TRUE(slow.Send(std::string(1, c)));
  }
  EXPECT_EQ(slow.Receive(8), "::1 1  \n");

  TestClient bare(server.port());
  ASSERT_TRUE(bare.Send("AMQP"));
  EXPECT_EQ(bare.Receive(1), "");
}

TEST(SocketConnectionTest, ProxyHeaderDoesNotMakeARemotePeerLocal) {
  SocketSettings settings;
  settings.proxy_protocol = true;
  TestServer server(settings, std::nullopt);
  std::array<int, 2> ends = {};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  const Descriptor client(ends[0]);
  AcceptedSocket accepted{.socket = Descriptor(ends[1]), .peer = *ParseAddress("10.0.0.9", 5)};
  server.thread(0).Do([&] { server.shard(0).Take(std::move(accepted)); });
  const std::string_view sent = "PROXY TCP4 127.0.0.1 127.0.0.1 5 6\r\npeer\n";
  ASSERT_EQ(send(client.number(), sent.data(), sent.size(), 0), static_cast<ssize_t>(sent.size()));
  const std::string_view expected = "127.0.0.1 0  \n";
  std::string received(expected.size(), ' ');
  EXPECT_EQ(recv(client.number(), received.data(), received.size(), MSG_WAITALL),
            static_cast<ssize_t>(expected.size()));
  EXPECT_EQ(received, expected);
}

TEST(SocketConnectionTest, ConnectionsAreDistributedOverLoops) {
  TestServer server({}, std::nullopt, 2);
  std::vector<std::unique_ptr<TestClient>> clients;
  for (int i = 0; i < 64; ++i) {
    clients.push_back(std::make_unique<TestClient>(server.port()));
    ASSERT_TRUE(clients.back()->Send("x\n"));
    ASSERT_EQ(clients.back()->Receive(2), "x\n");
  }
  EXPECT_EQ(server.counters(0).accepted + server.counters(1).accepted, 64u);
  EXPECT_GT(server.counters(0).accepted, 0u);
  EXPECT_GT(server.counters(1).accepted, 0u);
}

}  // namespace
}  // namespace warren::net
