#include "broker/streams/read_share.h"

#include <gtest/gtest.h>

#include <vector>

#include "base/clock.h"

namespace warren::broker::streams {
namespace {

class ReadShareTest : public testing::Test {
 protected:
  ReadShare::Tag Add(size_t log_bytes, const void* owner = nullptr, size_t kept_bytes = 0) {
    return share_.Add(
        {owner, log_bytes, kept_bytes, [this](ReadShare::Tag tag) { started_.push_back(tag); }});
  }

  base::ManualClock clock_;
  size_t queued_bytes_ = 0;
  ReadShare share_{&clock_, [this](NodeId) { return queued_bytes_; }};
  std::vector<ReadShare::Tag> started_;
};

TEST_F(ReadShareTest, LargeReadsStartFourAtATimeAndInOrder) {
  std::vector<ReadShare::Tag> tags(6);
  for (ReadShare::Tag& tag : tags) tag = Add(10 << 20);
  EXPECT_EQ(started_.size(), 4);
  share_.OnDone(tags[2]);
  share_.OnDone(tags[0]);
  EXPECT_EQ(started_, tags);
}

TEST_F(ReadShareTest, ManySmallReadsStartAtOnce) {
  for (int i = 0; i < 300; ++i) Add(100);
  EXPECT_EQ(started_.size(), 256);
}

TEST_F(ReadShareTest, ReadsWithoutAnAnswerDoNotHoldBackTheOthers) {
  for (int i = 0; i < 5; ++i) Add(10 << 20);
  clock_.Advance(absl::Seconds(2));
  Add(10 << 20);
  EXPECT_EQ(started_.size(), 6);
}

TEST_F(ReadShareTest, TheReadsOfAnEndedReplicaFreeTheirRoom) {
  for (int i = 0; i < 100; ++i) Add(10 << 20, this, 128 << 10);
  EXPECT_FALSE(share_.has_room_for_reads());
  EXPECT_TRUE(share_.has_room_for_searches());
  share_.Forget(this);
  EXPECT_TRUE(share_.has_room_for_reads());
  const ReadShare::Tag next = Add(1);
  EXPECT_EQ(started_.size(), 5);
  EXPECT_EQ(started_.back(), next);
}

TEST_F(ReadShareTest, ACongestedConnectionGetsALowRate) {
  const NodeId peer(2);
  EXPECT_TRUE(share_.MaySend(peer, 100 << 20));
  queued_bytes_ = 20 << 20;
  EXPECT_FALSE(share_.MaySend(peer, 16 << 20));
  EXPECT_TRUE(share_.MaySend(peer, 4 << 20));
  EXPECT_FALSE(share_.MaySend(peer, 1));
  clock_.Advance(absl::Seconds(1));
  EXPECT_TRUE(share_.MaySend(peer, 1));
}

}  // namespace
}  // namespace warren::broker::streams
