#include "standby/formats.h"

#include "gtest/gtest.h"

namespace warren::standby {
namespace {

Piece AnyPiece() {
  Piece piece{.queue = GroupId(1030),
              .kind = Piece::Kind::kSnapshot,
              .from = {Index(3), Index(4), raft::Term(1)},
              .to = {Index(9), Index(10), raft::Term(2)},
              .state = "state",
              .restarts = true,
              .digest = 77};
  piece.entries.push_back({.id = {Index(5), raft::Term(1)},
                           .time = raft::LogTime(123),
                           .payload = base::Bytes::Copy("contents")});
  piece.live.Insert(5);
  return piece;
}

template <typename T>
std::string BytesOf(const T& value) {
  return std::string(Encode(value).Flatten().view());
}

template <typename T>
absl::StatusCode CodeOf(const std::string& bytes) {
  return Decode<T>(base::Bytes::Copy(bytes)).status().code();
}

template <typename T>
void ExpectOnlyTheWholeIsDecoded(const T& value) {
  const std::string bytes = BytesOf(value);
  const absl::StatusOr<T> decoded = Decode<T>(base::Bytes::Copy(bytes));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(BytesOf(*decoded), bytes);
  EXPECT_EQ(CodeOf<T>(bytes + "x"), absl::StatusCode::kDataLoss);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(CodeOf<T>(bytes.substr(0, size)), absl::StatusCode::kDataLoss) << size;
  }
}

TEST(StandbyFormatsTest, EachKindIsDecodedOnlyIfItIsWhole) {
  const GroupId queue(1030);
  const Round round{Generation(2), 5};
  const Cut cut{round, raft::LogTime(9), {queue}};
  const std::vector<QueuePosition> positions = {{queue, AnyPiece().to}};
  const std::vector<Item> items = {AnyPiece(), Deletion{queue}, RoundEnd{true, cut.time, {queue}},
                                   Definitions{true, false, base::Bytes::Copy("steps")}};
  for (const Message& message :
       std::vector<Message>{Greeting{7, 1, 2, 3, true, 4, positions}, Refusal{"why"},
                            Start{positions, {queue}}, Batch{cut.time, 8, items}, Progress{3, cut},
                            HandOver{5}, Digests{{{queue, Index(3), 4}}}, Ready()}) {
    ExpectOnlyTheWholeIsDecoded(message);
  }
  const ReplicaState state{raft::Term(2), true, Index(3), {raft::NodeId(1)}, raft::Term(1)};
  for (const Note& note : std::vector<Note>{
           Poll{{1, 2, 3}, {{4, 5, 6}}, true, StandbyNews{cut, 1, 2}},
           PollAnswer{{}, {ShardReport{.is_whole = true, .replicas = {{queue, state}}}}},
           Read{{}, queue, AnyPiece().from}, ReadAnswer{{}, AnyPiece(), 3}}) {
    ExpectOnlyTheWholeIsDecoded(note);
  }
  const CopyCall call{round.generation, {{round, AnyPiece()}}, round, true, TakeOverOptions()};
  ExpectOnlyTheWholeIsDecoded(call);
  ExpectOnlyTheWholeIsDecoded(CopyRecord{call, {Index(2)}});
  ExpectOnlyTheWholeIsDecoded(CopyAnswer{AnyPiece().to, Index(1), Index(2), 3, "fault"});
  CopyImage image{.machine = "state", .loose = {{Index(4), cut.time, 5, 6}}};
  image.copy.held.push_back({round, Index(9), AnyPiece().entries, "state", 7});
  image.map.Add(Index(5), Index(2));
  ExpectOnlyTheWholeIsDecoded(image);
}

TEST(StandbyFormatsTest, BranchesAndHistoriesAreOnlyEncodedIfThereAreAny) {
  EXPECT_EQ(BytesOf(Note(Read{{}, GroupId(1), {Index(2), Index(3), raft::Term(4)}})),
            std::string("\x41\2\0\0\0\1\2\3\4", 9));
  History history(Index(4));
  history.Append(AnyPiece().entries[0], /*begins_term=*/true);
  Piece piece = AnyPiece();
  piece.to.branch = history.BranchAt(Index(5));
  piece.history = history;
  const Message batch = Batch{.items = {piece, SourceState{history, {GroupId(1030)}}}};
  ExpectOnlyTheWholeIsDecoded(batch);
  const Message read = Decode<Message>(Encode(batch).Flatten()).value();
  EXPECT_EQ(std::get<Piece>(std::get<Batch>(read).items[0]).to, piece.to);
  EXPECT_EQ(std::get<Piece>(std::get<Batch>(read).items[0]).history, history);

  const Message doubt = Batch{.doubted = {GroupId(1030)}};
  EXPECT_EQ(std::get<Batch>(Decode<Message>(Encode(doubt).Flatten()).value()).doubted,
            std::vector{GroupId(1030)});

  const KnownLog log{GroupId(1030), history};
  ReturnedMessage returned{.sequence = 3, .content = base::Bytes::Copy("content")};
  returned.message.priority = 4;
  for (const Message& message : std::vector<Message>{
           Greeting{.set_aside = 2}, SiteCall{1, CompareLogs{{log}}}, SiteCall{2, ListTaken()},
           SiteCall{3, AppendReturned{.producer = "p", .messages = {returned}}},
           SiteAnswer{4, 9, "why", {{{Index(3), true}}, {5, 6, history, {{log, log}}}}}}) {
    ExpectOnlyTheWholeIsDecoded(message);
  }
  ExpectOnlyTheWholeIsDecoded(CopyCall{.wants_histories = true, .salvage = SalvageRequest()});
  CopyImage image;
  image.copy.history = history;
  EXPECT_EQ(Decode<CopyImage>(Encode(image).Flatten()).value().copy.history, history);
}

TEST(StandbyFormatsTest, ABackupOfAStandbyHasItsFieldsAtTheEnd) {
  const Round cut{Generation(3), 9};
  const auto batch = Decode<Message>(Encode(Message(Batch{.standby_cut = cut})).Flatten());
  EXPECT_EQ(std::get<Batch>(*batch).standby_cut, cut);
  const auto read = Decode<Note>(
      Encode(Note(Read{.queue = GroupId(1), .from = {}, .is_of_copy = true})).Flatten());
  EXPECT_TRUE(std::get<Read>(*read).is_of_copy);
  EXPECT_FALSE(std::get<Read>(*read).wants_branches);
}

TEST(StandbyFormatsTest, PieceKeepsAllItsFields) {
  const Piece piece = AnyPiece();
  const Note note = Decode<Note>(Encode(Note(ReadAnswer{{}, piece})).Flatten()).value();
  const Piece& read = std::get<ReadAnswer>(note).piece.value();
  const auto fields = [](const Piece& p) {
    const raft::Entry& entry = p.entries.at(0);
    return std::tie(p.queue, p.kind, p.from, p.to, p.live, p.state, p.restarts, p.digest, entry.id,
                    entry.time, entry.payload);
  };
  EXPECT_TRUE(fields(read) == fields(piece));
}

TEST(StandbyFormatsTest, RefusesDamagedEntriesAndLaterVersions) {
  Piece piece = AnyPiece();
  std::string bytes = BytesOf(Note(ReadAnswer{{}, piece}));
  bytes[bytes.find("contents")] = 'k';
  EXPECT_EQ(CodeOf<Note>(bytes), absl::StatusCode::kDataLoss);
  ++bytes[0];
  EXPECT_EQ(CodeOf<Note>(bytes), absl::StatusCode::kUnimplemented);
  piece.entries.push_back(piece.entries[0]);
  EXPECT_EQ(CodeOf<Note>(BytesOf(Note(ReadAnswer{{}, piece}))), absl::StatusCode::kDataLoss);
}

TEST(StandbyFormatsTest, CompressedBytesAreChecked) {
  const std::string text(10'000, 'x');
  std::string compressed = Compress(text);
  EXPECT_LT(compressed.size(), 100u);
  EXPECT_EQ(Decompress(compressed).value().view(), text);
  EXPECT_FALSE(Decompress(compressed.substr(0, compressed.size() - 1)).ok());
  ++compressed.back();
  EXPECT_FALSE(Decompress(compressed).ok());
}

}  // namespace
}  // namespace warren::standby
