#include "broker/exchange_history.h"

#include <deque>
#include <utility>
#include <variant>

#include "broker/limits/fan_out.h"
#include "broker/routing/exchange_kind.h"

namespace warren::broker {
namespace {

constexpr int kReplayAttemptsMax = 100;  // Without progress.

// The messages of a history that a queue has not received yet.
struct Replay {
  QueuePointer queue;
  std::deque<RecentMessage> messages;
  QueueHandles* handles = nullptr;
  QuotaMeter* meter = nullptr;
  int attempts_left = kReplayAttemptsMax;
};

// Like all deliveries of the history, this is not guaranteed: the rest is skipped if the vhost is
// full, or if the queue is unavailable.
void ContinueReplay(Replay replay) {
  const std::shared_ptr<QueueHandle> handle = replay.handles->Open(replay.queue);
  for (; !replay.messages.empty(); replay.messages.pop_front()) {
    RecentMessage& next = replay.messages.front();
    const StoreDemand demand = DemandIn(*replay.queue, next.content.size());
    if (!replay.meter->TryReserve(*replay.queue, demand, RateDemand())) return;
    if (!handle->Publish(nullptr, {}, std::move(next.message), std::move(next.content))) break;
    replay.attempts_left = kReplayAttemptsMax;
  }
  if (replay.messages.empty() || --replay.attempts_left == 0) return;
  QueueHandles* const handles = replay.handles;
  const cluster::GroupId group = replay.queue->group;
  handles->CatchUp(group, [rest = std::move(replay)](CaughtUp result) mutable {
    if (result == CaughtUp::kExecuted) ContinueReplay(std::move(rest));
  });
}

}  // namespace

void ExchangeHistory::Note(const cluster::Exchange& exchange, RecentMessage message) {
  const std::optional<uint32_t> length = RecentHistoryLength(exchange);
  if (length) history_.Note(exchange.vhost, exchange.name, *length, std::move(message));
}

void ExchangeHistory::OnChanges(const Topology& topology, std::span<const cluster::Change> changes,
                                QueueHandles* handles, QuotaMeter* meter) {
  for (const cluster::Change& change : changes) {
    if (const auto* added = std::get_if<cluster::BindingAdded>(&change)) {
      OnBound(topology, *added->binding, handles, meter);
    } else if (const auto* gone = std::get_if<cluster::ExchangeGone>(&change)) {
      history_.Forget(gone->exchange->vhost, gone->exchange->name);
    }
  }
}

void ExchangeHistory::OnBound(const Topology& topology, const cluster::Binding& binding,
                              QueueHandles* handles, QuotaMeter* meter) {
  if (binding.kind != cluster::DestinationKind::kQueue) return;
  const auto* messages = history_.Find(binding.vhost, binding.source);
  const VhostView* vhost = topology.FindVhost(binding.vhost);
  if (messages == nullptr || vhost == nullptr) return;
  const QueuePointer* queue = vhost->FindQueue(binding.destination);
  if (queue == nullptr) return;
  // Beyond the rates, the queue gets only the latest messages.
  Replay replay{.queue = *queue, .messages = {}, .handles = handles, .meter = meter};
  for (auto each = messages->rbegin(); each != messages->rend(); ++each) {
    const RateDemand rates = MessageDemand(replay.messages.size() % kCopiesPerMessage == 0 ? 1 : 0,
                                           each->content.size() / kCopiesPerMessage);
    if (!meter->TryReserve(**queue, StoreDemand(), rates)) break;
    replay.messages.push_front(*each);
  }
  ContinueReplay(std::move(replay));
}

}  // namespace warren::broker
