#include "protocols/amqp091/connection.h"

#include <utility>

#include "absl/strings/str_cat.h"

#include "protocols/amqp091/channel.h"

namespace warren::broker::amqp091 {

using amqp::ReplyCode;

Connection::Connection(const ClientPlatform* platform, uint64_t id, Peer peer,
                       absl::AnyInvocable<void()> wake)
    : SocketClient(platform, id, std::move(peer),
                   {.name = "AMQP", .version = "0-9-1", .label = "amqp091"}, std::move(wake)),
      frame_max_(platform->config->first_frame_bytes_max) {}

Connection::~Connection() { RemoveChannels(); }

void Connection::FlushLater(uint16_t channel) {
  to_flush_.push_back(channel);
  RequestFlush();
}

void Connection::Resume() {
  if (std::exchange(is_stuck_, false)) Wake();
}

void Connection::Flush() {
  BeginFlush();
  // Processing buffered frames may add further channels.
  for (size_t i = 0; i < to_flush_.size(); ++i) {
    DrainBacklog(to_flush_[i]);
    if (Channel* channel = FindChannel(to_flush_[i])) channel->Flush();
  }
  if (has_close_timer() && !to_flush_.empty()) Resume();  // A close may wait for these channels.
  to_flush_.clear();
  RemoveClosedChannels();
  EndTurn();
}

// ---- Channels -----------------------------------------------------------------------------------

Channel* Connection::FindChannel(uint16_t number) {
  if (last_channel_ != nullptr && last_channel_->number() == number) return last_channel_;
  const auto found = channels().find(number);
  if (found == channels().end()) return nullptr;
  // One channel may receive the messages that another one has returned.
  if (last_channel_ != nullptr) last_channel_->SendSettlement();
  return last_channel_ = static_cast<Channel*>(found->second.get());
}

void Connection::OpenChannel(uint16_t number) {
  // The limit applies to the number of channels, not to their ids.
  Refusal refusal =
      channels().size() < channel_max_
          ? AdmitChannel()
          : amqp::Refuse(
                ReplyCode::kNotAllowed,
                absl::StrCat("number of channels opened (", channels().size(),
                             ") has reached the negotiated channel_max (", channel_max_, ")"));
  if (refusal) {
    refusal->method = amqp::ChannelOpen::kId;
    return Fail(*refusal);
  }
  AddChannel(std::make_unique<Channel>(this, number));
  amqp::AppendMethodFrame(&output(), number, amqp::ChannelOpenOk{});
  RequestFlush();
}

void Connection::NoteClosed(uint16_t channel) {
  closed_channels_.push_back(channel);
  RequestFlush();
}

void Connection::RemoveClosedChannels() {
  if (closed_channels_.empty()) return;
  last_channel_ = nullptr;
  for (const uint16_t number : std::exchange(closed_channels_, {})) RemoveChannel(number);
}

// ---- Methods of the connection ------------------------------------------------------------------

void Connection::OnConnectionMethod(const amqp::Method& method) {
  if (std::holds_alternative<amqp::ConnectionClose>(method)) return OnClose();
  if (std::holds_alternative<amqp::ConnectionCloseOk>(method)) {
    if (state_ == State::kClosing) return Over();
  }
  if (state_ != State::kOpen) return;
  if (const auto* const update = std::get_if<amqp::ConnectionUpdateSecret>(&method)) {
    return UpdateSecret(base::Secret(std::string(update->new_secret)), [this](Refusal refusal) {
      if (!refusal) return Send(amqp::ConnectionUpdateSecretOk{});
      refusal->method = amqp::ConnectionUpdateSecret::kId;
      Close(*refusal);
    });
  }
  OnUnexpected(method);
}

void Connection::OnUnexpected(const amqp::Method& method) {
  const char* state = "running";
  if (state_ == State::kStart) state = "starting";
  if (state_ == State::kTune) state = "tuning";
  if (state_ == State::kTuned) state = "opening";
  Fail(amqp::Refuse(ReplyCode::kChannelError,
                    absl::StrCat("unexpected method in connection state ", state),
                    amqp::IdOf(method)));
}

void Connection::OnBlocked(std::string_view reason) {
  if (!Can("connection.blocked")) return;
  if (reason.empty()) return Send(amqp::ConnectionUnblocked{});
  Send(amqp::ConnectionBlocked{.reason = reason});
}

bool Connection::Can(std::string_view capability) const {
  return client_properties_.view().FindTable("capabilities").IsTrue(capability);
}

ConnectionRow Connection::Describe() const {
  ConnectionRow row = SocketClient::Describe();
  if (state_ == State::kTune) row.state = "tuning";
  if (state_ == State::kTuned) row.state = "opening";
  if (state_ == State::kOver) row.state = "closed";
  row.client = std::string(client_properties_.FindText("connection_name").value_or(""));
  row.client_properties = client_properties_;
  row.channels_max = channel_max_;
  row.frame_bytes_max = frame_max_;
  return row;
}

}  // namespace warren::broker::amqp091
