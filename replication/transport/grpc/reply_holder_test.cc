#include "replication/transport/grpc/reply_holder.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

class ReplyHolderTest : public ::testing::Test {
 protected:
  ~ReplyHolderTest() override { close(socket_); }

  bool IsCorked() const {
    int value = 0;
    socklen_t size = sizeof(value);
    EXPECT_EQ(getsockopt(socket_, IPPROTO_TCP, TCP_CORK, &value, &size), 0);
    return value != 0;
  }

  const int socket_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::optional<ReplyHolder> holder_{std::in_place, dup(socket_)};
};

TEST_F(ReplyHolderTest, HoldsRepliesFromTheFirstFrameUntilTheStreamEnds) {
  EXPECT_FALSE(IsCorked());
  holder_->OnFrame(100);
  EXPECT_TRUE(IsCorked());
  holder_.reset();
  EXPECT_FALSE(IsCorked());
}

TEST_F(ReplyHolderTest, SendsRepliesWhenManyBytesHaveArrived) {
  holder_->OnFrame(ReplyHolder::kHeldBytesMax - 1);
  EXPECT_TRUE(IsCorked());
  holder_->OnFrame(1);
  EXPECT_FALSE(IsCorked());
  holder_->OnFrame(1);
  EXPECT_TRUE(IsCorked());
}

TEST_F(ReplyHolderTest, HoldsNothingDuringALargeFrame) {
  holder_->OnFrame(100);
  holder_->OnLargeFrameAnnounced();
  EXPECT_FALSE(IsCorked());
}

}  // namespace
}  // namespace warren::replication
