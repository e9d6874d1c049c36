#include "chaos/links/traffic.h"

#include "chaos/broker/world.h"
#include "chaos/links/definitions.h"
#include "fmt/format.h"

namespace warren::link_sim {

void Sender::PublishAny() {
  const uint64_t link = rng_.Below(kLinks);
  if (link == kLinks - 1) return Publish(kFederatedExchange, "", {kCopiedQueue});
  const char* const queue = link < kShovels.size() ? kShovels[link] : kFederatedQueue;
  Publish("", queue, {queue});
}

Receiver::Receiver(broker_sim::World* world, uint64_t number, const std::string& queue)
    : Consumer(world, number, queue) {
  client_.SetVhost(kFar);
}

void Receiver::OnMessage(const broker_sim::ReceivedMessage& message) {
  world_->timeline().Trace([&] {
    return fmt::format("the {} receives {}{}", Describe(), message.body,
                       message.redelivered ? " again" : "");
  });
  if (!message.redelivered && !received_.insert(message.body).second) {
    return world_->timeline().Violated(
        "LinksStoreMessagesOnce",
        fmt::format("the {} has received a second copy of message {}", Describe(), message.body));
  }
  Consumer::OnMessage(message);
}

}  // namespace warren::link_sim
