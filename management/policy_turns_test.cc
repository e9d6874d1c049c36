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

}  // namespace
}  // namespace warren::management
