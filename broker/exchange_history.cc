#include "broker/exchange_history.h"

#include <deque>
#include <memory>
#include <utility>
#include <variant>

#include "broker/limits/fan_out.h"
#include "broker/routing/exchange_kind.h"

namespace warren::broker {
namespace {

// Publishes the messages of a history as fast as the queue has room. Like all deliveries of the
// history, this is not guaranteed: the rest is skipped if the vhost is full. Owns itself while it
// waits; the handle also reports room when its queue is deleted.
class Replay final : public QueuePublisher, public std::enable_shared_from_this<Replay> {
 public:
  Replay(std::shared_ptr<QueueHandle> handle, std::deque<RecentMessage> messages, QuotaMeter* meter)
      : handle_(std::move(handle)), messages_(std::move(messages)), meter_(meter) {}
  ~Replay() override { handle_->Forget(this); }

  void Continue() {
    const std::shared_ptr<Replay> alive = shared_from_this();
    self_ = nullptr;
    const cluster::Queue& queue = *handle_->queue();
    for (; !messages_.empty(); messages_.pop_front(), has_reserved_ = false) {
      RecentMessage& next = messages_.front();
      if (!std::exchange(has_reserved_, true) &&
          !meter_->TryReserve(queue, DemandIn(queue, next.content.size()), RateDemand()))
        return;
      if (!handle_->Publish(this, {}, std::move(next.message), std::move(next.content))) {
        self_ = alive;
        return;
      }
    }
  }
  void OnRoom(QueueHandle&) override { Continue(); }
  void OnOutcome(QueueHandle&, PublishTicket, PublishTicket, replication::PublishOutcome::Kind,
                 queue::Refusal) override {}

 private:
  const std::shared_ptr<QueueHandle> handle_;
  std::deque<RecentMessage> messages_;
  QuotaMeter* const meter_;
  bool has_reserved_ = false;  // For the first message.
  std::shared_ptr<Replay> self_;
};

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
  std::deque<RecentMessage> latest;
  for (auto each = messages->rbegin(); each != messages->rend(); ++each) {
    const RateDemand rates = MessageDemand(latest.size() % kCopiesPerMessage == 0 ? 1 : 0,
                                           each->content.size() / kCopiesPerMessage);
    if (!meter->TryReserve(**queue, StoreDemand(), rates)) break;
    latest.push_front(*each);
  }
  std::make_shared<Replay>(handles->Open(*queue), std::move(latest), meter)->Continue();
}

}  // namespace warren::broker
