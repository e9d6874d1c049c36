// Slice: the position in a list that a shard produces in several steps.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::broker {

// A shard serves no clients while it lists its objects. So it lists a few hundred of them at a
// time, which takes less than a millisecond. An object that exists during all steps is listed once.
//
// Thread safety: a plain value.
class Slice {
 public:
  static constexpr size_t kWorkMax = 500;

  // Makes one step: calls visit(value) for the next entries of an ordered map, whose keys are
  // numbers or ids. visit() returns the number of rows that it has added.
  template <typename Map, typename Visit>
  void Step(const Map& map, Visit visit) {
    auto at = map.lower_bound(typename Map::key_type(next_));
    for (size_t work = 0; at != map.end() && work < kWorkMax; ++at) work += 1 + visit(at->second);
    is_last_ = at == map.end();
    if (!is_last_) next_ = NumberOf(at->first);
  }
  bool is_first() const { return next_ == 0; }
  bool is_last() const { return is_last_; }

 private:
  static uint64_t NumberOf(uint64_t key) { return key; }
  template <typename Id>
  static uint64_t NumberOf(Id key) {
    return key.value();
  }

  uint64_t next_ = 0;
  bool is_last_ = false;
};

}  // namespace warren::broker
