#include "chaos/broker/amqp_client.h"

#include <utility>
#include <variant>

#include "amqp/properties.h"
#include "amqp/sasl.h"
#include "amqp/table.h"
#include "base/check.h"

namespace warren::broker_sim {

void AmqpClient::Connect(const std::shared_ptr<BrokerProcess>& process, std::string user,
                         std::string password) {
  WARREN_CHECK(!IsConnected());
  // The connections of a client use the catalog and a backend that answers late in turn.
  logs_in_late_ = !logs_in_late_;
  name_ = logs_in_late_ ? user + "@late" : std::move(user);
  password_ = std::move(password);
  process_ = process;
  handle_ = std::make_shared<ClientEnd*>(this);
  socket_ = process->Connect(handle_);
  SendBytes(std::string(amqp::kProtocolHeader));
}

void AmqpClient::SendBytes(std::string bytes) {
  if (const auto process = process_.lock()) process->Send(socket_, std::move(bytes));
}

void AmqpClient::OpenChannel() { Tell(amqp::ChannelOpen{}); }

void AmqpClient::Close() {
  is_open_ = false;
  TellConnection(amqp::ConnectionClose{.reply_code = 200, .reply_text = "bye"});
}

void AmqpClient::Break() {
  if (!IsConnected()) return;
  *std::exchange(handle_, nullptr) = nullptr;
  if (const auto process = process_.lock()) process->Disconnect(socket_);
  received_.clear();
  ForgetChannel();
}

void AmqpClient::ForgetChannel() {
  is_open_ = false;
  calls_.clear();
  published_ = 0;
  body_left_ = 0;
}

uint64_t AmqpClient::Publish(std::string_view exchange, std::string_view key, std::string_view body,
                             bool mandatory) {
  amqp::Properties properties;
  properties.delivery_mode = amqp::kPersistent;
  return Publish({.exchange = exchange, .routing_key = key, .mandatory = mandatory}, properties,
                 body);
}

uint64_t AmqpClient::Publish(const amqp::BasicPublish& method, const amqp::Properties& properties,
                             std::string_view body) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, kChannel, method);
  amqp::AppendContentHeaderFrame(&bytes, kChannel, amqp::kBasicClass, body.size(),
                                 properties.Encode());
  amqp::AppendBodyFrame(&bytes, kChannel, body);
  SendBytes(std::move(bytes));
  return ++published_;
}

// ---- Received frames ----------------------------------------------------------------------------

void AmqpClient::OnClosed() {
  *std::exchange(handle_, nullptr) = nullptr;
  received_.clear();
  ForgetChannel();
  user_->OnLost();
}

void AmqpClient::OnBytes(std::string_view bytes) {
  received_ += bytes;
  const ClientHandle handle = handle_;  // The user may disconnect and connect again.
  while (*handle != nullptr && handle_ == handle) {
    const amqp::FrameResult result = amqp::ParseFrame(received_, 0);
    if (result.status == amqp::FrameStatus::kNeedMore) return;
    WARREN_CHECK(result.status == amqp::FrameStatus::kFrame);
    const std::string frame = received_.substr(0, result.size);
    received_.erase(0, result.size);
    OnFrame(amqp::ParseFrame(frame, 0).frame);
  }
}

void AmqpClient::OnFrame(const amqp::FrameView& frame) {
  switch (frame.type) {
    case amqp::FrameType::kMethod: {
      const absl::StatusOr<amqp::Method> method = amqp::DecodeMethod(frame.payload);
      WARREN_CHECK(method.ok());
      return OnMethod(*method);
    }
    case amqp::FrameType::kHeader: {
      const auto header = amqp::ContentHeader::Parse(frame.payload);
      body_left_ = header->body_size;
      message_.properties = header->properties;
      return OnBody("");
    }
    case amqp::FrameType::kBody:
      return OnBody(frame.payload);
    case amqp::FrameType::kHeartbeat:
      return;
  }
}

void AmqpClient::OnBody(std::string_view part) {
  message_.body += part;
  body_left_ -= part.size();
  if (body_left_ == 0) user_->OnMessage(std::exchange(message_, {}));
}

bool AmqpClient::OnHandshake(const amqp::Method& method) {
  if (std::holds_alternative<amqp::ConnectionStart>(method)) {
    const std::string properties =
        amqp::EncodeTable({{"capabilities", amqp::Table{{"consumer_cancel_notify", true},
                                                        {"authentication_failure_close", true},
                                                        {"publisher_confirms", true}}}});
    const std::string response =
        amqp::EncodePlain({.username = name_, .password = base::Secret(password_)});
    TellConnection(amqp::ConnectionStartOk{.client_properties = amqp::TableView(properties),
                                           .mechanism = "PLAIN",
                                           .response = response,
                                           .locale = "en_US"});
  } else if (const auto* tune = std::get_if<amqp::ConnectionTune>(&method)) {
    TellConnection(amqp::ConnectionTuneOk{
        .channel_max = tune->channel_max, .frame_max = tune->frame_max, .heartbeat = 0});
    TellConnection(amqp::ConnectionOpen{.virtual_host = vhost_});
  } else if (std::holds_alternative<amqp::ConnectionOpenOk>(method)) {
    OpenChannel();
  } else if (std::holds_alternative<amqp::ChannelOpenOk>(method)) {
    is_open_ = true;
    user_->OnOpen();
  } else {
    return false;
  }
  return true;
}

void AmqpClient::OnMethod(const amqp::Method& method) {
  if (OnHandshake(method)) return;
  if (const auto* deliver = std::get_if<amqp::BasicDeliver>(&method)) {
    message_ = {.tag = deliver->delivery_tag, .redelivered = deliver->redelivered};
  } else if (std::holds_alternative<amqp::BasicReturn>(method)) {
    message_ = {.returned = true};
  } else if (const auto* ack = std::get_if<amqp::BasicAck>(&method)) {
    user_->OnConfirm(ack->delivery_tag, ack->multiple, /*is_stored=*/true);
  } else if (const auto* nack = std::get_if<amqp::BasicNack>(&method)) {
    user_->OnConfirm(nack->delivery_tag, nack->multiple, /*is_stored=*/false);
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    user_->OnConsumerCancelled();
  } else if (const auto* channel = std::get_if<amqp::ChannelClose>(&method)) {
    ForgetChannel();
    Tell(amqp::ChannelCloseOk{});
    user_->OnChannelClosed(channel->reply_code, channel->reply_text);
  } else if (const auto* const close = std::get_if<amqp::ConnectionClose>(&method)) {
    close_text_ = std::string(close->reply_text);
    TellConnection(amqp::ConnectionCloseOk{});
  } else if (std::holds_alternative<amqp::ConnectionCloseOk>(method)) {
    Break();
    user_->OnLost();
  } else if (!calls_.empty()) {
    AnswerFn answer = std::move(calls_.front());
    calls_.pop_front();
    answer(method);
  }
}

}  // namespace warren::broker_sim
