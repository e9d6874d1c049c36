#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/streams/formats.h"
#include "cli/backup/recorder.h"
#include "cli/backup/restore.h"
#include "cli/backup/testing/memory_store.h"
#include "cli/backup/verify.h"
#include "cluster/catalog/codec/codec.h"
#include "replication/session/queue_entry.h"
#include "standby/copied_queue.h"

namespace warren::backup {
namespace {

using raft::Index;
using raft::LogTime;
using standby::Piece;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Kind = Recorder::Next::Kind;
using Files = MemoryStore::Files;

constexpr raft::GroupId kQueue(100);
constexpr uint64_t kSecond = 1'000'000;

// The source has one queue. Its entry 2 attaches a session, and each later one has a message.
class BackupTest : public ::testing::Test {
 protected:
  BackupTest() { Apply(replication::PackCommand(queue::AttachSession{kSession, kEpoch, {}})); }

  void Apply(const replication::SealedPayload& payload) {
    raft::Entry entry;
    entry.id.index = Index(log_.size() + 2);
    entry.time = now_;
    entry.payload = payload.bytes;
    source_.Apply(log_.emplace_back(entry));
  }

  Piece Publish() {
    const Index from = log_.back().id.index;
    queue::Publish publish;
    publish.stamp = {kSession, kEpoch, queue::SessionNumber(log_.size()), {}};
    publish.messages.emplace_back();
    const base::BytesChain content(base::Bytes::Copy("content"));
    Apply(replication::PackContents(publish, {&content, 1}));
    return {.queue = kQueue,
            .from = {from, from},
            .to = {from + 1, from + 1},
            .entries = {log_.back()},
            .digest = source_.Digest()};
  }

  Piece Snapshot(Index after = {}) const {
    const Index last = log_.back().id.index;
    Piece piece{.queue = kQueue,
                .kind = Piece::Kind::kSnapshot,
                .from = {.through = after, .as_of = {}},
                .to = {last, last},
                .live = source_.Live(last),
                .state = source_.State()};
    for (const raft::Entry& entry : log_) {
      if (entry.id.index > after) piece.entries.push_back(entry);
    }
    return piece;
  }

  static standby::Definitions Definitions(bool has_queue = true, const char* type = nullptr) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.name = "q";
    declare.members = {raft::NodeId(1)};
    declare.copy_of = {.source = kQueue};
    if (type != nullptr) declare.arguments = {{"x-queue-type", type}};
    cluster::Batch batch{{cluster::PutVhost{"/", {}, {}, {}, {}, {}}}};
    if (has_queue) batch.steps.emplace_back(declare);
    return {.is_first = true, .steps = base::Bytes::Adopt(cluster::EncodeCommand(batch))};
  }

  standby::RoundEnd Cut(std::vector<raft::GroupId> incomplete = {}) const {
    return {.is_safe = true, .time = now_, .incomplete = std::move(incomplete)};
  }

  absl::StatusOr<Kind> Send(Recorder& recorder, std::vector<standby::Item> items) {
    now_ = now_ + kSecond;
    const standby::Message batch = standby::Batch{.now = now_, .items = std::move(items)};
    const auto next = recorder.OnFrame(standby::Compress(standby::Encode(batch).Flatten().view()));
    if (!next.ok()) return next.status();
    return next->kind;
  }

  Recorder Begin(RecorderOptions options, Piece snapshot, const std::string& cluster = "one") {
    Recorder recorder(&archive_, std::move(options));
    EXPECT_TRUE(recorder.OnConnected(cluster).ok());
    EXPECT_TRUE(Send(recorder, {Definitions(), snapshot, standby::RoundEnd(), Cut()}).ok());
    return recorder;
  }

  std::vector<std::string> Faults() const { return Verify(archive_, kSilent)->faults; }
  admin::v1::BackupReport Report() const {
    return *VerifySeries(archive_, *ChooseSeries(archive_, std::nullopt), kSilent);
  }

  std::vector<std::string> WarningsOfRestore() const {
    Restore restore(&archive_, {}, [](const auto&) { return admin::v1::RestoreReply(); });
    EXPECT_TRUE(restore.Plan().ok());
    return restore.warnings();
  }
  // Matches a warning that names the series, with a time that selects it.
  ::testing::Matcher<std::string> Names(uint64_t series, const std::string& what) const {
    const LogTime last = archive_.ReadManifest(series)->last;
    EXPECT_EQ(ChooseSeries(archive_, last)->series, series);
    return ::testing::AllOf(HasSubstr("series " + std::to_string(series)), HasSubstr(what),
                            HasSubstr("--time " + ToText(last)));
  }

