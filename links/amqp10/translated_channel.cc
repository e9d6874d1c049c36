#include "links/amqp10/translated_channel.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/text/percent_encoding.h"
#include "base/text/text.h"
#include "broker/messages/sections.h"
#include "broker/ports/link_extensions.h"
#include "protocols/amqp10/address.h"

namespace warren::links {
namespace {

using amqp::ReplyCode;
using Role = Translation::Role;

constexpr uint32_t kCreditWithoutPrefetch = 2048;

// The links isolate a message after kPreconditionFailed, and declare a queue after kNotFound.
ReplyCode ReplyCodeOf(std::string_view condition) {
  if (condition == "amqp:not-found" || condition == "amqp:resource-deleted")
    return ReplyCode::kNotFound;
  if (condition == "amqp:unauthorized-access") return ReplyCode::kAccessRefused;
  if (condition == "amqp:decode-error" || condition == "amqp:link:message-size-exceeded")
    return ReplyCode::kPreconditionFailed;
  return ReplyCode::kInternalError;
}

// Returns an encoded map with the arguments that have a name in AMQP 1.0, or nothing.
using ArgumentNames = std::initializer_list<std::pair<std::string_view, std::string_view>>;
std::string TranslateArguments(amqp::TableView arguments, ArgumentNames names, bool are_described) {
  std::string all;
  amqp10::Writer all_writer(&all);
  amqp10::WriteTable(arguments, amqp10::Type::kSymbol, &all_writer);
  const amqp10::Value given = amqp10::Decoder(all).Next().value_or(amqp10::Value());
  std::string map;
  amqp10::Writer writer(&map);
  const amqp10::Writer::Open open = writer.BeginMap();
  bool has_any = false;
  for (const auto& [argument, name] : names) {
    const std::optional<amqp10::Value> value = given.Find(argument);
    if (!value) continue;
    has_any = true;
    writer.Symbol(name == "amqp:sql-filter" ? "sql-filter" : name);
    if (are_described) writer.Descriptor(name);
    // RabbitMQ insists on these types.
    if (name == "rabbitmq:priority") {
      writer.Int(static_cast<int32_t>(value->AsSigned().value_or(0)));
    } else if (name == "rabbitmq:stream-offset-spec" && value->AsSigned()) {
      writer.Ulong(static_cast<uint64_t>(*value->AsSigned()));
    } else {
      writer.Copy(*value);
    }
  }
  writer.End(open);
  return has_any ? map : "";
}

Amqp10Client::LinkSpec ManagementLink(Amqp10Client::SessionId session) {
  const std::string paired = amqp::EncodeTable({{"paired", true}});
  return {.name = absl::StrCat("management-", session),
          .address = std::string(frames::kManagementAddress),
          .is_settled = true,
          .properties = TranslateArguments(amqp::TableView(paired), {{"paired", "paired"}}, false)};
}

std::string DeclarationBody(const amqp::QueueDeclare& method) {
  std::string body;
  amqp10::Writer writer(&body);
  const amqp10::Writer::Open map = writer.BeginMap();
  writer.String("durable");
  writer.Bool(method.durable);
  writer.String("arguments");
  amqp10::WriteTable(method.arguments, amqp10::Type::kString, &writer);
  writer.End(map);
  return body;
}

}  // namespace

TranslatedChannel::TranslatedChannel(Context* context, uint16_t number)
    : context_(*context), client_(*context->client), number_(number), session_(client_.Begin()) {}

// ---- Requests

void TranslatedChannel::OnBegun() { Answer(amqp::ChannelOpenOk{}); }

void TranslatedChannel::OnFrame(const amqp::FrameView& frame) {
  if (state_ != State::kOpen) return;
  if (frame.type == amqp::FrameType::kHeader) {
    const amqp::ContentHeader header = *amqp::ContentHeader::Parse(frame.payload);
    publishing_.properties = header.properties;
    publishing_.body_size = header.body_size;
    if (header.body_size == 0) Publish();
  } else if (frame.type == amqp::FrameType::kBody) {
    publishing_.body += frame.payload;
    if (publishing_.body.size() == publishing_.body_size) Publish();
  } else if (const amqp::MethodId id = amqp::PeekMethodId(frame.payload);
             id == amqp::BasicPublish::kId) {
    publishing_.method = frame.payload;
  } else if (id == amqp::BasicAck::kId || id == amqp::BasicNack::kId ||
             id == amqp::BasicReject::kId || id == amqp::ChannelClose::kId) {
    Execute(*amqp::DecodeMethod(frame.payload));
  } else {
    confirms_ = confirms_ || id == amqp::ConfirmSelect::kId;
    requests_.emplace_back(frame.payload);
    ExecuteRequests();
  }
}

void TranslatedChannel::ExecuteRequests() {
  while (!is_busy_ && !requests_.empty() && state_ == State::kOpen) {
    const std::string encoded = std::move(requests_.front());
    requests_.pop_front();
    is_busy_ = true;
    Execute(*amqp::DecodeMethod(encoded));
  }
}

template <typename Method>
void TranslatedChannel::Answer(const Method& method) {
  if (state_ != State::kOpen) return;
  Write(method);
  is_busy_ = false;
}

void TranslatedChannel::Execute(const amqp::Method& method) {
  using frames::Code;
  if (const auto* const ack = std::get_if<amqp::BasicAck>(&method))
    return Settle(ack->delivery_tag, ack->multiple, Code::kAccepted);
  if (const auto* const nack = std::get_if<amqp::BasicNack>(&method))
    return Settle(nack->delivery_tag, nack->multiple,
                  nack->requeue ? Code::kReleased : Code::kRejected);
  if (const auto* const reject = std::get_if<amqp::BasicReject>(&method))
    return Settle(reject->delivery_tag, false, reject->requeue ? Code::kReleased : Code::kRejected);
  if (const auto* const declare = std::get_if<amqp::QueueDeclare>(&method))
    return Declare(*declare);
  if (const auto* const consume = std::get_if<amqp::BasicConsume>(&method))
    return Consume(*consume);
  if (const auto* const cancel = std::get_if<amqp::BasicCancel>(&method)) return Cancel(*cancel);
  if (std::holds_alternative<amqp::ConfirmSelect>(method)) return Answer(amqp::ConfirmSelectOk{});
  if (const auto* const qos = std::get_if<amqp::BasicQos>(&method)) {
    // A link repeats this to see whether the server answers. RabbitMQ ignores the echo of a
    // session.
    const bool is_check = std::exchange(prefetch_, qos->prefetch_count) == qos->prefetch_count &&
                          consumers_.empty() && !management_;
    declared_.clear();
    if (is_check && context_.has_management)
      awaited_sender_ = client_.Attach(session_, ManagementLink(session_));
    if (!awaited_sender_) Answer(amqp::BasicQosOk{});
  } else if (std::holds_alternative<amqp::BasicRecover>(method)) {
    Answer(amqp::BasicRecoverOk{});  // Only sent before a close, which releases the messages.
  } else if (std::holds_alternative<amqp::ChannelClose>(method)) {
    ReleaseAll();
    state_ = State::kClosing;
    client_.End(session_);
  } else {
    Close(ReplyCode::kNotImplemented,
          absl::StrCat(base::Text(amqp::NameOf(method)), " has no equivalent in AMQP 1.0"));
  }
}

void TranslatedChannel::Close(ReplyCode code, const std::string& text) {
  if (state_ != State::kOpen) return;
  SendConfirms();
  ReleaseAll();
  state_ = State::kFailed;
  client_.End(session_);
  Write(amqp::ChannelClose{.reply_code = static_cast<uint16_t>(code),
                           .reply_text = std::string_view(text).substr(0, amqp::kShortStringMax)});
}

void TranslatedChannel::Fail(const Amqp10Client::Fault& fault) {
  Close(ReplyCodeOf(fault.condition), fault.ToText());
}

void TranslatedChannel::OnEnded(const Amqp10Client::Fault& fault) {
  state_ == State::kClosing ? Write(amqp::ChannelCloseOk{}) : Fail(fault);
}

void TranslatedChannel::OnAttached(LinkId link) {
  if (link == awaited_sender_) {
    awaited_sender_.reset();
    if (!declared_.empty())
      return Answer(amqp::QueueDeclareOk{.queue = declared_, .message_count = kUnknownMessages});
    client_.Detach(link);
    Answer(amqp::BasicQosOk{});
  } else if (management_ && link == management_->answers) {
    client_.SetCredit(link, 1);
    client_.Send(management_->requests, 0, std::exchange(management_->unsent, {}), {});
  } else if (const auto found = consumers_.find(link.handle); found != consumers_.end()) {
    found->second.state = Consumer::State::kRunning;
    if (context_.translation.role == Role::kSource && client_.GetsCopies(link)) {  // Of a stream.
      Write(amqp::BasicReturn{.reply_code = broker::kGapReportCode});
      WriteContent(amqp::Properties().Encode(), {});
    }
    Answer(amqp::BasicConsumeOk{.consumer_tag = found->second.tag});
  }
}

void TranslatedChannel::Flush() {
  ExecuteRequests();
  if (state_ != State::kOpen) return;
  SendConfirms();
  SendOutcomes();
  for (const auto& [handle, consumer] : consumers_) {
    const LinkId link{session_, handle};
    const uint32_t wanted = consumer.prefetch - std::min(consumer.prefetch, consumer.unsettled);
    if (consumer.state == Consumer::State::kRunning && wanted > 0 &&
        client_.CreditOf(link) <= wanted / 2)
      client_.SetCredit(link, wanted);
  }
}

// ---- Queues

std::string TranslatedChannel::AddressOf(std::string_view exchange, std::string_view key) const {
  if (context_.translation.role != Role::kRabbitMqClient) return std::string(key);
  if (exchange.empty()) return frames::Address::OfQueue(key);
  return absl::StrCat("/exchanges/", base::EncodePercent(exchange), key.empty() ? "" : "/",
                      base::EncodePercent(key));
}

void TranslatedChannel::Declare(const amqp::QueueDeclare& method) {
  declared_ = method.queue;
  const std::string address = AddressOf("", method.queue);
  const bool is_managed = context_.has_management && address.starts_with("/queues/");
  if (!method.passive) {
    if (is_managed) return AskManagement("PUT", address, DeclarationBody(method));
    return Close(ReplyCode::kNotFound,
                 absl::StrCat("the server does not have the address '", address, "'"));
  }
  if (context_.translation.role == Role::kDestination && !senders_.contains(address)) {
    awaited_sender_ = FindSender(address);
  } else if (context_.translation.role != Role::kDestination && is_managed) {
    AskManagement("GET", address, "\x40");
  } else {
    Answer(amqp::QueueDeclareOk{.queue = declared_, .message_count = kUnknownMessages});
  }
}

void TranslatedChannel::AskManagement(std::string_view verb, const std::string& path,
                                      std::string_view body) {
  std::string request;
  amqp10::Writer writer(&request);
  amqp10::DescribeSection(amqp10::Section::kProperties, &writer);
  const amqp10::Writer::Open properties = writer.BeginList();
  writer.String("request");  // message-id. There is one request at a time.
  writer.Null();             // user-id
  for (const std::string_view field : {std::string_view(path), verb, std::string_view("$me")})
    writer.String(field);
  writer.End(properties);
  amqp10::DescribeSection(amqp10::Section::kValue, &writer);
  writer.Copy(*amqp10::Decoder(body).Next());
  if (management_) {
    client_.SetCredit(management_->answers, 1);
    return client_.Send(management_->requests, 0, request, {});
  }
  Amqp10Client::LinkSpec spec = ManagementLink(session_);
  const std::optional<LinkId> requests = client_.Attach(session_, spec);
  spec.receives = true;
  const std::optional<LinkId> answers = client_.Attach(session_, spec);
  if (!requests || !answers)
    return Close(ReplyCode::kResourceError, "the server allows too few links");
  management_ = {*requests, *answers, std::move(request)};
}

void TranslatedChannel::OnManagementAnswer(std::string_view message) {
  amqp10::Sections sections;
  if (!is_busy_ || amqp10::Sections::Parse(message, &sections) != amqp10::SectionsFault::kNone)
    return Close(ReplyCode::kInternalError,
                 "an answer from /management is unexpected or malformed");
  const std::string_view status =
      amqp10::Properties::Of(sections.properties).subject.AsText().value_or("");
  const amqp10::Value& body = sections.first_body_section;
  if (!status.starts_with('2')) {
    return Close(status == "404" ? ReplyCode::kNotFound : ReplyCode::kInternalError,
                 absl::StrCat("queue '", declared_, "': ", base::Text(status), " ",
                              base::Text(body.AsText().value_or(""))));
  }
  const auto count = [&body](std::string_view name, uint32_t otherwise) {
    return static_cast<uint32_t>(std::min<uint64_t>(
        body.Find(name).value_or(amqp10::Value()).AsUnsigned().value_or(otherwise), UINT32_MAX));
  };
  Answer(amqp::QueueDeclareOk{.queue = declared_,
                              .message_count = count("message_count", kUnknownMessages),
                              .consumer_count = count("consumer_count", 0)});
}

// ---- Consuming

void TranslatedChannel::Consume(const amqp::BasicConsume& method) {
  const auto body = method.arguments.Has(broker::kSectionsHeader)
                        ? TranslatedMessages::Body::kSections
                        : TranslatedMessages::Body::kConverted;
  const uint32_t prefetch = prefetch_ == 0 || method.no_ack ? kCreditWithoutPrefetch : prefetch_;
  const std::string address = AddressOf("", method.queue);
  for (auto& [handle, earlier] : consumers_) {
    if (earlier.address != address) continue;
    earlier.tag = method.consumer_tag;
    earlier.body = body;
    earlier.prefetch = prefetch;
    earlier.state = Consumer::State::kRunning;
    return Answer(amqp::BasicConsumeOk{.consumer_tag = method.consumer_tag});
  }
  // A link's name must be unique at some brokers, so a generated tag is not used.
  const bool is_named = !method.consumer_tag.starts_with("warren.");
  const std::optional<LinkId> link = client_.Attach(
      session_, {.name = std::string(is_named ? method.consumer_tag : ""),
                 .address = address,
                 .receives = true,
                 .is_settled = method.no_ack,
                 .filters = TranslateArguments(
                     method.arguments,
                     {{"x-stream-offset", "rabbitmq:stream-offset-spec"},
                      {"x-stream-filter", "rabbitmq:stream-filter"},
                      {"x-stream-match-unfiltered", "rabbitmq:stream-match-unfiltered"},
                      {"x-sql-filter", "amqp:sql-filter"}},
                     true),
                 .properties = TranslateArguments(
                     method.arguments,
                     {{"x-priority", "rabbitmq:priority"},
                      {broker::kLinkArgument, broker::kLinkArgument},
                      {broker::kLinkFamilyArgument, broker::kLinkFamilyArgument},
                      {broker::kLinkStartArgument, broker::kLinkStartArgument},
                      {broker::kLinkRewindArgument, broker::kLinkRewindArgument},
                      {broker::kLinkLatestArgument, broker::kLinkLatestArgument},
                      {broker::kLinkLatestTimeArgument, broker::kLinkLatestTimeArgument}},
                     false)});
  if (!link) return Close(ReplyCode::kResourceError, "the server allows too few links");
  consumers_[link->handle] = {.address = address,
                              .tag = std::string(method.consumer_tag),
                              .acknowledges = !method.no_ack,
                              .body = body,
                              .prefetch = prefetch};
}

void TranslatedChannel::Cancel(const amqp::BasicCancel& method) {
  const auto found = std::ranges::find_if(consumers_, [&method](const auto& each) {
    return each.second.tag == method.consumer_tag && each.second.state == Consumer::State::kRunning;
  });
  if (method.nowait) is_busy_ = false;
  if (found == consumers_.end())
    return method.nowait ? void()
                         : Answer(amqp::BasicCancelOk{.consumer_tag = method.consumer_tag});
  found->second.stopping_ticks = 0;
  found->second.state = method.nowait ? Consumer::State::kStopped : Consumer::State::kStopping;
  client_.SetCredit({session_, found->first}, 0, Amqp10Client::Asks::kEcho);
}

void TranslatedChannel::OnFlow(LinkId link) {
  if (const auto found = consumers_.find(link.handle); found != consumers_.end())
    Stop(found->second);
}

// RabbitMQ and Warren answer an echo, but not all servers do. A message that arrives later is
// released.
void TranslatedChannel::Tick() {
  constexpr uint32_t kStoppingTicksMax = 4;
  if (context_.has_management) return;
  for (auto& [handle, consumer] : consumers_) {
    if (consumer.state == Consumer::State::kStopping &&
        ++consumer.stopping_ticks > kStoppingTicksMax)
      Stop(consumer);
  }
}

void TranslatedChannel::Stop(Consumer& consumer) {
  if (consumer.state != Consumer::State::kStopping) return;
  consumer.state = Consumer::State::kStopped;
  Answer(amqp::BasicCancelOk{.consumer_tag = consumer.tag});
}

void TranslatedChannel::OnMessage(LinkId link, const Amqp10Client::Delivery& delivery) {
  if (management_ && link == management_->answers) return OnManagementAnswer(delivery.message);
  const auto found = consumers_.find(link.handle);
  if (state_ != State::kOpen || found == consumers_.end()) return;
  Consumer& consumer = found->second;
  if (consumer.state == Consumer::State::kStopped) {
    return client_.Settle(session_, delivery.id, delivery.id, [](amqp10::Writer& writer) {
      frames::WriteComposite(writer, frames::Code::kReleased);
    });
  }
  const auto [content, is_redelivered] =
      context_.messages.ToClient(delivery.message, consumer.body);
  const uint64_t tag = next_tag_++;
  Write(amqp::BasicDeliver{.consumer_tag = consumer.tag,
                           .delivery_tag = tag,
                           .redelivered = is_redelivered,
                           .exchange = content.exchange,
                           .routing_key = content.routing_key});
  WriteContent(content.properties, content.body);
  unacknowledged_.emplace_hint(unacknowledged_.end(), tag,
                               Unacknowledged{link.handle, delivery.id, delivery.is_settled});
  ++consumer.unsettled;
  if (!consumer.acknowledges) Settle(tag, /*multiple=*/false, frames::Code::kAccepted);
}

void TranslatedChannel::WriteContent(std::string_view properties, std::string_view body) {
  amqp::AppendContentHeaderFrame(&context_.output, number_, amqp::kBasicClass, body.size(),
                                 properties);
  const size_t part = context_.frame_bytes_max - amqp::kFrameOverhead;
  for (size_t at = 0; at < body.size(); at += part)
    amqp::AppendBodyFrame(&context_.output, number_, body.substr(at, part));
}

void TranslatedChannel::Settle(uint64_t tag, bool multiple, frames::Code outcome) {
  const auto begin = multiple ? unacknowledged_.begin() : unacknowledged_.lower_bound(tag);
  const auto end = unacknowledged_.upper_bound(tag);
  for (auto each = begin; each != end; ++each) {
    const Unacknowledged& message = each->second;
    --consumers_.at(message.handle).unsettled;
    if (message.is_settled) continue;
    if (!settled_ || settled_as_ != outcome || settled_->last + 1 != message.id) SendOutcomes();
    settled_ = Range{settled_ ? settled_->first : message.id, message.id};
    settled_as_ = outcome;
  }
  unacknowledged_.erase(begin, end);
}

void TranslatedChannel::SendOutcomes() {
  if (!settled_) return;
  const Range ids = *std::exchange(settled_, std::nullopt);
  client_.Settle(session_, static_cast<uint32_t>(ids.first), static_cast<uint32_t>(ids.last),
                 [this](amqp10::Writer& writer) { frames::WriteComposite(writer, settled_as_); });
}

// The end of a session would count as a failed delivery. Without credit, none comes back meanwhile.
void TranslatedChannel::ReleaseAll() {
  for (auto& [handle, consumer] : consumers_) {
    if (std::exchange(consumer.state, Consumer::State::kStopped) == Consumer::State::kRunning)
      client_.SetCredit({session_, handle}, 0);
  }
  Settle(next_tag_, /*multiple=*/true, frames::Code::kReleased);
  SendOutcomes();
  for (const auto& [handle, consumer] : std::exchange(consumers_, {}))
    client_.Detach({session_, handle});
}

// ---- Publishing

std::optional<TranslatedChannel::LinkId> TranslatedChannel::FindSender(const std::string& address) {
  if (const auto found = senders_.find(address); found != senders_.end()) return found->second;
  const std::string selects = amqp::EncodeTable({{"selects", true}});
  const std::optional<LinkId> link = client_.Attach(
      session_, {.address = address,
                 .is_settled = !confirms_,
                 .properties = TranslateArguments(
                     amqp::TableView(selects), {{"selects", broker::kOnlyQueuesHeader}}, false)});
  link ? void(senders_.emplace(address, *link))
       : Close(ReplyCode::kResourceError, "the server allows too few links");
  return link;
}

void TranslatedChannel::Publish() {
  using Route = TranslatedMessages::Route;
  const auto method = std::get<amqp::BasicPublish>(*amqp::DecodeMethod(publishing_.method));
  const std::string& target = context_.translation.target;
  const auto [head, body] = context_.messages.ToServer(
      {method.exchange, method.routing_key, publishing_.properties, publishing_.body},
      target.empty() ? Route::kLeftOut : Route::kInAnnotations, context_.translation.edits);
  publishing_.body.clear();
  const std::optional<LinkId> link =
      FindSender(target.empty() ? AddressOf(method.exchange, method.routing_key) : target);
  if (!link) return;
  if (const uint64_t bytes_max = client_.MessageBytesMax(*link);
      bytes_max > 0 && head.size() + body.size() > bytes_max) {
    return Close(ReplyCode::kPreconditionFailed,
                 absl::StrCat("the message has ", head.size() + body.size(),
                              " bytes; the server accepts ", bytes_max));
  }
  client_.Send(*link, confirms_ ? unconfirmed_.Next() : 0, head, body);
}

// Some servers release a message that they want again later, so a link must not drop it.
void TranslatedChannel::OnOutcome(uint64_t number, const amqp10::Value& outcome) {
  if (state_ != State::kOpen) return;
  const frames::Code code = frames::CodeOf(outcome);
  const bool is_unroutable =
      code == frames::Code::kReleased && context_.translation.role == Role::kRabbitMqClient;
  const bool is_accepted = code == frames::Code::kAccepted || is_unroutable;
  const auto fault = Amqp10Client::Fault::Of(
      code == frames::Code::kRejected ? frames::Fields(outcome).Any() : amqp10::Value());
  const bool is_about_content =
      ReplyCodeOf(fault.condition) == ReplyCode::kPreconditionFailed ||
      fault.condition == "amqp:invalid-field" ||
      (fault.condition == "amqp:precondition-failed" && !fault.has_reason);
  if (is_about_content) return Close(ReplyCode::kPreconditionFailed, fault.ToText());
  const bool is_oldest = number == unconfirmed_.oldest();
  unconfirmed_.Settle(number, /*multiple=*/false, is_accepted, [](amqp::client::ConfirmRange) {});
  if (is_accepted && is_oldest) return void(confirmed_ = number);
  if (is_accepted) return Write(amqp::BasicAck{.delivery_tag = number});
  if (context_.translation.role != Role::kRabbitMqClient) {
    const std::string why = code == frames::Code::kRejected
                                ? "rejected: " + fault.ToText()
                                : "not accepted; probably no queue is bound";
    Write(amqp::BasicReturn{.reply_code = broker::kRefusalReportCode,
                            .reply_text = std::string_view(why).substr(0, amqp::kShortStringMax)});
    amqp::Properties report;
    report.headers =
        amqp::Table{{std::string(broker::kPublishNumberHeader), static_cast<int64_t>(number)},
                    {std::string(broker::kRefusedByHeader), fault.only_queues}};
    WriteContent(report.Encode(), {});
  }
  Write(amqp::BasicNack{.delivery_tag = number});
}

void TranslatedChannel::SendConfirms() {
  if (confirmed_ != 0)
    Write(amqp::BasicAck{.delivery_tag = std::exchange(confirmed_, 0), .multiple = true});
}

}  // namespace warren::links
