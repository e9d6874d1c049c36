#include "replication/protocol/history.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::replication {
namespace {

using raft::Index;

// Copy it to model a data directory that is restored later.
struct HistoryLog {
  HistoryLog& Elect() { return Add("", /*begins_term=*/true); }
  HistoryLog& Write(uint64_t at, int entries) {
    time = raft::LogTime(at);
    for (int i = 0; i < entries; ++i) Add("the same payload", /*begins_term=*/false);
    return *this;
  }
  HistoryLog& Add(const std::string& payload, bool begins_term) {
    if (begins_term) term = term + 1;
    history.Append(
        {.id = {history.last() + 1, term}, .time = time, .payload = base::Bytes::Copy(payload)},
        begins_term);
    return *this;
  }

  History history = History(Index(1));
  raft::Term term = raft::Term(1);
  raft::LogTime time = {};
};

TEST(HistoryTest, TheSameTermAndIndexDoNotHideOtherEntries) {
  const HistoryLog saved = HistoryLog().Elect().Write(10, 3);
  const History before = HistoryLog(saved).Elect().Write(20, 4).history;
  for (const int entries : {1, 4, 9}) {
    const History after = HistoryLog(saved).Elect().Write(30, entries).history;
    EXPECT_NE(after.BranchAt(before.last()), before.BranchAt(before.last()));
    EXPECT_EQ(LastShared(before, after), Index(6));
    EXPECT_FALSE(after.Contains(before));
    EXPECT_TRUE(after.Contains(saved.history));
  }
}

TEST(HistoryTest, AStandInDiffersFromTheLostEntry) {
  const HistoryLog saved = HistoryLog().Elect().Write(10, 3);
  const History before = HistoryLog(saved).Write(20, 5).Elect().Write(30, 1).history;
  const History after =
      HistoryLog(saved).Write(kStandInTime.value(), 1).Write(20, 4).Elect().Write(30, 1).history;
  EXPECT_EQ(LastShared(before, after), saved.history.last());
}

TEST(HistoryTest, FindsAForkWithinATerm) {
  const HistoryLog saved = HistoryLog().Elect().Write(10, 3);
  const History before = HistoryLog(saved).Write(11, 5).history;
  EXPECT_EQ(LastShared(before.Tail(1), HistoryLog(saved).Elect().Write(20, 9).history), Index(5));
}

TEST(HistoryTest, AReplacedEntryChangesAllLaterBranches) {
  const HistoryLog start = HistoryLog().Elect().Write(10, 3);
  const History intact = HistoryLog(start).Write(10, 2).Elect().Write(20, 2).history;
  const History damaged =
      HistoryLog(start).Add("", /*begins_term=*/false).Write(10, 1).Elect().Write(20, 2).history;
  ASSERT_EQ(intact.last(), damaged.last());
  EXPECT_EQ(LastShared(intact, damaged), Index(5));
}

TEST(HistoryTest, AReplicaWithoutOldBranchesAgreesAfterAChangeOfMembers) {
  HistoryLog whole = HistoryLog().Elect().Write(10, 3);
  whole.history.Append({.id = {whole.history.last() + 1, whole.term},
                        .time = whole.time,
                        .type = raft::EntryType::kConfig,
                        .payload = {}},  // It ends a joint configuration.
                       /*begins_term=*/false);
  HistoryLog upgraded = whole;
  upgraded.history = History(whole.history.last());
  EXPECT_EQ(whole.Elect().Write(20, 2).history.Tail(2), upgraded.Elect().Write(20, 2).history);
}

TEST(HistoryTest, SaysWhenItCannotKnow) {
  HistoryLog log = HistoryLog().Elect().Write(10, 3);
  const History early = log.history;
  for (size_t i = 0; i < History::kBranchesMax; ++i) log.Elect();
  EXPECT_TRUE(log.history.MayHaveForgotten());
  EXPECT_EQ(LastShared(early, log.history), std::nullopt);
  const History without_branches = *History::Decode(History(early.last()).Encode());
  EXPECT_NE(without_branches, History());
  EXPECT_FALSE(early.Contains(without_branches));
  HistoryLog other;
  other.term = raft::Term(5);
  EXPECT_EQ(LastShared(early, other.Elect().Write(20, 9).history), Index(1));
}

TEST(HistoryTest, AReaderKeepsOlderBranchesUnlessThereIsAGap) {
  HistoryLog log = HistoryLog().Elect().Write(10, 3);
  const History early = log.history;
  History reader = early;
  reader.Continue(log.Elect().Write(20, 2).history.Tail(2));
  EXPECT_EQ(reader, log.history);
  reader.SetLast(early.last());
  EXPECT_EQ(reader, early);
  reader.Continue(log.history.Tail(1));
  EXPECT_EQ(reader, log.history.Tail(1));
}

TEST(HistoryTest, DecodesOnlyValidBytes) {
  const History history = HistoryLog().Elect().Write(10, 3).history;
  const std::string bytes = history.Encode();
  EXPECT_EQ(History::Decode(bytes), history);
  EXPECT_EQ(History::Decode(History().Encode()), History());
  EXPECT_EQ(History::Decode(bytes.substr(0, bytes.size() - 1)), std::nullopt);
  EXPECT_EQ(History::Decode(bytes + bytes.substr(1)), std::nullopt);
}

}  // namespace
}  // namespace warren::replication
