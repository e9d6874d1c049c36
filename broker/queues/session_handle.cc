#include "broker/queues/session_handle.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.h"
#include "broker/ports/availability.h"

namespace warren::broker {

using replication::ConsumerNumber;
using replication::DeliveredMessage;
using replication::PublishId;
using replication::PublishOutcome;

SessionHandle::SessionHandle(LinkContext* context, std::shared_ptr<const cluster::Queue> queue,
                             std::shared_ptr<QueueTraffic> traffic)
    : context_(context),
      queue_(std::move(queue)),
      traffic_(std::move(traffic)),
      self_(std::make_shared<SessionHandle*>(this)) {}

SessionHandle::~SessionHandle() { *self_ = nullptr; }

bool SessionHandle::HasSession() {
  if (gone_ || closed_) return false;
  if (session_ == nullptr) {
    if (IsAway()) return false;
    session_ =
        context_->shard->OpenSession(context_->session, queue_->group, queue_->members, this);
    session_->SetConsumerTimeout(queue_->config.consumer_timeout.value_or(0));
  }
  if (leaderless_) leaderless_ = IsLeaderless();
  return !leaderless_;
}

void SessionHandle::SetQueue(std::shared_ptr<const cluster::Queue> queue) {
  queue_ = std::move(queue);
  if (session_ == nullptr) return;
  session_->SetMembers(queue_->members);
  session_->SetConsumerTimeout(queue_->config.consumer_timeout.value_or(0));
}

bool SessionHandle::IsAway() const {
  return IsDown(*queue_, *context_->shard) &&
         context_->unreachable_nodes.IsLong(queue_->members.front(), context_->shard->Now());
}

void SessionHandle::GiveUpIfAway() {
  if (session_ == nullptr || given_up_ || !IsAway()) return;
  given_up_ = true;
  session_->GiveUp();
}

bool SessionHandle::IsLeaderless() const {
  if (session_ == nullptr || given_up_) return false;
  const auto since = session_->searching_since();
  return since && context_->shard->Now() - *since >= context_->leaderless_max;
}

void SessionHandle::RefuseIfLeaderless() {
  leaderless_ = IsLeaderless();
  if (!leaderless_) return;
  if (is_deleted_) {
    leaderless_ = false;
    gone_ = true;
    given_up_ = true;
    return session_->GiveUp();
  }
  for (PendingGet& get : gets_) {
    if (get.user == nullptr) continue;
    NotifyLater(NotGot{.user = std::exchange(get.user, nullptr), .leaderless = true});
  }
  for (const auto& [number, consumer] : consumers_) {
    if (consumer.user == nullptr || (consumer.attached && !consumer.cancelled)) continue;
    const Ended ended{.user = consumer.user,
                      .number = number,
                      .why = consumer.cancelled ? ConsumerEnd::kCancelled : ConsumerEnd::kNoLeader};
    Abandon(number);
    NotifyLater(ended);
  }
  PublishId next(1);
  const PublishId last = runs_.last();
  while (const auto told = runs_.Take(next, last)) {
    told->publisher->OnOutcome(*this, told->first, told->last, PublishOutcome::Kind::kUnknown,
                               queue::Refusal::kNone);
  }
  for (size_t i = 0; i < catch_ups_.size(); ++i) {  // Callbacks may add further ones.
    if (auto then = std::exchange(catch_ups_[i], nullptr)) then(CaughtUp::kLeaderless);
  }
  OnRoom();  // Waiting publishers try again, and their messages are refused.
}

bool SessionHandle::IsQuiet() const {
  return unresolved_ == 0 && consumers_.empty() && gets_.empty() && catch_ups_.empty() &&
         pending_events_.empty();
}

void SessionHandle::Close() {
  closed_ = true;
  if (session_ != nullptr) session_->Close();
}

// ---- Events without a session -----------------------------------------------------------------

void SessionHandle::NotifyLater(PendingEvent what) {
  pending_events_.PushBack(what);
  if (std::exchange(is_notification_scheduled_, true)) return;
  context_->defer([self = self_] {
    if (*self != nullptr) (*self)->NotifyNow();
  });
}

void SessionHandle::NotifyNow() {
  is_notification_scheduled_ = false;
  // Callbacks may add further events, which are reported the next time.
  for (size_t left = pending_events_.size(); left > 0 && !pending_events_.empty(); --left) {
    const PendingEvent what = pending_events_.front();
    pending_events_.PopFront();
    if (const auto* refused = std::get_if<Refused>(&what)) {
      if (refused->user == nullptr) continue;
      refused->user->OnOutcome(*this, refused->ticket, refused->ticket,
                               PublishOutcome::Kind::kRefused, refused->reason);
    } else if (const auto* ended = std::get_if<Ended>(&what)) {
      if (ended->user != nullptr) ended->user->OnEnd(*this, ended->why);
    } else if (const auto* not_got = std::get_if<NotGot>(&what)) {
      if (not_got->user == nullptr) continue;
      if (not_got->leaderless) {
        not_got->user->OnNoLeader(*this);
      } else {
        not_got->user->OnGot(*this, nullptr, 0, true);
      }
    }
  }
}

// ---- Publishing ---------------------------------------------------------------------------------

bool SessionHandle::Publish(QueuePublisher* publisher, PublishTicket ticket,
                            queue::NewMessage&& message, base::BytesChain&& content) {
  if (!HasSession() || content.size() > context_->session.message_bytes_max) {
    auto reason = queue::Refusal::kNone;  // The queue is unreachable.
    if (gone_) reason = queue::Refusal::kRemoved;
    if (content.size() > context_->session.message_bytes_max) reason = queue::Refusal::kLength;
    if (publisher != nullptr) {
      NotifyLater(Refused{.user = publisher, .ticket = ticket, .reason = reason});
    }
    return true;
  }
  const PublishId id = session_->Publish(std::move(message), std::move(content));
  if (id == PublishId()) {
    // A session that has ended but not reported it yet accepts nothing, and will not report room.
    NoRoomFor(publisher);
    return false;
  }
  ++unresolved_;
  if (publisher != nullptr) runs_.Add(id, publisher, ticket);
  return true;
}

// A queue in memory has no writes to save.
void SessionHandle::LetWait(replication::WaitPlace place) {
  const bool is_on_disk = queue_->durability() == replication::Durability::kOnDisk;
  if (session_ != nullptr && is_on_disk) session_->LetWait(place);
}

void SessionHandle::NoRoomFor(QueuePublisher* publisher) {
  if (publisher == nullptr) return;
  const bool is_known = std::find(no_room_.begin(), no_room_.end(), publisher) != no_room_.end();
  if (!is_known) no_room_.push_back(publisher);
}

bool SessionHandle::BeginBatch(QueuePublisher* publisher) {
  if (!HasSession() || (!given_up_ && session_->BeginBatch())) return true;
  NoRoomFor(publisher);
  return false;
}

void SessionHandle::EndBatch() {
  if (session_ != nullptr) session_->EndBatch();
}

void SessionHandle::Forget(QueuePublisher* publisher) {
  runs_.Forget(publisher);
  context_->confirms->Forget(*this, publisher);
  std::erase(no_room_, publisher);
  std::replace(told_room_.begin(), told_room_.end(), publisher,
               static_cast<QueuePublisher*>(nullptr));
  for (PendingEvent& what : pending_events_) {
    auto* refused = std::get_if<Refused>(&what);
    if (refused != nullptr && refused->user == publisher) refused->user = nullptr;
  }
}

void SessionHandle::OnPublished(std::span<const PublishOutcome> outcomes) {
  for (const PublishOutcome& outcome : outcomes) {
    const uint64_t count = outcome.last - outcome.first + 1;
    unresolved_ -= std::min(unresolved_, count);
    if (outcome.kind == PublishOutcome::Kind::kConfirmed) traffic_->published += count;
    if (outcome.reason == queue::Refusal::kLength) traffic_->refused_as_full += count;
    PublishId next = outcome.first;
    while (const auto told = runs_.Take(next, outcome.last)) {
      context_->confirms->Tell(*this, *told, outcome.kind, outcome.reason);
    }
  }
}

void SessionHandle::OnRoom() {
  if (!told_room_.empty()) return;
  told_room_.swap(no_room_);
  for (size_t i = 0; i < told_room_.size(); ++i) {
    if (told_room_[i] != nullptr) told_room_[i]->OnRoom(*this);
  }
  told_room_.clear();
}

// ---- Consuming ----------------------------------------------------------------------------------

ConsumerNumber SessionHandle::Consume(QueueConsumer* consumer,
                                      const replication::ConsumerOptions& options) {
  const ConsumerNumber number(++last_consumer_);
  if (!HasSession()) {
    NotifyLater(Ended{.user = consumer,
                      .number = number,
                      .why = leaderless_ ? ConsumerEnd::kNoLeader : ConsumerEnd::kQueueGone});
    return number;
  }
  consumers_.emplace(number, Consumer{.user = consumer, .auto_settle = options.auto_settle});
  session_->AttachConsumer(number, options);
  return number;
}

void SessionHandle::Cancel(ConsumerNumber consumer) {
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end() || session_ == nullptr) return;
  found->second.cancelled = true;
  session_->CancelConsumer(consumer, {.is_interrupted = found->second.is_interrupted});
}

