#include "management/policy_turns.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::management {
namespace {

TEST(PolicyTurnsTest, OnlyTheVhostOfASlowChangePauses) {
  base::ManualClock clock;
  PolicyTurns turns(&clock);
  const auto gives_up = [] { return true; };
  const auto has_turn = [&](const std::string& vhost) { return turns.Run(vhost, gives_up, [] {}); };
  EXPECT_TRUE(turns.Run("a", gives_up, [&] { clock.Advance(absl::Milliseconds(50)); }));
  EXPECT_TRUE(turns.Run("a", gives_up, [&] {
    clock.Advance(absl::Milliseconds(550));
    EXPECT_FALSE(has_turn("a"));
  }));
  EXPECT_TRUE(has_turn("b"));
  clock.Advance(absl::Milliseconds(3999));
  EXPECT_FALSE(has_turn("a"));
  clock.Advance(absl::Milliseconds(1));
  EXPECT_TRUE(has_turn("a"));
}

TEST(PolicyTurnsTest, WithoutAQuotaPausesBeginAfterAMinuteOfSlowChanges) {
  base::ManualClock clock;
  PolicyTurns turns(&clock);
  const auto gives_up = [] { return true; };
  const auto slow = [&] { clock.Advance(absl::Seconds(4)); };
  const auto count_changes = [&] {
    int count = 0;
    while (count < 100 && turns.Run("a", gives_up, slow, PolicyTurns::kCreditWithoutQuota)) ++count;
    return count;
  };
  EXPECT_EQ(count_changes(), 18);
  clock.Advance(absl::Seconds(10));
  EXPECT_EQ(count_changes(), 1);
  clock.Advance(absl::Minutes(9));
  EXPECT_EQ(count_changes(), 18);
}

}  // namespace
}  // namespace warren::management
