// MessageRouter: finds the queues of each message that is published on a shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/inlined_vector.h"

#include "amqp/properties.h"
#include "base/bytes_chain.h"
#include "broker/messages/message.h"
#include "broker/messages/mqtt_envelope.h"
#include "broker/publishing/exchange_traffic.h"
#include "broker/publishing/vhost_turns.h"
#include "broker/routing/recent_history.h"
#include "broker/topology/route_buffer.h"
#include "broker/topology/topology.h"
#include "queue/command.h"

namespace warren::broker {

// A message for routing. Borrowed: must remain valid during the call.
struct Publication {
  MessageHead head;                        // Stored with the message.
  std::span<const std::string_view> keys;  // The routing key, followed by those in CC and BCC.
  const amqp::PropertiesView& properties;  // For headers exchanges.
  const base::BytesChain& body;
  const queue::NewMessage& message;
  // If not null, the message is a retry for these queues. Other queues and the histories of
  // exchanges do not receive it. Sorted.
  const std::vector<std::string>* only_queues = nullptr;
  bool was_routed = false;  // Before it had to wait. The histories have it already.
};

// A copy of a message for its queues.
struct RoutedMessage {
  // Pointers into the topology that was used for routing.
  using Queues = absl::InlinedVector<const QueuePointer*, 2>;

  queue::NewMessage message;
  base::BytesChain content;
  Queues queues;
};

struct RoutingResult {
  // Usually one copy, possibly without queues. A delayed message has two copies if only some of its
  // queues are reached through an x-delayed-message exchange: one is delayed, the other is not.
  // Empty if routing exceeded kRouteStepsMax.
  absl::InlinedVector<RoutedMessage, 1> copies;
  uint64_t steps = 0;

  bool IsTooExpensive() const { return copies.empty(); }
  size_t queue_count() const;
};

// Stores the latest messages of x-recent-history exchanges for queues that are bound later.
class HistoryRecorder {
 public:
  virtual ~HistoryRecorder() = default;
  virtual void Record(const std::shared_ptr<const cluster::Exchange>& exchange,
                      const RecentMessage& message) = 0;
};

// Routes messages of clients, dead letters, events and log lines. Follows bindings between
// exchanges, and alternate exchanges. Applies x-delay and x-recent-history on every exchange that a
// message reaches.
//
// Does not check permissions and does not publish: the caller sends each copy to its queues. Thread
// safety: its shard only.
class MessageRouter {
 public:
  // x-local-random exchanges select queues on `node`. `recorder` may be null; it must outlive the
  // router.
  explicit MessageRouter(cluster::NodeId node, HistoryRecorder* recorder = nullptr)
      : node_(node), recorder_(recorder) {}

  // `vhost` and `exchange` must belong to `topology`.
  RoutingResult Route(const Topology& topology, const VhostView& vhost,
                      const ExchangeView& exchange, const Publication& publication) {
    return mqtt::Envelope::IsIn(publication.head.envelope)
               ? RouteByTopic(topology, vhost, exchange, publication)
               : RouteByKeys(topology, vhost, exchange, publication);
  }

  // The messages published to each exchange, counted by the publishers.
  ExchangeCounters& counters() { return counters_; }
  ShardTurns& turns() { return turns_; }  // Used by clients.

 private:
  using Exchanges = std::span<const ExchangeView* const>;
  class Search;

  RoutingResult RouteByKeys(const Topology& topology, const VhostView& vhost,
                            const ExchangeView& exchange, const Publication& publication);
  RoutingResult RouteByTopic(const Topology& topology, const VhostView& vhost,
                             const ExchangeView& exchange, const Publication& publication);
  void RouteWithDelays(const Publication& publication, Search* search, RoutingResult* result);
  void AddCopy(const Publication& publication, std::span<const QueuePointer* const> queues,
               Exchanges with_history, RoutingResult* result);

  const cluster::NodeId node_;
  HistoryRecorder* const recorder_;
  uint64_t messages_ = 0;  // Number of routed messages. Random exchanges hash it.
  RouteBuffer buffer_;
  ExchangeCounters counters_;
  ShardTurns turns_;
};

}  // namespace warren::broker
