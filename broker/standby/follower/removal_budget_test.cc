#include "broker/standby/follower/removal_budget.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

#include "base/monotonic_time.h"

namespace warren::broker {
namespace {

TEST(RemovalBudgetTest, TimeCountsFromTheFirstIncompleteCut) {
  RemovalBudget budget;
  const base::MonotonicTime first = base::MonotonicTime() + absl::Hours(5);
  const base::MonotonicTime last = first + RemovalBudget::kTimeMax;
  EXPECT_FALSE(budget.IsSpent(first));
  budget.OnIncompleteCut(first);
  budget.OnIncompleteCut(last);
  EXPECT_FALSE(budget.IsSpent(last));
  EXPECT_TRUE(budget.IsSpent(last + absl::Seconds(1)));
  budget.OnCompleteCut();
  EXPECT_FALSE(budget.IsSpent(last + absl::Seconds(1)));
}

TEST(RemovalBudgetTest, EmptyPiecesSpendItToo) {
  RemovalBudget budget;
  budget.OnPiece(RemovalBudget::kBytesMax - RemovalBudget::kBytesPerPiece);
  EXPECT_FALSE(budget.IsSpent({}));
  budget.OnPiece(0);
  EXPECT_TRUE(budget.IsSpent({}));
  budget.OnCompleteCut();
  EXPECT_FALSE(budget.IsSpent({}));
}

}  // namespace
}  // namespace warren::broker
