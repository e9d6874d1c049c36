#include "broker/streams/machine.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warren::broker::streams {
namespace {

using queue::kSecond;
using ::testing::ElementsAre;
using Role = GroupRole;

queue::QueueConfig ConfigOf(queue::StreamConfig stream, std::optional<uint64_t> bytes_max = {}) {
  queue::QueueConfig config;
  config.stream = stream;
  config.max_length_bytes = bytes_max;
  return config;
}

class StreamMachineTest : public ::testing::Test {
 protected:
  // Each test also shows that a snapshot has the whole state.
  void Apply(Change change, Content content = {}) {
    const base::Bytes payload =
        Encode(Record{{machine_.segments().end().offset, std::move(content)}, std::move(change)});
    index_ = index_ + 1;
    const raft::Entry entry = {.id = {index_, raft::Term(1)},
                               .time = now_,
                               .type = raft::EntryType::kNormal,
                               .payload = payload};
    Machine restored = Machine::Restore(machine_.TakeSnapshot()).value();
    restored.Apply(entry, Decode<Record>(payload).value());
    machine_.Apply(entry, Decode<Record>(payload).value());
    EXPECT_EQ(restored.TakeSnapshot(), machine_.TakeSnapshot());
  }
  // Appends a chunk of ten messages and slightly more than 1,000 bytes.
  void AppendChunk() {
    Apply(Appended(),
          {.entries = 10, .records = 10, .data = base::Bytes::Adopt(std::string(1000, 'x'))});
  }
  void Attend(uint64_t shard, std::vector<Attendance::Member> members) {
    const uint64_t count = members.size();
    Apply(Appended{.writer = WriterId(shard),
                   .node = NodeId(shard),
                   .incarnation = Incarnation(1),
                   .number = {},
                   .attendance = Attendance{count, std::move(members)}});
  }
  static Attendance::Member Member(std::optional<uint32_t> partition, raft::Index released = {}) {
    return {MemberId(1), {"group", partition}, released};
  }
  std::vector<Role> Roles() const {
    std::vector<Role> roles;
    for (const StreamGroupMember& each : machine_.GetTracking().members) roles.push_back(each.role);
    return roles;
  }

  Machine machine_{ConfigOf({})};
  raft::Index index_{1};
  raft::LogTime now_{1000 * kSecond};
};

TEST_F(StreamMachineTest, KeepsAtLeastTheLimitInBytes) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 2000}, 3000));
  for (unsigned chunks = 1; chunks <= 20; ++chunks) {
    AppendChunk();
    EXPECT_GE(machine_.GetStatus().messages(), std::min(chunks, 3u) * 10);
    EXPECT_LE(machine_.GetStatus().messages(), 40u);
  }
  EXPECT_EQ(machine_.GetStatus().next, stream::Offset(200));
}

TEST_F(StreamMachineTest, AgeEmptiesAnIdleStreamAndOffsetsContinue) {
  machine_ = Machine(ConfigOf({.max_age = 10 * kSecond}));
  AppendChunk();
  const raft::LogTime due = machine_.segments().NextDeadline(machine_.config()).value();
  now_ = due - 1;
  Apply(queue::Tick());
  EXPECT_EQ(machine_.GetStatus().messages(), 10u);
  now_ = due;
  Apply(queue::Tick());
  EXPECT_EQ(machine_.GetStatus().messages(), 0u);
  EXPECT_EQ(machine_.segments().NextDeadline(machine_.config()), std::nullopt);
  AppendChunk();
  EXPECT_EQ(machine_.GetStatus().first, stream::Offset(10));
}

TEST_F(StreamMachineTest, ASlowStreamDoesNotKeepOldMessagesUntilASegmentIsFull) {
  machine_ = Machine(ConfigOf({.max_age = 40 * kSecond}));
  for (int i = 0; i < 200; ++i, now_ = now_ + kSecond) AppendChunk();
  EXPECT_GE(machine_.GetStatus().messages(), 400u);
  EXPECT_LE(machine_.GetStatus().messages(), 520u);
}

TEST_F(StreamMachineTest, ALowerLimitTakesEffectAtOnce) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 1}));
  for (int i = 0; i < 10; ++i) AppendChunk();
  Apply(queue::Configure{ConfigOf({.max_age = {}, .segment_bytes = 1}, 2000)});
  EXPECT_EQ(machine_.GetStatus().first, stream::Offset(80));
}

