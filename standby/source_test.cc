#include "standby/source.h"

#include "gtest/gtest.h"

namespace warren::standby {
namespace {

constexpr GroupId kBusy(1);
constexpr GroupId kQuiet(2);

raft::Entry EmptyEntry(uint64_t index) {
  return {.id = {Index(index), raft::Term(1)}, .time = {}, .payload = {}};
}
Position CompleteAt(uint64_t index) { return {Index(index), Index(index), raft::Term(1)}; }

ReplicaImage ImageAt(uint64_t applied, std::initializer_list<uint64_t> live) {
  ReplicaImage replica{kBusy, Index(applied), {}, [] { return "state"; }, raft::Term(1)};
  for (const uint64_t index : live) replica.live.Insert(index);
  return replica;
}

TEST(KeptPieceTest, NamesTheLiveEntriesOfTheFormerQueue) {
  const Position from{.through = {}, .as_of = Index(9)};
  IndexMap taken;
  for (const uint64_t own : {3u, 4u, 7u}) taken.Add(Index(10 * own), Index(own));

  const Piece piece = KeptPiece(ImageAt(12, {3, 7, 11}), from, taken).value();

  EXPECT_EQ(piece.live, ImageAt(12, {3, 7}).live);
  EXPECT_EQ(piece.kept, ImageAt(12, {30, 70}).live);
  EXPECT_FALSE(KeptPiece(ImageAt(9, {3}), from, taken)->to.IsComplete());
  EXPECT_FALSE(KeptPiece(ImageAt(12, {7, 11}), from, {})) << "the map is forgotten";
  EXPECT_TRUE(KeptPiece(ImageAt(12, {11}), from, {})) << "it is not needed";
}

TEST(RecentEntriesTest, ContinuesAReaderWithinTheSizeOfAPiece) {
  RecentEntries recent(1000);
  recent.Add(kBusy, Index(1), EmptyEntry(3));
  recent.Add(kBusy, Index(3), EmptyEntry(4));

  EXPECT_EQ(recent.Read(kBusy, CompleteAt(1), 1000)->entries.size(), 2u);
  EXPECT_EQ(recent.Read(kBusy, CompleteAt(1), 1)->to, CompleteAt(3));
  EXPECT_FALSE(recent.Read(kBusy, CompleteAt(4), 1000));
  EXPECT_FALSE(recent.Read(kBusy, {Index(3), Index(4)}, 1000)) << "it needs a snapshot";
}

TEST(RecentEntriesTest, AllQueuesShareOneLimit) {
  RecentEntries recent(3 * raft::kEntryOverheadBytes);
  recent.Add(kQuiet, Index(1), EmptyEntry(2));
  for (uint64_t index = 2; index <= 5; ++index)
    recent.Add(kBusy, Index(index - 1), EmptyEntry(index));

  EXPECT_EQ(recent.bytes(), 3 * raft::kEntryOverheadBytes);
  EXPECT_FALSE(recent.Read(kQuiet, CompleteAt(1), 1000));
  EXPECT_FALSE(recent.Read(kBusy, CompleteAt(1), 1000));
  EXPECT_EQ(recent.Read(kBusy, CompleteAt(2), 1000)->to, CompleteAt(5));
}

TEST(IsRewoundTest, ComparesBranchesAndFallsBackToTerms) {
  const raft::Term term(2);
  const auto log_at = [term](uint64_t time, uint64_t last) {
    History history(Index(1));
    for (uint64_t index = 2; index <= last; ++index)
      history.Append({.id = {Index(index), term}, .time = raft::LogTime(time), .payload = {}},
                     /*begins_term=*/index == 2);
    return history;
  };
  const Position reader{Index(5), Index(5), term, log_at(10, 5).BranchAt(Index(5))};
  EXPECT_FALSE(IsRewound({log_at(10, 9), term, term}, reader));
  for (const uint64_t last : {3u, 5u, 9u})
    EXPECT_TRUE(IsRewound({log_at(20, last), term, term}, reader)) << last;
  EXPECT_FALSE(IsRewound({History(Index(9)), term, term}, reader));
  EXPECT_TRUE(IsRewound({History(Index(9)), term + 1, term + 1}, reader));
  EXPECT_TRUE(IsRewound({log_at(10, 3), term, std::nullopt}, {Index(5), Index(5), term}));
}

TEST(RecentEntriesTest, TheEntriesOfOtherShardsCountTowardsTheLimit) {
  RecentEntries recent(3 * raft::kEntryOverheadBytes);
  recent.Add(kQuiet, Index(1), EmptyEntry(2));
  recent.AdvanceTo(3 * raft::kEntryOverheadBytes);
  EXPECT_TRUE(recent.Read(kQuiet, CompleteAt(1), 1000));

  recent.AdvanceTo(4 * raft::kEntryOverheadBytes);
  EXPECT_EQ(recent.bytes(), 0u);
}

TEST(RecentEntriesTest, KeepsNothingForReadersThatWereOutrun) {
  RecentEntries recent(2 * raft::kEntryOverheadBytes);
  recent.Add(kBusy, Index(1), EmptyEntry(2));
  recent.OnPoll();
  recent.Add(kBusy, Index(2), EmptyEntry(3));
  recent.Add(kBusy, Index(3), EmptyEntry(4));
  recent.PauseIfOutrun();
  EXPECT_TRUE(recent.Read(kBusy, CompleteAt(2), 1000));

  recent.Add(kBusy, Index(4), EmptyEntry(5));
  recent.PauseIfOutrun();
  recent.Add(kBusy, Index(5), EmptyEntry(6));
  EXPECT_EQ(recent.bytes(), 0u);

  recent.OnPoll();
  recent.Add(kBusy, Index(6), EmptyEntry(7));
  EXPECT_FALSE(recent.Read(kBusy, CompleteAt(5), 1000));
  EXPECT_TRUE(recent.Read(kBusy, CompleteAt(6), 1000));
}

TEST(RecentEntriesTest, DoesNotBridgeARestoredSnapshot) {
  RecentEntries recent(1000);
  recent.Add(kBusy, Index(1), EmptyEntry(2));
  recent.Add(kBusy, Index(9), EmptyEntry(10));

  EXPECT_FALSE(recent.Read(kBusy, CompleteAt(2), 1000));
  EXPECT_TRUE(recent.Read(kBusy, CompleteAt(9), 1000));
}

TEST(CatchUpPieceTest, StateComesWithTheLastLiveEntry) {
  const auto first = CatchUpPiece(ImageAt(20, {5, 9}), {}, {EmptyEntry(5)});
  ASSERT_TRUE(first);
  EXPECT_EQ(first->kind, Piece::Kind::kContents);
  EXPECT_EQ(first->state, "");

  const auto last = CatchUpPiece(ImageAt(30, {5, 25}), first->to, {EmptyEntry(25)});
  ASSERT_TRUE(last);
  EXPECT_EQ(last->kind, Piece::Kind::kSnapshot);
  EXPECT_EQ(last->to, CompleteAt(30));
  EXPECT_EQ(last->state, "state");
}

TEST(CatchUpPieceTest, ReplicaBehindTheEarlierPiecesRefuses) {
  EXPECT_FALSE(CatchUpPiece(ImageAt(19, {3, 5}), {Index(5), Index(20)}, {}));
}

}  // namespace
}  // namespace warren::standby
