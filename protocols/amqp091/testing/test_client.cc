#include "protocols/amqp091/testing/test_client.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

#include "amqp/sasl.h"

namespace warren::broker::testing {

amqp::MethodId HeardFrame::id() const {
  return type == amqp::FrameType::kMethod ? amqp::PeekMethodId(payload) : amqp::MethodId();
}

std::string HeardFrame::Name() const {
  switch (type) {
    case amqp::FrameType::kMethod:
      return std::string(amqp::MethodName(id()));
    case amqp::FrameType::kHeader:
      return "header";
    case amqp::FrameType::kBody:
      return "body";
    case amqp::FrameType::kHeartbeat:
      return "heartbeat";
  }
  return "?";
}

TestClient::TestClient(InMemoryBroker* broker, ClientOptions options)
    : broker_(broker), options_(std::move(options)) {
  connection_ = broker_->Connect<amqp091::Connection>(options_.peer, [] {});
}

TestClient::~TestClient() { Disconnect(); }

void TestClient::Disconnect() {
  if (connection_ == nullptr) return;
  broker_->Disconnect(std::move(connection_), "gone");
  broker_->Run();
}

bool TestClient::Open() {
  SendBytes(amqp::kProtocolHeader);
  Expect<amqp::ConnectionStart>(0);
  amqp::Table capabilities;
  for (const std::string& each : options_.capabilities) capabilities.Set(each, true);
  const std::string properties =
      amqp::EncodeTable({{"product", "test"}, {"capabilities", std::move(capabilities)}});
  const amqp::Credentials credentials{.username = options_.user,
                                      .password = base::Secret(options_.password)};
  const std::string response = options_.mechanism == "AMQPLAIN" ? amqp::EncodeAmqplain(credentials)
                                                                : amqp::EncodePlain(credentials);
  Send(0, amqp::ConnectionStartOk{.client_properties = amqp::TableView(properties),
                                  .mechanism = options_.mechanism,
                                  .response = response,
                                  .locale = "en_US"});
  if (heard_.empty() || heard_.front().id() != amqp::ConnectionTune::kId) return false;
  const auto tune = Expect<amqp::ConnectionTune>(0);
  Send(0, amqp::ConnectionTuneOk{
              .channel_max = options_.channel_max != 0 ? options_.channel_max : tune.channel_max,
              .frame_max = options_.frame_max != 0 ? options_.frame_max : tune.frame_max,
              .heartbeat = options_.heartbeat});
  Send(0, amqp::ConnectionOpen{.virtual_host = options_.vhost});
  if (heard_.empty() || heard_.front().id() != amqp::ConnectionOpenOk::kId) return false;
  Expect<amqp::ConnectionOpenOk>(0);
  return true;
}

bool TestClient::OpenChannel(uint16_t channel) {
  Send(channel, amqp::ChannelOpen{});
  if (heard_.empty() || heard_.front().id() != amqp::ChannelOpenOk::kId) return false;
  Expect<amqp::ChannelOpenOk>(channel);
  return true;
}

// ---- Sending ----------------------------------------------------------------------------------

void TestClient::SendBytes(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::string_view chunk = bytes.substr(0, options_.chunk);
    bytes.remove_prefix(chunk.size());
    unread_ += chunk;
    Feed();
  }
}

void TestClient::Publish(uint16_t channel, std::string_view exchange, std::string_view key,
                         std::string_view body, const amqp::Properties& properties) {
  SendMessage(channel, {.exchange = exchange, .routing_key = key}, body, properties);
}

void TestClient::PublishMandatory(uint16_t channel, std::string_view queue, std::string_view body) {
  SendMessage(channel, {.exchange = "", .routing_key = queue, .mandatory = true}, body, {});
}

void TestClient::SendMessage(uint16_t channel, const amqp::BasicPublish& method,
                             std::string_view body, const amqp::Properties& properties) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, channel, method);
  amqp::AppendContentHeaderFrame(&bytes, channel, amqp::kBasicClass, body.size(),
                                 properties.Encode());
  const size_t frame_max = connection_ == nullptr ? 8192 : connection_->frame_bytes_max();
  while (!body.empty()) {
    const std::string_view part = body.substr(0, frame_max - amqp::kFrameOverhead);
    amqp::AppendBodyFrame(&bytes, channel, part);
    body.remove_prefix(part.size());
  }
  SendBytes(bytes);
}

