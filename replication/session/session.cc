#include "replication/session/session.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replication/session/queue_entry.h"
#include "replication/session/session_impl.h"

namespace warren::replication {
namespace {

// Maximum size of messages between BeginBatch() and EndBatch().
constexpr size_t kBatchBytesMax = size_t{8} << 20;
// A settlement is delayed by at most this part of its consumer's timeout.
constexpr int kDelaysPerTimeoutMin = 100;

// A publish that the leader may hold must not hold up the messages of other publishers.
bool IsOnlyOpenPublishHeld(PendingCommands& commands) {
  if (commands.open_publishes() != 1) return false;
  for (SessionNumber number = commands.first(); number < commands.next(); number = number + 1) {
    const UnresolvedCommand& command = *commands.Find(number);
    if (command.IsPublish() && !command.answered) return command.may_wait;
  }
  return false;
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): six independent arguments.
Session::Impl::Impl(const SessionConfig& config, SessionId id, GroupId group,
                    std::vector<NodeId> members, SessionHost* host, SessionListener* listener)
    : config_(config),
      id_(id),
      group_(group),
      host_(host),
      listener_(listener),
      search_(std::move(members), host) {
  WARREN_CHECK(config.batch_messages_max >= 1 && config.batch_messages_max <= queue::kSlotsMax);
  WARREN_CHECK(config.settlements_max >= 1);
}

// ---- Publishing ---------------------------------------------------------------------------------

bool Session::Impl::CanPublish() const { return TakesCommands() && window_.HasRoom(config_); }

PublishId Session::Impl::Publish(queue::NewMessage&& message, base::BytesChain&& content) {
  if (together_ ? !TakesCommands() : !CanPublish()) {
    if (TakesCommands()) window_.set_awaited(true);
    return PublishId();
  }
  const size_t bytes = content.size();
  if (bytes > config_.message_bytes_max) return PublishId();
  if (together_ && batch_.bytes() + bytes > kBatchBytesMax) SealBatch();
  batch_.Add(std::move(message), std::move(content), bytes);
  const PublishId id = window_.Add(bytes);
  const size_t bytes_max = together_ ? kBatchBytesMax : config_.batch_bytes_max;
  if (batch_.size() >= config_.batch_messages_max || batch_.bytes() >= bytes_max) {
    SealBatch();
    Send();
  }
  return id;
}

void Session::Impl::LetWait(WaitPlace place) {
  if (place == WaitPlace::kLeader) return batch_.LetWaitAtLeader();
  const absl::Duration interval = config_.batch_interval;
  if (interval > absl::ZeroDuration() && batch_.LetWait()) batch_.SetDue(host_->Now(), interval);
}

bool Session::Impl::BatchWaits() const {
  return batch_.MayWait() && batch_.size() < config_.waiting_messages_max &&
         host_->Now() < *batch_.due();
}

bool Session::Impl::BeginBatch() {
  if (!TakesCommands()) return true;
  if (!CanPublish()) {
    window_.set_awaited(true);
    return false;
  }
  SealBatch();
  together_ = true;
  return true;
}

void Session::Impl::EndBatch() {
  if (!std::exchange(together_, false)) return;
  SealBatch();
}

void Session::Impl::SealBatch() {
  if (batch_.size() == 0) return;
  UnresolvedCommand command;
  command.epoch = epoch_;
  command.messages = static_cast<uint32_t>(batch_.size());
  command.first_message = window_.last().value() - command.messages + 1;
  command.bytes = batch_.bytes();
  command.may_wait = batch_.MayWaitAtLeader();
  command.payload = batch_.Seal(NextStamp());
  commands_.Push(std::move(command));
}

// ---- Other commands -----------------------------------------------------------------------------

queue::Stamp Session::Impl::NextStamp() const {
  return {.session = id_,
          .epoch = epoch_,
          .number = commands_.next(),
          .answered = commands_.first() - 1};
}

SessionNumber Session::Impl::AddCommand(queue::Command command, UnresolvedCommand unresolved) {
  std::visit(
      [this](auto& alternative) {
        if constexpr (requires { alternative.stamp; }) alternative.stamp = NextStamp();
      },
      command);
  unresolved.payload = PackCommand(command);
  unresolved.epoch = epoch_;
  return commands_.Push(std::move(unresolved));
}

void Session::Impl::AttachConsumer(ConsumerNumber consumer, const ConsumerOptions& options) {
  WARREN_CHECK(!consumer.IsNone());
  if (!TakesCommands()) return;
  SealBatch();  // The consumer must not receive earlier messages with a TTL of 0.
  BookedConsumer& booked = consumers_.Add(consumer);
  booked.auto_settle = options.auto_settle;
  booked.prefetch = options.prefetch;
  booked.timeout = options.timeout;
  booked.attached = false;
  booked.cancelled = false;
  booked.active = false;
  booked.credit_left = 0;
  booked.cancel = {};
  booked.drain = {};
  booked.attach = AddCommand(queue::AttachConsumer{.stamp = {},
                                                   .consumer = consumer,
                                                   .priority = options.priority,
                                                   .exclusive = options.exclusive,
                                                   .auto_settle = options.auto_settle,
                                                   .prefetch = options.prefetch,
                                                   .timeout = options.timeout,
                                                   .link = options.link});
}

void Session::Impl::CancelConsumer(ConsumerNumber consumer, CancelOptions options) {
  if (!TakesCommands()) return;
  BookedConsumer* booked = consumers_.Find(consumer);
  if (booked == nullptr || consumer.IsNone() || booked->cancelled) return;
  if (booked->cancel != SessionNumber()) return;  // Already cancelled.
  SealBatch();  // The consumer receives messages that were published before.
  // The next single active consumer must get returned messages before newer ones.
  const bool has_returns =
      std::ranges::any_of(settles_.list, [consumer](const queue::Settlement& each) {
        return each.consumer == consumer && each.verdict != queue::Verdict::kSettle;
      });
  // The queue may be deleted with this consumer.
  const bool has_dead_letters = std::ranges::any_of(
      settles_.list,
      [](const queue::Settlement& each) { return each.verdict == queue::Verdict::kDeadLetter; });
  if (options.returns_leases || has_dead_letters || (booked->active && has_returns)) SealSettles();
  booked->cancel = AddCommand(queue::CancelConsumer{.stamp = {},
                                                    .consumer = consumer,
                                                    .returns_leases = options.returns_leases,
                                                    .is_interrupted = options.is_interrupted});
}

void Session::Impl::GrantCredit(ConsumerNumber consumer, uint32_t credit, bool drain) {
  if (!TakesCommands()) return;
  BookedConsumer* booked = consumers_.Find(consumer);
  if (booked == nullptr || consumer.IsNone() || booked->prefetch > 0) return;
  // Returned messages come before newer ones, so the queue must have them back before it serves the
  // new credit. Acknowledgements precede it too, so that a crash repeats no more than the prefetch.
  SealSettles();
  booked->credit_left += credit;
  UnresolvedCommand command;
  command.consumer = consumer;
  command.credit = credit;
  const SessionNumber number = AddCommand(
      queue::GrantCredit{.stamp = {}, .consumer = consumer, .credit = credit, .drain = drain},
      std::move(command));
  if (drain) booked->drain = number;
}

GetId Session::Impl::Get(bool auto_settle, bool ignores_consumers) {
  if (!TakesCommands()) return GetId();
  // The next message of the queue may be one that was just published or returned.
  SealBatch();
  SealSettles();
  last_get_ = last_get_ + 1;
  PendingGet get;
  get.id = last_get_;
  get.auto_settle = auto_settle;
  get.ignores_consumers = ignores_consumers;
  get.number = AddCommand(
      queue::Get{.stamp = {}, .auto_settle = auto_settle, .ignores_consumers = ignores_consumers});
  gets_.push_back(get);
  return last_get_;
}

bool Session::Impl::Settle(const queue::Settlement& wanted) {
  if (!TakesCommands()) return false;
  const bool was_empty = settles_.list.empty();
  if (was_empty || wanted.annotations != settles_.list.back().annotations)
    settles_.annotation_bytes += wanted.annotations.size();
  const bool held_all = consumers_.Settle(wanted, settles_.list);
  constexpr size_t kAnnotationBytesPerCommand = size_t{32} << 10;
  if (settles_.list.size() >= config_.settlements_max ||
      settles_.annotation_bytes > kAnnotationBytesPerCommand)
    SealSettles();
  if (settles_.list.empty()) return held_all;
  if (!MayWait(wanted)) {
    settles_.due.reset();
  } else if (was_empty && config_.settle_delay > absl::ZeroDuration()) {
    settles_.due = host_->Now() + config_.settle_delay;
    // All sessions of the node share one round in each delay, at the times of its waiting batches.
    const absl::Duration interval = config_.batch_interval;
    if (interval > absl::ZeroDuration() && interval <= config_.settle_delay) {
      const absl::Duration step = absl::Floor(config_.settle_delay, interval);
      settles_.due = *settles_.due - settles_.due->SinceZero() % step;
    }
  }
  return held_all;
}

// Returned messages may go to other consumers, which wait for them, and a consumer with a prefetch
// limit waits for its next messages. The next single active consumer waits for the settlements of a
// cancelled one.
bool Session::Impl::MayWait(const queue::Settlement& settlement) {
  if (settlement.verdict != queue::Verdict::kSettle) return false;
  queue::Span timeout = consumer_timeout_;
  if (const BookedConsumer* const consumer = consumers_.Find(settlement.consumer)) {
    if (consumer->prefetch > 0 || consumer->cancel != SessionNumber()) return false;
    timeout = consumer->timeout.value_or(timeout);
  }
  return timeout == 0 || absl::Microseconds(timeout) >= kDelaysPerTimeoutMin * config_.settle_delay;
}

bool Session::Impl::AreSettlesDue() const {
  const bool is_more_said = next_send_ < commands_.next();
  return is_more_said || !settles_.due || host_->Now() >= *settles_.due;
}

void Session::Impl::SealSettles() {
  for (size_t at = 0; at < settles_.list.size();) {
    const size_t end = std::min(settles_.list.size(), at + config_.settlements_max);
    UnresolvedCommand command;
    command.settled.assign(settles_.list.begin() + static_cast<ptrdiff_t>(at),
                           settles_.list.begin() + static_cast<ptrdiff_t>(end));
    queue::Settle settle;
    settle.settlements = command.settled;
    AddCommand(std::move(settle), std::move(command));
    at = end;
  }
  settles_.list.clear();
  settles_.annotation_bytes = 0;
  settles_.due.reset();
}

void Session::Impl::CatchUp() {
  SealBatch();
  SealSettles();
  catch_ups_.push_back(
      {.last = commands_.next() - 1, .lost_settlements = consumers_.lost_settlements()});
  CompleteCatchUps();
}

void Session::Impl::CompleteCatchUps() {
  const bool is_over = state_ == State::kEnded || HasGivenUp();
  while (!catch_ups_.empty() && (is_over || catch_ups_.front().last <= commands_.applied())) {
    const bool lost = catch_ups_.front().lost_settlements != consumers_.lost_settlements();
    catch_ups_.pop_front();
    events_.CaughtUp(!is_over && !lost);
  }
}

void Session::Impl::Close() {
  if (!TakesCommands()) return;
  ending_ = Ending::kClosing;
}

// ---- Sending ------------------------------------------------------------------------------------

void Session::Impl::Flush() {
  if (state_ == State::kEnded) return;
  // Before the batch, so that its confirms imply that the queue has executed the settlements.
  if (std::exchange(settles_.are_wanted, false)) SealSettles();
  const bool is_full = batch_.bytes() >= config_.batch_bytes_max;
  const bool has_turn = commands_.open_publishes() == 0 ||
                        (!batch_.MayWaitAtLeader() && IsOnlyOpenPublishHeld(commands_));
  if ((has_turn && !BatchWaits()) || is_full) SealBatch();
  if (!settles_.list.empty() && commands_.open_settles() == 0 && AreSettlesDue()) SealSettles();
  if (IsClosing()) {
    SealBatch();
    SealSettles();
  }
  Send();
  if (IsClosing() && commands_.empty() && gets_.empty() && state_ == State::kAttached &&
      !detaching_) {
    SendDetach();
  }
  if (!IsOwed()) {
    answer_.Stop();
  } else if (!answer_.deadline()) {
    answer_.Start(config_, window_.bytes(), host_->Now());
  }
}

bool Session::Impl::IsOwed() const {
  if (state_ != State::kAttached) return false;
  if (detaching_ || !gets_.empty()) return true;
  return next_send_ > commands_.first() && !commands_.empty();
}

void Session::Impl::Send() {
  if (state_ != State::kAttached) return;
  if (hold_until_) {
    if (host_->Now() < *hold_until_) return;
    hold_until_.reset();
  }
  for (; next_send_ < commands_.next(); next_send_ = next_send_ + 1) {
    if (!commands_.IsNeeded(next_send_)) continue;
    SendOne(next_send_, *commands_.Find(next_send_));
  }
}

void Session::Impl::SendOne(SessionNumber number, UnresolvedCommand& command) {
  if (command.epoch != epoch_) {
    command.payload = Restamp(
        command.payload.bytes,
        {.session = id_, .epoch = epoch_, .number = number, .answered = commands_.first() - 1});
    command.epoch = epoch_;
  }
  has_sent_ = true;
  host_->Send(target_, group_,
              SessionCommand{.session = id_,
                             .epoch = epoch_,
                             .number = number,
                             .again = number <= attachment_.began_at,
                             .may_wait = command.may_wait,
                             .shard = host_->shard(),
                             .payload = command.payload});
}

void Session::Impl::SendDetach() {
  detaching_ = true;
  host_->Send(target_, group_,
              SessionCommand{
                  .session = id_,
                  .epoch = epoch_,
                  .number = {},
                  .again = false,
                  .shard = host_->shard(),
                  .payload = PackCommand(queue::DetachSession{.session = id_, .epoch = epoch_})});
}

// ---- Public functions -------------------------------------------------------------------------

// NOLINTNEXTLINE(readability-function-size): the same.
Session::Session(const SessionConfig& config, SessionId id, GroupId group,
                 std::vector<NodeId> members, SessionHost* host, SessionListener* listener)
    : impl_(std::make_unique<Impl>(config, id, group, std::move(members), host, listener)),
      host_(host) {
  impl_->Start();
  Touch();
}
Session::~Session() = default;

void Session::Touch() {
  if (!std::exchange(wants_flush_, true)) host_->WantsFlush(impl_->id());
}

SessionId Session::id() const { return impl_->id(); }
GroupId Session::group() const { return impl_->group(); }
bool Session::IsEnded() const { return impl_->IsEnded(); }
NodeId Session::leader() const { return impl_->leader(); }
std::optional<base::MonotonicTime> Session::searching_since() const {
  return impl_->searching_since();
}

void Session::SetMembers(std::vector<NodeId> members) { impl_->SetMembers(std::move(members)); }
void Session::SetConsumerTimeout(queue::Span timeout) { impl_->SetConsumerTimeout(timeout); }
bool Session::CanPublish() const { return impl_->CanPublish(); }
PublishId Session::Publish(queue::NewMessage&& message, base::BytesChain&& content) {
  Touch();
  return impl_->Publish(std::move(message), std::move(content));
}
void Session::LetWait(WaitPlace place) { impl_->LetWait(place); }
bool Session::BeginBatch() {
  Touch();
  return impl_->BeginBatch();
}
void Session::EndBatch() {
  Touch();
  impl_->EndBatch();
}
void Session::AttachConsumer(ConsumerNumber consumer, const ConsumerOptions& options) {
  Touch();
  impl_->AttachConsumer(consumer, options);
}
void Session::CancelConsumer(ConsumerNumber consumer, CancelOptions options) {
  Touch();
  impl_->CancelConsumer(consumer, options);
}
void Session::GrantCredit(ConsumerNumber consumer, uint32_t credit, bool drain) {
  Touch();
  impl_->GrantCredit(consumer, credit, drain);
}
GetId Session::Get(bool auto_settle, bool ignores_consumers) {
  Touch();
  return impl_->Get(auto_settle, ignores_consumers);
}
bool Session::Settle(const queue::Settlement& settlement) {
  Touch();
  return impl_->Settle(settlement);
}
void Session::SendSettlements() {
  Touch();
  impl_->SendSettlements();
}
void Session::CatchUp() {
  Touch();
  impl_->CatchUp();
}
void Session::Close() {
  Touch();
  impl_->Close();
}
void Session::GiveUp() {
  Touch();
  impl_->GiveUp();
}

void Session::OnMessage(NodeId from, SessionMessage&& message) {
  Touch();
  impl_->OnMessage(from, std::move(message));
  impl_->Notify();
}
void Session::OnNode(NodeId node, NodeNews news) {
  Touch();
  impl_->OnNode(node, news);
  impl_->Notify();
}
void Session::OnQueueGone() {
  Touch();
  impl_->OnQueueGone();
  impl_->Notify();
}
void Session::Flush() {
  wants_flush_ = false;
  impl_->Flush();
  impl_->Notify();
}
void Session::Advance() {
  Touch();
  impl_->Advance();
  impl_->Notify();
}
std::optional<base::MonotonicTime> Session::NextDeadline() const { return impl_->NextDeadline(); }

}  // namespace warren::replication
