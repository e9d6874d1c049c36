#include "broker/standby/rewind_watch.h"

#include <cstdint>
#include <vector>

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

class RewindWatchTest : public ::testing::Test {
 protected:
  RewindWatchTest() {
    for (const uint64_t node : {1u, 2u, 3u}) Note(node, {true, 0}, 10);
    watch_.NoteAll(raft::LogTime(10));
  }

  void Note(uint64_t node, RewindWatch::NodeState state, uint64_t now) {
    watch_.NoteNode(raft::NodeId(node), state, raft::LogTime(now));
  }
  bool Doubts(uint64_t read_at, const std::vector<uint64_t>& nodes) const {
    std::vector<raft::NodeId> members;
    members.reserve(nodes.size());
    for (const uint64_t node : nodes) members.emplace_back(node);
    return watch_.MayHaveRewoundSince(raft::LogTime(read_at), members);
  }

  RewindWatch watch_;
};

TEST_F(RewindWatchTest, OnlyAReadAfterTheStartCounts) {
  EXPECT_TRUE(Doubts(0, {2}));
  EXPECT_FALSE(Doubts(11, {2}));
  watch_.ForgetEvents();
  EXPECT_FALSE(Doubts(0, {}));
}

TEST_F(RewindWatchTest, RestartConcernsOnlyLogsWithoutAnotherMajority) {
  Note(2, {true, 1}, 30);
  EXPECT_TRUE(Doubts(20, {2}));
  EXPECT_TRUE(Doubts(20, {}));
  EXPECT_FALSE(Doubts(20, {3}));
  EXPECT_FALSE(Doubts(20, {1, 2, 3}));
  EXPECT_FALSE(Doubts(31, {2}));
}

TEST_F(RewindWatchTest, NodeThatStaysDownCountsOnlyWithAnotherEvent) {
  Note(2, {false, 1}, 15);
  Note(2, {false, 1}, 25);
  EXPECT_FALSE(Doubts(20, {}));
  Note(3, {false, 1}, 30);
  EXPECT_TRUE(Doubts(20, {1, 2, 3}));
}

TEST(HasLostNothingTest, RestartIsNoLossButARestoreIs) {
  const auto elect = [](standby::History history, uint64_t term, uint64_t last) {
    history.Append({.id = {history.last() + 1, raft::Term(term)}, .time = {}, .payload = {}}, true);
    history.SetLast(raft::Index(last));
    return history;
  };
  const standby::History saved = elect(standby::History(raft::Index(1)), 2, 10);
  const raft::Index end(20);
  standby::History read = saved;
  read.SetLast(end);
  const standby::Position reader{end, end, raft::Term(2), read.BranchAt(end)};

  EXPECT_TRUE(HasLostNothing(elect(read, 3, 30).Encode(), reader));
  EXPECT_FALSE(HasLostNothing(saved.Encode(), reader));
  EXPECT_FALSE(HasLostNothing(elect(saved, 3, 30).Encode(), reader));
  EXPECT_FALSE(HasLostNothing("", reader));
  EXPECT_TRUE(HasLostNothing("", standby::Position()));
}

}  // namespace
}  // namespace warren::broker
