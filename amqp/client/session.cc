#include "amqp/client/session.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/assembly.h"
#include "amqp/client/server_kind.h"

namespace warren::amqp::client {
ClientSession::ClientSession(const ConnectionOptions& options, SessionHost* host)
    : options_(options),
      host_(host),
      frame_max_(std::max(options.frame_max, kFrameMaxMin)),
      channel_max_(options.channel_max) {}

ClientSession::~ClientSession() {
  // Users may keep channels longer than the session.
  for (const auto& channel : std::exchange(channels_, {})) {
    if (channel != nullptr) channel->Fail(absl::CancelledError("the connection is closed"));
  }
}

void ClientSession::Start(base::MonotonicTime now) {
  last_received_ = last_sent_ = now;
  state_ = State::kStarting;
  OutputFor()->Append(kProtocolHeader);
}

Output* ClientSession::OutputFor() {
  if (!std::exchange(output_reported_, true)) host_->OnOutput();
  return output_;
}

Output* ClientSession::TakeOutput() {
  Output* filled = output_;
  output_ = output_ == &outputs_[0] ? &outputs_[1] : &outputs_[0];
  output_reported_ = false;
  return filled;
}

size_t ClientSession::Receive(std::string_view bytes, base::MonotonicTime now) {
  ++receives_;
  last_received_ = now;
  size_t taken = 0;
  bytes_wanted_ = 0;
  while (state_ != State::kClosed) {
    const std::string_view rest = bytes.substr(taken);
    const FrameResult result = ParseFrame(rest, frame_max_);
    if (result.status == FrameStatus::kNeedMore) {
      bytes_wanted_ = std::max(bytes_wanted_, result.size);
      break;
    }
    if (result.status != FrameStatus::kFrame) {
      OnBadFrame(result.status, rest);
      break;
    }
    size_t behind_taken = 0;
    const Step step = OnFrame(result.frame, rest.substr(result.size), &behind_taken);
    if (step != Step::kDone) {
      // OnFrame() counts the needed bytes from the end of this frame.
      if (step == Step::kNeedMore) bytes_wanted_ += result.size;
      break;
    }
    taken += result.size + behind_taken;
  }
  return taken;
}

void ClientSession::OnBadFrame(FrameStatus status, std::string_view bytes) {
  if (state_ == State::kStarting && bytes.substr(0, 4) == "AMQP") {
    End(absl::FailedPreconditionError("the server does not support AMQP 0-9-1"));
  } else if (status == FrameStatus::kTooLarge) {
    Fault(ReplyCode::kFrameError, "a frame is larger than the negotiated maximum");
  } else {
    Fault(ReplyCode::kFrameError, status == FrameStatus::kBadEnd ? "a frame has no valid end marker"
                                                                 : "a frame has an unknown type");
  }
}

ClientSession::Step ClientSession::OnFrame(const FrameView& frame, std::string_view behind,
                                           size_t* taken) {
  switch (frame.type) {
    case FrameType::kMethod:
      return OnMethodFrame(frame, behind, taken);
    case FrameType::kHeader:
      return OnHeader(frame);
    case FrameType::kBody:
      return OnBody(frame);
    case FrameType::kHeartbeat:
      return Step::kDone;
  }
  return Step::kDone;
}

ClientSession::Step ClientSession::OnMethodFrame(const FrameView& frame, std::string_view behind,
                                                 size_t* taken) {
  const MethodId id = PeekMethodId(frame.payload);
  if (frame.channel != 0) {
    if (id == BasicDeliver::kId || id == BasicReturn::kId || id == BasicGetOk::kId) {
      return OnContentMethod(frame, behind, taken);
    }
    Channel* const channel = ChannelAt(frame.channel);
    if (id == BasicAck::kId && channel != nullptr) {
      WireReader reader(frame.payload.substr(4));
      BasicAck ack;
      ReadFields(reader, &ack);
      if (reader.AtEnd() && channel->OnConfirmed(ack.delivery_tag, ack.multiple, true)) {
        return Step::kDone;
      }
      return Fault(ReplyCode::kSyntaxError, "a confirm for a message that was never published");
    }
  }
  const absl::StatusOr<Method> method = DecodeMethod(frame.payload);
  if (!method.ok()) {
    const bool unknown = method.status().code() == absl::StatusCode::kUnimplemented;
    return Fault(unknown ? ReplyCode::kCommandInvalid : ReplyCode::kSyntaxError,
                 std::string(method.status().message()));
  }
  if (frame.channel == 0) return OnConnectionMethod(*method);
  return OnChannelMethod(frame.channel, *method);
}

ClientSession::Step ClientSession::OnChannelMethod(uint16_t number, const Method& method) {
  if (ChannelAt(number) == nullptr) {
    // The channel was closed by the client, or by both sides simultaneously.
    if (std::holds_alternative<ChannelClose>(method)) {
      AppendMethodFrame(OutputFor()->text(), number, ChannelCloseOk{});
    }
    return Step::kDone;
  }
  // Keep the channel alive, because OnMethod() may remove it.
  const std::shared_ptr<Channel> channel = channels_[number];
  if (!channel->OnMethod(method)) {
    return Fault(ReplyCode::kUnexpectedFrame,
                 absl::StrCat(std::string(NameOf(method)), ", which was not expected"));
  }
  return state_ == State::kClosed ? Step::kFailed : Step::kDone;
}

void ClientSession::Forget(uint16_t channel) {
  channels_[channel] = nullptr;
  channel_hint_ = std::min<size_t>(channel_hint_, channel);
  if (channel < assemblies_.size()) assemblies_[channel] = nullptr;
}

absl::StatusOr<std::shared_ptr<Channel>> ClientSession::OpenChannel(Channel::Done done) {
  if (state_ != State::kOpen) return absl::UnavailableError("the connection is not open");
  size_t number = channel_hint_;
  while (number < channels_.size() && channels_[number] != nullptr) ++number;
  channel_hint_ = number;
  if (number > channel_max_) {
    return absl::ResourceExhaustedError(
        absl::StrCat("all ", channel_max_, " channels of the connection are in use"));
  }
  if (number >= channels_.size()) channels_.resize(number + 1);
  auto channel = std::make_shared<Channel>(this, static_cast<uint16_t>(number));
  channels_[number] = channel;
  AppendMethodFrame(OutputFor()->text(), channel->number(), ChannelOpen{.out_of_band = {}});
  channel->OpenSent(std::move(done));
  return channel;
}

void ClientSession::Tick(base::MonotonicTime now) {
  if (heartbeat_seconds_ == 0 || state_ == State::kClosed) return;
  if (now - last_received_ > HeartbeatInterval() * 2) {
    End(absl::UnavailableError(
        absl::StrCat("received nothing from the server for ", 2 * heartbeat_seconds_, " seconds")));
    return;
  }
  if (now - last_sent_ >= HeartbeatInterval() / 2 && output_->empty()) {
    AppendHeartbeatFrame(OutputFor()->text());
  }
}

void ClientSession::TransportFailed(const absl::Status& why) {
  if (state_ == State::kClosing) {
    End(absl::CancelledError("closed by the client"));
  } else {
    End(why);
  }
}

void ClientSession::Close() {
  if (state_ == State::kClosing || state_ == State::kClosed) return;
  if (state_ != State::kOpen) {
    End(absl::CancelledError("closed by the client"));
    return;
  }
  const bool returns_messages = !IsRabbitMqBefore43(server_properties_);
  for (const auto& channel : channels_) {
    if (channel != nullptr && returns_messages) channel->ReturnMessages();
  }
  AppendMethodFrame(OutputFor()->text(), 0,
                    ConnectionClose{.reply_code = 200, .reply_text = "Goodbye"});
  state_ = State::kClosing;
}

void ClientSession::End(const absl::Status& why) {
  if (state_ == State::kClosed) return;
  state_ = State::kClosed;
  for (const auto& channel : std::exchange(channels_, {})) {
    if (channel != nullptr) channel->Fail(why);
  }
  assemblies_.clear();
  host_->OnClosed(why);
}

ClientSession::Step ClientSession::Fault(ReplyCode code, const std::string& text) {
  if (state_ == State::kOpen) {
    const std::string short_text = text.substr(0, 200);
    AppendMethodFrame(
        OutputFor()->text(), 0,
        ConnectionClose{.reply_code = static_cast<uint16_t>(code), .reply_text = short_text});
  }
  End(absl::InternalError(absl::StrCat("protocol error by the server: ", text)));
  return Step::kFailed;
}

}  // namespace warren::amqp::client