TEST_F(StreamMachineTest, ALimitOfZeroKeepsTheLastChunk) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 1}, 0));
  AppendChunk();
  AppendChunk();
  Apply(queue::Tick());
  EXPECT_EQ(machine_.GetStatus().messages(), 10u);
}

TEST_F(StreamMachineTest, ConsumersNeitherDisplaceMessagesNorFillTheDisk) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 1}, 3000));
  AppendChunk();
  const raft::Index first = index_;
  Appended batch;
  batch.offsets.push_back({std::string(200, 'x'), 1});
  for (int i = 0; i < 100; ++i) Apply(batch);
  AppendChunk();
  EXPECT_EQ(machine_.GetStatus().messages(), 20u);
  EXPECT_EQ(machine_.segments().KeptUpTo(index_).size(), 2u);
  EXPECT_EQ(machine_.segments().FirstKeptFrom(first + 1), index_);
}

TEST_F(StreamMachineTest, OnlyAnUpgradeChangesTheVersionOfSnapshots) {
  AppendChunk();
  EXPECT_EQ(machine_.TakeSnapshot().view().front(), 1);
  Apply(queue::Upgrade{kSecondVersion});
  EXPECT_EQ(machine_.TakeSnapshot().view().front(), 2);
  EXPECT_FALSE(Decode<Record>(Encode(Record{.head = {}, .change = queue::Upgrade{5}})));
}

// The `warrenctl backup` of an older version would otherwise leave the chunk out.
TEST(StreamFormatsTest, AnEraLeavesTheStartOfAnEntryAsItWas) {
  Record record = {.head = {.offset = stream::Offset(5), .content = {.entries = 1, .records = 1}}};
  const base::Bytes old_head = Encode(record.head);
  record.head.era = queue::Era(300);
  const base::Bytes entry = Encode(record);
  EXPECT_TRUE(entry.view().starts_with(old_head.view()));
  EXPECT_EQ(Decode<RecordHead>(entry)->era, queue::Era(300));
  EXPECT_EQ(Decode<Record>(entry)->head.era, queue::Era(300));
}

TEST_F(StreamMachineTest, TheThirdVersionRemembersTheShardsOfALargeCluster) {
  constexpr uint64_t kWriters = uint64_t{5} * 256;
  for (const uint32_t version : {kSecondVersion, kThirdVersion}) {
    Apply(queue::Upgrade{version});
    for (uint64_t writer = 1; writer <= kWriters; ++writer) {
      Appended batch;
      batch.writer = WriterId(writer);
      batch.number = BatchNumber(7);
      index_ = index_ + 1;
      machine_.Apply(EntryFacts{index_, now_, 0, 0}, Record{.head = {}, .change = batch});
    }
    Apply(queue::Tick());
    EXPECT_EQ(machine_.duplicates().LastBatch(WriterId(1)),
              BatchNumber(version == kThirdVersion ? 7 : 0));
  }
}

TEST_F(StreamMachineTest, StoredOffsetsBetweenChunksTakeLittleSpaceAndAreReported) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 10'000}, 100'000));
  Apply(queue::Upgrade{kSecondVersion});
  Appended batch;
  batch.offsets.assign(20, {std::string(200, 'x'), 1});
  base::IntervalSet of_offsets;
  for (int i = 0; i < 300; ++i) {
    AppendChunk();
    Apply(batch);
    of_offsets.Insert(index_.value());
  }
  of_offsets.IntersectWith(machine_.segments().KeptUpTo(index_));
  const StreamStatus status = machine_.GetStatus();
  EXPECT_EQ(status.messages(), 1000u);
  EXPECT_GT(of_offsets.size(), 0u);
  EXPECT_LT(of_offsets.size(), 10u);
  EXPECT_EQ((machine_.GetCounts().ready_bytes - status.bytes) / 4000, of_offsets.size());
}

