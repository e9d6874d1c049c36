#include "chaos/broker/publisher.h"

#include <utility>

#include "chaos/broker/world.h"
#include "fmt/format.h"

namespace warren::broker_sim {
namespace {

constexpr size_t kUnconfirmedMax = 100;

}  // namespace

void Unconfirmed::Resolve(uint64_t last, bool multiple, bool is_stored) {
  while (!messages_.empty() && messages_.begin()->first <= last) {
    const auto next = multiple ? messages_.begin() : messages_.find(last);
    if (next == messages_.end()) return;
    if (is_stored) world_->ledger().Confirm(next->second);
    messages_.erase(next);
  }
}

std::string Publisher::Describe() const {
  return fmt::format("publisher {} waits for {} confirms", number_, unconfirmed_.size());
}

void Publisher::OnOpen() {
  client_.Call(amqp::ConfirmSelect{}, [this](const amqp::Method&) { Act(); });
}

void Publisher::OnLost() {
  unconfirmed_.Clear();
  User::OnLost();
}

void Publisher::Act() {
  if (is_finishing_) return;
  ActLater([this] { Act(); });
  if (unconfirmed_.size() >= kUnconfirmedMax || !client_.IsOpen()) return;
  for (uint64_t count = rng_.Between(1, 4); count > 0; --count) PublishAny();
}

void Publisher::PublishAny() {
  switch (rng_.Below(4)) {
    case 0: {
      const std::vector<std::string> queues = LastingQueues();
      const std::string& queue = queues[rng_.Below(queues.size())];
      return Publish("", queue, {queue});
    }
    case 1:
      return Publish(kToSome, "", {"quorum-0", kSmallQueue});
    default:
      return Publish(kToAll, "", LastingQueues());
  }
}

void Publisher::Publish(std::string_view exchange, std::string_view key,
                        std::vector<std::string> queues) {
  const MessageId message = world_->ledger().Publish(std::move(queues));
  unconfirmed_.Add(client_.Publish(exchange, key, std::to_string(message)), message);
}

}  // namespace warren::broker_sim
