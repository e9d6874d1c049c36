// ClientContext and ClientChannel: a client, an operator or an outage of the node ends consumers.
#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "broker/clients/client_channel.h"
#include "broker/clients/client_context.h"

namespace warren::broker {
namespace {

// Call when a consumer ends. If the node has just hung, the client has given up on it, and will
// return on another one.
void InterruptAfterPause(const ClientPlatform& platform, Consumer& consumer) {
  if (!consumer.MayDeleteQueue() || consumer.is_cancelled()) return;
  if (!consumer.handle()->queue()->is_mirrored() || platform.has_paused == nullptr) return;
  if (platform.has_paused()) consumer.Interrupt();
}

}  // namespace

void ClientChannel::Cancel(std::string_view tag, ResultFn<Changed> done) {
  if (!reply_tag_.empty() && tag == reply_tag_) {
    reply_tag_.clear();
    publisher_.EndReplies();
  }
  Consumer* const consumer = subscriber_.Find(tag);
  if (consumer == nullptr) return done(Changed());
  consumer_changed_ = std::move(done);
  cancelled_tag_ = std::string(tag);
  InterruptAfterPause(platform_, *consumer);
  BeginCancel(*consumer);
}

void ClientChannel::BeginCancel(Consumer& consumer) {
  if (consumer.is_cancelled()) return;
  if (consumer.MayDeleteQueue()) ++deletions_;
  consumer.Cancel();
}

void ClientChannel::CancelTemporaryConsumers(Queues which) {
  std::vector<Consumer*> leaving;
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    InterruptAfterPause(platform_, *consumer);
    if (!consumer->MayDeleteQueue() || !consumer->started()) continue;
    if (which != Queues::kAll && consumer->handle()->queue()->owner) continue;
    leaving.push_back(consumer.get());
  }
  // The waiting ones go first, so that none of them becomes the successor of an active one.
  std::stable_partition(leaving.begin(), leaving.end(), std::not_fn(&Consumer::active));
  for (const Consumer* const consumer : leaving) subscriber_.PrepareHandOver(*consumer);
  for (Consumer* const consumer : leaving) BeginCancel(*consumer);
}

void ClientChannel::Release() {
  lifetime_.End();
  access_.Stop();
  for (const auto& [tag, consumer] : subscriber_.consumers()) {
    InterruptAfterPause(platform_, *consumer);
    ReportGone(*consumer);
  }
  transactions_.Stop();  // Leaves its settled messages to the subscriber, which returns them.
  subscriber_.Stop();
  if (getter_ != nullptr) getter_->handle->Forget(static_cast<QueueGetter*>(this));
  getter_.reset();
  publisher_.Stop();
  reply_tag_.clear();
  deletions_ = 0;
}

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