TEST(StreamSegmentsTest, TheNumberOfHolesStopsGrowing) {
  const queue::QueueConfig config = ConfigOf({});
  Image image = {.version = kSecondVersion};
  raft::Index index(1);
  image.segments.push_back({.first = {index, {}}, .first_time = {}, .last_time = {}});
  for (int i = 0; i < 270'000; ++i, index = index + 2) image.holes.Insert(index.value() + 1);
  image.last_chunk.index = index;
  Segments segments(image);
  for (int i = 0; i < 3000; ++i) {
    index = index + 2;
    segments.Add({index - 1, {}, 1000, 0}, {}, config);
    segments.Add({index, {}, 100, 50}, {{}, {.entries = 1, .records = 1}}, config);
  }
  segments.AddTo(&image);
  EXPECT_GT(image.holes.size(), 270'000u);
  EXPECT_LT(image.holes.size(), 271'000u);
  StreamStatus status;
  segments.AddTo(&status);
  EXPECT_GT(status.other_bytes, 2'000'000u);
}

TEST_F(StreamMachineTest, AnOffsetAfterEachChunkLeavesNoHoles) {
  Apply(queue::Upgrade{kSecondVersion});
  Appended batch;
  batch.offsets.push_back({std::string(100, 'x'), 1});
  for (int i = 0; i < 1000; ++i) {
    AppendChunk();
    Apply(batch);
  }
  EXPECT_EQ(machine_.segments().KeptUpTo(index_).size(), 2000u);
}

TEST_F(StreamMachineTest, StoredOffsetsTakeNoOffsetsAndTheOldestAreForgotten) {
  Appended batch;
  for (size_t i = 0; i <= kReferencesMax; ++i) batch.offsets.push_back({std::to_string(i), i});
  Apply(batch);
  EXPECT_EQ(machine_.FindTracked({.reference = "0"}), std::nullopt);
  EXPECT_EQ(machine_.FindTracked({.reference = "1"}), 1u);
  EXPECT_EQ(machine_.GetStatus().next, stream::Offset(0));
}

TEST_F(StreamMachineTest, ReadersCannotDisplaceThePositionsOfLinks) {
  Appended earlier;
  earlier.offsets.push_back({"warren-link-a", 5});
  Apply(earlier);
  Apply(queue::Upgrade{kSecondVersion});
  Appended batch;
  batch.positions.push_back({"warren-link-b", 6, LinkOwner(1)});
  for (size_t i = 0; i <= kReferencesMax; ++i) {
    batch.offsets.push_back({std::to_string(i), i});
    batch.positions.push_back({"warren-link-" + std::to_string(i), i, LinkOwner(2)});
    batch.publishers.push_back({std::to_string(i), i});
  }
  Apply(batch);
  Apply(queue::Tick());
  EXPECT_EQ(machine_.FindTracked({.reference = "warren-link-a"}), 5u);
  EXPECT_EQ(machine_.FindTracked({.reference = "warren-link-b"}), 6u);
  EXPECT_EQ(machine_.FindTracked({.reference = "warren-link-2"}), std::nullopt);
  EXPECT_EQ(machine_.GetStatus().forgotten_offsets, 1u + 3u);
  EXPECT_EQ(machine_.GetStatus().forgotten_publishers, 1u);
}

TEST_F(StreamMachineTest, ALinkHasOnePositionWhetherItsOwnerIsKnownOrNot) {
  Apply(queue::Upgrade{kSecondVersion});
  for (uint64_t offset = 0; offset < 4; ++offset) {
    Appended batch;
    batch.positions.push_back({"warren-link-a", offset, LinkOwner(offset % 2)});
    Apply(batch);
    ASSERT_EQ(machine_.GetTracking().offsets.size(), 1u);
    EXPECT_EQ(machine_.FindTracked({.reference = "warren-link-a"}), offset);
  }
}

TEST_F(StreamMachineTest, TheNextMemberWaitsUntilTheActiveOneHasReleasedItsTurn) {
  Attend(1, {Member(1)});
  const raft::Index turn = index_;
  Attend(2, {Member(1)});
  EXPECT_THAT(Roles(), ElementsAre(Role::kReleasing, Role::kWaiting));
  Attend(1, {Member(1, turn)});
  EXPECT_THAT(Roles(), ElementsAre(Role::kWaiting, Role::kActive));
}

TEST_F(StreamMachineTest, TheNextMemberFollowsAnExpelledOne) {
  Attend(1, {Member({})});
  Attend(2, {Member({})});
  Attend(3, {Member(0)});
  EXPECT_THAT(Roles(), ElementsAre(Role::kActive, Role::kWaiting, Role::kRefused));
  Apply(Expelled{NodeId(1), Incarnation(1)});
  EXPECT_THAT(Roles(), ElementsAre(Role::kActive, Role::kRefused));
  EXPECT_EQ(machine_.GetStatus().consumers, 2u);
}

TEST_F(StreamMachineTest, OnlyAStreamWithAFloorDeletesWhatPrecedesIt) {
  for (const bool has_floor : {false, true}) {
    machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 1, .has_floor = has_floor}));
    index_ = raft::Index(1);
    for (int i = 0; i < 4; ++i) AppendChunk();
    Appended batch;
    batch.offsets.push_back({queue::StreamConfig::kFloorReference, 25});
    Apply(batch);
    EXPECT_EQ(machine_.segments().first().offset, stream::Offset(has_floor ? 20 : 0));
  }
}

