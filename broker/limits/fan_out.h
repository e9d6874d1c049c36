// How the rates of a vhost count a message that goes to many queues, or is slow to route.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace warren::broker {

// Each copy needs memory and work until it is stored. So many copies count as one message.
inline constexpr size_t kCopiesPerMessage = 8;
// Storing a message in the history of an exchange counts as so many steps of routing.
inline constexpr uint64_t kStepsPerHistory = 1000;

inline constexpr uint64_t CountAsMessages(size_t copies, uint64_t route_steps) {
  return std::max<uint64_t>((copies + kCopiesPerMessage - 1) / kCopiesPerMessage,
                            route_steps / (kCopiesPerMessage * kStepsPerHistory));
}

}  // namespace warren::broker
