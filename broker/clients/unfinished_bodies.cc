#include "broker/clients/unfinished_bodies.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

void UnfinishedBodies::Grow(BodyId* body, uint64_t bytes, const ClientContext& client,
                            Receiver* receiver) {
  if (*body == 0) {
    *body = ++last_id_;
    bodies_.emplace_hint(bodies_.end(), *body,
                         Body{.connection = client.id(),
                              .receiver = receiver,
                              .memory = ChargeMemory(client.quota())});
  }
  QuotaCharge& memory = bodies_.at(*body).memory;
  memory.Set(memory.bytes() + bytes);
  bytes_of_[client.id()] += bytes;
  bytes_ += bytes;
  node_bytes_.fetch_add(bytes, std::memory_order_relaxed);
  if (memory.IsFarBeyondMemory()) {
    return receiver->RefuseUnfinished(amqp::Refuse(
        amqp::ReplyCode::kContentTooLarge, client.quota()->WhyStopped(Quota::kMemoryBytes)));
  }
  while (Receiver* const oldest = FindExcess(client.id(), client.config().unfinished)) {
    oldest->RefuseUnfinished(amqp::Refuse(
        amqp::ReplyCode::kContentTooLarge,
        "too many large messages are incomplete; complete some before you begin others"));
  }
}

void UnfinishedBodies::End(BodyId* id) {
  const auto at = bodies_.find(std::exchange(*id, 0));
  if (at == bodies_.end()) return;
  const Body& body = at->second;
  const auto of_connection = bytes_of_.find(body.connection);
  if (of_connection != bytes_of_.end() && (of_connection->second -= body.memory.bytes()) == 0) {
    bytes_of_.erase(of_connection);
  }
  bytes_ -= body.memory.bytes();
  node_bytes_.fetch_sub(body.memory.bytes(), std::memory_order_relaxed);
  bodies_.erase(at);
}

UnfinishedBodies::Receiver* UnfinishedBodies::FindExcess(uint64_t connection,
                                                         const UnfinishedLimits& limits) const {
  const auto of_connection = bytes_of_.find(connection);
  const bool connection_exceeds =
      of_connection != bytes_of_.end() && of_connection->second > limits.connection_bytes_max;
  const bool has_room = bytes_ <= limits.shard_bytes_max ||
                        node_bytes_.load(std::memory_order_relaxed) <= limits.node_bytes_max;
  if (!connection_exceeds && has_room) return nullptr;
  const auto first = std::find_if(bodies_.begin(), bodies_.end(), [&](const auto& each) {
    return !connection_exceeds || each.second.connection == connection;
  });
  return first == bodies_.end() ? nullptr : first->second.receiver;
}

}  // namespace warren::broker
