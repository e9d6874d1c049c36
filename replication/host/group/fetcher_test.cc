#include "replication/host/group/fetcher.h"

#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::replication {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

base::IntervalSet Set(std::vector<std::pair<uint64_t, uint64_t>> runs) {
  base::IntervalSet set;
  for (const auto& [first, last] : runs) set.InsertRange(first, last);
  return set;
}

class FetcherTest : public ::testing::Test {
 protected:
  // Entries 1 to 100 have term 3; the snapshot ends at 50.
  static Fetcher Make(const GroupConfig& config, base::IntervalSet missing) {
    raft::TermRuns terms({.index = raft::Index(1), .term = raft::Term(3)});
    for (int i = 2; i <= 100; ++i) terms.Append(raft::Term(3));
    return {config, std::move(missing), raft::Index(50), terms, {NodeId(2), NodeId(3)}};
  }
  static raft::Entry Entry(uint64_t index, uint64_t term = 3) {
    return {.id = {.index = raft::Index(index), .term = raft::Term(term)},
            .time = {},
            .type = raft::EntryType::kNormal,
            .payload = base::Bytes::Copy("body")};
  }

  struct Sent {
    NodeId to;
    FetchRequest request;
  };
  // Sends at most `turns` requests, and returns their number.
  uint32_t Poll(Fetcher& fetcher, uint32_t turns = 10) {
    const auto trusts = [this](NodeId node) { return node != distrusted_; };
    uint32_t sent = 0;
    for (; sent < turns && fetcher.Poll(now_, trusts); ++sent) {
      fetcher.Ask(now_, ++last_number_, trusts, [this](NodeId to, const FetchRequest& request) {
        sent_.push_back({to, request});
      });
    }
    return sent;
  }
  // Answers the oldest request.
  std::vector<raft::Entry> Answer(Fetcher& fetcher, std::vector<raft::Entry> entries,
                                  base::IntervalSet dead = {}, uint64_t considered = 1000) {
    const Sent sent = sent_.front();
    sent_.erase(sent_.begin());
    return fetcher.OnAnswer(now_, sent.to,
                            {.number = sent.request.number,
                             .last_considered = raft::Index(considered),
                             .dead = std::move(dead),
                             .entries = std::move(entries)});
  }

  GroupConfig config_;
  base::MonotonicTime now_{absl::Seconds(100)};
  NodeId distrusted_;
  uint64_t last_number_ = 0;
  std::vector<Sent> sent_;
};

TEST_F(FetcherTest, OnlyTheAnswerOfAReplicaProvesThatItLacksAnEntry) {
  const raft::NodeSet both = {NodeId(2), NodeId(3)};
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  Answer(fetcher, {});
  Poll(fetcher);
  EXPECT_TRUE(fetcher.LackedBy(both).empty());
  Answer(fetcher, {}, {}, kNoReplica.value());
  EXPECT_TRUE(fetcher.LackedBy(both).empty());
  EXPECT_TRUE(fetcher.LackedBy({NodeId(2), NodeId(4)}).empty());
  EXPECT_EQ(fetcher.LackedBy({NodeId(2)}), Set({{10, 10}}));
}

TEST_F(FetcherTest, AReportOfDamageEndsWhenAnotherSourceSendsTheEntry) {
  Fetcher fetcher = Make(config_, Set({{60, 60}}));
  Poll(fetcher);
  FetchAnswer refusal;
  refusal.number = sent_.front().request.number;
  refusal.last_considered = raft::Index(60);
  refusal.has_damaged = true;
  fetcher.OnAnswer(now_, std::exchange(sent_, {}).front().to, refusal);
  EXPECT_TRUE(fetcher.GetReports().has_damaged);
  Poll(fetcher);
  Answer(fetcher, {Entry(60)});
  EXPECT_FALSE(fetcher.GetReports().has_damaged);
}

TEST_F(FetcherTest, EndsWhenAllEntriesAreStored) {
  Fetcher fetcher = Make(config_, Set({{10, 11}}));
  EXPECT_EQ(Poll(fetcher), 1u);
  EXPECT_EQ(Poll(fetcher), 0u);
  EXPECT_EQ(sent_[0].request.indexes, Set({{10, 11}}));
  EXPECT_EQ(Answer(fetcher, {Entry(10), Entry(11)}).size(), 2u);
  EXPECT_FALSE(fetcher.IsDone());
  fetcher.OnStored(Set({{10, 11}}));
  EXPECT_TRUE(fetcher.IsDone());
}

TEST_F(FetcherTest, RemainingEntriesAreRequestedAgain) {
  Fetcher fetcher = Make(config_, Set({{10, 13}}));
  Poll(fetcher);
  Answer(fetcher, {Entry(10)}, {}, 10);
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_EQ(sent_[0].request.indexes, Set({{11, 13}}));
}

TEST_F(FetcherTest, EntryIsLackingUntilItIsReceived) {
  Fetcher fetcher = Make(config_, Set({{10, 11}}));
  EXPECT_TRUE(fetcher.Lacks(raft::Index(10)));
  EXPECT_FALSE(fetcher.Lacks(raft::Index(12)));
  Poll(fetcher);
  EXPECT_TRUE(fetcher.Lacks(raft::Index(10)));
  Answer(fetcher, {Entry(10)}, {}, 10);
  EXPECT_FALSE(fetcher.Lacks(raft::Index(10)));
  EXPECT_TRUE(fetcher.Lacks(raft::Index(11)));
}

