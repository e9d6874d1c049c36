// DeadLetterLine: the dead letters that a queue's leader has not passed on yet.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "base/containers/ring.h"
#include "queue/effect.h"

namespace warren::replication {

// The letters leave in order. The contents of the first ones are read ahead.
//
// Thread safety: a plain value.
class DeadLetterLine {
 public:
  size_t size() const { return letters_.size(); }
  bool empty() const { return letters_.empty(); }
  const base::Ring<queue::DeadLetter>& letters() const { return letters_; }
  // Those that the machine does not keep: they are lost if this leader ends.
  size_t unkept() const { return unkept_; }
  uint64_t passed() const { return passed_; }

  void Add(const queue::DeadLetter& letter) {
    letters_.PushBack(letter);
    if (!letter.confirm) ++unkept_;
  }
  void PassFirst() {
    if (!letters_.front().confirm) --unkept_;
    letters_.PopFront();
    ++passed_;
    if (requested_ > 0) --requested_;
  }

  // The number of first letters whose contents were requested while the sink had room.
  size_t requested() const { return requested_; }
  void set_requested(size_t letters) { requested_ = letters; }
  // Holds the sink's room for these contents. Null releases it.
  void set_room(std::shared_ptr<void> room) { room_ = std::move(room); }

 private:
  base::Ring<queue::DeadLetter> letters_;
  size_t requested_ = 0;
  size_t unkept_ = 0;
  uint64_t passed_ = 0;
  std::shared_ptr<void> room_;
};

}  // namespace warren::replication
