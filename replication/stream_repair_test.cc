// Streams on real nodes, one of which has damaged files or a slow disk.
#include <pthread.h>

#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <optional>

#include "gtest/gtest.h"

#include "base/crc32c.h"
#include "base/threads/notification.h"
#include "replication/testing/test_cluster.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

// The smallest stream: all entries stay live. The state is the index of the last one.
class KeepsAll final : public StateMachine {
 public:
  static constexpr uint64_t kFirst = 2;  // The first snapshot of a group ends at index 1.

  void Apply(const raft::Entry& entry) override { last_ = entry.id.index.value(); }
  Image TakeImage() override {
    Image image = {.live = {}, .state = std::to_string(last_)};
    imaged = last_;
    if (last_ >= kFirst) image.live.InsertRange(kFirst, last_);
    return image;
  }
  bool IsLive(raft::Index index) const override { return index.value() <= last_; }
  absl::Status Restore(std::string_view state) override {
    last_ = std::stoull(std::string(state));
    return absl::OkStatus();
  }
  uint64_t Digest() const override { return last_; }
  void OnRead(uint64_t, absl::StatusOr<std::vector<raft::Entry>> entries) override {
    read = std::move(entries);
  }
  void StartLeading(raft::Term) override {}
  void StopLeading(NodeId) override {}
  void OnMessage(NodeId, NodeId, SessionMessage) override {}
  void OnNode(NodeId, NodeNews, Incarnation) override {}
  std::optional<raft::LogTime> NextDeadline() const override { return std::nullopt; }
  void OnDeadline() override {}
  void Flush() override {}

  std::optional<absl::StatusOr<std::vector<raft::Entry>>> read;
  uint64_t imaged = 0;  // The last entry in the latest snapshot.

 private:
  uint64_t last_ = 0;
};

// Stops a node's disk: the thread that writes the log reads the clock before each sync.
class ClockThatStopsTheDisk final : public base::Clock {
 public:
  base::MonotonicTime Now() const override {
    std::array<char, 16> thread{};
    pthread_getname_np(pthread_self(), thread.data(), thread.size());
    if (std::string_view(thread.data()) == "log writer") is_stopped_.wait(true);
    return system_.Now();
  }
  absl::Time WallNow() const override { return system_.WallNow(); }
  void SetStopped(bool is_stopped) {
    is_stopped_ = is_stopped;
    is_stopped_.notify_all();
  }

 private:
  base::SystemClock system_;
  std::atomic<bool> is_stopped_ = false;
};

class StreamRepairTest : public ::testing::Test {
 protected:
  static constexpr GroupTraits kTraitsOfAStream = {.announces_commits = true,
                                                   .stores_entries_in_files = true,
                                                   .continues_after_lost_entries = true};
  static constexpr GroupId kStream{7};
  static constexpr uint64_t kLast = 200;
  static constexpr uint64_t kVictim = 3;

  explicit StreamRepairTest(GroupKind kind = GroupKind{77}, GroupTraits traits = kTraitsOfAStream)
      : kind_(kind), traits_(traits) {}

  TestClusterOptions Options() {
    TestClusterOptions options;
    options.configure = [this](NodeConfig& config) {
      starting_ = config.node.value();
      config.log.segment_bytes = 512 << 10;
      config.log.segments_kept = 1;
      config.log.round_bytes_max = 64 << 10;
      config.log.reserve_bytes = 0;
      config.log.memory_bytes = 0;
      config.host.group.write_bytes_max = 64 << 10;
      config.host.group.snapshot_bytes = 64 << 10;
    };
    options.platform = [this](NodePlatform& platform) {
      if (starting_ == kVictim) platform.clock = &victims_clock_;
      platform.machines[kind_] = {.make = [](Group*) { return std::make_unique<KeepsAll>(); },
                                  .traits = traits_};
    };
    return options;
  }

