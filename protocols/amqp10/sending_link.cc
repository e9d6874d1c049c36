#include "protocols/amqp10/sending_link.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "broker/clients/converters.h"
#include "broker/messages/message.h"

namespace warren::broker::amqp10_protocol {

namespace {

size_t BodySizeOf(const base::Bytes& content) {
  const absl::StatusOr<Message> stored = Message::Parse(content);
  return stored.ok() ? stored->body().size() : 0;
}

}  // namespace

void SendingLink::OnFlow(const Flow& flow) {
  if (flow.link_credit) credit_ = RestOf(*flow.link_credit, flow.delivery_count, delivery_count_);
  if (base::IsPlanted<PlantedBug::kCreditIgnoresCount>(session().platform().config->planted_bug))
    credit_ = flow.link_credit.value_or(credit_);
  drains_ = flow.drains;
  wants_echo_ |= flow.wants_echo;
}

void SendingLink::OnTransfer(const Transfer&, const base::Bytes&) {
  Fail({Condition::kIllegalState, "the receiver of a link has sent a transfer"});
}

void SendingLink::Add(Ready ready) {
  ready_bytes_ += ready.message.content.size();
  ready_.PushBack(std::move(ready));
  session().FlushLater();
}

SendingLink::Ready SendingLink::TakeLast() {
  Ready last = std::move(ready_.back());
  ready_.Truncate(ready_.size() - 1);
  ready_bytes_ -= last.message.content.size();
  return last;
}

std::optional<SendingLink::Encoded> SendingLink::Encode(const Ready& ready) const {
  const absl::StatusOr<Message> stored = Message::Parse(ready.message.content);
  if (!stored.ok()) return std::nullopt;
  const auto properties =
      amqp::PropertiesView::Parse(stored->properties()).value_or(amqp::PropertiesView());
  const auto envelope = amqp10::Envelope::Parse(stored->envelope(), stored->body().size());
  amqp10::FromAmqp091::Delivery delivery{.is_first = ready.message.acquired == 0,
                                         .failures = ready.message.failed};
  if (envelope && envelope->arrived_ms > 0)
    delivery.now_ms = static_cast<uint64_t>(absl::ToUnixMillis(session().platform().wall_now()));
  if (ReadsStream()) delivery.stream_offset = ready.message.key.value() - 1;
  base::BytesChain body(stored->body());
  const std::string_view head = session().platform().converters->from_amqp091.Convert(
      stored->exchange(), stored->routing_key(), properties, body,
      {.envelope = envelope ? &*envelope : nullptr,
       .has_deaths = stored->has_deaths(),
       .delivery = &delivery});
  return Encoded{head, envelope ? envelope->AfterFirstPrefix(std::move(body)) : std::move(body)};
}

bool SendingLink::HasAllowedSize(size_t bytes) {
  if (message_bytes_max_ == 0 || bytes <= message_bytes_max_) return true;
  Fail({Condition::kMessageSize,
        absl::StrCat("the next message has at least ", bytes,
                     " bytes; the link's max-message-size is ", message_bytes_max_)});
  return false;
}

void SendingLink::SendReady() {
  while (is_attached() && !ready_.empty() && credit_ > 0 && session().HasWindow()) {
    // The first check spares the conversion of a message that is too large anyway.
    if (message_bytes_max_ > 0 && !HasAllowedSize(BodySizeOf(ready_.front().message.content)))
      return;
    std::optional<Encoded> encoded = Encode(ready_.front());
    if (!encoded) return Fail({Condition::kInternal, "a stored message is damaged"});
    if (!HasAllowedSize(encoded->head.size() + encoded->rest.size())) return;
    const uint64_t id = session().SendMessage(
        handle(), SendsSettled() ? Session::Settles::kYes : Session::Settles::kNo, encoded->head,
        std::move(encoded->rest));
    --credit_;
    ++delivery_count_;
    OnSent(id, ready_.front().tag);
    ready_bytes_ -= ready_.front().message.content.size();
    ready_.PopFront();
  }
}

void SendingLink::Work() {
  SendReady();
  if (!is_attached() || !HasSentAll()) return;
  const bool wants_echo = TakeEcho();
  if (drains_) return EndDrain({.available = ready_.size()});
  if (wants_echo) SendFlow({.available = ready_.size()});
}

void SendingLink::SendFlow(const News& news) {
  session().SendFlow([&](Writer& writer) {
    writer.Uint(handle());
    writer.Uint(delivery_count_);
    writer.Uint(credit_);
    news.available
        ? writer.Uint(static_cast<uint32_t>(std::min<uint64_t>(*news.available, UINT32_MAX)))
        : writer.Null();
    writer.Bool(drains_);
    if (!news.is_active) return;
    writer.Null();  // echo
    const Writer::Open properties = writer.BeginMap();
    writer.Symbol("rabbitmq:active");
    writer.Bool(*news.is_active);
    writer.End(properties);
  });
}

void SendingLink::EndDrain(const News& news) {
  delivery_count_ += std::exchange(credit_, 0);
  SendFlow(news);
  drains_ = false;
}

amqp::Table SendingLink::Describe(ChannelRow* /*session*/) const {
  return {{"handle", int64_t{handle()}},
          {"link_name", name()},
          {"source_address", address().value_or("")},
          {"queue_name", ""},
          {"send_settled", SendsSettled()},
          {"max_message_size", message_bytes_max_ == 0 || message_bytes_max_ > INT64_MAX
                                   ? amqp::Value("unlimited")
                                   : amqp::Value(static_cast<int64_t>(message_bytes_max_))},
          {"filter", amqp::Array()},
          {"delivery_count", int64_t{delivery_count_}},
          {"credit", int64_t{credit_}}};
}

}  // namespace warren::broker::amqp10_protocol
