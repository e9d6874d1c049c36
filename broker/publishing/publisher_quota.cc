// Publisher: makes messages wait for the quotas of their vhost, or refuses them.
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "broker/limits/fan_out.h"
#include "broker/limits/message_memory.h"
#include "broker/ports/link_extensions.h"
#include "broker/publishing/publisher.h"
#include "raft/types.h"

namespace warren::broker {
namespace {

// Of the messages that wait in one channel while it executes further requests.
constexpr uint64_t kOvertakenBytesMax = uint64_t{8} << 20;

StoreDemand DemandOf(const OutgoingMessage& message, const cluster::Queue& queue) {
  StoreDemand demand = DemandIn(queue, message.content.size() + raft::kEntryOverheadBytes);
  if (!queue.traits().stores_chunks || message.message.producer)
    demand.in_memory += kMemoryPerMessage;
  constexpr uint64_t kTransitBytes = 4 << 10;  // For each copy, until it is stored.
  if (message.to.size() > kCopiesPerMessage) demand.in_memory += kTransitBytes;
  return demand;
}

StoreDemand DemandOf(const std::vector<OutgoingMessage>& messages) {
  StoreDemand demand;
  for (const OutgoingMessage& each : messages) {
    for (const QueuePointer& queue : each.to) demand += DemandOf(each, *queue);
  }
  return demand;
}

// Such a link consumes on another connection, and acknowledges only after the confirm.
bool MovesWithinVhost(const Client& client) {
  return client.Describe().client_properties.FindText(kWithinVhostProperty).has_value();
}

}  // namespace

// The message gets in line behind a placeholder that pays for the rates.
Refusal Publisher::PublishWithinQuota(const ClientMessage& message,
                                      absl::FunctionRef<Refusal()> route) {
  if (!waiting_.empty() && obstacle_.is_endless() && IsLineFull() && listener_->ClientConsumes()) {
    has_rejected_ = true;
    return RefuseForQuota(obstacle_.cause);
  }
  waits_at_quota_ = message.waits_at_quota;
  AddWaiting({.unpaid_bytes = message.properties.size() + message.size()});
  state_ = State::kAwaitsRoom;
  Refusal refusal = route();  // The publisher can continue after it.
  if (!awaits_standby_) SendAllWaiting();
  // A slice would keep the whole read from the socket in memory, which is not charged.
  for (size_t i = waiting_.size(); i-- > 0 && waiting_[i].unpaid_bytes == 0;) {
    base::BytesChain& content = waiting_[i].outgoing.content;
    content = base::BytesChain(content.Flatten());
  }
  if (!waiting_.empty() && waiting_memory_.IsFarBeyondMemory())
    return RefuseForQuota(Quota::kMemoryBytes);
  if (MayContinue()) state_ = State::kReady;
  return refusal;
}

amqp::ReplyError Publisher::RefuseForQuota(Quota cause) const {
  return amqp::Refuse(amqp::ReplyCode::kPreconditionFailed, sender_.quota->WhyStopped(cause));
}

bool Publisher::IsLineFull() const {
  return waiting_bytes_ >= kOvertakenBytesMax || !sender_.quota->HasSpareMemory();
}

// Acknowledgements and deletions arrive behind the messages, and only they can empty the vhost.
bool Publisher::MayContinue() const {
  if (waiting_.empty()) return true;
  if (!obstacle_ || awaits_standby_) return false;
  if (listener_->ClientConsumes()) return obstacle_.is_endless() || !IsLineFull();
  return obstacle_.is_endless() && !IsLineFull();
}

bool Publisher::ContinueOrWait(const QuotaWait& wait) {
  obstacle_ = wait;
  if (!wait.is_endless()) {
    stalled_since_.reset();
  } else if (!stalled_since_) {
    stalled_since_ = sender_.platform->now();
  }
  if (wait && !std::exchange(awaits_quota_, true)) listener_->AwaitQuota(wait);
  return !wait;
}

Refusal Publisher::CheckStalled() const {
  const ClientPlatform& platform = *sender_.platform;
  if (!stalled_since_ || platform.now() - *stalled_since_ < platform.config->close_timeout)
    return std::nullopt;
  return amqp::Refuse(
      amqp::ReplyCode::kPreconditionFailed,
      "the last messages were not stored: " + sender_.quota->WhyStopped(obstacle_.cause));
}

void Publisher::RetryQuota() {
  awaits_quota_ = false;
  if (CheckStalled()) listener_->FlushLater();
  if (!awaits_standby_) Resume();
}

QuotaWait Publisher::Reserve(StoreDemand demand, QuotaCharge* reserved) const {
  if (!IsLimited() || reserved->bytes() > 0) return {};
  const QuotaWait wait = sender_.quota->Reserve(demand, Overdraft::kNone, reserved);
  if (!wait.is_endless()) return wait;
  if (!listener_->ClientConsumes() && !(waits_at_quota_ && MovesWithinVhost(*sender_.client)))
    return wait;
  return sender_.quota->Reserve(demand, Overdraft::kConsumer, reserved);
}

// Each copy needs room of its own. Once a queue has the message, the others wait for room.
bool Publisher::SendWaiting(Waiting* waiting) {
  if (waiting->unpaid_bytes > 0) {
    const uint64_t messages = waiting->unpaid_messages;
    return ContinueOrWait(sender_.quota->Await(
        MessageDemand(messages, messages * waiting->unpaid_bytes), &waiting->turn));
  }
  const OutgoingMessage& outgoing = waiting->outgoing;
  for (; waiting->sent < outgoing.to.size(); ++waiting->sent) {
    const QueuePointer& queue = outgoing.to[waiting->sent];
    const StoreDemand demand = DemandOf(outgoing, *queue);
    const QuotaWait wait = Reserve(demand, &waiting->reserved);
    const uint64_t number = waiting->ticket.value();
    if (wait.is_endless() && waiting->sent == 0 && number != 0 && !waits_at_quota_) {
      RecordUnsent(*waiting, "a quota of the virtual host is reached");
      listener_->OnRefusedByQuota(wait);
      for (size_t i = 0; i < outgoing.to.size(); ++i) confirms_.Resolve(number, number, false);
      listener_->FlushLater();
      return true;
    }
    if (!ContinueOrWait(wait)) return false;
    queue::NewMessage message = outgoing.message;
    base::BytesChain content = outgoing.content;
    if (!SendTo(queue, waiting->ticket, message, content)) return false;
    if (waiting->reserved.bytes() == 0) continue;
    sender_.platform->keep_until_measured(queue->group, ChargeSent(sender_.quota, demand));
    waiting->reserved = {};
  }
  return true;
}

// ---- Commits ------------------------------------------------------------------------------------

Refusal Publisher::CheckRoom(const std::vector<OutgoingMessage>& messages) const {
  if (!IsLimited()) return std::nullopt;
  const Overdraft overdraft = listener_->ClientConsumes() ? Overdraft::kConsumer : Overdraft::kNone;
  const std::optional<Quota> full = sender_.quota->FindFull(DemandOf(messages), overdraft);
  if (!full) return std::nullopt;
  return RefuseForQuota(*full);
}

bool Publisher::ReserveForCommit() {
  const StoreDemand demand = IsLimited() ? DemandOf(commit_->messages) : StoreDemand();
  return demand.bytes == 0 || ContinueOrWait(Reserve(demand, &commit_->reserved));
}

void Publisher::KeepUntilMeasured(const OutgoingMessage& committed) const {
  if (commit_->reserved.bytes() == 0) return;
  for (const QueuePointer& queue : committed.to) {
    sender_.platform->keep_until_measured(queue->group,
                                          ChargeSent(sender_.quota, DemandOf(committed, *queue)));
  }
}

}  // namespace warren::broker
