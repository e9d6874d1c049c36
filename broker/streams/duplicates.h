// Duplicates: what a stream remembers so that it stores nothing twice.

#pragma once

#include <optional>
#include <string_view>

#include "absl/status/status.h"

#include "broker/streams/formats.h"
#include "broker/streams/recent_values.h"
#include "queue/machine/producer_table.h"

namespace warren::broker::streams {

inline constexpr size_t kReferencesMax = 8192;  // Each of publishers, stored offsets and links.

// Recognises three kinds of repetitions: batches that a shard sends to a new leader, publishing ids
// of named publishers, and sequences of links and producers. The machine has one for the applied
// entries, and the leader a copy that includes its proposals.
//
// Thread safety: a plain value.
class Duplicates {
 public:
  void Upgrade(uint32_t version);

  BatchNumber LastBatch(WriterId writer) const;
  BatchNumber LastBatchWithRefusals(WriterId writer) const;
  std::optional<uint64_t> LastId(std::string_view publisher) const {
    return publishers_.Find(publisher);
  }

  // Decides whether a message with this stamp is stored, and remembers it if so. Requires: `now`
  // never decreases.
  queue::ProducerVerdict Admit(const queue::ProducerStamp& stamp, raft::LogTime now,
                               const queue::ProducerLimits& limits);
  // Remembers everything except the stamps. Returns the publishers that it has forgotten for that.
  std::vector<TrackedValue> Note(const Appended& batch);

  std::vector<TrackedValue> ListPublishers() const { return publishers_.List(); }
  size_t MemoryBytes() const;
  void AddTo(Image* image) const;
  absl::Status Restore(const Image& image);  // Requires: this object is new.

 private:
  // Each start of a node adds one writer for each shard. The later limit is enough for 64 nodes
  // with the highest number of shards.
  static constexpr size_t kWritersMax = 1024;
  static constexpr size_t kWritersMaxOfThirdVersion = size_t{64} * 256;
  RecentValues<kWritersMax> batches_;
  RecentValues<kWritersMax> refused_batches_;
  RecentValues<kReferencesMax> publishers_;
  queue::ProducerTable producers_;
};

}  // namespace warren::broker::streams
