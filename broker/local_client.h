// LocalClient: a client in the node's process, for threads that may wait.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "amqp/properties.h"
#include "broker/broker.h"
#include "broker/clients/declarer.h"

namespace warren::broker {

// Executes the requests of the HTTP API, of traces and of backups. It is a ClientContext on a
// shard, so permissions, limits and error texts are those of all other clients.
//
// After a refusal, further requests return the same refusal. A request that gets no answer, for
// example from a queue without a majority, is refused after 30 seconds.
//
// Thread safety: one thread, but not a shard's. Must be destroyed before the broker.
class LocalClient {
 public:
  struct Received {
    uint64_t delivery_tag = 0;
    bool redelivered = false;
    std::string exchange;
    std::string routing_key;
    uint64_t messages_left = 0;  // Ready messages that remain in the queue.
    amqp::Properties properties;
    base::Bytes body;
    base::Bytes content;      // As its queue has stored it.
    bool has_deaths = false;  // See Message.
  };

  // Enters the vhost. refusal() tells whether that has failed. `auditor` records the changes;
  // null: they are recorded as those of the node.
  LocalClient(Broker* broker, const Peer& peer, PrincipalPointer principal, std::string vhost,
              std::shared_ptr<Auditor> auditor = nullptr);
  ~LocalClient() { Close(); }
  LocalClient(const LocalClient&) = delete;
  LocalClient& operator=(const LocalClient&) = delete;
  const Refusal& refusal() const { return refusal_; }

  // Calls a function of the Declarer, and waits for its result.
  template <typename Function, typename... Arguments>
  Refusal Call(Function function, Arguments... arguments) {
    return Declare(
        [function, ... arguments = std::move(arguments)](Declarer& declarer, DoneFn done) mutable {
          (declarer.*function)(
              std::move(arguments)...,
              [done = std::move(done)](const auto& result) mutable { done(RefusalOf(result)); });
        });
  }

  // Publishes a message without waiting. During an alarm, only administrators can publish.
  void Publish(std::string exchange, std::string routing_key, const amqp::Properties& properties,
               base::Bytes body);
  // The same for a message from Get(); see ClientMessage::is_republished.
  // It keeps its exchange and its routing key. They choose the queues only if `queue` is empty.
  void Republish(const Received& message, std::string queue);
  // Waits until all published messages are confirmed. Sets `routed` to whether each of them has
  // reached a queue.
  Refusal AwaitConfirms(bool* routed);

  // Resets `message` if the queue is empty.
  Refusal Get(std::string queue, std::optional<Received>* message);
  // From now on, messages that were not settled return to their queues as if nobody had seen them.
  void HideDeliveries();
  void Acknowledge(uint64_t delivery_tag) { Settle(delivery_tag, queue::Verdict::kSettle); }
  void Settle(uint64_t delivery_tag, queue::Verdict verdict);

  // Starts a consumer with automatic acknowledgements.
  Refusal Consume(std::string queue);
  // Waits at most `timeout` for the consumer's next message, and resets `message` if none arrives.
  Refusal Receive(absl::Duration timeout, std::optional<Received>* message);

  // Requeues the messages that were not settled, and deletes the exclusive queues. Waits up to five
  // seconds until the queues have executed the settlements.
  void Close();

 private:
  using DoneFn = base::Callback<void(Refusal)>;
  struct Shared;
  class Connection;
  class Channel;
  struct Outgoing;
  void Send(Outgoing message);
  Refusal Declare(absl::AnyInvocable<void(Declarer&, DoneFn)> request);
  Refusal Run(absl::AnyInvocable<void(Channel&, DoneFn)> request);
  void Post(absl::AnyInvocable<void(Channel&)> task);
  Refusal Wait(absl::Duration timeout, absl::AnyInvocable<void(DoneFn)> begin);

  Broker& broker_;
  const replication::ShardNo shard_;
  std::shared_ptr<Shared> shared_;  // Null after Close().
  Refusal refusal_;
};

}  // namespace warren::broker
