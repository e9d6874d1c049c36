// Machine: the replicated state of a stream.

#pragma once

#include <vector>

#include "absl/status/statusor.h"

#include "broker/streams/consumer_groups.h"
#include "broker/streams/duplicates.h"
#include "broker/streams/formats.h"
#include "broker/streams/link_positions.h"
#include "broker/streams/recent_values.h"
#include "broker/streams/segments.h"
#include "queue/inspection.h"

namespace warren::broker::streams {

// Has nothing for each message, and no position of a consumer: the messages are in the log, and the
// leader has decided their offsets before it proposed them.
//
// Deterministic. Thread safety: a plain value.
class Machine {
 public:
  // Requires: config.Validate().ok(), and config.stream is set.
  explicit Machine(const queue::QueueConfig& config) : config_(config) {}
  static absl::StatusOr<Machine> Restore(const base::Bytes& snapshot);
  base::Bytes TakeSnapshot() const;

  struct Outcome {
    bool has_deleted = false;  // Retention has deleted entries.
    std::vector<TrackedValue> forgotten_offsets = {};
    std::vector<TrackedValue> forgotten_publishers = {};
  };
  // `record` is the payload of `entry`.
  Outcome Apply(const raft::Entry& entry, const Record& record, PlantedBug bug = PlantedBug::kNone);
  Outcome Apply(const EntryFacts& entry, const Record& record, PlantedBug bug = PlantedBug::kNone);
  uint64_t Digest() const;

  uint32_t version() const { return version_; }
  const queue::QueueConfig& config() const { return config_; }
  raft::LogTime now() const { return now_; }
  const Segments& segments() const { return segments_; }
  const ChunkTimes& chunk_times() const { return chunk_times_; }
  const Duplicates& duplicates() const { return duplicates_; }
  const ConsumerGroups& groups() const { return groups_; }
  const base::IntervalSet& lost() const { return lost_; }  // Offsets; see Lost.
  std::optional<uint64_t> FindTracked(const TrackedCall& call) const;

  StreamStatus GetStatus() const;  // Without the leader.
  StreamTracking GetTracking() const;
  queue::Counts GetCounts() const;
  size_t MemoryBytes() const;

 private:
  stream::Timestamp LastChunkTime() const;
  Outcome ApplyBatch(const Appended& batch, raft::Index index);
  void Upgrade(uint32_t version);
  bool IsInLinks(std::string_view reference) const {
    return version_ >= kSecondVersion && IsLinkPosition(reference);
  }

  uint32_t version_ = kFirstVersion;
  queue::QueueConfig config_;
  raft::LogTime now_;
  Segments segments_;
  ChunkTimes chunk_times_;
  Duplicates duplicates_;
  RecentValues<kReferencesMax> offsets_;
  LinkPositions links_;  // The first version has them in offsets_.
  ConsumerGroups groups_;
  base::IntervalSet lost_;
  // Counted since the upgrade.
  uint64_t forgotten_offsets_ = 0;
  uint64_t forgotten_publishers_ = 0;
};

}  // namespace warren::broker::streams
