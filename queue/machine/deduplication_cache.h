// DeduplicationCache: the recent deduplication ids of a queue, of all publishers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/coding.h"
#include "queue/config.h"
#include "queue/machine/timed_ids.h"
#include "queue/types.h"

namespace warren::queue {

// Implements the section "Deduplication" of docs/queue-machine.md. Keeps at most cache_size ids and
// removes the oldest first; each id also expires after the ttl. The time of an id is that of its
// first message; duplicates do not renew it.
//
// Contains() is exact even if ForgetDue() has not removed all expired ids yet; size() includes
// them. An empty id is never contained and never remembered.
//
// Requires, for all functions: times never decrease, and `config` is valid.
//
// Memory: about 90 bytes per id plus its bytes, which are copied.
// Thread safety: a plain value. Copying is O(ids).
class DeduplicationCache {
 public:
  bool Contains(const base::Bytes& id, Time now, const DeduplicationConfig& config) const;
  // Call after a message with this id was stored. No effect if the id is already contained.
  void Remember(const base::Bytes& id, Time now, const DeduplicationConfig& config);

  // Removes at most `max` expired ids, oldest first.
  void ForgetDue(Time now, const DeduplicationConfig& config, size_t max);
  std::optional<Time> NextDeadline(const DeduplicationConfig& config) const;

  // Call after a change of the configuration: removes the oldest ids until cache_size is respected.
  // O(removed ids).
  void Shrink(const DeduplicationConfig& config);
  void Clear() { ids_.Clear(); }
  void ShiftTimes(int64_t shift_us) { ids_.ShiftTimes(shift_us); }

  size_t size() const { return ids_.size(); }
  bool empty() const { return ids_.empty(); }

  // Equal states produce equal bytes: varint number of ids, then each one, oldest first: varint
  // time since the previous one (initially since 0), varint length and id. Read() returns DATA_LOSS
  // for damaged bytes and for ids remembered after `now`. It allocates at most kDecodedBytesPerByte
  // bytes per input byte.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<DeduplicationCache> Read(base::Reader& reader, Time now = Time(UINT64_MAX));
  static constexpr size_t kDecodedBytesPerByte = 64;

  size_t MemoryBytes() const { return ids_.MemoryBytes(); }  // O(ids).
  void CheckInvariants() const;                              // O(ids). For tests.

 private:
  struct Nothing {};
  using Ids = TimedIds<Nothing>;

  Ids ids_;
};

}  // namespace warren::queue
