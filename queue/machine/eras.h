// Eras: tell messages apart that have the same key because their queue has gone back in time.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/coding.h"
#include "base/containers/interval_set.h"
#include "queue/types.h"

namespace warren::queue {

// A queue whose disks were restored gives new messages the keys of messages that it has forgotten.
// So each leader begins an era before it stores a message. An era and a key together never mean two
// messages:
//
//     before   | era a: 1 2 3 4 5 6 7 |
//     after    | era a: 1 2 3 | era b: 4 5 6 |
//
// Before the first Begin(), the era is none. Thread safety: a plain value.
class Eras {
 public:
  // Beyond this, the messages of the current era move to the new one. They may then not be
  // recognised again, but are never taken for others.
  static constexpr size_t kEndedMax = 64;

  struct Run {
    OrderKey last;
    Era era;
  };

  // The keys from `next` on belong to `era`. Forgets the eras that have no key in `present`.
  void Begin(Era era, OrderKey next, const base::IntervalSet& present);
  Era current() const { return current_; }
  Run RunAt(OrderKey key) const;  // Requires: the key was present at the last Begin(), or is new.

  void AppendTo(std::string* out) const;
  static absl::StatusOr<Eras> Read(base::Reader& reader, OrderKey next);  // DATA_LOSS
  size_t HeapBytes() const { return ended_.capacity() * sizeof(Run); }

 private:
  std::vector<Run> ended_;  // Ascending.
  Era current_;
};

}  // namespace warren::queue