void SessionHandle::Abandon(ConsumerNumber consumer) {
  for (PendingEvent& what : pending_events_) {
    auto* ended = std::get_if<Ended>(&what);
    if (ended != nullptr && ended->number == consumer) ended->user = nullptr;
  }
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end()) return;
  found->second.user = nullptr;
  found->second.cancelled = true;
  if (session_ != nullptr)
    session_->CancelConsumer(consumer, {.is_interrupted = found->second.is_interrupted});
}

void SessionHandle::HandOver(ConsumerNumber consumer) {
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end() || session_ == nullptr) return;
  if (context_->shard->protocol() < replication::kProtocolMirroredQueues) return;
  session_->CancelConsumer(
      consumer, {.returns_leases = true, .is_interrupted = found->second.is_interrupted});
}

void SessionHandle::Interrupt(ConsumerNumber consumer) {
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end()) return;
  found->second.is_interrupted =
      context_->shard->protocol() >= replication::kProtocolMirroredQueues;
}

void SessionHandle::Grant(ConsumerNumber consumer, uint32_t credit) {
  if (session_ != nullptr) session_->GrantCredit(consumer, credit, false);
}

void SessionHandle::Drain(ConsumerNumber consumer, uint32_t credit) {
  if (session_ != nullptr) session_->GrantCredit(consumer, credit, true);
}

