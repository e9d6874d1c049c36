#include "broker/events/system_publisher.h"

#include <array>
#include <utility>

#include "amqp/properties.h"
#include "broker/messages/message.h"

namespace warren::broker {
namespace {

constexpr size_t kNameBytesMax = 255;

size_t MemoryOf(const OwnMessage& message) {
  constexpr size_t kAround = 256;  // Approximate size without body and properties.
  return message.body.size() + message.properties.size() + kAround;
}

}  // namespace

bool SystemPublisher::HasListeners(std::string_view vhost, std::string_view exchange) const {
  if (platform_.handles == nullptr) return false;
  const VhostView* const view = platform_.topology()->FindVhost(vhost);
  const ExchangeView* const found = view == nullptr ? nullptr : view->FindExchange(exchange);
  return found != nullptr && found->binding_count() > 0;
}

void SystemPublisher::Publish(OwnMessage message) {
  const size_t bytes = MemoryOf(message);
  if (waiting_bytes_ + bytes > kWaitingBytesMax) {
    ++platform_.counters->own_messages_dropped;
    return;
  }
  waiting_bytes_ += bytes;
  waiting_.push_back(std::move(message));
  RunLater();
}

void SystemPublisher::RunLater() {
  if (std::exchange(runs_later_, true)) return;
  platform_.defer([this] {
    runs_later_ = false;
    Run();
  });
}

// Publishes the waiting messages. If routing takes long, the rest waits for the next turn, because
// the shard must serve its connections.
void SystemPublisher::Run() {
  route_steps_ = 0;
  for (size_t left = waiting_.size(); left > 0 && route_steps_ <= kRouteStepsPerTurn; --left) {
    OwnMessage message = std::move(waiting_.front());
    waiting_.pop_front();
    waiting_bytes_ -= MemoryOf(message);
    Send(std::move(message));
  }
  if (!waiting_.empty()) RunLater();
}

void SystemPublisher::Send(OwnMessage message) {
  const std::shared_ptr<const Topology> topology = platform_.topology();
  const VhostView* const vhost = topology->FindVhost(message.vhost);
  const ExchangeView* const exchange =
      vhost == nullptr ? nullptr : vhost->FindExchange(message.exchange);
  if (exchange == nullptr) return;
  if (message.routing_key.size() > kNameBytesMax) message.routing_key.resize(kNameBytesMax);
  const auto properties = amqp::PropertiesView::Parse(message.properties);
  if (!properties.ok()) return;
  auto described = DescribeMessage(*properties, message.body.size(), ProducerOwner());
  if (!described.ok()) return;
  const std::array<std::string_view, 1> keys = {message.routing_key};
  const RoutingResult routed = platform_.router->Route(*topology, *vhost, *exchange,
                                                       {.head = {.exchange = message.exchange,
                                                                 .routing_key = message.routing_key,
                                                                 .properties = message.properties},
                                                        .keys = keys,
                                                        .properties = *properties,
                                                        .body = message.body,
                                                        .message = *described});
  route_steps_ += routed.steps;
  if (routed.IsTooExpensive()) ++platform_.counters->own_messages_dropped;
  for (const RoutedMessage& copy : routed.copies) {
    for (const QueuePointer* const target : copy.queues) {
      const bool taken = platform_.handles->Open(*target)->Publish(nullptr, PublishTicket(),
                                                                   queue::NewMessage(copy.message),
                                                                   base::BytesChain(copy.content));
      if (!taken) ++platform_.counters->own_messages_dropped;
    }
  }
}

}  // namespace warren::broker
