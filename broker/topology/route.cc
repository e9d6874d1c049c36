// Routes messages through the exchanges of a vhost.
#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

#include "broker/topology/vhost_view.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker {
namespace {

// Counted for each visited exchange, because it looks up or hashes every key.
uint64_t StepsOfKeys(std::span<const std::string_view> keys) {
  uint64_t steps = 0;
  for (const std::string_view key : keys) steps += 1 + StepsOfBytes(key.size());
  return steps;
}

// A message in a waiting queue would become a dead letter of another queue, with a forged x-death.
bool TakesMessages(const cluster::Queue& queue) {
  return !queue.name.starts_with("amq.") ||
         (!queue.name.starts_with("amq.dead-letters-") && queue.name != cluster::kMqttStateStream);
}

}  // namespace

// The list of destinations is also the work list: each exchange in it is visited in turn and adds
// its destinations at the end. Each destination is added once.
void VhostView::Route(const ExchangeView& exchange, const RouteInput& input,
                      RouteBuffer* buffer) const {
  Destinations& found = buffer->scratch_.destinations;
  buffer->queues_.clear();
  buffer->delaying_.clear();
  buffer->with_history_.clear();
  buffer->scratch_.Begin(input.steps_max);
  buffer->steps_per_exchange_ = StepsOfKeys(input.keys);
  found.Mark(Destination::Exchange(exchange.slot_));
  RouteAt(exchange, input, buffer);
  for (size_t i = 0; i < found.size(); ++i) {
    const uint32_t slot = found[i].slot();
    if (found[i].IsExchange()) {
      const base::CopyOnWrite<ExchangeView>* next = exchanges_.Find(slot);
      if (next != nullptr) RouteAt(**next, input, buffer);
      continue;
    }
    const QueuePointer* queue = queue_slots_.Find(slot);
    if (queue != nullptr && *queue != nullptr && TakesMessages(**queue))
      buffer->queues_.push_back(queue);
  }
  if (!buffer->IsExhausted()) return;
  buffer->queues_.clear();
  buffer->delaying_.clear();
  buffer->with_history_.clear();
}

void VhostView::RouteAt(const ExchangeView& exchange, const RouteInput& input,
                        RouteBuffer* buffer) const {
  if (!buffer->scratch_.Spend(buffer->steps_per_exchange_)) return;
  if (exchange.delays_ && input.stops_at_delays) return buffer->delaying_.push_back(&exchange);
  if (exchange.kind_ == ExchangeKind::kRecentHistory) buffer->with_history_.push_back(&exchange);
  Destinations& found = buffer->scratch_.destinations;
  found.BeginExchange();
  if (exchange.kind_ == ExchangeKind::kDefault) {
    RouteByName(input, buffer);
  } else {
    exchange.router_.Route(
        input, [&](Destination destination) { return IsLocal(destination, input.local_node); },
        &buffer->scratch_);
  }
  const std::optional<std::string>& alternate = exchange.record_->alternate;
  // As in RabbitMQ, the default exchange routes only messages that are published to it.
  if (found.found() || !alternate || alternate->empty()) return;
  const uint32_t* slot = exchange_names_.Find(*alternate);
  if (slot != nullptr) found.Add(Destination::Exchange(*slot));
}

void VhostView::RouteByName(const RouteInput& input, RouteBuffer* buffer) const {
  Destinations& found = buffer->scratch_.destinations;
  for (const std::string_view key : input.keys) {
    const NamedQueue* queue = queues_.Find(key);
    if (queue == nullptr || !TakesMessages(*queue->record)) continue;
    if (queue->record->owner && cluster::IsMqttRelay(key)) continue;
    if (!found.Note(Destination::Queue(queue->slot))) continue;
    buffer->queues_.push_back(&queue->record);
  }
}

bool VhostView::IsLocal(Destination destination, cluster::NodeId node) const {
  if (destination.IsExchange() || node.IsNone()) return true;
  const QueuePointer* queue = queue_slots_.Find(destination.slot());
  return queue != nullptr && *queue != nullptr &&
         std::ranges::find((*queue)->members, node) != (*queue)->members.end();
}

}  // namespace warren::broker
