#include "operations/messages/message_mover.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "base/threads/timed_wait.h"
#include "cluster/access/fingerprint.h"
#include "operations/messages/queue_requests.h"

namespace warren::operations {
namespace {

constexpr absl::Duration kMoverTimeout = absl::Seconds(10);
// Identifies the mover among the consumers of the queue, together with its number.
constexpr int32_t kMoverPriority = INT32_MAX;

}  // namespace

MessageMover::MessageMover(broker::Broker* broker, broker::QueuePointer queue)
    : broker_(*broker),
      queue_(std::move(queue)),
      shard_(broker->node().ShardOfGroup(queue_->group)) {
  OnShard([this] {
    const queue::LinkClaim claim{
        .id = queue::LinkId(cluster::Fingerprint(/*user=*/"", "message mover")),
        .connection = queue::ConnectionNumber(broker_.core().shared().random())};
    source_ = broker_.on(shard_).handles().Open(queue_);
    consumer_ = source_->Consume(this, {.priority = kMoverPriority, .timeout = 0, .link = claim});
  });
}

MessageMover::~MessageMover() {
  OnShard([this] {
    source_->Abandon(consumer_);
    source_->Settle(consumer_, queue::Verdict::kUndelivered,
                    {.first = queue::OrderKey(1), .last = queue::OrderKey(UINT64_MAX)});
  });
  // The caller's next request should find the messages ready. Otherwise they are so a little later.
  if (is_attached_ && failure_.ok()) AwaitAcknowledgements().IgnoreError();
  OnShard([this] { source_.reset(); });
}

void MessageMover::OnShard(absl::FunctionRef<void()> task) {
  broker_.node().Do(shard_, [this, task](replication::Shard& shard) {
    timeout_ = kMoverTimeout * shard.timeout_factor();
    task();
  });
}

void MessageMover::Update(absl::FunctionRef<void()> change) {
  const std::lock_guard lock(mutex_);
  change();
  changed_.notify_all();
}

void MessageMover::Fail(absl::Status failure) {
  Update([&] { failure_.Update(std::move(failure)); });
}

absl::Status MessageMover::status() {
  const std::lock_guard lock(mutex_);
  return failure_;
}

absl::Status MessageMover::Await(const bool* is_done) {
  std::unique_lock lock(mutex_);
  if (!base::WaitFor(changed_, lock, timeout_, [&] { return *is_done || !failure_.ok(); })) {
    failure_ = QueueDoesNotAnswer(*queue_);
  }
  return failure_;
}

absl::Status MessageMover::AwaitStart() { return Await(&is_attached_); }

void MessageMover::OnAttached(broker::QueueHandle&) {
  Update([this] { is_attached_ = true; });
}

absl::StatusOr<std::vector<replication::DeliveredMessage>> MessageMover::Take(uint32_t count) {
  OnShard([&] {
    Update([this] { is_drained_ = false; });
    source_->Drain(consumer_, count);
  });
  WARREN_RETURN_IF_ERROR(Await(&is_drained_));
  const std::lock_guard lock(mutex_);
  held_ += delivered_.size();
  return std::exchange(delivered_, {});
}

void MessageMover::OnDelivered(broker::QueueHandle&,
                               std::span<const replication::DeliveredMessage> messages) {
  Update([&] { delivered_.insert(delivered_.end(), messages.begin(), messages.end()); });
}

void MessageMover::OnDrained(broker::QueueHandle&) {
  Update([this] { is_drained_ = true; });
}

void MessageMover::OnLost(broker::QueueHandle&, queue::KeyRange) {
  Fail(QueueDoesNotAnswer(*queue_));
}

void MessageMover::OnEnd(broker::QueueHandle&, broker::ConsumerEnd why) {
  const std::string name =
      absl::StrCat("queue '", queue_->name, "' in vhost '", queue_->vhost, "'");
  if (why == broker::ConsumerEnd::kRefusedExclusive) {
    Fail(absl::FailedPreconditionError(name + " has an exclusive consumer; cancel it first"));
  } else if (why == broker::ConsumerEnd::kTimedOut) {
    Fail(absl::AbortedError("a later command has taken over the messages of " + name));
  } else {
    Fail(absl::UnavailableError(name + " was deleted, or is unavailable"));
  }
}

absl::StatusOr<bool> MessageMover::HasTakenAll() {
  WARREN_RETURN_IF_ERROR(AwaitAcknowledgements());
  WARREN_ASSIGN_OR_RETURN(const replication::QueueStats stats, GetQueueStats(broker_, *queue_));
  return std::ranges::any_of(stats.consumers, [this](const queue::ConsumerView& view) {
    return view.consumer.number == consumer_ && view.priority == kMoverPriority &&
           view.unsettled == held_;
  });
}

void MessageMover::Acknowledge(std::span<const queue::OrderKey> keys) {
  held_ -= keys.size();
  OnShard([&] {
    for (const queue::OrderKey key : keys) {
      source_->Settle(consumer_, queue::Verdict::kSettle, {.first = key, .last = key});
    }
  });
}

absl::Status MessageMover::AwaitAcknowledgements() {
  base::Awaited<broker::CaughtUp> result;
  OnShard([&] { broker_.on(shard_).handles().CatchUp(queue_->group, result.Callback()); });
  if (result.WaitFor(timeout_) != broker::CaughtUp::kExecuted) Fail(QueueDoesNotAnswer(*queue_));
  return status();
}

}  // namespace warren::operations
