// RefusalReports: tells a link which queues have not confirmed a message, and why.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"

#include "broker/topology/topology.h"
#include "queue/effect.h"

namespace warren::broker::amqp091 {

// Collects the refusals of a channel's messages until their basic.nack is sent. See
// kRefusalReportCode.
//
// A report names all queues or none, because a link retries only the queues that are named.
//
// Thread safety: a plain value.
class RefusalReports {
 public:
  // Maximum number of queues in all pending reports. Beyond it, reports name no queues.
  static constexpr size_t kQueuesMax = size_t{1} << 20;

  struct Report {
    uint64_t number = 0;     // The publish sequence number.
    std::string text;        // The first refusal. May be longer than a reply text.
    std::string properties;  // Encoded.
  };

  // `queue` is null if a restore has not added it yet.
  void Add(uint64_t number, const QueuePointer& queue, queue::Refusal reason);
  // Removes the reports of the messages `first` to `last` and passes them to `send`, in ascending
  // order. A report names no queues if its properties would exceed `properties_bytes_max`.
  void Take(uint64_t first, uint64_t last, size_t properties_bytes_max,
            absl::FunctionRef<void(const Report&)> send);

 private:
  struct Refused {
    std::vector<QueuePointer> queues;
    queue::Refusal reason = queue::Refusal::kNone;  // Of the first queue.
    bool is_complete = true;
    bool is_uncheckable = true;
  };

  absl::btree_map<uint64_t, Refused> messages_;
  size_t queues_ = 0;
};

}  // namespace warren::broker::amqp091
