#include "broker/standby/returns/earlier_returns.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class EarlierReturnsTest : public ::testing::Test {
 protected:
  using Index = raft::Index;

  // Each pair is a term, and the last entry of that term.
  static standby::History LogOf(const std::vector<std::pair<uint64_t, uint64_t>>& terms) {
    standby::History history(Index(1));
    for (const auto& [term, last] : terms) {
      history.Append({.id = {history.last() + 1, raft::Term(term)}, .time = {}, .payload = {}},
                     true);
      history.SetLast(Index(last));
    }
    return history;
  }
  EarlierReturns For(uint64_t copy, standby::History history) const {
    return {returned_, replication::GroupId(copy), {.vhost = "/", .name = "q"}, std::move(history)};
  }
  // Copy 1 has returned the entries 11 to 30, when copy 2 was set aside too.
  void ReturnFirst(bool is_complete) {
    cluster::ReturnedLog log = For(1, LogOf({{2, 30}})).RecordOf(Index(10));
    log.last_copy = replication::GroupId(2);
    log.is_complete = is_complete;
    returned_ = {log};
  }

  std::vector<cluster::ReturnedLog> returned_;
};

TEST_F(EarlierReturnsTest, SecondCopyLeavesOutTheEntriesThatBothHave) {
  ReturnFirst(true);
  const EarlierReturns second = For(2, LogOf({{2, 20}, {3, 40}}));
  EXPECT_EQ(second.Skip(Index(10)), Index(20));
  EXPECT_EQ(second.Skip(Index(25)), Index(25));
  EXPECT_EQ(second.Skip(Index(5)), std::nullopt);
  EXPECT_EQ(For(1, LogOf({{2, 30}})).Skip(Index(10)), Index(10));
}

TEST_F(EarlierReturnsTest, UnfinishedReturnMakesTheOverlapUnknown) {
  ReturnFirst(false);
  EXPECT_EQ(For(2, LogOf({{2, 20}, {3, 40}})).Skip(Index(10)), std::nullopt);
}

TEST_F(EarlierReturnsTest, LaterCopyIsDoubtedOnlyIfTheReturnedEntriesAreBack) {
  ReturnFirst(true);
  const EarlierReturns later = For(3, LogOf({{2, 10}, {4, 50}}));
  EXPECT_EQ(later.Skip(Index(10)), Index(10));
  EXPECT_EQ(later.ReturnedLogs().size(), 1u);
  EXPECT_FALSE(later.IsAnyBack(std::vector{standby::LogVerdict{Index(10)}}));
  EXPECT_TRUE(later.IsAnyBack(std::vector{standby::LogVerdict{Index(30)}}));
}

}  // namespace
}  // namespace warren::broker
