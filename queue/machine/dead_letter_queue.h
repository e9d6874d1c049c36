// DeadLetterQueue: dead letters that are kept until the target has confirmed them.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "base/containers/ring.h"
#include "queue/config.h"
#include "queue/effect.h"
#include "queue/types.h"

namespace warren::queue {

// Each dead letter is in one of three states: in line, out (handed to the host and unconfirmed), or
// waiting for a retry after a refusal. Its number reflects the order in which messages were
// dead-lettered.
//
//      Add -> line -> HandOut -> out -> Confirm: removed
//               ^                 |
//               +---- Requeue <-- refused, waits
class DeadLetterQueue {
 public:
  struct Letter {
    OrderKey key;
    DeathReason reason = DeathReason::kRejected;
    uint32_t refusals = 0;
    bool out = false;
    Time due;  // 0 unless it waits for a retry.
    friend bool operator==(const Letter&, const Letter&) = default;
  };

  void Add(OrderKey key, DeathReason reason);

  // Takes the next dead letter from the line and marks it as out. Returns nullptr if the line is
  // empty or `window` letters are already out.
  const Letter* HandOut(uint32_t window);
  // Returns the letters that are out, in the order of their numbers.
  std::vector<Letter> Out() const;

  // Both functions ignore keys that are not out. Confirm() removes the letters and appends
  // them to `gone`. Refuse() schedules a retry with a delay that grows with each refusal.
  void Confirm(KeyRange keys, std::vector<Letter>& gone);
  void Refuse(KeyRange keys, Time now, const QueueConfig& config);
  // Puts at most `letters_max` letters whose retry is due back into the line.
  void Requeue(Time now, size_t letters_max);
  std::optional<Time> NextDue() const;

  // Removes and returns all letters, in the order of their numbers.
  std::vector<Letter> TakeAll();

  bool Contains(OrderKey key) const { return numbers_.contains(key); }
  uint64_t size() const { return letters_.size(); }
  const absl::btree_map<uint64_t, Letter>& letters() const { return letters_; }
  const base::Ring<uint64_t>& line() const { return line_; }
  uint64_t next_number() const { return next_number_; }
  // Restores a state. Returns false, and changes nothing, if the state is inconsistent.
  bool Restore(absl::btree_map<uint64_t, Letter> letters, base::Ring<uint64_t> line,
               uint64_t next_number);

  size_t MemoryBytes() const;
  void CheckInvariants() const;

 private:
  // Returns the numbers of the letters in `keys` that are out.
  std::vector<uint64_t> OutIn(KeyRange keys) const;

  absl::btree_map<uint64_t, Letter> letters_;  // By number.
  absl::btree_map<OrderKey, uint64_t> numbers_;
  base::Ring<uint64_t> line_;
  absl::btree_set<uint64_t> out_;
  absl::btree_set<std::pair<Time, uint64_t>> waiting_;
  uint64_t next_number_ = 1;
};

}  // namespace warren::queue