bool SessionHandle::Settle(ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys) {
  if (verdict == queue::Verdict::kSettle) traffic_->acknowledged += keys.size();
  return session_ != nullptr && session_->Settle(consumer, verdict, keys);
}

bool SessionHandle::Modify(ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys,
                           const Modification& modification) {
  const queue::Time now(context_->shard->LogNow().value());
  return session_ != nullptr &&
         session_->Settle({.consumer = consumer,
                           .verdict = verdict,
                           .keys = keys,
                           .not_before = modification.delay == 0
                                             ? queue::Time()
                                             : queue::After(now, modification.delay),
                           .annotations = modification.annotations});
}

void SessionHandle::SendSettlements() {
  if (session_ != nullptr) session_->SendSettlements();
}

void SessionHandle::GiveBack(ConsumerNumber consumer, std::span<const DeliveredMessage> messages) {
  for (size_t at = 0; at < messages.size();) {
    size_t end = at + 1;
    while (end < messages.size() && messages[end].key == messages[end - 1].key + 1) ++end;
    session_->Settle(consumer, queue::Verdict::kReturn,
                     {.first = messages[at].key, .last = messages[end - 1].key});
    at = end;
  }
}

void SessionHandle::OnDelivered(ConsumerNumber consumer,
                                std::span<const DeliveredMessage> messages) {
  const auto found = consumers_.find(consumer);
  if (found != consumers_.end() && found->second.user != nullptr) {
    (found->second.auto_settle ? traffic_->delivered_auto : traffic_->delivered) += messages.size();
    for (const DeliveredMessage& message : messages) {
      traffic_->redelivered += message.acquired > 0;
      traffic_->looping += message.acquired >= QueueTraffic::kManyDeliveries;
    }
    found->second.user->OnDelivered(*this, messages);
  } else if (found == consumers_.end() || !found->second.auto_settle) {
    GiveBack(consumer, messages);
  }
}

