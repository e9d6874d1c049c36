#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/containers/ring.h"
#include "broker/publishing/exchange_traffic.h"

namespace warren::broker {

// Confirms: the pending confirms of a channel. A message is confirmed when all its queues have
// stored it, and refused if one of them refuses it.
//
//   Begin(queues) -> number     Resolve(number.., took) ...     SendResults(ack, nack)
//
// SendResults() sends the results since its last call. Results up to the first undecided message
// are sent with `multiple`, later ones individually.
//
// Thread safety: a plain value.
class Confirms {
 public:
  // Returns the number of the next message, starting with 1. If `queues` is 0, the message is
  // confirmed immediately. `exchange` counts the confirm; it may be null.
  uint64_t Begin(uint32_t queues, std::shared_ptr<ExchangeTraffic> exchange = nullptr);
  // Records the result of one queue for the messages `first` to `last`. Ignores messages that are
  // not pending.
  void Resolve(uint64_t first, uint64_t last, bool took);

  bool HasNews() const { return has_news_; }
  // Number of messages that were reported.
  struct Sent {
    uint64_t acknowledged = 0;
    uint64_t refused = 0;
  };
  // send(number, multiple)
  using SendFn = absl::FunctionRef<void(uint64_t number, bool multiple)>;
  Sent SendResults(SendFn ack, SendFn nack);

  uint64_t last() const { return first_ + pending_.size() - 1; }
  uint64_t undecided() const { return undecided_; }

 private:
  struct Message {
    uint32_t waits_for = 0;  // Number of queues without a result.
    bool refused = false;
    bool sent = false;
    std::shared_ptr<ExchangeTraffic> exchange;
  };

  void Decide(uint64_t number);

  base::Ring<Message> pending_;  // Starts at first_.
  uint64_t first_ = 1;
  uint64_t decided_to_ = 1;  // All messages before this one have a result.
  uint64_t undecided_ = 0;
  bool has_news_ = false;
  // Later messages with a result that has not been sent. So the cost does not depend on the number
  // of messages since the first undecided one.
  std::vector<uint64_t> scattered_;
};

}  // namespace warren::broker
