#include "chaos/links/traffic.h"

#include "chaos/broker/world.h"
#include "chaos/links/definitions.h"
#include "fmt/format.h"

namespace warren::link_sim {

void Sender::PublishAny() {
  const uint64_t link = rng_.Below(kShovels.size() + 2);
  if (link > kShovels.size()) {
    return Publish(kExchange, "", {kCopiedQueue, kExchangeShovel});
  }
  if (link == kShovels.size()) return Publish("", kFederatedQueue, {kFederatedQueue});
  if (!rng_.OneIn(100)) return Publish("", kShovels[link], {kShovels[link]});
  client_.Publish("", kShovels[link], std::string(kDestinationBytesMax + 1, 'x'));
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
