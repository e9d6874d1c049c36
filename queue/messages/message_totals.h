// MessageTotals: a number of messages and their size.
#pragma once

#include <cstdint>

#include "base/check.h"

namespace warren::queue {

struct MessageTotals {
  uint64_t messages = 0;
  uint64_t bytes = 0;

  MessageTotals& operator+=(const MessageTotals& other) {
    messages += other.messages;
    bytes += other.bytes;
    return *this;
  }
  MessageTotals& operator-=(const MessageTotals& other) {
    WARREN_CHECK(messages >= other.messages && bytes >= other.bytes);
    messages -= other.messages;
    bytes -= other.bytes;
    return *this;
  }
  friend bool operator==(const MessageTotals&, const MessageTotals&) = default;
};

}  // namespace warren::queue
