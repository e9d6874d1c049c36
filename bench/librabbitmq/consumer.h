#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "bench/librabbitmq/connection.h"

namespace warren::librabbitmq {

// Consumes the messages of a Publisher from its queue, and counts them without duplicates.
//
// Thread safety: Run() needs its own thread. The other functions may be called at the same time.
class Consumer {
 public:
  // Acknowledges `ack_every` messages at a time. The broker sends up to `prefetch` unacknowledged
  // messages. Requires: the connection outlives this object.
  Consumer(const Connection* connection, std::string queue, uint16_t prefetch, uint16_t ack_every)
      : connection_(connection),
        queue_(std::move(queue)),
        prefetch_(prefetch),
        ack_every_(ack_every) {}

  // Consumes until all expected messages have arrived. Also returns if their number is known but no
  // message arrives for 10 seconds.
  absl::Status Run();
  void Expect(uint64_t messages) { expected_ = messages; }
  uint64_t received() const { return received_; }  // Without duplicates.

 private:
  absl::Status Subscribe();
  absl::StatusOr<bool> TakeNext();  // Returns false if no message arrives for a while.
  absl::Status Acknowledge();

  const Connection* const connection_;
  const std::string queue_;
  const uint16_t prefetch_;
  const uint16_t ack_every_;
  base::IntervalSet arrived_;
  uint64_t last_tag_ = 0;
  uint64_t acknowledged_ = 0;
  std::atomic<uint64_t> received_ = 0;
  std::atomic<uint64_t> expected_ = std::numeric_limits<uint64_t>::max();
};

}  // namespace warren::librabbitmq
