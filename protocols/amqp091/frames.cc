// Connection: decodes frames and passes them on.
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/frame.h"
#include "protocols/amqp091/channel.h"
#include "protocols/amqp091/connection.h"
#include "protocols/refused_messages.h"

namespace warren::broker::amqp091 {
namespace {

using amqp::FrameStatus;
using amqp::FrameType;
using amqp::ReplyCode;

// During an alarm, larger methods are treated like publishes. The broker stores the arguments of
// queues, bindings and consumers, so a client could use up memory with them. Consumers that drain
// queues do not need such methods.
constexpr size_t kLargeMethodBytes = 4096;

// Returns whether the frame causes no further output, or closes the connection.
bool NeedsNoAnswer(const amqp::FrameView& frame) {
  if (frame.type != FrameType::kMethod) return true;
  const amqp::MethodId id = amqp::PeekMethodId(frame.payload);
  return id == amqp::BasicAck::kId || id == amqp::BasicNack::kId || id == amqp::BasicReject::kId ||
         id == amqp::ChannelCloseOk::kId || id == amqp::ConnectionClose::kId ||
         id == amqp::ConnectionCloseOk::kId;
}

bool IsConnectionClose(const amqp::FrameView& frame) {
  return frame.channel == 0 && frame.type == FrameType::kMethod &&
         amqp::PeekMethodId(frame.payload) == amqp::ConnectionClose::kId;
}

}  // namespace

Connection::Taken Connection::OnBytes(const base::Bytes& bytes) {
  if (!HasTurnFor(bytes.size())) return {.consumed = 0, .wanted = 0};
  const Taken taken = state_ == State::kHeader ? OnProtocolHeader(bytes) : OnFrames(bytes);
  NoteInput(taken.consumed, bytes.size() - taken.consumed + taken.wanted);
  return taken;
}

Connection::Taken Connection::OnFrames(const base::Bytes& bytes) {
  if (is_over_soon_) return {.consumed = bytes.size(), .wanted = 1};
  size_t at = 0;
  while (WantsToRead()) {
    const amqp::FrameResult result = amqp::ParseFrame(bytes.view().substr(at), FrameLimit());
    switch (result.status) {
      case FrameStatus::kNeedMore:
        return {.consumed = at, .wanted = result.size - (bytes.size() - at)};
      case FrameStatus::kFrame:
        if (!OnFrame(result.frame, bytes.view().substr(at, result.size), bytes)) {
          is_stuck_ = true;  // The same frame will be processed again.
          return {.consumed = at, .wanted = 0};
        }
        at += result.size;
        SpendFrame();
        continue;
      case FrameStatus::kTooLarge:
        Fail(amqp::Refuse(
            ReplyCode::kFrameError,
            absl::StrCat("frame of ", result.size, " bytes exceeds ",
                         state_ == State::kStart ? "initial_frame_max" : "the negotiated frame_max",
                         " = ", frame_max_)));
        break;
      case FrameStatus::kBadType:
        Fail(amqp::Refuse(ReplyCode::kFrameError, "unknown frame type"));
        break;
      case FrameStatus::kBadEnd:
        Fail(amqp::Refuse(ReplyCode::kFrameError, "a frame has no valid end marker"));
        break;
    }
    OverSoon();  // The position of the next frame is unknown.
    return {.consumed = bytes.size(), .wanted = 1};
  }
  if (state_ == State::kOver) return {.consumed = bytes.size(), .wanted = 1};
  return {.consumed = at, .wanted = 0};
}

// ---- Frames -------------------------------------------------------------------------------------

bool Connection::OnFrame(const amqp::FrameView& frame, std::string_view whole,
                         const base::Bytes& chunk) {
  if (frame.type == FrameType::kHeartbeat) {
    if (frame.channel != 0) {
      Fail(amqp::Refuse(ReplyCode::kUnexpectedFrame, "heartbeat on a channel that is not 0"));
    }
    return true;
  }
  const bool ends = state_ == State::kLeaving || state_ == State::kClosing;
  if (!ends && OutputIsFull() && !NeedsNoAnswer(frame)) return false;
  if (IsConnectionClose(frame) && MustWaitToClose()) return false;
  if (frame.channel != 0) return OnChannelFrame(frame, whole, chunk);
  if (frame.type == FrameType::kMethod) {
    OnMethodFrame(frame);
  } else {
    Fail(amqp::Refuse(ReplyCode::kUnexpectedFrame, "content on channel 0"));
  }
  return true;
}

// Methods that the client has sent before its close are executed first, even if a channel must
// wait.
bool Connection::MustWaitToClose() {
  if (state_ != State::kOpen || closes_anyway_) return false;
  for (const auto& [number, each] : channels()) {
    auto& channel = static_cast<Channel&>(*each);
    if (!channel.IsBusy() && channel.backlog().empty() && !channel.publisher().has_waiting())
      continue;
    if (!has_close_timer()) StartCloseTimer();
    return true;
  }
  return false;
}

std::optional<amqp::Method> Connection::Decode(const amqp::FrameView& frame) {
  absl::StatusOr<amqp::Method> method = amqp::DecodeMethod(frame.payload);
  if (method.ok() && amqp::HasValidNames(*method)) return *std::move(method);
  if (method.ok()) {
    Fail(amqp::Refuse(ReplyCode::kFrameError, "Malformed UTF-8 in shortstr", amqp::IdOf(*method)));
    return std::nullopt;
  }
  const bool unknown = method.status().code() == absl::StatusCode::kUnimplemented;
  Fail(amqp::Refuse(unknown ? ReplyCode::kCommandInvalid : ReplyCode::kSyntaxError,
                    std::string(method.status().message()), amqp::PeekMethodId(frame.payload)));
  return std::nullopt;
}

void Connection::OnMethodFrame(const amqp::FrameView& frame) {
  const std::optional<amqp::Method> method = Decode(frame);
  if (!method) return;
  if (state_ >= State::kOpen) {
    OnConnectionMethod(*method);
  } else {
    OnHandshakeMethod(*method);
  }
}

// ---- Frames of channels -------------------------------------------------------------------------

bool Connection::OnChannelFrame(const amqp::FrameView& frame, std::string_view whole,
                                const base::Bytes& chunk) {
  if (state_ > State::kOpen) {
    if (IsPublish(frame)) RecordRefused(*this, 1, "its connection was closing");
    return true;
  }
  if (state_ != State::kOpen) {
    // CVE-2016-4432 (Qpid): no method is executed before the login.
    Fail(amqp::Refuse(ReplyCode::kChannelError, "frame on a channel before connection.open"));
    return true;
  }
  Channel* channel = FindChannel(frame.channel);
  if (channel != nullptr && (channel->IsBusy() || !channel->backlog().empty())) {
    return channel->backlog().Keep(whole, chunk, quota());
  }
  if (frame.type == FrameType::kMethod) {
    OnChannelMethod(frame, channel);
  } else {
    OnContentFrame(channel, frame, chunk);
    // The end of the socket would drop a message that waits for its turn, and the frames behind it.
    if (platform().router->turns().routing.MustWait(vhost()) &&
        (channel = FindChannel(frame.channel)))
      is_stuck_ = channel->publisher().state() == Publisher::State::kAwaitsAccess;
  }
  return true;
}

// The channel can continue. It may be closed and opened again by these frames, so they are moved
// out of it first.
void Connection::DrainBacklog(uint16_t number) {
  Channel* channel = FindChannel(number);
  if (channel == nullptr || channel->IsBusy()) return;
  PendingFrames frames = std::exchange(channel->backlog(), {});
  if (channel->IsClosed()) RemoveClosedChannels();
  bool is_spent = false;
  for (; !frames.empty() && state_ == State::kOpen; is_spent = SpendFrame()) {
    channel = FindChannel(number);
    if (channel != nullptr && is_spent && !channel->IsBusy()) {
      channel->backlog() = std::move(frames);
      return AwaitQuota({.time = absl::Milliseconds(1)}, [this, number] { FlushLater(number); });
    }
    // If the output is full, the channel continues after it was written: see OnWritten().
    if (channel != nullptr && (channel->IsBusy() || OutputIsFull())) {
      channel->backlog() = std::move(frames);
      return;
    }
    const base::Bytes whole = frames.front();
    frames.PopFront();
    const amqp::FrameView frame = amqp::ParseFrame(whole.view(), 0).frame;
    if (frame.type == FrameType::kMethod) {
      OnChannelMethod(frame, channel);
    } else {
      OnContentFrame(channel, frame, whole);
    }
  }
  RecordRefused(*this, frames.Discard(), "its connection was closing");
  Resume();  // The next frame may have waited for these.
}

void Connection::OnContentFrame(Channel* channel, const amqp::FrameView& frame,
                                const base::Bytes& chunk) {
  if (channel == nullptr) {
    return Fail(amqp::Refuse(ReplyCode::kChannelError, "expected 'channel.open'"));
  }
  if (channel->IsClosing()) return;
  if (frame.type == FrameType::kHeader) {
    channel->OnHeader(frame.payload);
  } else {
    channel->OnBody(frame.payload, chunk);
  }
}

void Connection::OnChannelMethod(const amqp::FrameView& frame, Channel* channel) {
  if (channel != nullptr && channel->IsClosing()) {
    // All other frames are ignored. Both sides may have closed the channel at the same time.
    const amqp::MethodId id = amqp::PeekMethodId(frame.payload);
    if (id == amqp::BasicPublish::kId) RecordRefused(*this, 1, "its channel was closing");
    if (id != amqp::ChannelClose::kId && id != amqp::ChannelCloseOk::kId) return;
  }
  const std::optional<amqp::Method> method = Decode(frame);
  if (!method) return;
  const amqp::MethodId id = amqp::IdOf(*method);
  if (channel == nullptr) {
    if (id == amqp::ChannelOpen::kId) {
      std::erase(crossed_closes_, frame.channel);
      OpenChannel(frame.channel);
    } else if (id != amqp::ChannelCloseOk::kId || std::erase(crossed_closes_, frame.channel) == 0) {
      Fail(amqp::Refuse(ReplyCode::kChannelError, "expected 'channel.open'", id));
    }
    return;
  }
  if (frame.payload.size() > kLargeMethodBytes) NotePublisher();
  if (channel->WantsContent() && !channel->IsClosing()) return Fail(channel->Unexpected());
  if (id.class_id == amqp::ConnectionClose::kId.class_id) {
    return Fail(amqp::Refuse(ReplyCode::kCommandInvalid, "unimplemented method", id));
  }
  channel->OnMethod(*method);
  if (!channel->IsClosed()) return;
  closed_channels_.push_back(frame.channel);
  RemoveClosedChannels();
}

}  // namespace warren::broker::amqp091