  static constexpr queue::SessionId kSession{7};
  static constexpr queue::SessionEpoch kEpoch{1};
  const ProgressFn kSilent = [](const std::string&) {};
  std::unique_ptr<MemoryStore> store_ = std::make_unique<MemoryStore>();
  Files& files_ = store_->files();
  Archive archive_{std::move(store_), base::Secret("key")};
  LogTime now_{1000 * kSecond};
  standby::CopiedQueue source_;
  std::vector<raft::Entry> log_;
};

TEST_F(BackupTest, EveryChangedByteIsFound) {
  Begin({}, Snapshot());
  ASSERT_THAT(Faults(), ElementsAre());
  for (auto& [name, bytes] : files_) {
    for (char& byte : bytes) {
      byte ^= 1;
      EXPECT_THAT(Faults(), ElementsAre(name + " is damaged"));
      byte ^= 1;
    }
  }
}

TEST_F(BackupTest, QueuesThatProduceDeadLettersAreOpenedLast) {
  Piece other = Snapshot();
  other.queue = raft::GroupId(99);
  cluster::DeclareQueue declare;
  declare.vhost = "/";
  declare.name = "a";
  declare.arguments = {{"x-dead-letter-exchange", "d"}};
  declare.members = {raft::NodeId(1)};
  declare.copy_of = {.source = other.queue};
  standby::Definitions all = Definitions();
  cluster::Batch batch = std::get<cluster::Batch>(*cluster::DecodeCommand(all.steps.view()));
  batch.steps.insert(batch.steps.begin() + 1, declare);
  all.steps = base::Bytes::Adopt(cluster::EncodeCommand(batch));
  Recorder recorder(&archive_, {});
  ASSERT_TRUE(recorder.OnConnected("one").ok());
  ASSERT_TRUE(Send(recorder, {all, other, Snapshot(), standby::RoundEnd(), Cut()}).ok());

  std::vector<std::string> opened;
  RestoreOptions options;
  options.progress = [&opened](const std::string& text) {
    if (text.starts_with("opening ")) opened.push_back(text);
  };
  Restore restore(&archive_, options, [](const auto&) {
    admin::v1::RestoreReply reply;
    reply.set_state(admin::v1::RestoreReply::STATE_FILLING);
    return reply;
  });
  ASSERT_TRUE(restore.Plan().ok());
  ASSERT_TRUE(restore.Execute().ok());
  EXPECT_THAT(opened, ElementsAre(HasSubstr("'q'"), HasSubstr("'a'")));
}

TEST_F(BackupTest, AFileThatTheManifestLacksIsAdopted) {
  Recorder first = Begin({.follows = true}, Snapshot());
  const std::string manifest = files_["000001/manifest"];
  ASSERT_TRUE(Send(first, {Publish(), Cut()}).ok());
  files_["000001/manifest"] = manifest;

  Recorder second(&archive_, {.follows = true});
  ASSERT_TRUE(second.OnConnected("one").ok());
  ASSERT_TRUE(Send(second, {Definitions(), Publish(), Cut()}).ok());
  ASSERT_TRUE(second.Flush().ok());
  EXPECT_EQ(Report().queues(0).messages(), 2);
}

TEST_F(BackupTest, OneOfTwoWritersFails) {
  Recorder first = Begin({.follows = true}, Snapshot());
  Recorder second(&archive_, {.follows = true});
  ASSERT_TRUE(second.OnConnected("one").ok());
  ASSERT_TRUE(Send(second, {Definitions(), Cut()}).ok());
  ASSERT_TRUE(Send(first, {Publish(), Cut()}).ok());
  EXPECT_THAT(std::string(second.Flush().message()), HasSubstr("another backup"));
  EXPECT_THAT(Faults(), ElementsAre());
}

TEST_F(BackupTest, AFileThatASecondWriterHasReplacedIsFound) {
  Recorder recorder = Begin({.follows = true}, Snapshot());
  Manifest other = recorder.manifest();
  ASSERT_TRUE(Send(recorder, {Publish(), Cut()}).ok());
  files_.erase("000001/00000002.flow");
  ASSERT_TRUE(archive_.AddFile({}, &other).ok());
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr("00000002.flow does not fit")));
}

