#include "broker/streams/handle.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/container/btree_map.h"

#include "broker/streams/message_consumer.h"
#include "broker/streams/subscriptions.h"
#include "broker/streams/writer.h"

namespace warren::broker::streams {
namespace {

using replication::ConsumerNumber;

// Connects the parts: a Writer for all that goes into the log, and the Subscriptions that read it.
class Handle final : public ShardHandle, public StreamHandle {
 public:
  Handle(LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
         std::shared_ptr<QueueTraffic> traffic, std::shared_ptr<ShardState> shard)
      : shard_(std::move(shard)),
        traffic_(std::move(traffic)),
        caller_(context, std::move(queue), [this] { OnDeleted(); }),
        writer_({.caller = &caller_,
                 .shard = shard_.get(),
                 .handle = this,
                 .traffic = traffic_.get(),
                 .attendance = [this] { return subscriptions_.GetAttendance(); }}),
        subscriptions_(&caller_, &writer_, shard_.get()) {}
  ~Handle() override { caller_.Detach(); }

  // ---- ShardHandle

  const std::shared_ptr<const cluster::Queue>& queue() const override { return caller_.queue(); }
  bool IsGone() const override { return is_gone_; }
  StreamHandle* AsStream() override { return this; }
  void SetQueue(std::shared_ptr<const cluster::Queue> queue) override {
    caller_.SetQueue(std::move(queue));
    subscriptions_.OnMoved();
  }
  void OnDeleted() override {
    if (std::exchange(is_gone_, true)) return;
    writer_.End();
    subscriptions_.End();
  }
  void CatchUp(QueueHandles::CaughtUpFn then) override { writer_.CatchUp(std::move(then)); }
  bool IsQuiet() const override { return writer_.IsQuiet() && subscriptions_.empty(); }
  void Close() override { writer_.End(); }
  bool CanDestroy() const override { return caller_.IsQuiet() && subscriptions_.empty(); }
  bool IsUnavailable() const override { return subscriptions_.MayBeCutOff(); }
  void GiveUpIfAway() override { subscriptions_.CheckReach(); }

  // ---- Publishing

  bool Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage&& message,
               base::BytesChain&& content) override {
    if (!writer_.is_in_transaction() && !writer_.HasRoomFor(publisher)) return false;
    writer_.Publish(publisher, ticket, std::move(message), std::move(content));
    return true;
  }
  bool BeginBatch(QueuePublisher* publisher) override {
    if (!writer_.HasRoomFor(publisher)) return false;
    writer_.BeginTransaction();
    return true;
  }
  void EndBatch() override { writer_.EndTransaction(); }
  void Forget(QueuePublisher* publisher) override { writer_.Forget(publisher); }
  bool HasRoomFor(QueuePublisher* publisher) override { return writer_.HasRoomFor(publisher); }
  void Append(QueuePublisher* publisher, PublishTicket ticket, const NewEntry& entry) override {
    writer_.Append(publisher, ticket, entry);
  }

  // ---- Consuming messages

  ConsumerNumber Consume(QueueConsumer* consumer, const replication::ConsumerOptions&) override {
    const ConsumerNumber number(++last_consumer_);
    const auto end = [this, number](ConsumerEnd why) {
      QueueConsumer* const ended = consumers_.extract(number).mapped()->consumer();
      ended->OnEnd(*this, why);
    };
    consumers_[number] = std::make_unique<MessageConsumer>(
        MessageConsumer::Platform{&caller_, &writer_, &subscriptions_, shard_.get(), this,
                                  traffic_.get(), end},
        consumer);
    return number;
  }
  void Cancel(ConsumerNumber number) override {
    if (MessageConsumer* const consumer = Find(number)) consumer->Cancel();
  }
  void Abandon(ConsumerNumber number) override { consumers_.erase(number); }
  void Grant(ConsumerNumber number, uint32_t credit) override {
    if (MessageConsumer* const consumer = Find(number)) consumer->Grant(credit);
  }
  void Drain(ConsumerNumber number, uint32_t credit) override {
    if (MessageConsumer* const consumer = Find(number)) consumer->Drain(credit);
  }
  bool Settle(ConsumerNumber number, queue::Verdict verdict, queue::KeyRange keys) override {
    if (verdict == queue::Verdict::kSettle) traffic_->acknowledged += keys.size();
    if (MessageConsumer* const consumer = Find(number)) consumer->Settle(verdict, keys);
    return true;
  }
  void Get(QueueGetter*, bool) override { WARREN_CHECK_MSG(!AsStream(), "a stream has no Get()"); }
  void Forget(QueueGetter*) override {}