void SessionHandle::OnConsumer(ConsumerNumber number, queue::ConsumerEventKind kind) {
  const auto found = consumers_.find(number);
  if (found == consumers_.end()) return;
  QueueConsumer* const user = found->second.user;
  switch (kind) {
    case queue::ConsumerEventKind::kAttached:
      found->second.attached = true;
      if (user != nullptr) user->OnAttached(*this);
      return;
    case queue::ConsumerEventKind::kRefusedExclusive:
    case queue::ConsumerEventKind::kRefusedInUse:
      return EndConsumer(number, ConsumerEnd::kRefusedExclusive);
    case queue::ConsumerEventKind::kCancelled:
      return EndConsumer(
          number, found->second.cancelled ? ConsumerEnd::kCancelled : ConsumerEnd::kQueueGone);
    case queue::ConsumerEventKind::kTimedOut:
      return EndConsumer(number, ConsumerEnd::kTimedOut);
    case queue::ConsumerEventKind::kActive:
    case queue::ConsumerEventKind::kInactive:
      if (user != nullptr) user->OnActive(*this, kind == queue::ConsumerEventKind::kActive);
      return;
    case queue::ConsumerEventKind::kDrained:
      if (user != nullptr) user->OnDrained(*this);
      return;
  }
}

void SessionHandle::EndConsumer(ConsumerNumber number, ConsumerEnd why) {
  const auto found = consumers_.find(number);
  if (found == consumers_.end()) return;
  QueueConsumer* const user = found->second.user;
  consumers_.erase(found);
  if (user != nullptr) user->OnEnd(*this, why);
}

void SessionHandle::EndAllConsumers(ConsumerEnd why) {
  // Callbacks may remove other consumers.
  while (!consumers_.empty()) EndConsumer(consumers_.begin()->first, why);
}

void SessionHandle::OnLost(ConsumerNumber consumer, queue::KeyRange keys) {
  const auto found = consumers_.find(consumer);
  if (found == consumers_.end() || found->second.user == nullptr) return;
  found->second.user->OnLost(*this, keys);
}

void SessionHandle::CatchUp(QueueHandles::CaughtUpFn then) {
  if (session_ == nullptr) return then(CaughtUp::kExecuted);  // There were no commands.
  if (given_up_ || session_->IsEnded()) return then(CaughtUp::kLost);
  if (leaderless_) leaderless_ = IsLeaderless();
  if (leaderless_) return then(CaughtUp::kLeaderless);
  catch_ups_.PushBack(std::move(then));
  session_->CatchUp();
}

void SessionHandle::OnCaughtUp(bool carried_out) {
  if (catch_ups_.empty()) return;
  QueueHandles::CaughtUpFn then = std::move(catch_ups_.front());
  catch_ups_.PopFront();
  if (then) then(carried_out ? CaughtUp::kExecuted : CaughtUp::kLost);
}

// ---- Get --------------------------------------------------------------------------------------

// With `auto_settle`, the handle settles the message when it arrives, and answers after that. If
// the queue removed it at once, a request that was refused long ago would still lose a message.
void SessionHandle::Get(QueueGetter* getter, bool auto_settle) {
  if (!HasSession()) return NotifyLater(NotGot{.user = getter, .leaderless = leaderless_});
  const bool ignores_consumers =
      queue_->traits().has_exclusive_consumers &&
      context_->shard->protocol() >= replication::kProtocolMirroredQueues;
  const replication::GetId id = session_->Get(/*auto_settle=*/false, ignores_consumers);
  if (id == replication::GetId()) return NotifyLater(NotGot{.user = getter});
  gets_.PushBack({.id = id, .user = getter, .auto_settle = auto_settle});
}

