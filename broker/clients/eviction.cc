// ClientContext and ClientChannel: an operator or an outage of the node ends consumers.
#include "broker/clients/client_channel.h"
#include "broker/clients/client_context.h"

namespace warren::broker {

bool ClientContext::EvictConsumer(uint16_t channel, std::string_view tag) {
  const auto found = channels_.find(channel);
  return found != channels_.end() && !is_leaving_ && found->second->Evict(tag);
}

bool ClientChannel::Evict(std::string_view tag) {
  Consumer* const consumer = subscriber_.Find(tag);
  // A consumer that starts or ends has a request that waits for it.
  if (consumer == nullptr || !consumer->started() || consumer->is_cancelled()) return false;
  subscriber_.Evict(*consumer);
  ReportGone(*consumer);
  OnEvicted(consumer->tag());
  return true;
}

void ClientContext::OnOutage(Outage outage) {
  for (const auto& [number, channel] : channels_) channel->OnOutage(outage);
}

// Before maintenance, a queue without mirrors is deleted as usual. Its client can then declare it
// on a node that stays.
void ClientChannel::OnOutage(Outage outage) {
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    const cluster::Queue& queue = *consumer->handle()->queue();
    if (!consumer->MayDeleteQueue() || consumer->is_cancelled() || queue.owner) continue;
    if (outage == Outage::kUnplanned || queue.is_mirrored()) consumer->Interrupt();
  }
}

}  // namespace warren::broker
