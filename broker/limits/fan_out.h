// How the rates of a vhost count a message that goes to many queues.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::broker {

// Each copy needs memory and work until it is stored. So many copies count as one message.
inline constexpr size_t kCopiesPerMessage = 8;

inline constexpr uint64_t CountAsMessages(size_t copies) {
  return (copies + kCopiesPerMessage - 1) / kCopiesPerMessage;
}

}  // namespace warren::broker
