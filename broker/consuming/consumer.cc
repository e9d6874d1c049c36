#include "broker/consuming/consumer.h"

#include <algorithm>
#include <utility>

#include "broker/consuming/subscriber.h"

namespace warren::broker {
namespace {

// Maximum size of the messages on their way to a consumer. The size of the first messages is
// unknown.
constexpr size_t kCreditBytes = size_t{1} << 20;
constexpr uint32_t kCreditFirst = 128;
constexpr uint32_t kCreditMin = 2;
constexpr uint32_t kCreditMax = 8192;

}  // namespace

Consumer::Consumer(Subscriber* subscriber, std::shared_ptr<QueueHandle> handle, Options options)
    : subscriber_(subscriber),
      options_(std::move(options)),
      holder_(std::make_shared<Holder>()),
      // For a single active consumer, the queue reports that later.
      active_(!handle->queue()->config.single_active_consumer),
      window_(kCreditFirst) {
  holder_->handle = std::move(handle);
  holder_->consumer = this;
}

Consumer::~Consumer() = default;

void Consumer::Start() {
  if (options_.has_client_credit) allowed_at_ = subscriber_->Now();
  replication::ConsumerOptions wanted;
  wanted.priority = options_.priority;
  // Quorum queues ignore the flag, as in RabbitMQ.
  wanted.exclusive =
      options_.exclusive && holder_->handle->queue()->traits().has_exclusive_consumers;
  wanted.auto_settle = !options_.holds_messages();
  wanted.timeout = options_.timeout;
  wanted.link = options_.link;
  holder_->number = holder_->handle->Consume(this, wanted);
}

void Consumer::Cancel() {
  is_cancelled_ = true;
  // The next single active consumer must get returned messages before newer ones.
  if (holder_->handle->queue()->config.single_active_consumer) subscriber_->SendSettlement();
  holder_->handle->Cancel(holder_->number);
}

void Consumer::Interrupt() {
  is_interrupted_ = true;
  holder_->handle->Interrupt(holder_->number);
}

// Each grant is an entry in the queue's log. So a grant waits while the remaining credit is larger
// than what could be added, and a client that acknowledges messages one by one causes few grants.
// If no credit is left, any amount is granted. A queue that has stopped because of the size limit
// always needs a grant, even of 0.
void Consumer::GrantMore() {
  if (!WantsCredit()) return;
  const uint32_t room = window_ - std::min(window_, outstanding_);
  const uint32_t credit = room == 0 ? 0 : subscriber_->CreditFor(*this, room);
  if (!HasUsedBytes() && (credit == 0 || credit < outstanding_)) return;
  holder_->handle->Grant(holder_->number, credit);
  NoteGranted(credit);
}

void Consumer::NoteGranted(uint32_t credit) {
  outstanding_ += credit;
  received_bytes_ = 0;
}

void Consumer::Allow(uint32_t messages) {
  if (messages == 0 && allowance_ > 0) allowed_at_ = subscriber_->Now();
  allowance_ = messages;
  if (outstanding_ > messages) WithdrawCredit();
}

bool Consumer::Drain(uint32_t messages) {
  allowed_at_ = subscriber_->Now();
  Allow(outstanding_ > 0 ? 0 : messages);
  const bool has_asked = MayBeGranted() && Request(messages) > 0;
  allowance_ = 0;
  return has_asked;
}

uint32_t Consumer::Request(uint32_t messages) {
  const uint32_t credit = subscriber_->CreditFor(*this, std::min(messages, window_));
  if (credit == 0) return 0;
  credit_ = Credit::kRequested;
  outstanding_ = credit;
  received_bytes_ = 0;
  holder_->handle->Drain(holder_->number, credit);
  return credit;
}

void Consumer::WithdrawCredit() {
  if (credit_ != Credit::kStanding || outstanding_ == 0 || !MayBeGranted()) return;
  credit_ = Credit::kRequested;
  received_bytes_ = 0;
  holder_->handle->Drain(holder_->number, 0);
}

// Later messages are returned as well, until the queue has used all credit. Otherwise they would
// overtake the returned ones.
void Consumer::ReturnExcess(std::span<const replication::DeliveredMessage> messages) {
  WithdrawCredit();
  if (credit_ == Credit::kRequested) credit_ = Credit::kExceeded;
  for (const replication::DeliveredMessage& message : messages) {
    holder_->handle->Settle(holder_->number, queue::Verdict::kUndelivered,
                            {.first = message.key, .last = message.key});
  }
}

// Adapts the window to about kCreditBytes, based on the latest messages. It grows by doubling.
void Consumer::AdaptWindow(size_t bytes, size_t messages) {
  const size_t average = std::max<size_t>(bytes / messages, 1);
  const auto fits =
      static_cast<uint32_t>(std::clamp<size_t>(kCreditBytes / average, kCreditMin, kCreditMax));
  window_ = std::min(fits, window_ * 2);
}

void Consumer::OnAttached(QueueHandle&) {
  if (ended_) return;
  started_ = true;
  subscriber_->OnStarted(*this);
}

void Consumer::OnDelivered(QueueHandle&, std::span<const replication::DeliveredMessage> messages) {
  if (messages.empty()) return;
  size_t bytes = 0;
  for (const replication::DeliveredMessage& message : messages) bytes += message.content.size();
  outstanding_ -= std::min(outstanding_, static_cast<uint32_t>(messages.size()));
  allowance_ -= std::min(allowance_, static_cast<uint32_t>(messages.size()));
  queue_was_empty_ = false;
  if (options_.selection != nullptr) next_offset_ = messages.back().key.value();
  received_bytes_ += bytes;
  AdaptWindow(bytes, messages.size());
  subscriber_->OnDelivered(*this, messages);
}

void Consumer::OnSkipped(uint64_t first_offset, uint64_t messages) {
  subscriber_->OnSkipped(first_offset, messages);
}

void Consumer::OnActive(QueueHandle&, bool active) {
  active_ = active;
  if (options_.has_client_credit) subscriber_->FlushLater();
}

void Consumer::OnDrained(QueueHandle&) {
  queue_was_empty_ = credit_ == Credit::kRequested && outstanding_ > 0 && !HasUsedBytes();
  credit_ = Credit::kStanding;
  outstanding_ = 0;
  subscriber_->FlushLater();
}

void Consumer::OnEnd(QueueHandle&, ConsumerEnd why) {
  if (std::exchange(ended_, true)) return;
  subscriber_->OnEnded(*this, why);
}

}  // namespace warren::broker