  void SetUp() override {
    GroupSpec spec = {.group = kStream, .kind = kind_, .voters = {}, .state = "0"};
    for (const NodeId node : cluster_.All()) spec.voters.Insert(node);
    base::Notification created;
    cluster_[1].Post(cluster_[1].ShardOfGroup(kStream), [&](Shard& shard) {
      shard.CreateOnAll(spec, absl::Minutes(1), [&](const absl::Status&) { created.Notify(); });
    });
    WARREN_CHECK(created.WaitFor(absl::Minutes(2)));
    const base::Bytes payload = base::Bytes::Adopt(std::string(16'000, 's'));
    const SealedPayload sealed = {.bytes = payload, .crc = base::Crc32c(payload.view())};
    uint64_t applied = 0;
    ASSERT_TRUE(TestCluster::Await([&] {
      for (uint64_t node = 1; node <= 3; ++node) {
        WithGroup(node, [&](Group& group) {
          if (node == kVictim) applied = group.machine()->Digest();
          if (group.core()->last().index != group.core()->applied()) return;
          for (int i = 0; i < 4; ++i) group.Propose(std::span(&sealed, 1));
        });
      }
      const log::LogStats log = cluster_[kVictim].LogStatistics();
      const bool uses_files = traits_.stores_entries_in_files;
      return applied >= kLast &&
             (uses_files ? log.entry_file_bytes_written : log.store_bytes_moved) > 1'000'000;
    }));
    ASSERT_TRUE(cluster_.WaitUntilAlike(kStream.value()));
  }

  void WithGroup(uint64_t node, absl::FunctionRef<void(Group&)> use) {
    cluster_[node].Do(cluster_[node].ShardOfGroup(kStream), [use](Shard& shard) {
      Group* const group = shard.Find(kStream);
      if (group != nullptr && group->IsRunning() && group->machine() != nullptr) use(*group);
    });
  }

  // Returns the file of the victim's earliest segment. Later ones may be unfinished.
  std::filesystem::path OldestFile() const {
    const auto segment_of = [](const std::filesystem::path& path) {
      const std::string name = path.filename();
      return std::stoull(name.substr(name.find('-') + 1));
    };
    const std::filesystem::directory_iterator files(cluster_.DirectoryOf(kVictim) + "/streams");
    return std::ranges::min(std::vector<std::filesystem::path>(begin(files), end(files)), {},
                            segment_of);
  }

  // The log checks the entries, so it is enough that they can be read.
  void ExpectVictimReadsAll() {
    std::vector<raft::Index> indexes;
    for (uint64_t index = KeepsAll::kFirst; index <= kLast; ++index) indexes.emplace_back(index);
    bool has_asked = false;
    std::optional<absl::StatusOr<std::vector<raft::Entry>>> read;
    ASSERT_TRUE(TestCluster::Await([&] {
      WithGroup(kVictim, [&](Group& group) {
        if (!std::exchange(has_asked, true)) group.Read(1, indexes);
        read = static_cast<const KeepsAll*>(group.machine())->read;
      });
      return read.has_value();
    })) << cluster_.Describe(kStream.value());
    WARREN_ASSERT_OK(*read);
    EXPECT_EQ((*read)->size(), indexes.size());
  }

  const GroupKind kind_;
  const GroupTraits traits_;
  uint64_t starting_ = 0;
  ClockThatStopsTheDisk victims_clock_;
  TestCluster cluster_{3, Options()};
};

using GroupTraitsTest = StreamRepairTest;

TEST_F(GroupTraitsTest, EntriesOfAnOwnKindWithTheTraitsOfAStreamGoToFiles) {
  EXPECT_GT(std::filesystem::file_size(OldestFile()), 16'000u);
  cluster_.Stop(kVictim);
  cluster_.Start(kVictim);
  EXPECT_GT(cluster_[kVictim].LogStatistics().entry_file_bytes_on_disk, 0u);
  ExpectVictimReadsAll();
}

// Warren's streams have the kind 3.
class KindWithoutTraitsTest : public StreamRepairTest {
 protected:
  KindWithoutTraitsTest() : StreamRepairTest(GroupKind{3}, {}) {}
};

TEST_F(KindWithoutTraitsTest, NumberOfAKindSelectsNoRules) {
  EXPECT_EQ(cluster_[kVictim].LogStatistics().entry_file_bytes_written, 0u);
  ExpectVictimReadsAll();
}

// Without snapshots, the entries of a stream would be moved to the store instead of to its files.
TEST_F(StreamRepairTest, LeaderWithALaggingDiskTakesSnapshots) {
  ASSERT_TRUE(cluster_.MakeLeader(kVictim, kStream.value()));
  ASSERT_TRUE(cluster_.WaitUntilAlike(kStream.value()));
  victims_clock_.SetStopped(true);
  const base::Bytes payload = base::Bytes::Adopt(std::string(40'000, 's'));
  const SealedPayload sealed = {.bytes = payload, .crc = base::Crc32c(payload.view())};
  WithGroup(kVictim, [&](Group& group) { group.Propose(std::vector(4, sealed)); });
  EXPECT_TRUE(TestCluster::Await([&] {
    bool is_ahead = false;
    WithGroup(kVictim, [&](Group& group) {
      const uint64_t imaged = static_cast<const KeepsAll*>(group.machine())->imaged;
      is_ahead = imaged > group.core()->durable().value();
    });
    return is_ahead;
  }));
  victims_clock_.SetStopped(false);
  cluster_.Stop(kVictim);
  cluster_.Start(kVictim);
  EXPECT_TRUE(cluster_.WaitUntilAlike(kStream.value()));
}

TEST_F(StreamRepairTest, DamagedFileIsRepairedWhenItIsRead) {
  std::fstream file(OldestFile(), std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(1000).write("damage", 6).flush();
  const uint64_t before = cluster_[kVictim].LogStatistics().user_bytes;
  ExpectVictimReadsAll();
  EXPECT_GT(cluster_[kVictim].LogStatistics().user_bytes, before) << "an entry was fetched";
}

TEST_F(StreamRepairTest, MissingFileIsRepairedAtTheStart) {
  cluster_.Stop(kVictim);
  std::filesystem::remove(OldestFile());
  cluster_.Start(kVictim);
  ASSERT_TRUE(cluster_.WaitUntilAlike(kStream.value()));
  cluster_.Stop(1);
  cluster_.Stop(2);
  ExpectVictimReadsAll();
}

}  // namespace
}  // namespace warren::replication