// Passes the unread bytes to the connection as long as it accepts them.
void TestClient::Feed() {
  while (connection_ != nullptr) {
    size_t consumed = 0;
    if (!unread_.empty() && connection_->WantsToRead() && !cut_) {
      const amqp091::Connection::Taken taken = connection_->OnBytes(base::Bytes::Copy(unread_));
      consumed = taken.consumed;
      unread_.erase(0, consumed);
    }
    broker_->Run();
    Hear();
    if (consumed == 0) return;
  }
}

void TestClient::Hear() {
  base::BytesChain out;
  connection_->TakeOutput(&out, SIZE_MAX);
  connection_->OnWritten(out.size(), 0);
  broker_->Run();
  const std::string more(out.Flatten().view());
  transcript_ += more;
  received_ += more;
  cut_ = cut_ || connection_->IsOver();
  while (!received_.empty() && received_.substr(0, 4) != "AMQP") {
    const amqp::FrameResult result = amqp::ParseFrame(received_, 0);
    if (result.status == amqp::FrameStatus::kNeedMore) break;
    if (result.status != amqp::FrameStatus::kFrame) {
      ADD_FAILURE() << "the broker has sent an invalid frame";
      return received_.clear();
    }
    payloads_.emplace_back(result.frame.payload);
    heard_.push_back(
        {.type = result.frame.type, .channel = result.frame.channel, .payload = payloads_.back()});
    received_.erase(0, result.size);
  }
}

// ---- Receiving --------------------------------------------------------------------------------

std::optional<HeardFrame> TestClient::Next() {
  if (connection_ != nullptr) {
    broker_->Run();
    Feed();
  }
  if (heard_.empty()) return std::nullopt;
  const HeardFrame frame = heard_.front();
  heard_.pop_front();
  return frame;
}

void TestClient::Complain(std::string_view wanted, const std::optional<HeardFrame>& frame) {
  std::string got = frame ? absl::StrCat(frame->Name(), " on ", frame->channel) : "nothing";
  if (frame && frame->id() == amqp::ChannelClose::kId) {
    const auto method = amqp::DecodeMethod(frame->payload);
    absl::StrAppend(&got, ": ", std::string(std::get<amqp::ChannelClose>(*method).reply_text));
  }
  if (frame && frame->id() == amqp::ConnectionClose::kId) {
    const auto method = amqp::DecodeMethod(frame->payload);
    absl::StrAppend(&got, ": ", std::string(std::get<amqp::ConnectionClose>(*method).reply_text));
  }
  ADD_FAILURE() << "wanted " << wanted << ", got " << got;
}

std::optional<HeardMessage> TestClient::NextMessage() {
  const std::optional<HeardFrame> frame = Next();
  if (!frame) return std::nullopt;
  HeardMessage message;
  const auto method = amqp::DecodeMethod(frame->payload);
  if (const auto* deliver = method.ok() ? std::get_if<amqp::BasicDeliver>(&*method) : nullptr) {
    message.exchange = deliver->exchange;
    message.routing_key = deliver->routing_key;
    message.consumer_tag = deliver->consumer_tag;
    message.tag = deliver->delivery_tag;
    message.redelivered = deliver->redelivered;
  } else if (const auto* got = method.ok() ? std::get_if<amqp::BasicGetOk>(&*method) : nullptr) {
    message.exchange = got->exchange;
    message.routing_key = got->routing_key;
    message.tag = got->delivery_tag;
    message.redelivered = got->redelivered;
    message.messages_left = got->message_count;
  } else if (const auto* back = method.ok() ? std::get_if<amqp::BasicReturn>(&*method) : nullptr) {
    message.exchange = back->exchange;
    message.routing_key = back->routing_key;
    message.reply_code = back->reply_code;
  } else {
    Complain("a message", frame);
    return std::nullopt;
  }
  const std::optional<HeardFrame> header_frame = Next();
  if (!header_frame || header_frame->type != amqp::FrameType::kHeader) {
    Complain("its header", header_frame);
    return std::nullopt;
  }
  const auto header = amqp::ContentHeader::Parse(header_frame->payload);
  const auto properties = amqp::Properties::Decode(header->properties);
  if (!properties.ok()) {
    ADD_FAILURE() << properties.status();
    return std::nullopt;
  }
  message.properties = *properties;
  while (message.body.size() < header->body_size) {
    const std::optional<HeardFrame> body = Next();
    if (!body || body->type != amqp::FrameType::kBody) {
      Complain("its body", body);
      return std::nullopt;
    }
    message.body += body->payload;
  }
  return message;
}

std::string TestClient::Names() {
  std::string names;
  while (const std::optional<HeardFrame> frame = Next()) {
    if (!names.empty()) names += ' ';
    names += frame->Name();
  }
  return names;
}

}  // namespace warren::broker::testing