TEST_F(StreamMachineTest, LostMessagesAreReportedUntilRetentionHasPassedThem) {
  machine_ = Machine(ConfigOf({.max_age = {}, .segment_bytes = 1}, 3000));
  Apply(queue::Upgrade{kSecondVersion});
  for (int i = 0; i < 3; ++i) AppendChunk();
  for (int i = 0; i < 2; ++i) Apply(Lost{stream::Offset(0), stream::Offset(20)});
  for (const uint64_t lost : {20u, 10u, 0u}) {
    EXPECT_EQ(machine_.GetStatus().lost, lost);
    AppendChunk();
  }
}

TEST_F(StreamMachineTest, NoPrefixOfASnapshotIsAccepted) {
  AppendChunk();
  Attend(1, {Member(1)});
  const base::Bytes snapshot = machine_.TakeSnapshot();
  for (size_t size = 0; size < snapshot.size(); ++size) {
    EXPECT_FALSE(Machine::Restore(snapshot.Slice(0, size)).ok()) << size;
  }
}

TEST_F(StreamMachineTest, ChunksKeepTheirTimesAndRetentionIgnoresAStepForward) {
  machine_ = Machine(ConfigOf({.max_age = 60 * kSecond}));
  AppendChunk();
  now_ = now_ + kSecond;
  Apply(ClockSetting{.logged = {1'001'000}, .shown = {9'000'000}});
  AppendChunk();
  const StreamStatus status = machine_.GetStatus();
  EXPECT_EQ(status.messages(), 20u);
  EXPECT_EQ(status.first_time.ms, 1'000'000);
  EXPECT_EQ(status.last_time.ms, 9'000'000);

  ChunkTimes clock = machine_.chunk_times();
  EXPECT_EQ(clock.FirstLogged({1'000'000}).ms, 1'000'000);
  EXPECT_EQ(clock.FirstLogged({5'000'000}).ms, 1'000'001);
  EXPECT_EQ(clock.FirstLogged({9'000'001}).ms, 1'001'001);
  clock.Shift(500'000);
  EXPECT_EQ(clock.Shown({1'500'000}).ms, 1'000'000);
  EXPECT_EQ(clock.Shown({1'501'000}).ms, 9'000'000);
}

TEST_F(StreamMachineTest, TimesDoNotDecreaseAfterAStepBackEvenIfAllChunksAreDeleted) {
  for (const uint64_t idle : {1 * kSecond, 61 * kSecond}) {
    machine_ = Machine(ConfigOf({.max_age = 60 * kSecond}));
    AppendChunk();
    const int64_t first = machine_.GetStatus().last_time.ms;
    now_ = now_ + idle;
    Apply(queue::Tick());
    Apply(ClockSetting{.logged = TimestampOf(now_), .shown = {first - 20'000}});
    AppendChunk();
    EXPECT_GE(machine_.GetStatus().last_time.ms, first);
    now_ = now_ + 30 * kSecond;
    AppendChunk();
    EXPECT_EQ(machine_.GetStatus().last_time.ms, first + 10'000);
  }
}

TEST_F(StreamMachineTest, AStreamWithoutChunksFollowsAStepBackAtOnce) {
  Apply(ClockSetting{.logged = TimestampOf(now_), .shown = {5000}});
  AppendChunk();
  EXPECT_EQ(machine_.GetStatus().last_time.ms, 5000);
}

TEST(ChunkTimesTest, ManyStepsNeedLimitedMemoryAndKeepTheOrder) {
  constexpr int64_t kSteps = 3000;
  ChunkTimes clock;
  for (int64_t i = 1; i <= kSteps; ++i) {
    clock.Set({.logged = {10 * i}, .shown = {20 * i + i % 7 * 100}, .is_slow = i % 2 == 0},
              {10 * i - 5});
  }
  EXPECT_EQ(clock.periods().size(), ChunkTimes::kPeriodsMax);
  for (int64_t ms = 1; ms < 10 * kSteps; ++ms) ASSERT_LE(clock.Shown({ms - 1}), clock.Shown({ms}));
}

}  // namespace
}  // namespace warren::broker::streams
