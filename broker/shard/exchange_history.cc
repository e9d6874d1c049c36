#include "broker/shard/exchange_history.h"

#include <deque>
#include <utility>
#include <variant>

#include "broker/limits/fan_out.h"
#include "broker/limits/message_memory.h"
#include "broker/routing/exchange_kind.h"
#include "raft/types.h"

namespace warren::broker {
namespace {

constexpr uint32_t kWaitingMax = 2000;       // Replays of one vhost.
constexpr uint64_t kOverheadBytes = 1024;    // Of a replay.
constexpr size_t kMessagesPerTick = 40'000;  // Of one vhost, after a wait for its quotas.
constexpr uint64_t kBatchBytesMax = 2 * RecentHistory::kBytesMax;  // Of all queues together.

}  // namespace

// Publishes the messages of one history to one queue.
class ExchangeHistory::Replay final : public QueuePublisher {
 public:
  struct Terms {
    RateDemand unpaid{};
    uint64_t bytes = 0;
    bool may_wait = false;  // Otherwise it skips the messages that cannot go at once.
    QuotaCharge memory{};
  };
  Replay(ExchangeHistory* owner, const QueuePointer& queue, std::deque<RecentMessage> messages,
         Terms terms)
      : owner_(owner),
        handle_(owner->platform_.handles->Open(queue)),
        messages_(std::move(messages)),
        terms_(std::move(terms)) {}
  ~Replay() override { handle_->Forget(this); }

  const std::string& vhost() const { return handle_->queue()->vhost; }
  size_t left() const { return messages_.size(); }
  bool IsWaiting() const { return !messages_.empty(); }
  bool IsDone() const { return messages_.empty() && unanswered_ == 0; }

  void Continue() {
    if (handle_->IsGone()) messages_.clear();
    if (IsWaiting() && Reserve(StoreDemand(), terms_.unpaid)) {
      terms_.unpaid = {};
      PublishSome();
    }
    if (IsWaiting() && !terms_.may_wait)
      owner_->skipped_[vhost()] += std::exchange(messages_, {}).size();
    if (!IsWaiting()) terms_.memory = {};
  }
  bool WaitsForStandby() const override { return false; }
  void OnRoom(QueueHandle&) override { Continue(); }
  void OnOutcome(QueueHandle&, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind, queue::Refusal) override {
    unanswered_ -= last - first + 1;
    if (unanswered_ == 0 && std::exchange(counts_as_batch_, false))
      owner_->batch_bytes_ -= terms_.bytes;
  }

 private:
  bool Reserve(StoreDemand demand, const RateDemand& rates) {
    return owner_->platform_.meter->TryReserve(*handle_->queue(), demand, rates);
  }
  StoreDemand DemandOf(const RecentMessage& message) const {
    const cluster::Queue& queue = *handle_->queue();
    StoreDemand demand = DemandIn(queue, message.content.size() + raft::kEntryOverheadBytes);
    if (!queue.traits().stores_chunks) demand.in_memory += kMemoryPerMessage;
    return demand;
  }

  // Newer messages cannot overtake a batch. It ignores the room in the queue, so their sum is
  // bounded.
  void PublishSome() {
    const bool is_batch =
        !counts_as_batch_ && owner_->batch_bytes_ + terms_.bytes <= kBatchBytesMax;
    if (is_batch && !handle_->BeginBatch(this)) return;
    for (; !messages_.empty(); messages_.pop_front(), has_reserved_ = false) {
      RecentMessage& next = messages_.front();
      has_reserved_ = has_reserved_ || Reserve(DemandOf(next), {});
      if (!has_reserved_ ||
          !handle_->Publish(this, ticket_, std::move(next.message), std::move(next.content)))
        break;
      ticket_ = ticket_ + 1;
      ++unanswered_;
    }
    if (!is_batch) return;
    handle_->EndBatch();
    counts_as_batch_ = unanswered_ > 0;
    if (counts_as_batch_) owner_->batch_bytes_ += terms_.bytes;
  }

  ExchangeHistory* const owner_;
  const std::shared_ptr<QueueHandle> handle_;
  std::deque<RecentMessage> messages_;
  Terms terms_;
  bool counts_as_batch_ = false;  // In batch_bytes_.
  bool has_reserved_ = false;     // For the first message.
  PublishTicket ticket_{1};
  uint64_t unanswered_ = 0;
};

ExchangeHistory::ExchangeHistory(Platform platform) : platform_(std::move(platform)) {}

ExchangeHistory::~ExchangeHistory() = default;

void ExchangeHistory::Note(const cluster::Exchange& exchange, RecentMessage message) {
  const std::optional<uint32_t> length = RecentHistoryLength(exchange);
  if (length) history_.Note(exchange.vhost, exchange.name, *length, std::move(message));
}

void ExchangeHistory::OnChanges(const Topology& topology,
                                std::span<const cluster::Change> changes) {
  for (const cluster::Change& change : changes) {
    if (const auto* added = std::get_if<cluster::BindingAdded>(&change)) {
      OnBound(topology, *added->binding);
    } else if (const auto* gone = std::get_if<cluster::ExchangeGone>(&change)) {
      history_.Forget(gone->exchange->vhost, gone->exchange->name);
    }
  }
}

void ExchangeHistory::Tick() {
  waiting_.clear();
  std::map<std::string, size_t> published;  // By vhost.
  for (const std::unique_ptr<Replay>& replay : replays_) {
    if (size_t& count = published[replay->vhost()]; count < kMessagesPerTick) {
      const size_t before = replay->left();
      replay->Continue();
      count += before - replay->left();
    }
    if (replay->IsWaiting()) ++waiting_[replay->vhost()];
  }
  std::erase_if(replays_, [](const auto& replay) { return replay->IsDone(); });
  for (const auto& [vhost, messages] : std::exchange(skipped_, {}))
    platform_.log.Warning("exchange.history_skipped", {{"vhost", vhost}, {"messages", messages}});
}

void ExchangeHistory::OnBound(const Topology& topology, const cluster::Binding& binding) {
  if (binding.kind != cluster::DestinationKind::kQueue) return;
  const auto* messages = history_.Find(binding.vhost, binding.source);
  const VhostView* vhost = topology.FindVhost(binding.vhost);
  if (messages == nullptr || vhost == nullptr) return;
  const QueuePointer* queue = vhost->FindQueue(binding.destination);
  if (queue == nullptr) return;
  const uint64_t count = messages->size();
  Replay::Terms terms{.bytes = history_.BytesOf(binding.vhost, binding.source),
                      .may_wait = waiting_[binding.vhost] < kWaitingMax};
  terms.unpaid = MessageDemand((count + kCopiesPerMessage - 1) / kCopiesPerMessage,
                               terms.bytes / kCopiesPerMessage);
  if (const auto quota = platform_.quotas->Find(binding.vhost);
      quota != nullptr && quota->limits_publishers()) {
    terms.memory = ChargeMemory(quota, terms.bytes + kOverheadBytes);
    terms.may_wait = terms.may_wait && quota->HasSpareMemory();
  }
  if (!terms.may_wait) {  // It pays before the messages are copied, so the rates bound that work.
    terms.memory = {};
    if (!platform_.meter->TryReserve(**queue, StoreDemand(), std::exchange(terms.unpaid, {}))) {
      skipped_[binding.vhost] += count;
      return;
    }
  }
  auto replay = std::make_unique<Replay>(this, *queue, *messages, std::move(terms));
  replay->Continue();
  if (replay->IsWaiting()) ++waiting_[binding.vhost];
  if (!replay->IsDone()) replays_.push_back(std::move(replay));
}

}  // namespace warren::broker
