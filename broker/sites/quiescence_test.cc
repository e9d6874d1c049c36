#include "broker/sites/quiescence.h"

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class QuiescenceTest : public ::testing::Test {
 protected:
  using Work = Quiescence::Work;
  static Quiescence::BusyShards Only(size_t shard, Work work = Work::kClientsOrLetters) {
    return {{{raft::NodeId(1), shard}, work}};
  }
  bool Poll(const Quiescence::BusyShards& busy) {
    now_ = now_ + absl::Seconds(2);
    quiescence_.OnPoll(busy, now_, absl::Seconds(1));
    return quiescence_.is_reached();
  }

  Quiescence quiescence_;
  base::MonotonicTime now_;
};

TEST_F(QuiescenceTest, WaitsForLettersOnAShardThatWasQuietBefore) {
  EXPECT_FALSE(Poll(Only(0, Work::kOnlyCommands)));
  EXPECT_FALSE(Poll({}));
  for (int poll = 0; poll < 100; ++poll) EXPECT_FALSE(Poll(Only(1)));
  EXPECT_FALSE(Poll({}));
  EXPECT_TRUE(Poll({}));
}

TEST_F(QuiescenceTest, EndsIfShardsAreNeverQuietTogether) {
  for (int pass = 1; pass <= Quiescence::kPassesMax; ++pass) {
    EXPECT_FALSE(Poll(Only(0)));
    EXPECT_EQ(Poll(Only(1)), pass == Quiescence::kPassesMax);
  }
}

TEST_F(QuiescenceTest, EndsIfCommandsAreNeverAnswered) {
  for (int poll = 1; poll <= 2 * Quiescence::kPassesMax; ++poll)
    EXPECT_EQ(Poll(Only(0, Work::kOnlyCommands)), poll == 2 * Quiescence::kPassesMax);
}

}  // namespace
}  // namespace warren::broker
