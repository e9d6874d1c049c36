// RecentValues: the numbers of the names that were set most recently.

#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/ports/stream_status.h"
#include "queue/machine/timed_ids.h"

namespace warren::broker::streams {

// Thread safety: a plain value.
template <size_t kNamesMax>
class RecentValues {
 public:
  RecentValues() = default;
  explicit RecentValues(const std::vector<TrackedValue>& values) { SetAll(values); }

  void RaiseLimit(size_t names_max) { names_max_ = std::max(names_max_, names_max); }

  std::optional<uint64_t> Find(std::string_view name) const {
    const Slot slot = values_.Find(name);
    return slot == Values::kNone ? std::nullopt : std::optional(values_[slot].value);
  }

  // If there are too many names, forgets the one that was set longest ago, and returns it.
  std::optional<TrackedValue> Set(std::string_view name, uint64_t value) {
    std::optional<TrackedValue> forgotten;
    Slot slot = values_.Find(name);
    if (slot == Values::kNone) {
      if (values_.size() == names_max_) forgotten = ForgetOldest();
      slot = values_.Add(name, {});
    } else {
      values_.Renew(slot, {});
    }
    values_.ValueOf(slot) = value;
    return forgotten;
  }

  // Returns the forgotten names.
  std::vector<TrackedValue> SetAll(const std::vector<TrackedValue>& values) {
    std::vector<TrackedValue> forgotten;
    for (const TrackedValue& each : values) {
      if (auto oldest = Set(each.reference, each.value)) forgotten.push_back(*std::move(oldest));
    }
    return forgotten;
  }

  TrackedValue ForgetOldest() {  // Requires: size() > 0.
    const Slot slot = values_.first();
    TrackedValue oldest = {std::string(values_[slot].id.view()), values_[slot].value};
    values_.Remove(slot);
    return oldest;
  }

  void Erase(std::string_view name) {
    if (const Slot slot = values_.Find(name); slot != Values::kNone) values_.Remove(slot);
  }

  size_t size() const { return values_.size(); }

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
  size_t names_max_ = kNamesMax;
};

}  // namespace warren::broker::streams
