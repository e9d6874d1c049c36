// Publisher: sends messages to their queues, and collects the outcomes.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/container/btree_map.h"

#include "base/planted_bug.h"
#include "broker/publishing/publisher.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "cluster/catalog/unfinished_restore.h"

namespace warren::broker {
namespace {

// The copies of a commit have tickets from here on. Lower tickets are the numbers of confirms.
constexpr PublishTicket kFirstCommitTicket(uint64_t{1} << 62);

}  // namespace

void Publisher::SendCopies(const Topology& routed_by, std::span<RoutedMessage> copies,
                           PublishTicket ticket) {
  std::vector<QueuePointer> held_back;
  for (const RoutedMessage& copy : copies) {
    for (const QueuePointer* queue : copy.queues) {
      if (ExceedsStandbyLag(*sender_.platform, **queue) ||
          (routed_by.HasRestores() && routed_by.IsCatchingUp(**queue)))
        held_back.push_back(*queue);
    }
  }
  if (!held_back.empty()) {
    state_ = State::kAwaitsRoom;
    awaits_standby_ = true;
  }
  for (RoutedMessage& copy : copies) SendCopy(std::move(copy), ticket);
  if (!held_back.empty()) listener_->OnHeldBack(std::move(held_back));
}

void Publisher::SendCopy(RoutedMessage&& copy, PublishTicket ticket) {
  const size_t count = copy.queues.size();
  size_t sent = 0;
  bool has_room = state_ == State::kReady;
  // If an earlier copy waits for room, this one waits behind it: opening further handles could
  // close the handle that reports the room.
  while (sent < count && has_room) {
    if (sent + 1 == count) {
      has_room = SendTo(*copy.queues[sent], ticket, copy.message, copy.content);
    } else {
      queue::NewMessage message = copy.message;
      base::BytesChain content = copy.content;
      has_room = SendTo(*copy.queues[sent], ticket, message, content);
    }
    if (has_room) ++sent;
  }
  if (sent == count) return;
  state_ = State::kAwaitsRoom;
  Waiting waiting;
  waiting.outgoing.message = std::move(copy.message);
  waiting.outgoing.content = std::move(copy.content);
  for (; sent < count; ++sent) waiting.outgoing.to.push_back(*copy.queues[sent]);
  waiting.ticket = ticket;
  AddWaiting(std::move(waiting));
}

void Publisher::AddWaiting(Waiting waiting) {
  waiting_bytes_ += waiting.MemoryBytes();
  waiting_.PushBack(std::move(waiting));
}

// Moves the message and its content only if the queue has room.
bool Publisher::SendTo(const QueuePointer& queue, PublishTicket ticket, queue::NewMessage& message,
                       base::BytesChain& content) {
  PublishHandles::Entry& to = handles_.Open(sender_.platform->handles, this, queue);
  const bool wants_outcome = ticket != PublishTicket();
  if (!wants_outcome &&
      to.handle->Publish(nullptr, ticket, std::move(message), std::move(content))) {
    return true;
  }
  // Repeats the call with this publisher, so that the handle reports when there is room.
  //
  // NOLINTNEXTLINE(bugprone-use-after-move)
  if (!to.handle->Publish(this, ticket, std::move(message), std::move(content))) return false;
  ++to.unresolved;
  if (wants_outcome && pace_.IsSteady()) {
    to.handle->LetWait(replication::WaitPlace::kSession);
  } else if (wants_outcome && pace_.HasPaused()) {
    to.handle->LetWait(replication::WaitPlace::kLeader);
  }
  return true;
}

void Publisher::SendAllWaiting() {
  for (; !waiting_.empty() && SendWaiting(&waiting_.front()); waiting_.PopFront())
    waiting_bytes_ -= waiting_.front().MemoryBytes();
  waiting_memory_.Set(waiting_bytes_);
}

void Publisher::Resume() {
  awaits_standby_ = false;
  const bool was_overtaken = state_ != State::kAwaitsRoom && !waiting_.empty();
  SendAllWaiting();
  if (was_overtaken && waiting_.empty()) listener_->FlushLater();
  if (commit_ != nullptr && !commit_->messages.empty()) {
    if (waiting_.empty()) SendCommitted();
    return;
  }
  if (state_ != State::kAwaitsRoom || !MayContinue()) return;
  state_ = State::kReady;
  listener_->OnRoom();
}

void Publisher::RecordUnsent(const Waiting& waiting, std::string_view why) const {
  LossSink* const losses = sender_.platform->losses;
  if (losses == nullptr || waiting.sent >= waiting.outgoing.to.size()) return;
  const LossSite site{.vhost = sender_.client->vhost(),
                      .reason = LossReason::kRefused,
                      .queue = waiting.outgoing.to[waiting.sent]->name,
                      .detail = why};
  if (losses->Count(site, 1) == 0) return;
  const base::Bytes content = waiting.outgoing.content.Flatten();
  const absl::StatusOr<Message> message = Message::Parse(content);
  if (!message.ok()) return;
  losses->Name(site, {.exchange = message->exchange(),
                      .routing_key = message->routing_key(),
                      .properties = message->properties(),
                      .user = sender_.client->user()});
}

void Publisher::Stop() {
  for (const Waiting& each : waiting_)
    RecordUnsent(each, "its channel has ended while it waited for room");
  if (LossSink* const losses = sender_.platform->losses;
      losses != nullptr && state_ == State::kAwaitsAccess) {
    losses->Record({.vhost = sender_.client->vhost(),
                    .detail = "its channel has ended while it waited for its turn or its rights"},
                   {.user = sender_.client->user()});
  }
  lifetime_.End();
  handles_.ForgetAll(this);
  waiting_.Clear();
  waiting_bytes_ = 0;
  waiting_memory_.Set(0);
  stalled_since_.reset();
  awaits_quota_ = awaits_standby_ = false;
  commit_.reset();
  EndReplies();
  state_ = State::kReady;
}

// ---- Commits ------------------------------------------------------------------------------------

void Publisher::Commit(std::vector<OutgoingMessage> messages,
                       base::Callback<void(bool is_stored)> done) {
  listener_->BeforePublishing();
  commit_ = std::make_unique<PendingCommit>(
      PendingCommit{.messages = std::move(messages), .done = std::move(done)});
  std::vector<QueuePointer> held_back;
  for (const OutgoingMessage& each : commit_->messages) {
    for (const QueuePointer& queue : each.to) {
      if (ExceedsStandbyLag(*sender_.platform, *queue) ||
          sender_.platform->topology()->IsCatchingUp(*queue))
        held_back.push_back(queue);
    }
  }
  if (!held_back.empty()) {
    awaits_standby_ = true;
    return listener_->OnHeldBack(std::move(held_back));
  }
  if (waiting_.empty() || commit_->messages.empty()) SendCommitted();
}

// If a queue has no room, nothing is sent, and OnRoom() tries again.
void Publisher::SendCommitted() {
  if (!ReserveForCommit()) return;
  absl::btree_map<cluster::GroupId, std::shared_ptr<QueueHandle>> batches;
  auto end_batches = absl::MakeCleanup([&batches] {
    for (const auto& [group, handle] : batches) handle->EndBatch();
  });
  for (const OutgoingMessage& each : commit_->messages) {
    for (const QueuePointer& queue : each.to) {
      if (batches.contains(queue->group)) continue;
      const auto& handle = handles_.Open(sender_.platform->handles, this, queue).handle;
      if (!handle->BeginBatch(this)) return;
      batches.emplace(queue->group, handle);
    }
  }
  pace_.ForgetPause();
  for (const OutgoingMessage& each : std::exchange(commit_->messages, {})) {
    for (const QueuePointer& queue : each.to) {
      queue::NewMessage message = each.message;
      base::BytesChain content = each.content;
      SendTo(queue, kFirstCommitTicket + commit_->undecided++, message, content);
    }
    KeepUntilMeasured(each);
    if (!each.to.empty()) continue;
    const base::Bytes content = each.content.Flatten();
    const absl::StatusOr<Message> unroutable = Message::Parse(content);
    if (!unroutable.ok()) continue;
    listener_->OnReturned({.exchange = unroutable->exchange(),
                           .routing_key = unroutable->routing_key(),
                           .properties = unroutable->properties()},
                          unroutable->body());
  }
  std::move(end_batches).Invoke();
  FinishCommit();
}

void Publisher::FinishCommit() {
  if (commit_->undecided > 0) return;
  const std::unique_ptr<PendingCommit> commit = std::move(commit_);
  commit->done(commit->is_stored);
}

// ---- Outcomes -----------------------------------------------------------------------------------

// A message that a deleted queue has refused counts as stored, as in RabbitMQ: the queue would have
// been deleted with it. That does not apply to a copy, which has never taken messages, or to a
// holding queue, whose messages have moved on. A queue that has left the memory of a node may stay
// in the catalog while that node reports it as deleted; see QueueReconciler::DropIfUnmoved().
void Publisher::OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                          replication::PublishOutcome::Kind kind, queue::Refusal reason) {
  handles_.Resolved(handle, last - first + 1);
  // A relay has subscribers with QoS 0, to whom nothing is promised.
  const bool is_stored = kind == replication::PublishOutcome::Kind::kConfirmed ||
                         cluster::IsMqttRelay(handle.queue()->name) ||
                         (reason == queue::Refusal::kRemoved && !handle.queue()->copy_of &&
                          !handle.queue()->uses_disk && !cluster::HeldFor(*handle.queue()));
  if (kind == replication::PublishOutcome::Kind::kRefused && sender_.platform->losses != nullptr &&
      (reason == queue::Refusal::kNone || reason == queue::Refusal::kRemoved)) {
    // A queue counts its own refusals.
    sender_.platform->losses->Record(
        {.vhost = handle.queue()->vhost,
         .reason = LossReason::kRefused,
         .queue = handle.queue()->name,
         .detail = reason == queue::Refusal::kNone ? "the queue is unavailable"
                                                   : "the queue was deleted"},
        {.client = sender_.client, .messages = last - first + 1});
  }
  if (first >= kFirstCommitTicket) {
    commit_->undecided -= last - first + 1;
    commit_->is_stored = commit_->is_stored && is_stored;
    return FinishCommit();
  }
  // Messages without a confirm have the ticket 0.
  const uint64_t from = std::max<uint64_t>(first.value(), 1);
  if (!is_stored) listener_->OnRefused(from, last.value(), handle.queue(), reason);
  confirms_.Resolve(from, last.value(), is_stored);
  if (base::IsPlanted<PlantedBug::kConfirmBeforeAllQueues>(sender_.platform->config->planted_bug)) {
    constexpr int kQueues = 16;  // Counts one result for up to 16 queues.
    for (int i = 0; i < kQueues; ++i) confirms_.Resolve(from, last.value(), is_stored);
  }
  if (confirms_.HasNews()) listener_->FlushLater();
}

void Publisher::SendConfirms(Confirms::SendFn ack, Confirms::SendFn nack) {
  const ClientPlatform& platform = *sender_.platform;
  const auto timed = [&](Confirms::SendFn send) {
    return [&, send](uint64_t number, bool multiple) {
      send(number, multiple);
      confirm_time_.End(multiple ? 1 : number, number, platform.now, &platform.latencies->confirm);
    };
  };
  const Confirms::Sent sent = confirms_.SendResults(timed(ack), timed(nack));
  if (sent.acknowledged + sent.refused > 0) pace_.OnConfirmed(confirms_.undecided(), platform.now);
  sender_.counters->confirmed += sent.acknowledged;
  sender_.counters->refused += sent.refused;
}

}  // namespace warren::broker
