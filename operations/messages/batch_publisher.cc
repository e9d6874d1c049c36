#include "operations/messages/batch_publisher.h"

#include <utility>

#include "base/threads/timed_wait.h"

namespace warren::operations {

std::vector<BatchPublisher::Outcome> BatchPublisher::Publish(const broker::QueuePointer& target,
                                                             std::vector<Copy> copies) {
  return SendAll(target, copies.size(), [&](broker::QueueHandle& handle, size_t index) {
    return handle.Publish(this, broker::PublishTicket(index + 1), std::move(copies[index].message),
                          std::move(copies[index].content));
  });
}

std::vector<BatchPublisher::Outcome> BatchPublisher::Append(
    const broker::QueuePointer& target,
    const std::vector<broker::StreamHandle::NewEntry>& entries) {
  return SendAll(target, entries.size(), [&](broker::QueueHandle& handle, size_t index) {
    if (!handle.AsStream()->HasRoomFor(this)) return false;
    handle.AsStream()->Append(this, broker::PublishTicket(index + 1), entries[index]);
    return true;
  });
}

std::vector<BatchPublisher::Outcome> BatchPublisher::SendAll(const broker::QueuePointer& target,
                                                             size_t count, SendFn send) {
  {
    const std::lock_guard lock(mutex_);
    outcomes_.assign(count, Outcome());
    undecided_ = count;
  }
  const replication::ShardNo number = broker_.node().ShardOfGroup(target->group);
  absl::Duration timeout = absl::Seconds(10);
  broker_.node().Do(number, [&](replication::Shard& shard) {
    timeout *= shard.timeout_factor();
    send_ = std::move(send);
    count_ = count;
    sent_ = 0;
    target_ = broker_.on(number).handles().Open(target);
    OnRoom(*target_);
  });
  {
    std::unique_lock lock(mutex_);
    base::WaitFor(changed_, lock, timeout, [this] { return undecided_ == 0; });
  }
  broker_.node().Do(number, [this](replication::Shard&) {
    target_->Forget(static_cast<broker::QueuePublisher*>(this));
    target_.reset();
    send_ = nullptr;
  });
  const std::lock_guard lock(mutex_);
  return std::exchange(outcomes_, {});
}

void BatchPublisher::OnRoom(broker::QueueHandle& target) {
  while (sent_ < count_ && send_(target, sent_)) ++sent_;
}

void BatchPublisher::OnOutcome(broker::QueueHandle&, broker::PublishTicket first,
                               broker::PublishTicket last, replication::PublishOutcome::Kind kind,
                               queue::Refusal reason) {
  const std::lock_guard lock(mutex_);
  for (uint64_t ticket = first.value(); ticket <= last.value(); ++ticket) {
    outcomes_[ticket - 1] = {.kind = kind, .reason = reason};
    --undecided_;
  }
  changed_.notify_all();
}

std::optional<queue::Refusal> FirstRefusal(const std::vector<BatchPublisher::Outcome>& outcomes) {
  for (const auto& [kind, reason] : outcomes) {
    if (kind != replication::PublishOutcome::Kind::kConfirmed &&
        reason != queue::Refusal::kSequenceTooOld)
      return reason;
  }
  return std::nullopt;
}

}  // namespace warren::operations
