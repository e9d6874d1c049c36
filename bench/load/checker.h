#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "base/containers/interval_set.h"
#include "bench/load/stamp.h"

namespace warren::load {

// The result of checking the deliveries of a queue.
struct Verdict {
  uint64_t received = 0;     // Messages of this run, including duplicates.
  uint64_t duplicates = 0;   // Received again without the redelivered flag.
  uint64_t redelivered = 0;  // Received again with the redelivered flag, which is allowed.
  // Received by a consumer after a later message of the same producer.
  uint64_t out_of_order = 0;
  // Never received, although later messages arrived or there was enough time.
  uint64_t lost = 0;
  // Sent after the last received message; the run was too short to receive them.
  uint64_t unread = 0;
  uint64_t foreign = 0;    // Messages of another run that were left in the queue.
  uint64_t unstamped = 0;  // Not checked, because they are too short or from another program.

  void Add(const Verdict& other);
};

// Checks the messages that all consumers of one queue receive. For each producer, tracks the
// received and missing messages, and the last one of each consumer.
//
//     received  . . . . x . . x x . | next
//     missing           ^     ^ ^     another consumer may still receive them; otherwise lost
//
// Messages usually arrive in order; then each needs only two comparisons. Thread safety: a plain
// value.
class Checker {
 public:
  enum class Origins : uint8_t {
    kThisRun,  // Messages of other runs are counted separately.
    // The producers belong to another process. The first received message of each producer is the
    // start of its sequence.
    kAny,
  };

  // `began` is the start of the run. Earlier messages belong to another run, even if it has the
  // same number.
  Checker(uint8_t run, uint32_t consumers, Origins origins, int64_t began = 0)
      : run_(run), consumers_(consumers), origins_(origins), began_(began) {}

  // Returns false if the message was not checked.
  bool Received(uint32_t consumer, const Stamp& stamp, bool redelivered);
  void ReceivedUnstamped() { ++verdict_.unstamped; }

  // Reports how many messages a producer has sent to the queue. `refused` were nacked or returned,
  // so the queue may not contain them. Call it once for each producer, at the end.
  void Sent(uint16_t producer, uint64_t last_sequence, const base::IntervalSet& refused);

  // `drained` means that all messages had enough time to arrive. Then missing ones are lost.
  Verdict Finish(bool drained);

  // Number of messages of this run, without duplicates.
  uint64_t Distinct() const {
    return verdict_.received - verdict_.duplicates - verdict_.redelivered;
  }

 private:
  struct Stream {
    uint64_t first = 1;         // Messages before this one are never reported as lost.
    uint64_t next = 1;          // One after the highest received number.
    base::IntervalSet missing;  // Below `next`.
    uint64_t sent = 0;          // 0: unknown.
    base::IntervalSet refused;
    std::vector<uint64_t> last_of;  // By consumer.
  };

  bool IsForeign(const Stamp& stamp) const {
    return stamp.run != run_ || stamp.AgeAt(began_).value_or(0) > 0;
  }
  static uint32_t KeyOf(uint8_t run, uint16_t producer) { return uint32_t{run} << 16 | producer; }
  Stream* StreamOf(const Stamp& stamp);
  void ReceivedLate(Stream* stream, const Stamp& stamp, bool redelivered);

  const uint8_t run_;
  const uint32_t consumers_;
  const Origins origins_;
  const int64_t began_;
  absl::flat_hash_map<uint32_t, std::unique_ptr<Stream>> streams_;
  uint32_t recent_key_ = 0;  // The last used key, which is usually the only one.
  Stream* recent_ = nullptr;
  Verdict verdict_;
};

}  // namespace warren::load