TEST_F(BackupTest, AnotherClusterAndAGrownSeriesBeginANewOne) {
  Begin({.follows = true}, Snapshot());
  Recorder recorder =
      Begin({.follows = true, .retention = {.series = 1}, .files_max = 2}, Snapshot(), "two");
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 2));
  EXPECT_EQ(*Send(recorder, {Publish(), Cut()}), Kind::kReconnect);
  ASSERT_TRUE(recorder.OnConnected("two").ok());
  EXPECT_TRUE(recorder.manifest().positions.empty());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 2, 3));
  EXPECT_EQ(Report().series(), 2);
}

TEST_F(BackupTest, RetentionByAgeKeepsTheSeriesThatRestoresTheEarliestTime) {
  const auto back_up_after = [this](uint64_t seconds, Retention retention) {
    now_ = now_ + (seconds - 1) * kSecond;
    Begin({.retention = retention}, Snapshot());
    return *archive_.ListSeries();
  };
  const Retention by_age{.age_us = 150 * kSecond};
  for (int i = 0; i < 3; ++i) back_up_after(100, by_age);
  EXPECT_THAT(back_up_after(100, by_age), ElementsAre(2, 3, 4));
  EXPECT_THAT(back_up_after(1000, {.series = 3, .age_us = by_age.age_us}), ElementsAre(3, 4, 5));
  EXPECT_THAT(back_up_after(1000, by_age), ElementsAre(5, 6));
  EXPECT_THAT(*archive_.ListIndex(), ElementsAre(5, 6));
}

TEST_F(BackupTest, AFollowerAppliesTheRetentionWhileItsSeriesContinues) {
  for (int i = 0; i < 2; ++i) Begin({}, Snapshot());
  Recorder recorder(&archive_, {.follows = true, .retention = {.age_us = 5 * kSecond}});
  ASSERT_TRUE(recorder.OnConnected("one").ok());
  ASSERT_TRUE(Send(recorder, {Definitions(), Cut()}).ok());
  ASSERT_TRUE(Send(recorder, {Publish(), Cut()}).ok());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 2));
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Send(recorder, {Publish(), Cut()}).ok());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(2));
}

TEST_F(BackupTest, AMissingSeriesIsNamedUntilTheRetentionWouldDeleteIt) {
  for (int i = 0; i < 2; ++i) Begin({}, Snapshot());
  std::erase_if(files_, [](const auto& file) { return file.first.starts_with("000002/"); });
  Begin({.retention = {.series = 2}}, Snapshot());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 3));
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr("series 2 was deleted")));
  Begin({.retention = {.series = 2}}, Snapshot());
  EXPECT_THAT(Faults(), ElementsAre());
}

TEST_F(BackupTest, AnOlderManifestIsFoundWithoutTheIndexToo) {
  Recorder recorder = Begin({.follows = true}, Snapshot());
  const std::string manifest = files_["000001/manifest"];
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(Send(recorder, {Publish(), Cut()}).ok());
  files_["000001/manifest"] = manifest;
  files_.erase("index/000001");
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr("it has 1 of 3 files")));
}

TEST_F(BackupTest, AStalledQueueIsNamedAndOlderSeriesStay) {
  Begin({}, Snapshot());
  Recorder recorder(&archive_, {.retention = {.series = 1}, .stall_us = 2 * kSecond});
  ASSERT_TRUE(recorder.OnConnected("one").ok());
  EXPECT_EQ(*Send(recorder, {Definitions(), Cut({kQueue})}), Kind::kSend);
  EXPECT_EQ(*Send(recorder, {Cut({kQueue})}), Kind::kSend);
  EXPECT_EQ(*Send(recorder, {Cut({kQueue})}), Kind::kDone);
  EXPECT_THAT(recorder.IncompleteQueues(), ElementsAre("queue 'q' in vhost '/'"));
  EXPECT_TRUE(Report().queues(0).is_incomplete());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 2));
  EXPECT_THAT(WarningsOfRestore(), ElementsAre(HasSubstr("may lack"), Names(1, "is earlier")));
}

TEST_F(BackupTest, TheSeriesOfAnotherClusterStayAndAreNamed) {
  for (int i = 0; i < 2; ++i) Begin({}, Snapshot());
  EXPECT_THAT(WarningsOfRestore(), ElementsAre());
  Begin({.retention = {.series = 1}}, Snapshot(), "two");
  std::vector<std::string> warnings;
  Begin({.retention = {.series = 1},
         .warn = [&](const std::string& text) { warnings.push_back(text); }},
        Snapshot(), "two");
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 2, 4));
  EXPECT_THAT(warnings, ElementsAre(Names(2, "another cluster")));
  EXPECT_EQ(WarningsOfRestore(), warnings);
}