  // ---- Consuming chunks, and questions

  std::unique_ptr<StreamSubscription> Subscribe(StreamSubscription::Listener* listener,
                                                std::optional<ConsumerGroupName> group) override {
    return std::make_unique<Subscription>(&subscriptions_, listener, std::move(group));
  }
  void StoreOffset(std::string_view reference, stream::Offset offset) override {
    writer_.StoreOffset(reference, offset);
  }
  void FindTracked(Tracked what, std::string_view reference,
                   AnswerFn<std::optional<uint64_t>> done) override {
    writer_.AskInOrder<TrackedResult>(
        TrackedCall{what, std::string(reference)},
        [done = std::move(done)](const absl::StatusOr<TrackedResult>& result) mutable {
          result.ok() ? done(result->value) : done(result.status());
        });
  }
  void ListTracked(AnswerFn<StreamTracking> done) override {
    writer_.AskInOrder(TrackingCall(), std::move(done));
  }
  void Locate(const stream::OffsetSpec& start, AnswerFn<stream::Offset> done) override {
    writer_.AskInOrder<LocateResult>(
        LocateCall{start},
        [done = std::move(done)](const absl::StatusOr<LocateResult>& result) mutable {
          result.ok() ? done(result->chunk.offset) : done(result.status());
        });
  }
  void GetStatus(absl::Duration timeout, AnswerFn<StreamStatus> done) override {
    caller_.Ask(StatusCall(), timeout, std::move(done));
  }

 private:
  MessageConsumer* Find(ConsumerNumber number) {
    const auto found = consumers_.find(number);
    return found == consumers_.end() ? nullptr : found->second.get();
  }

  const std::shared_ptr<ShardState> shard_;
  const std::shared_ptr<QueueTraffic> traffic_;
  Caller caller_;
  Writer writer_;
  Subscriptions subscriptions_;
  absl::btree_map<ConsumerNumber, std::unique_ptr<MessageConsumer>> consumers_;
  uint64_t last_consumer_ = 0;
  bool is_gone_ = false;
};

// One message can take hundreds of milliseconds, and a request of another client needs several
// turns. So a vhost pauses for as long as such a turn has taken. `began` is set during a turn.
void PostTurn(LinkContext* context,
              const std::shared_ptr<std::optional<base::MonotonicTime>>& began,
              VhostTurns::Task task) {
  constexpr absl::Duration kLongTurn = absl::Milliseconds(20);
  constexpr absl::Duration kPauseMax = absl::Seconds(1);  // The process may have been suspended.
  const base::MonotonicTime now = context->shard->clock().Now();
  const absl::Duration taken = now - began->value_or(now);
  auto turn = [context, began, task = std::move(task)]() mutable {
    *began = context->shard->clock().Now();
    task();
    began->reset();
  };
  if (taken < kLongTurn) return context->defer(std::move(turn));
  context->shard->CallAt(now + std::min(taken, kPauseMax), std::move(turn));
}

}  // namespace

SessionHandles::MakeHandleFn HandleMaker(uint64_t random, PlantedBug bug, LossSink* losses) {
  return [began = std::make_shared<std::optional<base::MonotonicTime>>(),
          shard = std::make_shared<ShardState>(
              ShardState{.writer = WriterId(random), .planted_bug = bug, .losses = losses})](
             LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
             std::shared_ptr<QueueTraffic> traffic) -> std::unique_ptr<ShardHandle> {
    for (VhostTurns* turns : {&shard->writing, &shard->delivering})
      turns->Begin(
          [context, began](VhostTurns::Task task) { PostTurn(context, began, std::move(task)); });
    return std::make_unique<Handle>(context, std::move(queue), std::move(traffic), shard);
  };
}

}  // namespace warren::broker::streams