void SessionHandle::Forget(QueueGetter* getter) {
  for (PendingGet& get : gets_) {
    if (get.user == getter) get.user = nullptr;
  }
  for (PendingEvent& what : pending_events_) {
    auto* not_got = std::get_if<NotGot>(&what);
    if (not_got != nullptr && not_got->user == getter) not_got->user = nullptr;
  }
}

// An empty answer can overtake an earlier message that must first be read from the disk.
SessionHandle::PendingGet SessionHandle::TakeGet(replication::GetId id) {
  PendingGet get;
  for (PendingGet& each : gets_) {
    if (each.id == id) get = std::exchange(each, PendingGet());
  }
  while (!gets_.empty() && gets_.front().id == replication::GetId()) gets_.PopFront();
  return get;
}

void SessionHandle::OnGet(const replication::GetOutcome& outcome) {
  bool must_remove = false;
  for (const PendingGet& get : gets_) {
    if (get.id == outcome.id) must_remove = get.user != nullptr && get.auto_settle;
  }
  if (!must_remove || outcome.kind != replication::GetOutcome::Kind::kFound) {
    return AnswerGet(TakeGet(outcome.id), outcome);
  }
  const queue::OrderKey key = outcome.message.key;
  const bool has_balance = context_->shard->protocol() >= replication::kProtocolBalances;
  session_->Settle(ConsumerNumber(), has_balance ? queue::Verdict::kSent : queue::Verdict::kSettle,
                   {.first = key, .last = key});
  CatchUp([this, outcome](CaughtUp result) { OnRemoved(outcome, result); });
}

// The queue takes the message of a Get back only when it ends the session. While the session lasts,
// kLost is about the settlements of consumers.
void SessionHandle::OnRemoved(const replication::GetOutcome& outcome, CaughtUp result) {
  const PendingGet get = TakeGet(outcome.id);
  if (get.user == nullptr) return;
  if (result == CaughtUp::kLeaderless) return get.user->OnNoLeader(*this);
  if (result == CaughtUp::kLost && HasLostSession()) {
    return get.user->OnGot(*this, nullptr, 0, /*gone=*/true);
  }
  AnswerGet(get, outcome);
}

void SessionHandle::AnswerGet(const PendingGet& get, const replication::GetOutcome& outcome) {
  const bool found = outcome.kind == replication::GetOutcome::Kind::kFound;
  if (get.user == nullptr) {
    if (found) GiveBack(ConsumerNumber(), std::span(&outcome.message, 1));
    return;
  }
  if (!found) {
    const bool ends = outcome.kind == replication::GetOutcome::Kind::kUnknown && HasLostSession();
    ++traffic_->get_empty;
    return get.user->OnGot(*this, nullptr, 0, gone_ || ends);
  }
  ++(get.auto_settle ? traffic_->got_auto : traffic_->got);
  traffic_->looping += outcome.message.acquired >= QueueTraffic::kManyDeliveries;
  get.user->OnGot(*this, &outcome.message, outcome.ready_left, /*gone=*/false);
}

// ---- The end ------------------------------------------------------------------------------------

void SessionHandle::OnEnded(const absl::Status& why) {
  session_ = nullptr;
  given_up_ = false;
  leaderless_ = false;
  gone_ = gone_ || absl::IsNotFound(why);
  // Only the session could tell that the queue has gone backwards, and has lost these messages.
  if (!why.ok() && !absl::IsNotFound(why))
    context_->confirms->RefuseIf([this](cluster::GroupId id) { return id == queue_->group; });
  runs_.Clear();  // All outcomes were reported.
  unresolved_ = 0;
  while (!gets_.empty()) {
    const PendingGet get = gets_.front();
    gets_.PopFront();
    if (get.user != nullptr) get.user->OnGot(*this, nullptr, 0, gone_);
  }
  EndAllConsumers(ConsumerEnd::kQueueGone);
  OnRoom();  // Waiting publishers try again and get the error.
}

}  // namespace warren::broker