TEST_F(BackupTest, ASeriesFromAClockThatWasAheadDoesNotHideThatOfTheOtherSite) {
  const LogTime today = now_;
  now_ = LogTime(uint64_t{1} << 56);  // In two thousand years.
  Begin({}, Snapshot());
  now_ = today;
  Begin({}, Snapshot(), "two");
  EXPECT_EQ(Report().series(), 2);
  EXPECT_THAT(WarningsOfRestore(), ElementsAre(Names(1, "another cluster")));
}

TEST_F(BackupTest, ARestartingPieceEndsTheSeriesAndNoRetentionDeletesIt) {
  Piece rewound = Snapshot();
  rewound.restarts = true;
  Publish();
  Recorder recorder = Begin({.follows = true, .retention = {.series = 1}}, Snapshot());
  EXPECT_EQ(*Send(recorder, {rewound, Cut(), Cut()}), Kind::kReconnect);
  EXPECT_EQ(Report().queues(0).messages(), 1);
  for (int i = 0; i < 2; ++i) Begin({.retention = {.series = 1}}, Snapshot());
  EXPECT_THAT(*archive_.ListSeries(), ElementsAre(1, 3));
  EXPECT_THAT(WarningsOfRestore(), ElementsAre(Names(1, "backwards")));
  EXPECT_EQ(Verify(archive_, kSilent)->warnings, WarningsOfRestore());
}

TEST_F(BackupTest, ANewSeriesKeepsAnEarlierOneWhoseEndIsLost) {
  const auto record = [this](uint64_t queue_branch, uint64_t catalog_branch) {
    const auto history = [](uint64_t branch) {
      standby::History result;
      result.Append({.id = {Index(2), raft::Term(1)}, .time = LogTime(branch), .payload = {}},
                    true);
      return result;
    };
    Piece piece = Snapshot();
    piece.history = history(queue_branch);
    piece.to.branch = piece.history.BranchAt(piece.to.as_of);
    Recorder recorder(&archive_, {.retention = {.series = 1}});
    EXPECT_TRUE(recorder.OnConnected("one", /*has_histories=*/true).ok());
    const standby::SourceState state{.catalog = history(catalog_branch)};
    EXPECT_TRUE(Send(recorder, {state, Definitions(), piece, standby::RoundEnd(), Cut()}).ok());
    return *archive_.ListSeries();
  };
  record(1, 1);
  EXPECT_THAT(record(1, 1), ElementsAre(2));
  EXPECT_THAT(record(2, 1), ElementsAre(2, 3));
  EXPECT_THAT(record(2, 2), ElementsAre(2, 3, 4));
  EXPECT_THAT(record(2, 2), ElementsAre(2, 3, 5));
}

TEST_F(BackupTest, AnotherRejoinIsNamedButNoRepeatedOne) {
  for (int i = 0; i < 2; ++i) Begin({.start = standby::Positions()}, Snapshot());
  EXPECT_THAT(WarningsOfRestore(), ElementsAre());
  Begin({.start = standby::Positions()}, Snapshot(), "two");
  EXPECT_THAT(WarningsOfRestore(), ElementsAre(Names(2, "another rejoin")));
}

TEST_F(BackupTest, ASeriesWithATruncatedFileIsNotContinued) {
  Begin({}, Snapshot());
  files_["000001/00000001.flow"].pop_back();
  EXPECT_EQ(Begin({.follows = true}, Snapshot()).manifest().series, 2);
}

TEST_F(BackupTest, AnIdleFlowIsRarelyWritten) {
  Recorder recorder = Begin({.follows = true}, Snapshot());
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(Send(recorder, {Cut()}).ok());
  EXPECT_EQ(recorder.manifest().files, 3);
}

TEST_F(BackupTest, ADifferentDigestIsFound) {
  Recorder recorder = Begin({.follows = true}, Snapshot());
  Piece piece = Publish();
  ++*piece.digest;
  ASSERT_TRUE(Send(recorder, {piece, Cut(), Cut()}).ok());
  EXPECT_THAT(Faults(), ElementsAre(HasSubstr("queue 'q' in vhost '/': the copy differs")));
}

TEST_F(BackupTest, MissingContentsAreFound) {
  Publish();
  Piece snapshot = Snapshot();
  snapshot.entries.pop_back();
  Begin({}, snapshot);
  EXPECT_THAT(Faults(), ElementsAre("series 1 lacks messages of queue 'q' in vhost '/'"));
}

