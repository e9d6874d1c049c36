#include "replication/transport/grpc/stranger_limit.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

#include "replication/transport/grpc/unauthenticated_connections.h"

namespace warren::replication {
namespace {

class StrangerLimitTest : public ::testing::Test {
 protected:
  static constexpr char kData = 0;
  static constexpr char kHeaders = 1;
  static constexpr char kPing = 6;
  static constexpr char kContinuation = 9;

  StrangerLimitTest() { Connect(); }
  ~StrangerLimitTest() override { Close(); }

  void Connect() { ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, fds_.data()), 0); }
  void Close() {
    for (const int fd : fds_) close(fd);
  }
  void AddAsStranger(std::string_view client) {
    ASSERT_TRUE(connections_.Add(fds_[0], client, base::MonotonicTime()));
    BeginStrangerLimit(fds_[0]);
    ASSERT_TRUE(Passes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  }
  // The payload looks like frames with headers.
  static std::string Frame(char type, size_t size) {
    return std::string{static_cast<char>(size >> 16),
                       static_cast<char>(size >> 8),
                       static_cast<char>(size),
                       type,
                       0,
                       0,
                       0,
                       0,
                       1} +
           std::string(size, kHeaders);
  }
  // Reads into small buffers, so that the heads of frames are split at all positions.
  bool Passes(std::string_view bytes) {
    EXPECT_EQ(write(fds_[1], bytes.data(), bytes.size()), std::ssize(bytes));
    std::array<char, 7> buffer = {};
    std::array<iovec, 2> parts = {{{buffer.data(), 3}, {buffer.data() + 3, 4}}};
    msghdr message = {};
    message.msg_iov = parts.data();
    message.msg_iovlen = parts.size();
    while (ReceiveWithinStrangerLimit(fds_[0], &message, MSG_DONTWAIT) > 0) {
    }
    return errno == EAGAIN;
  }

  UnauthenticatedConnections connections_;
  std::array<int, 2> fds_ = {};
};

TEST_F(StrangerLimitTest, LimitsTheBytesOfHeaders) {
  AddAsStranger("10.0.0.1:1");
  EXPECT_TRUE(Passes(Frame(kHeaders, 100) + Frame(kData, 70'000) + Frame(kPing, 8)));
  EXPECT_TRUE(Passes(Frame(kContinuation, kStrangerHeaderBytesMax - 100)));
  EXPECT_FALSE(Passes(Frame(kContinuation, 1)));
  EXPECT_FALSE(Passes(Frame(kData, 1)));
}

TEST_F(StrangerLimitTest, LimitsTheBytesOfOtherFrames) {
  AddAsStranger("10.0.0.1:1");
  EXPECT_TRUE(Passes(Frame(kPing, kStrangerControlBytesMax)));
  EXPECT_FALSE(Passes(Frame(kPing, 1)));
}

TEST_F(StrangerLimitTest, RefusesTooMuchDataWhenItIsAnnounced) {
  AddAsStranger("10.0.0.1:1");
  EXPECT_TRUE(Passes(Frame(kData, 1)));
  EXPECT_FALSE(Passes(Frame(kData, kStrangerDataBytesMax).substr(0, 20)));
}

TEST_F(StrangerLimitTest, LimitsTheNumberOfFrames) {
  AddAsStranger("10.0.0.1:1");
  for (size_t i = 0; i < kStrangerFramesMax; ++i) ASSERT_TRUE(Passes(Frame(kData, 0)));
  EXPECT_FALSE(Passes(Frame(kData, 0)));
}

TEST_F(StrangerLimitTest, EndsWithTheProof) {
  AddAsStranger("10.0.0.1:1");
  connections_.Release("10.0.0.1:1");
  EXPECT_TRUE(Passes(Frame(kHeaders, kStrangerHeaderBytesMax + 1)));
}

TEST_F(StrangerLimitTest, DoesNotApplyToTheNextSocketWithThisDescriptor) {
  AddAsStranger("10.0.0.1:1");
  const int reused = fds_[0];
  Close();
  Connect();
  ASSERT_EQ(fds_[0], reused);
  EXPECT_TRUE(Passes(Frame(kHeaders, kStrangerHeaderBytesMax + 1)));
}

TEST_F(StrangerLimitTest, LateProofDoesNotEndTheLimitOfTheNextSocket) {
  AddAsStranger("10.0.0.1:1");
  const int reused = fds_[0];
  Close();
  Connect();
  ASSERT_EQ(fds_[0], reused);
  AddAsStranger("10.0.0.2:1");
  connections_.Release("10.0.0.1:1");
  EXPECT_FALSE(Passes(Frame(kHeaders, kStrangerHeaderBytesMax + 1)));
}

}  // namespace
}  // namespace warren::replication
