// ProducerTable: detects duplicates by producer sequence, for exactly-once publishing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "base/coding.h"
#include "queue/command.h"
#include "queue/config.h"
#include "queue/effect.h"
#include "queue/machine/sequence_window.h"
#include "queue/machine/timed_ids.h"
#include "queue/planted_bug.h"
#include "queue/types.h"

namespace warren::queue {

struct ProducerVerdict {
  bool duplicate = false;  // The message was stored before.
  Refusal refusal = Refusal::kNone;
  friend bool operator==(const ProducerVerdict&, const ProducerVerdict&) = default;
};

// Implements the section "Producers" of docs/queue-machine.md. Guarantees:
//   - A sequence that was never stored is not reported as a duplicate.
//   - A stored sequence is not accepted again while the producer is known and its epoch is
//     unchanged: it is reported as a duplicate, or refused.
//
// Producers are sorted by their last publish, which determines when they expire and when they are
// removed:
//
//      removed next                                              published last
//      [expired] [expired] [expired] | [live] [live] [live] [live] [live]
//                                    now - expires
//
// The time of its last publish determines whether a producer is expired, so only the removal of
// producers needs a timer.
//
// Requires, for all functions: times never decrease, and `limits` belong to a valid configuration.
// They may change between calls and apply from the next call on.
//
// Memory: about 150 bytes per producer plus its id, and a bitmap if its sequences have gaps.
// Thread safety: a plain value. Copying is O(producers).
class ProducerTable {
 public:
  ProducerTable() = default;
  explicit ProducerTable(PlantedBug planted_bug) : planted_bug_(planted_bug) {}

  // Decides whether a message may be stored. Registers the producer if it is new, rejects older
  // epochs, raises the floor, and renews the producer. Does not mark the sequence as seen, because
  // the message may still be refused for another reason.
  ProducerVerdict Judge(const ProducerStamp& stamp, Time now, const ProducerLimits& limits);
  // Marks the sequence of a stored message as seen. Requires: the last call of Judge() for this
  // producer accepted this stamp.
  void Store(const ProducerStamp& stamp, const ProducerLimits& limits);

  // Removes at most `max` producers whose last publish is older than limits.forgotten, oldest
  // first. Until they are removed, they count as expired.
  void ExpireDue(Time now, const ProducerLimits& limits, size_t max);
  // When ExpireDue() should be called next.
  std::optional<Time> NextDeadline(const ProducerLimits& limits) const;

  void ShiftTimes(int64_t shift_us) { producers_.ShiftTimes(shift_us); }

  size_t size() const { return producers_.size(); }
  bool empty() const { return producers_.empty(); }
  size_t CountLive(Time now, const ProducerLimits& limits) const;  // O(expired).

  // Equal states produce equal bytes: varint number of producers, then each one in the order of its
  // last publish: varint time since the previous one (initially since 0), varint length and id,
  // varint epoch, window (queue/machine/sequence_window.h). Read() returns DATA_LOSS for damaged
  // bytes and for publishes after `now`. It allocates at most kDecodedBytesPerByte bytes per input
  // byte.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<ProducerTable> Read(base::Reader& reader, Time now = Time(UINT64_MAX),
                                            PlantedBug planted_bug = PlantedBug::kNone);
  static constexpr size_t kDecodedBytesPerByte = 96;

  size_t MemoryBytes() const;    // O(producers).
  void CheckInvariants() const;  // O(producers). For tests.

 private:
  struct Producer {
    uint64_t epoch = 0;
    SequenceWindow window;
  };
  using Producers = TimedIds<Producer>;
  using Slot = Producers::Slot;

  Slot Find(const base::Bytes& id) const;

  PlantedBug planted_bug_ = PlantedBug::kNone;
  Producers producers_;
  // The producer that was found last, as a cache: consecutive messages often have the same
  // producer. Not part of the state.
  Slot recent_ = Producers::kNone;
};

}  // namespace warren::queue