TEST_F(BackupTest, ADeletionCountsWithTheSecondCut) {
  Publish();
  Recorder recorder = Begin({.follows = true}, Snapshot());
  ASSERT_TRUE(Send(recorder, {Definitions(false), standby::Deletion{kQueue}, Cut()}).ok());
  EXPECT_EQ(Report().queues(0).messages(), 1);
  ASSERT_TRUE(Send(recorder, {Cut()}).ok());
  EXPECT_EQ(Report().queues_size(), 0);
}

TEST_F(BackupTest, APartialSeriesHasOnlyTheLaterMessagesAndItsOwnTarget) {
  const Index taken = Publish().to.through;
  Publish();
  Publish();
  Begin({.start = standby::Positions{{kQueue, {.through = taken, .as_of = {}}}}}, Snapshot(taken));
  EXPECT_EQ(Report().queues(0).messages(), 2);
  EXPECT_TRUE(absl::IsFailedPrecondition(Recorder(&archive_, {}).OnConnected("one").status()));
}

// The stream's chunks are large enough for a file each.
class SharedStreamTest : public BackupTest {
 protected:
  static standby::Position At(uint64_t index) {
    return {Index(index), Index(index), raft::Term(1), standby::BranchId(7)};
  }
  static raft::Entry Chunk(uint64_t index) {
    broker::streams::Record record{.head = {.offset = stream::Offset(index)}};
    record.head.content = {
        .entries = 1, .records = 1, .data = base::Bytes::Adopt(std::string(300'000, 'x'))};
    return {.id = {Index(index), raft::Term(1)},
            .time = {},
            .payload = broker::streams::Encode(record)};
  }

  // Sends the chunks that the recorder lacks. Returns the position that it has asked for.
  standby::Position Record(Recorder recorder, uint64_t first, uint64_t last) {
    EXPECT_TRUE(recorder.OnConnected("one", /*has_histories=*/true).ok());
    standby::Positions asked = recorder.manifest().positions;
    Piece piece{
        .queue = kQueue, .kind = Piece::Kind::kSnapshot, .from = asked[kQueue], .to = At(last)};
    piece.live.InsertRange(first, last);
    for (uint64_t index = std::max(first, piece.from.through.value() + 1); index <= last; ++index)
      piece.entries.push_back(Chunk(index));
    EXPECT_TRUE(
        Send(recorder, {Definitions(true, "stream"), piece, standby::RoundEnd(), Cut()}).ok());
    return piece.from;
  }

  std::vector<uint64_t> ChunksOf(uint64_t series) const {
    const Manifest manifest = *archive_.ReadManifest(series);
    FlowReader reader(&archive_, &manifest, kSilent, "");
    std::vector<uint64_t> indexes;
    standby::Position position;
    while (const auto read = reader.Next([](raft::GroupId) { return true; }).value()) {
      for (const standby::Item& item : read->batch.items) {
        const auto* const piece = std::get_if<Piece>(&item);
        if (piece == nullptr) continue;
        EXPECT_EQ(std::exchange(position, piece->to), piece->from);
        for (const raft::Entry& entry : piece->entries) {
          EXPECT_TRUE(entry == Chunk(entry.id.index.value()));
          indexes.push_back(entry.id.index.value());
        }
      }
    }
    return indexes;
  }
};

TEST_F(SharedStreamTest, FoldersStayAsLongAsASeriesNeedsThem) {
  const RecorderOptions one{.retention = {.series = 1}};
  Record(Recorder(&archive_, one), 2, 3);
  EXPECT_EQ(Record(Recorder(&archive_, one), 2, 5).through, Index(2));
  EXPECT_THAT(ChunksOf(2), ElementsAre(2, 3, 4, 5));
  EXPECT_EQ(archive_.ListStreamFolders()->size(), 2u);

  Record(Recorder(&archive_, one), 4, 5);
  EXPECT_THAT(ChunksOf(3), ElementsAre(4, 5));
  EXPECT_EQ(archive_.ListStreamFolders()->size(), 1u);
}

TEST_F(SharedStreamTest, AFolderThatTheManifestLacksIsAdopted) {
  Recorder crashed(&archive_, {});
  ASSERT_TRUE(crashed.OnConnected("one", /*has_histories=*/true).ok());
  const Files empty = files_;
  Record(Recorder(&archive_, {}), 2, 3);
  for (const auto& [name, bytes] : empty) files_[name] = bytes;
  EXPECT_EQ(Record(Recorder(&archive_, {}), 2, 4), At(3));
  EXPECT_EQ(archive_.ReadManifest(1)->streams.size(), 2u);
  EXPECT_THAT(ChunksOf(1), ElementsAre(2, 3, 4));
}

}  // namespace
}  // namespace warren::backup
