// ReturnWatch: decides how long a run of a link waits for the messages of the run before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/monotonic_time.h"

namespace warren::links {

// An earlier run that cannot move its last messages ends late, and may return them to the source in
// the end. They then arrive behind the newer messages of this run, but must go first. This run
// cannot tell how the earlier one has ended, so it waits briefly after each long handover.
//
// Thread safety: a plain value.
class ReturnWatch {
 public:
  void OnSharedDelivery(base::MonotonicTime now);  // While the earlier run goes on.
  void OnEarlierRunEnded(base::MonotonicTime now, size_t held_bytes);
  void OnReturned(base::MonotonicTime now);

  bool is_collecting() const { return next_look_.has_value(); }
  base::MonotonicTime next_look() const { return next_look_.value_or(base::MonotonicTime()); }

  struct Source {
    size_t held_bytes = 0;
    bool is_changing = false;
    bool needs_credit = false;  // Newer messages have used up the prefetch count.
  };
  // Call while is_collecting(). Returns true if the consumer must be renewed now, at most once: a
  // second prefetch count suffices for the returned messages.
  bool Look(base::MonotonicTime now, const Source& source);

 private:
  std::optional<base::MonotonicTime> first_delivery_;
  std::optional<base::MonotonicTime> next_look_;
  base::MonotonicTime last_look_;
  size_t held_bytes_ = 0;  // At the previous look.
  uint32_t silent_looks_ = 0;
  bool has_renewed_ = false;
};

}  // namespace warren::links
