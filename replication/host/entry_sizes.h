// EntrySizes: an upper bound for the size of the live entries of a log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/containers/interval_set.h"
#include "raft/types.h"

namespace warren::replication {

// A queue knows only the sizes of bodies. Its log also keeps their headers, and keeps a whole entry
// for its last message. This class divides the log into a few spans. The live entries of a span are
// no larger than the span, and no larger than their number times its largest entry.
//
// Replicas may have different spans, so this is no part of the state machine.
//
// Thread safety: a plain value.
class EntrySizes {
 public:
  static constexpr size_t kSpansMax = 64;
  static constexpr uint64_t kSpanBytesMin = 64 << 10;

  // Requires: `index` is higher than before.
  void Add(raft::Index index, uint64_t bytes);
  // Lowers the bound. `live` must contain all added entries that are still needed.
  void KeepOnly(const base::IntervalSet& live);
  uint64_t bytes() const { return bytes_; }
  uint64_t BoundOf(raft::Index index) const;  // For one live entry. 0 if it was not added.

  // Format: docs/formats/requests.md. The result is empty if there are no entries.
  std::string Encode() const;
  static std::optional<EntrySizes> Decode(std::string_view bytes);  // nullopt: invalid.

 private:
  struct Span {
    uint64_t first = 0;
    uint64_t last = 0;
    uint64_t bytes = 0;
    uint64_t largest = 0;
  };
  void MergeSmallest();

  std::vector<Span> spans_;  // Ascending.
  uint64_t bytes_ = 0;       // Their sum.
};

}  // namespace warren::replication
