#include "federation/queue_hold.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/ports/link_extensions.h"

namespace warren::federation {
namespace {

constexpr absl::Duration kLookInterval = absl::Seconds(1);
constexpr absl::Duration kRenewInterval = absl::Seconds(50);  // The least timeout is a minute.
constexpr absl::Duration kSlowAttachment = absl::Seconds(30);

}  // namespace

QueueHold::QueueHold(links::LinkRun* run, std::string queue, std::string consumer_tag, When when,
                     std::function<bool()> link_consumes)
    : run_(run),
      queue_(std::move(queue)),
      consumer_tag_(std::move(consumer_tag)),
      when_(when),
      link_consumes_(std::move(link_consumes)),
      is_warren_(run->Supports(links::End::kSource, broker::kLinksCapability)),
      commands_(run, links::End::kSource),
      spare_commands_(run, links::End::kRefusedQueue) {}

void QueueHold::Tick() {
  if (run_->Now() < next_look_) return;
  if (is_warren_) {  // It never deletes a queue because a link has ended.
    next_look_ = run_->Now() + kLookInterval;
    if (channel_ == nullptr) Attach();
    return;
  }
  const bool has_asked = Look([this](const Count& count) {
    is_last_ = channel_ != nullptr && count.consumers <= 1;
    is_unused_ = count.consumers == 0;
    const bool is_needed = count.consumers > 0 || when_ == When::kAlways;
    if (channel_ == nullptr ? is_needed : run_->Now() >= renew_at_) return Attach();
    is_settled_ = true;
    error_.clear();
  });
  if (has_asked) next_look_ = run_->Now() + kLookInterval;
}

void QueueHold::ForgetUnused() {
  is_unused_ = false;
  answered_look_ = ++looks_;
  LookSoon();
}

bool QueueHold::Look(base::Callback<void(const Count&)> counted) {
  links::CommandChannel& commands = commands_.is_busy() ? spare_commands_ : commands_;
  if (!commands_.is_busy()) {
    asked_at_ = run_->Now();
  } else if (commands.is_busy() || channel_ == nullptr || run_->Now() < asked_at_ + kLookInterval) {
    return false;
  }
  auto answered = [this, look = ++looks_, was_doubled = is_doubled_, renew_at = renew_at_,
                   consumed = link_consumes_(), counted = std::move(counted)](
                      const absl::StatusOr<amqp::client::Reply>& queue) mutable {
    if (!queue.ok()) return run_->Fail(queue.status());
    if (look < answered_look_) return;
    answered_look_ = look;
    const uint32_t own = was_doubled || is_doubled_ || renew_at != renew_at_ ? 2 : 1;
    const bool has_link = queue->consumers > 1 && (consumed || link_consumes_());
    const uint32_t consumers = queue->consumers - (has_link ? 1 : 0);
    counted(
        Count{.messages = queue->messages, .consumers = consumers, .has_others = consumers > own});
  };
  commands.FindQueue(queue_, std::move(answered));
  return true;
}

void QueueHold::Release() {
  answered_look_ = ++looks_;
  if (channel_ != nullptr) std::exchange(channel_, nullptr)->Close(nullptr);
}

// A call that fails closes the channel, so OnClosed() handles all errors.
void QueueHold::Attach() {
  if (attaching_since_) return;
  attaching_since_ = run_->Now();
  const links::End end = is_warren_ ? links::End::kSource : links::End::kRefusedQueue;
  run_->OpenChannel(end, [this](const absl::StatusOr<std::shared_ptr<Channel>>& opened) {
    if (!opened.ok()) return OnClosed(nullptr, opened.status());
    next_ = *opened;
    next_->OnClosed(
        [this, channel = next_.get()](const absl::Status& why) { OnClosed(channel, why); });
    is_warren_ ? Consume() : UsePrefetchUp();
  });
}

void QueueHold::UsePrefetchUp() {
  namespace client = amqp::client;
  // The first limit only matters if RabbitMQ is configured to ignore the second one.
  next_->SetPrefetch(1, client::PrefetchScope::kConsumer, nullptr);
  next_->SetPrefetch(1, client::PrefetchScope::kChannel, nullptr);
  client::QueueSpec temporary;
  temporary.durable = false;
  temporary.exclusive = temporary.auto_delete = true;
  next_->DeclareQueue(temporary, [this](const absl::StatusOr<client::Reply>& declared) {
    if (!declared.ok() || next_ == nullptr) return;
    next_->Publish(client::Message{.routing_key = declared->name}, base::Bytes()).IgnoreError();
    const auto delivered = [this, channel = next_.get()](const client::DeliveryView&) {
      if (channel == next_.get()) Consume();
    };
    next_->Consume(client::ConsumeSpec(declared->name), delivered, nullptr);
  });
}

void QueueHold::Consume() {
  amqp::client::ConsumeSpec consumer(queue_);
  consumer.consumer_tag = consumer_tag_;
  consumer.arguments = {{"x-priority", int64_t{INT32_MIN}}};
  if (is_warren_) {
    consumer.arguments.Set(broker::kLinkArgument, absl::StrCat(run_->identity(), " hold"));
    consumer.arguments.Set(broker::kLinkIdleArgument, true);
  }
  is_doubled_ = channel_ != nullptr;
  next_->Consume(
      consumer, [](const amqp::client::DeliveryView&) {},
      [this](const absl::StatusOr<amqp::client::Reply>& reply) {
        if (!reply.ok()) return;
        const std::shared_ptr<Channel> replaced = std::exchange(channel_, std::move(next_));
        next_ = nullptr;
        attaching_since_.reset();
        renew_at_ = run_->Now() + kRenewInterval;
        is_settled_ = true;
        error_.clear();
        is_doubled_ = replaced != nullptr;
        if (replaced != nullptr) replaced->Close([this](const auto&) { is_doubled_ = false; });
      });
}

void QueueHold::OnClosed(const Channel* channel, const absl::Status& why) {
  if (channel == next_.get()) {
    next_ = nullptr;
    is_doubled_ = false;
    attaching_since_.reset();
  } else if (channel == channel_.get()) {
    channel_ = nullptr;
  } else {
    return;
  }
  error_ = std::string(why.message());
}

std::string QueueHold::Problem() const {
  const bool is_slow = attaching_since_ && run_->Now() - *attaching_since_ > kSlowAttachment;
  if (error_.empty() && !is_slow) return "";
  return absl::StrCat("cannot keep the auto-delete queue '", queue_,
                      "', so stop its last consumer only when it is empty: ",
                      is_slow ? "the source does not answer" : error_);
}

}  // namespace warren::federation
