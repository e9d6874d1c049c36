#include "links/isolated_messages.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "broker/messages/message_position.h"
#include "links/forwarder.h"

namespace warren::links {
namespace {

namespace client = amqp::client;

constexpr absl::Duration kDelayMin = absl::Seconds(1);
constexpr absl::Duration kDelayMax = absl::Seconds(8);

// Records where the message came from and why it was refused. The source broker would route by CC,
// and refuses the user-id of another user.
std::string ForQueue(const client::DeliveryView& message, const std::string& why) {
  amqp::Properties properties =
      amqp::Properties::DecodeValid(broker::WithoutProducer(message.properties));
  amqp::Table& headers = properties.headers ? *properties.headers : properties.headers.emplace();
  if (const amqp::Value* const copies = headers.Find("CC")) {
    const amqp::Value keys = *copies;
    headers.Erase("CC");
    headers.Set("x-original-cc", keys);
  }
  if (properties.user_id) headers.Set("x-original-user-id", *properties.user_id);
  properties.user_id.reset();
  headers.Set("x-refused-exchange", message.exchange);
  headers.Set("x-refused-routing-key", message.routing_key);
  headers.Set("x-refused-reason", why);
  return properties.Encode();
}

}  // namespace

IsolatedMessages::IsolatedMessages(LinkRun* run, std::string queue,
                                   base::Callback<void(const HeldMessage&)> moved)
    : run_(run),
      queue_(std::move(queue)),
      moved_(std::move(moved)),
      delays_(kDelayMin, kDelayMax) {}

void IsolatedMessages::Add(HeldMessage message, const std::string& why) {
  why_ = why;
  if (std::exchange(message.is_isolated, true)) return RetryLater(std::move(message));
  ++size_;
  bytes_ += message.bytes;
  if (queue_.empty()) return RetryLater(std::move(message));
  message.content.SetProperties(ForQueue(message.content.view(), why));
  message.only_queues.clear();
  waiting_.push_back(std::move(message));
  if (mover_ == nullptr) OpenQueue();
}

void IsolatedMessages::RetryLater(HeldMessage message) {
  waiting_.push_back(std::move(message));
  retry_at_ = run_->Now() + delays_.Next();
}

void IsolatedMessages::OnAccepted(const HeldMessage& message) {
  --size_;
  bytes_ -= message.bytes;
  delays_.Reset();
  retry_at_ = {};
}

void IsolatedMessages::Retry(MessageSink* destination) {
  const bool is_one_on_its_way = waiting_.size() < size_;
  if (waiting_.empty() || is_one_on_its_way || run_->Now() < retry_at_) return;
  MessageSink* const sink = mover_ != nullptr ? mover_.get() : destination;
  if (!sink->HasRoom()) return;
  HeldMessage message = std::move(waiting_.front());
  waiting_.pop_front();
  sink->Send(std::move(message));
}

void IsolatedMessages::OpenQueue() {
  Forwarder::Options options;
  options.end = End::kRefusedQueue;
  options.queue.emplace(queue_);
  options.prepare = [this](const client::DeliveryView& message, client::Message* outgoing) {
    *outgoing = {.routing_key = queue_, .mandatory = true, .properties = message.properties};
    return true;
  };
  MessageSink::Events events;
  events.opened = [this] { Retry(mover_.get()); };
  events.answered = [this] { Retry(mover_.get()); };
  events.failed = [this](const absl::Status& why) {
    has_mover_failed_ = true;
    why_not_moved_ = std::string(why.message());
    retry_at_ = run_->Now() + kDelayMax;
  };
  events.refused = [this](HeldMessage message, const std::string& why) {
    why_not_moved_ = why;
    RetryLater(std::move(message));
  };
  events.settled = [this](const HeldMessage& message, MessageSink::Fate) {
    why_not_moved_.clear();
    OnAccepted(message);
    moved_(message);
  };
  mover_ = std::make_unique<Forwarder>(run_, std::move(options), std::move(events));
  mover_->Open();
}

void IsolatedMessages::Tick() {
  if (mover_ == nullptr) return;
  if (run_->Now() >= retry_at_ && std::exchange(has_mover_failed_, false)) mover_->Open();
  mover_->Tick();
}

std::string IsolatedMessages::Problem() const {
  if (size_ == 0) return "";
  std::string text = absl::StrCat("refuses ", size_, " of the link's messages: ", why_);
  if (mover_ == nullptr) return text;
  const std::string why = why_not_moved_.empty() ? mover_->Problem() : why_not_moved_;
  if (!why.empty()) absl::StrAppend(&text, "; cannot move them to '", queue_, "': ", why);
  return text;
}

}  // namespace warren::links