TEST_F(FetcherTest, EntriesMissingOnOneMemberAreRequestedFromAnother) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  const NodeId first = sent_[0].to;
  Answer(fetcher, {});
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_NE(sent_[0].to, first);
  EXPECT_TRUE(fetcher.Unobtainable().empty());
  Answer(fetcher, {});
  EXPECT_EQ(Poll(fetcher), 0u);
  EXPECT_EQ(fetcher.Unobtainable(), Set({{10, 10}}));
}

TEST_F(FetcherTest, ASilentMemberIsAwaitedUntilItIsDeclaredLost) {
  distrusted_ = NodeId(3);
  for (const uint64_t index : {50u, 51u}) {
    Fetcher fetcher = Make(config_, Set({{index, index}}));
    Poll(fetcher);
    Answer(fetcher, {});
    EXPECT_TRUE(fetcher.Unobtainable().empty());
    fetcher.RelyOnlyOn({NodeId(2)}, raft::Index(7));
    EXPECT_EQ(fetcher.Unobtainable(), Set({{index, index}}));
    EXPECT_EQ(fetcher.applied_by_others(), raft::Index(7));
  }
}

TEST_F(FetcherTest, EntriesMissingEverywhereAreRequestedAgainLater) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  for (int i = 0; i < 2; ++i) {
    Poll(fetcher);
    Answer(fetcher, {});
  }
  EXPECT_EQ(Poll(fetcher), 0u);
  ASSERT_TRUE(fetcher.NextDeadline().has_value());
  now_ = *fetcher.NextDeadline();
  EXPECT_EQ(Poll(fetcher), 1u);
}

TEST_F(FetcherTest, EntryOfAnotherTermIsIgnored) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  EXPECT_THAT(Answer(fetcher, {Entry(10, 4)}), IsEmpty());
  EXPECT_FALSE(fetcher.IsDone());
}

TEST_F(FetcherTest, DeadEntriesBelowTheSnapshotAreNotRequested) {
  Fetcher fetcher = Make(config_, Set({{10, 12}}));
  Poll(fetcher);
  EXPECT_THAT(Answer(fetcher, {Entry(11)}, Set({{10, 10}, {12, 12}})).size(), 1u);
  fetcher.OnStored(Set({{11, 11}}));
  EXPECT_TRUE(fetcher.IsDone());
  EXPECT_EQ(fetcher.dead(), 2u);
}

TEST_F(FetcherTest, DeadEntriesAboveTheSnapshotAreRequestedForReplay) {
  Fetcher fetcher = Make(config_, Set({{60, 60}}));
  Poll(fetcher);
  EXPECT_EQ(sent_[0].request.needed_above, raft::Index(50));
  Answer(fetcher, {}, Set({{60, 60}}));
  EXPECT_FALSE(fetcher.IsDone());
  EXPECT_EQ(fetcher.dead(), 0u);
}

TEST_F(FetcherTest, UnansweredRequestsTimeOut) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  const Sent unanswered = sent_[0];
  sent_.clear();
  now_ = now_ + config_.fetch_timeout;
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_NE(sent_[0].to, unanswered.to);
}

TEST_F(FetcherTest, LateAnswerIsUsed) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  now_ = now_ + config_.fetch_timeout;
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_EQ(Answer(fetcher, {Entry(10)}).size(), 1u);
  EXPECT_THAT(Answer(fetcher, {Entry(10)}), IsEmpty()) << "an entry is stored once";
  fetcher.OnStored(Set({{10, 10}}));
  EXPECT_TRUE(fetcher.IsDone());
}

TEST_F(FetcherTest, EachTimeoutDoublesTheNextOne) {
  Fetcher fetcher = Make(config_, Set({{1, 1000}}));
  for (const int factor : {1, 2, 4}) {
    ASSERT_EQ(Poll(fetcher), 2u);
    EXPECT_EQ(fetcher.NextDeadline(), now_ + factor * config_.fetch_timeout);
    now_ = now_ + factor * config_.fetch_timeout;
    EXPECT_EQ(Poll(fetcher), 0u) << "both members get a pause";
    now_ = fetcher.NextDeadline().value();
  }
}

TEST_F(FetcherTest, SuspectedMembersAreNotAsked) {
  distrusted_ = NodeId(2);
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_EQ(sent_[0].to, NodeId(3));
  fetcher.OnNodeLost(NodeId(3));
  distrusted_ = NodeId(3);
  ASSERT_EQ(Poll(fetcher), 1u);
  EXPECT_EQ(sent_[1].to, NodeId(2));
}

TEST_F(FetcherTest, KeepsToItsWindowAndSlots) {
  config_.fetches_max = 2;
  Fetcher fetcher = Make(config_, Set({{1, 5000}}));
  EXPECT_EQ(Poll(fetcher, 1), 1u);
  EXPECT_EQ(Poll(fetcher, 10), 1u);
  EXPECT_EQ(fetcher.under_way(), 2u);
  base::IntervalSet both = sent_[0].request.indexes;
  both.IntersectWith(sent_[1].request.indexes);
  EXPECT_TRUE(both.empty());
}

TEST_F(FetcherTest, OnlyTheAskedMemberEndsARequest) {
  Fetcher fetcher = Make(config_, Set({{10, 10}}));
  Poll(fetcher);
  const NodeId other = sent_[0].to == NodeId(2) ? NodeId(3) : NodeId(2);
  fetcher.OnAnswer(now_, other,
                   {.number = sent_[0].request.number,
                    .last_considered = raft::Index(10),
                    .dead = {},
                    .entries = {}});
  EXPECT_EQ(fetcher.under_way(), 1u);
}

}  // namespace
}  // namespace warren::replication
