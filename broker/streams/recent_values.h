// RecentValues: the numbers of the names that were set most recently.

#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "broker/ports/stream_status.h"
#include "queue/timed_ids.h"

namespace warren::broker::streams {

// Thread safety: a plain value.
template <size_t kNamesMax>
class RecentValues {
 public:
  RecentValues() = default;
  explicit RecentValues(const std::vector<TrackedValue>& values) { SetAll(values); }

  std::optional<uint64_t> Find(std::string_view name) const {
    const Slot slot = values_.Find(name);
    return slot == Values::kNone ? std::nullopt : std::optional(values_[slot].value);
  }

  // If there are too many names, forgets the one that was set longest ago.
  void Set(std::string_view name, uint64_t value) {
    Slot slot = values_.Find(name);
    if (slot == Values::kNone) {
      if (values_.size() == kNamesMax) values_.Remove(values_.first());
      slot = values_.Add(name, {});
    } else {
      values_.Renew(slot, {});
    }
    values_.ValueOf(slot) = value;
  }

  void SetAll(const std::vector<TrackedValue>& values) {
    for (const TrackedValue& each : values) Set(each.reference, each.value);
  }

  std::vector<TrackedValue> List() const {  // The latest is last.
    std::vector<TrackedValue> list;
    for (Slot slot = values_.first(); slot != Values::kNone; slot = values_.Next(slot)) {
      list.push_back({std::string(values_[slot].id.view()), values_[slot].value});
    }
    return list;
  }

  size_t MemoryBytes() const { return values_.MemoryBytes(); }

 private:
  using Values = queue::TimedIds<uint64_t>;
  using Slot = Values::Slot;
  Values values_;
};

}  // namespace warren::broker::streams
