// SystemPublisher: publishes the broker's own messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"

#include "base/bytes_chain.h"
#include "broker/ports/metrics.h"
#include "broker/ports/queue_handle.h"
#include "broker/publishing/message_router.h"
#include "broker/topology/topology.h"

namespace warren::broker {

struct OwnMessage {
  std::string vhost;
  std::string exchange;
  std::string routing_key;  // Truncated to 255 bytes.
  std::string properties;   // Encoded.
  base::BytesChain body;
};

// Accepts messages at any time, even during a call of a handle or connection. Routes and publishes
// them in a later turn, in order.
//
// Messages are published at most once, without waiting for confirms. If a queue has no room, or if
// more than kWaitingBytesMax are waiting here, messages are dropped and counted. Logs nothing,
// because log lines are published here too.
//
// Thread safety: its shard only. Must outlive the shard.
class SystemPublisher {
 public:
  static constexpr size_t kWaitingBytesMax = size_t{16} << 20;

  struct Platform {
    // Returns the latest topology; must be fast.
    std::function<const std::shared_ptr<const Topology>&()> topology;
    QueueHandles* handles = nullptr;
    Counters* counters = nullptr;
    MessageRouter* router = nullptr;
    // Runs the task in a later turn of the shard.
    std::function<void(absl::AnyInvocable<void()>)> defer;
  };
  // Until this call, HasListeners() returns false.
  void Begin(Platform platform) { platform_ = std::move(platform); }

  // Returns whether the exchange has bindings. If not, the message need not be created.
  bool HasListeners(std::string_view vhost, std::string_view exchange) const;
  void Publish(OwnMessage message);

 private:
  void RunLater();
  void Run();
  void Send(OwnMessage message);

  Platform platform_;
  std::deque<OwnMessage> waiting_;
  size_t waiting_bytes_ = 0;
  bool runs_later_ = false;
  uint64_t route_steps_ = 0;  // In this turn.
};

}  // namespace warren::broker
