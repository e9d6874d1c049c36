// ClientContext and ClientChannel: an operator cancels a consumer.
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

}  // namespace warren::broker
