#include "net/sockets/half_open.h"

#include <sys/socket.h>

#include <array>
#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "net/descriptor.h"

namespace warren::net {
namespace {

class HalfOpenTest : public ::testing::Test {
 protected:
  struct Handshake {
    bool IsShutDown() const {
      char byte = 0;
      return recv(client.number(), &byte, 1, MSG_DONTWAIT) == 0;
    }
    Descriptor client;
    Descriptor server;
    HalfOpenLimiter::Ticket ticket;
  };

  Handshake Enter(HalfOpenLimiter& limiter, const std::string& address) const {
    std::array<int, 2> ends = {};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    return {Descriptor(ends[0]), Descriptor(ends[1]), limiter.Enter(address, ends[1], now_)};
  }

  base::MonotonicTime now_;
};

TEST_F(HalfOpenTest, LimitAppliesPerAddress) {
  HalfOpenLimiter limiter(2);
  Handshake first = Enter(limiter, "a");
  const Handshake second = Enter(limiter, "a");
  EXPECT_TRUE(first.ticket.is_held());
  EXPECT_TRUE(second.ticket.is_held());
  EXPECT_FALSE(Enter(limiter, "a").ticket.is_held());
  EXPECT_TRUE(Enter(limiter, "b").ticket.is_held());
  first.ticket.Return();
  EXPECT_TRUE(Enter(limiter, "a").ticket.is_held());
}

TEST_F(HalfOpenTest, MovedTicketCountsOnce) {
  HalfOpenLimiter limiter(1);
  Handshake first = Enter(limiter, "a");
  HalfOpenLimiter::Ticket moved = std::move(first.ticket);
  EXPECT_FALSE(Enter(limiter, "a").ticket.is_held());
  moved.Return();
  moved.Return();
  EXPECT_TRUE(Enter(limiter, "a").ticket.is_held());
}

TEST_F(HalfOpenTest, ZeroMeansNoLimit) {
  HalfOpenLimiter limiter(0);
  const Handshake first = Enter(limiter, "a");
  EXPECT_TRUE(Enter(limiter, "a").ticket.is_held());
}

TEST_F(HalfOpenTest, OnlySilentConnectionsMakeRoomForTheirOwnAddress) {
  HalfOpenLimiter limiter(2);
  Handshake slow = Enter(limiter, "a");
  slow.ticket.EndSilence();
  Handshake silent = Enter(limiter, "a");
  now_ = now_ + HalfOpenLimiter::kSilence;

  const Handshake next = Enter(limiter, "a");
  EXPECT_TRUE(next.ticket.is_held() && next.ticket.has_replaced());
  EXPECT_TRUE(silent.IsShutDown());
  silent.ticket.EndSilence();
  silent.ticket.Return();
  EXPECT_FALSE(Enter(limiter, "a").ticket.is_held());
  EXPECT_FALSE(slow.IsShutDown() || next.IsShutDown());
}

TEST_F(HalfOpenTest, TheAddressWithTheMostConnectionsMakesRoomForOthers) {
  HalfOpenLimiter limiter(0, /*total_max=*/3);
  const Handshake alone = Enter(limiter, "a");
  const Handshake first = Enter(limiter, "b");
  const Handshake second = Enter(limiter, "b");
  EXPECT_FALSE(Enter(limiter, "b").ticket.is_held());
  EXPECT_FALSE(limiter.MakeRoom("a", now_));

  EXPECT_TRUE(Enter(limiter, "c").ticket.is_held());
  EXPECT_TRUE(first.IsShutDown());
  EXPECT_FALSE(alone.IsShutDown() || second.IsShutDown());
}

}  // namespace
}  // namespace warren::net
