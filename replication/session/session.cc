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
// Maximum number of doublings of the timeout for silent leaders.
constexpr uint32_t kSilenceDoublings = 10;
// The leader gets one more answer_timeout for each this many bytes that it must replicate.
constexpr size_t kBytesPerAnswerTimeout = size_t{16} << 20;
// A settlement is delayed by at most this part of its consumer's timeout.
constexpr int kDelaysPerTimeoutMin = 100;

queue::Publish& Batch(queue::Command& command) { return std::get<queue::Publish>(command); }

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

bool Session::Impl::CanPublish() const {
  return TakesCommands() && unresolved_bytes_ < config_.unresolved_bytes_max &&
         unresolved_messages_ < config_.unresolved_messages_max;
}

PublishId Session::Impl::Publish(queue::NewMessage&& message, base::BytesChain&& content) {
  if (together_ ? !TakesCommands() : !CanPublish()) {
    must_report_room_ = must_report_room_ || TakesCommands();
    return PublishId();
  }
  const size_t bytes = content.size();
  if (bytes > config_.message_bytes_max) return PublishId();
  if (together_ && batch_bytes_ + bytes > kBatchBytesMax) SealBatch();
  std::vector<queue::NewMessage>& messages = Batch(batch_).messages;
  messages.push_back(std::move(message));
  contents_.push_back(std::move(content));
  batch_bytes_ += bytes;
  unresolved_bytes_ += bytes;
  ++unresolved_messages_;
  last_publish_ = last_publish_ + 1;
  const size_t bytes_max = together_ ? kBatchBytesMax : config_.batch_bytes_max;
  if (messages.size() >= config_.batch_messages_max || batch_bytes_ >= bytes_max) {
    SealBatch();
    Send();
  }
  return last_publish_;
}

void Session::Impl::LetWait() {
  const absl::Duration interval = config_.batch_interval;
  if (interval <= absl::ZeroDuration() || patient_messages_ >= contents_.size()) return;
  if (patient_messages_++ > 0) return;
  const base::MonotonicTime now = host_->Now();
  batch_due_ = now + (interval - now.SinceZero() % interval);
}

bool Session::Impl::BatchWaits() const {
  return batch_due_ && patient_messages_ == contents_.size() &&
         contents_.size() < config_.waiting_messages_max && host_->Now() < *batch_due_;
}

bool Session::Impl::BeginBatch() {
  if (!TakesCommands()) return true;
  if (!CanPublish()) {
    must_report_room_ = true;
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
  queue::Publish& batch = Batch(batch_);
  if (batch.messages.empty()) return;
  const auto count = static_cast<uint32_t>(batch.messages.size());
  batch.stamp = NextStamp();
  UnresolvedCommand command;
  command.payload = PackContents(batch_, contents_);
  command.epoch = epoch_;
  command.messages = count;
  command.first_message = last_publish_.value() - count + 1;
  command.bytes = batch_bytes_;
  commands_.Push(std::move(command));
  batch.messages.clear();
  contents_.clear();
  batch_bytes_ = 0;
  patient_messages_ = 0;
  batch_due_.reset();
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
  const bool has_returns = std::ranges::any_of(settles_, [consumer](const queue::Settlement& each) {
    return each.consumer == consumer && each.verdict != queue::Verdict::kSettle;
  });
  // The queue may be deleted with this consumer.
  const bool has_dead_letters = std::ranges::any_of(settles_, [](const queue::Settlement& each) {
    return each.verdict == queue::Verdict::kDeadLetter;
  });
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
  get.number = AddCommand(
      queue::Get{.stamp = {}, .auto_settle = auto_settle, .ignores_consumers = ignores_consumers});
  gets_.push_back(get);
  return last_get_;
}

bool Session::Impl::Settle(const queue::Settlement& wanted) {
  if (!TakesCommands()) return false;
  const bool was_empty = settles_.empty();
  const bool held_all = consumers_.Settle(wanted, settles_);
  if (settles_.size() >= config_.settlements_max) SealSettles();
  if (settles_.empty()) return held_all;
  if (!MayWait(wanted)) {
    settle_by_.reset();
  } else if (was_empty && config_.settle_delay > absl::ZeroDuration()) {
    settle_by_ = host_->Now() + config_.settle_delay;
    // Shares the round of the node's waiting batches.
    const absl::Duration interval = config_.batch_interval;
    if (interval > absl::ZeroDuration() && 2 * interval <= config_.settle_delay) {
      settle_by_ = *settle_by_ - settle_by_->SinceZero() % interval;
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
  return is_more_said || !settle_by_ || host_->Now() >= *settle_by_;
}

void Session::Impl::SealSettles() {
  for (size_t at = 0; at < settles_.size();) {
    const size_t end = std::min(settles_.size(), at + config_.settlements_max);
    UnresolvedCommand command;
    command.settled.assign(settles_.begin() + static_cast<ptrdiff_t>(at),
                           settles_.begin() + static_cast<ptrdiff_t>(end));
    queue::Settle settle;
    settle.settlements = command.settled;
    AddCommand(std::move(settle), std::move(command));
    at = end;
  }
  settles_.clear();
  settle_by_.reset();
}

void Session::Impl::CatchUp() {
  SealBatch();
  SealSettles();
  catch_ups_.push_back(
      {.last = commands_.next() - 1, .lost_settlements = consumers_.lost_settlements()});
  CompleteCatchUps();
}

void Session::Impl::CompleteCatchUps() {
  const bool is_over = state_ == State::kEnded || given_up_;
  while (!catch_ups_.empty() && (is_over || catch_ups_.front().last <= commands_.applied())) {
    const bool lost = catch_ups_.front().lost_settlements != consumers_.lost_settlements();
    catch_ups_.pop_front();
    events_.CaughtUp(!is_over && !lost);
  }
}

void Session::Impl::Close() {
  if (!TakesCommands()) return;
  closing_ = true;
}

// ---- Sending ------------------------------------------------------------------------------------

void Session::Impl::Flush() {
  if (state_ == State::kEnded) return;
  // Before the batch, so that its confirms imply that the queue has executed the settlements.
  if (std::exchange(must_send_settles_, false)) SealSettles();
  const bool is_full = batch_bytes_ >= config_.batch_bytes_max;
  if ((commands_.open_publishes() == 0 && !BatchWaits()) || is_full) SealBatch();
  if (!settles_.empty() && commands_.open_settles() == 0 && AreSettlesDue()) SealSettles();
  if (closing_) {
    SealBatch();
    SealSettles();
  }
  Send();
  if (closing_ && commands_.empty() && gets_.empty() && state_ == State::kAttached && !detaching_) {
    SendDetach();
  }
  if (!IsOwed()) {
    owed_until_.reset();
  } else if (!owed_until_) {
    // If the leader is only busy, repeating everything would make that worse.
    const auto timeouts = static_cast<int64_t>(1 + unresolved_bytes_ / kBytesPerAnswerTimeout);
    owed_until_ = host_->Now() +
                  config_.answer_timeout * (timeouts << std::min(silences_, kSilenceDoublings));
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
                             .again = number <= attached_at_,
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
void Session::LetWait() { impl_->LetWait(); }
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
bool Session::Settle(ConsumerNumber consumer, queue::Verdict verdict, queue::KeyRange keys,
                     queue::Time not_before) {
  Touch();
  return impl_->Settle(
      {.consumer = consumer, .verdict = verdict, .keys = keys, .not_before = not_before});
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
