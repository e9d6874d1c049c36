// EventQueue: future events in the order of their time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/check.h"
#include "chaos/seed_runs/time.h"

namespace warren::seed_runs {

// Events with equal times are returned in the order of Push(). A repeated run calls Push() in the
// same order and therefore gets the same sequence of events, which makes it deterministic.
template <typename T>
class EventQueue {
 public:
  struct Due {
    Time at;
    uint64_t sequence = 0;
    T what;
  };

  void Push(Time at, T what) {
    heap_.push_back({.at = at, .sequence = next_sequence_++, .what = std::move(what)});
    std::push_heap(heap_.begin(), heap_.end(), Later);
  }

  // Requires: the queue is not empty.
  Due Pop() {
    WARREN_CHECK(!heap_.empty());
    std::pop_heap(heap_.begin(), heap_.end(), Later);
    Due due = std::move(heap_.back());
    heap_.pop_back();
    return due;
  }

  bool empty() const { return heap_.empty(); }
  size_t size() const { return heap_.size(); }
  Time NextAt() const { return heap_.front().at; }  // Requires: the queue is not empty.

 private:
  static bool Later(const Due& a, const Due& b) {
    return a.at != b.at ? a.at > b.at : a.sequence > b.sequence;
  }

  std::vector<Due> heap_;
  uint64_t next_sequence_ = 0;
};

}  // namespace warren::seed_runs
