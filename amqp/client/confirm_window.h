#pragma once

#include <cstdint>

#include "absl/functional/function_ref.h"

#include "base/containers/ring.h"

namespace warren::amqp::client {

// The messages from `first` to `last`, inclusive, were acked or nacked together.
struct ConfirmRange {
  uint64_t first = 0;
  uint64_t last = 0;
  bool acked = false;

  uint64_t count() const { return last - first + 1; }
  friend bool operator==(const ConfirmRange&, const ConfirmRange&) = default;
};

// Tracks the published messages of a channel that the server has not confirmed yet. The first
// message after confirm.select has number 1. The server confirms single messages, or all messages
// up to a given number, in any order.
//
//     settled        outstanding (o), with some settled early (x)
//   ----------|  o o x x o o o x o o  |
//          oldest()                 next number
//
// Needs one bit per message since the oldest outstanding one. Does no I/O. A plain value.
class ConfirmWindow {
 public:
  // Assigns a number to a published message.
  uint64_t Next();

  // Processes a confirm from the server. Calls `settled` for each run of newly settled numbers, in
  // order. Returns false if the number was never published, which is a protocol error of the
  // server. Numbers that were already settled are not reported again.
  bool Settle(uint64_t number, bool multiple, bool acked,
              absl::FunctionRef<void(ConfirmRange)> settled);

  bool IsOutstanding(uint64_t number) const {
    return number >= oldest_ && number < next_ && !IsSettled(number);
  }
  uint64_t outstanding() const { return next_ - oldest_ - early_; }
  uint64_t published() const { return next_ - 1; }
  uint64_t oldest() const { return oldest_; }  // The next number if none is outstanding.

 private:
  static constexpr uint64_t kPerWord = 64;

  bool IsSettled(uint64_t number) const;
  void MarkEarly(uint64_t number);
  void Advance();  // Skips the numbers that were settled early.
  void DropWords();

  base::Ring<uint64_t> words_;  // One bit per number: settled although an older one is outstanding.
  uint64_t base_ = 0;           // The number that the first bit of the first word stands for.
  uint64_t oldest_ = 1;
  uint64_t next_ = 1;
  uint64_t early_ = 0;  // Number of bits that are set.
};

}  // namespace warren::amqp::client
