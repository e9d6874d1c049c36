// Publisher: publishes the messages of one client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "amqp/reply.h"
#include "base/bytes_chain.h"
#include "broker/access/access_cache.h"
#include "broker/ports/metrics.h"
#include "broker/ports/queue_port.h"
#include "broker/publishing/message_headers.h"
#include "broker/publishing/message_router.h"
#include "broker/publishing/publish_links.h"
#include "broker/topology/topology.h"

namespace warren::broker {

// A message as the client has sent it. Borrowed: must remain valid until it is sent.
struct ClientMessage {
  std::string_view exchange;
  std::string_view routing_key;
  std::string_view properties;  // Flags and list.
  const base::BytesChain& body;
};

// The result of Publisher::Check(). Borrows from the client's message and from the topology.
struct CheckedMessage {
  explicit CheckedMessage(const ClientMessage& unchecked)
      : message(unchecked), keys(unchecked.routing_key) {}

  // Replaces the property reply_to in the stored message.
  void SetReplyTo(std::string reply_to);
  // Returns the properties for the stored message. `memory` is used if they were changed.
  std::string_view StoredProperties(std::string* memory) const;

  const ClientMessage message;
  const VhostView* vhost = nullptr;
  const ExchangeView* exchange = nullptr;
  amqp::PropertiesView properties;
  queue::NewMessage description;
  MessageKeys keys;
  std::optional<amqp::Properties> changed;  // Stored instead of `properties`.
  // If set, only these queues receive the message. Sorted.
  std::optional<std::vector<std::string>> only_queues;
};

// A message with its queues.
struct OutgoingMessage {
  queue::NewMessage message;
  base::BytesChain content;
  std::vector<QueuePointer> to;
};

amqp::ReplyError TooExpensiveToRoute();

// Publishes in three steps, so that a transaction can store messages between the last two:
//
//   Check()   Returns whether the client may publish the message.
//   Route()   Returns the message's queues.
//   Send()    Publishes it to these queues.
//
// The caller sends errors to the client. ReplyError::scope tells whether AMQP 0-9-1 closes the
// channel or the connection.
//
// Thread safety: its shard only.
class Publisher final : public QueuePublisher {
 public:
  class Client {
   public:
    virtual ~Client() = default;
    // A queue has stored or refused the messages with these tickets. `is_stored` is also true if
    // the queue was deleted.
    virtual void OnOutcome(PublishTicket first, PublishTicket last, bool is_stored) = 0;
    // Precedes OnOutcome() if the queue has not confirmed the messages. `reason` is kNone if the
    // queue is unavailable; then it may have stored them.
    virtual void OnRefused(PublishTicket /*first*/, PublishTicket /*last*/,
                           const QueuePointer& /*queue*/, queue::Refusal /*reason*/) {}
    // The client may publish again after Send() or SendTogether() has returned false.
    virtual void OnRoom() = 0;
  };
  struct Identity {  // Borrowed.
    Actor actor;     // The same in all calls.
    std::span<const std::string> tags;
  };
  struct Platform {
    QueueLinks* links = nullptr;
    MessageRouter* router = nullptr;
    AccessCache* access = nullptr;
    Counters* counters = nullptr;
  };

  // All pointers must outlive the publisher.
  Publisher(const Platform& platform, Client* client) : platform_(platform), client_(client) {}
  ~Publisher() override;
  Publisher(const Publisher&) = delete;
  Publisher& operator=(const Publisher&) = delete;

  std::optional<amqp::ReplyError> Check(const Topology& topology, const Identity& identity,
                                        CheckedMessage* checked);
  // Requires: Check() did not refuse the message, and the topology is the same. If the result is
  // too expensive, refuse the message with TooExpensiveToRoute().
  RoutingResult Route(const Topology& topology, const CheckedMessage& checked);

  // Returns the counters of the last message's exchange. Requires: Check() did not refuse it.
  const std::shared_ptr<ExchangeTraffic>& exchange_traffic() const { return exchange_.traffic; }

  // Returns false if a queue has no room. The publisher sends the message later and then calls
  // Client::OnRoom(); the client must not publish before. Without a ticket there is no outcome.
  bool Send(RoutingResult&& routed, PublishTicket ticket);
  // Publishes all messages, those of each queue as one log entry. The copies get consecutive
  // tickets from `first` on, one for each queue. Returns the number of copies, or nullopt if a
  // queue has no room: then nothing was published, and the client may retry after Client::OnRoom().
  std::optional<uint64_t> SendTogether(std::span<const OutgoingMessage> messages,
                                       PublishTicket first);

  // Drops messages that wait for room. No calls to the client follow.
  void Stop();

  void OnOutcome(QueueLink& link, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(QueueLink& link) override;

 private:
  // A cache for the exchange of the last message, which is usually used again.
  struct LastExchange {
    const Topology* topology = nullptr;  // Only compared, together with its version.
    uint64_t version = 0;
    std::string name;
    const VhostView* vhost = nullptr;
    const ExchangeView* view = nullptr;
    bool any_key = false;  // The routing key needs no permission.
    std::shared_ptr<ExchangeTraffic> traffic;
  };
  struct Waiting {
    OutgoingMessage outgoing;
    size_t sent = 0;  // Number of queues that have received it.
    PublishTicket ticket;
  };

  void Count(size_t body_size);
  std::optional<amqp::ReplyError> FindExchange(const Topology& topology, const Actor& actor,
                                               std::string_view name);
  void SendCopy(RoutedMessage&& copy, PublishTicket ticket);
  bool SendWaiting(Waiting* waiting);
  bool SendTo(const QueuePointer& queue, PublishTicket ticket, queue::NewMessage& message,
              base::BytesChain& content);

  const Platform platform_;
  Client* const client_;
  bool has_published_ = false;
  ProducerOwner owner_;  // None before the first message.
  LastExchange exchange_;
  PublishLinks links_;
  std::vector<Waiting> waiting_;  // The copies of one message, in order.
  bool awaits_room_ = false;      // Client::OnRoom() is due when all messages are sent.
};

}  // namespace warren::broker
