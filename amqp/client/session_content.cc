// Assembles messages: in place if all frames are in the read buffer, otherwise in separate memory.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/assembly.h"
#include "amqp/client/session.h"

namespace warren::amqp::client {
namespace {

// Messages up to this size are passed to callbacks in the read buffer, once they have arrived
// completely.
constexpr uint64_t kInPlaceBytesMax = 32 * 1024;
// Maximum memory that is reserved before any part of a body has arrived.
constexpr size_t kReserveBytesMax = 1u << 20;

}  // namespace

ClientSession::Step ClientSession::OnContentMethod(const FrameView& frame, std::string_view behind,
                                                   size_t* taken) {
  if (AssemblyAt(frame.channel) != nullptr) {
    return Fault(ReplyCode::kUnexpectedFrame, "a message begins before the last one is complete");
  }
  if (ChannelAt(frame.channel) == nullptr) return BeginAssembly(frame);
  const FrameResult header = ParseFrame(behind, frame_max_);
  if (header.status == FrameStatus::kNeedMore) {
    bytes_wanted_ = header.size;
    return Step::kNeedMore;
  }
  if (header.status != FrameStatus::kFrame || header.frame.type != FrameType::kHeader ||
      header.frame.channel != frame.channel) {
    return BeginAssembly(frame);  // Frames of other channels are in between.
  }
  const absl::StatusOr<ContentHeader> content = ContentHeader::Parse(header.frame.payload);
  if (!content.ok() || content->body_size > kInPlaceBytesMax) return BeginAssembly(frame);
  return OnContentInPlace(frame, header, *content, behind, taken);
}

ClientSession::Step ClientSession::OnContentInPlace(const FrameView& frame,
                                                    const FrameResult& header,
                                                    const ContentHeader& content,
                                                    std::string_view behind, size_t* taken) {
  std::string_view body;
  size_t size = header.size;
  if (content.body_size > 0) {
    const FrameResult next = ParseFrame(behind.substr(size), frame_max_);
    if (next.status == FrameStatus::kNeedMore) {
      bytes_wanted_ = size + next.size;
      return Step::kNeedMore;
    }
    body = next.frame.payload;
    if (next.status != FrameStatus::kFrame || next.frame.type != FrameType::kBody ||
        next.frame.channel != frame.channel || body.size() != content.body_size) {
      return BeginAssembly(frame);
    }
    size += next.size;
  }
  *taken = size;
  return OnMessage(frame.channel, frame.payload, content.properties, body, {});
}

ClientSession::Step ClientSession::BeginAssembly(const FrameView& frame) {
  if (frame.channel >= channels_.size()) {
    return Fault(ReplyCode::kChannelError, "a message on a channel that was never opened");
  }
  if (assemblies_.size() <= frame.channel) assemblies_.resize(size_t{frame.channel} + 1);
  assemblies_[frame.channel] = std::make_unique<Assembly>();
  assemblies_[frame.channel]->method = std::string(frame.payload);
  return Step::kDone;
}

ClientSession::Step ClientSession::OnHeader(const FrameView& frame) {
  Assembly* const assembly = AssemblyAt(frame.channel);
  if (assembly == nullptr || assembly->has_header) {
    return Fault(ReplyCode::kUnexpectedFrame, "a content header without a message");
  }
  const absl::StatusOr<ContentHeader> content = ContentHeader::Parse(frame.payload);
  if (!content.ok()) {
    return Fault(ReplyCode::kSyntaxError, std::string(content.status().message()));
  }
  if (content->body_size > options_.received_message_bytes_max) {
    return Fault(ReplyCode::kContentTooLarge,
                 absl::StrCat("a message of ", content->body_size, " bytes"));
  }
  assembly->has_header = true;
  assembly->properties = std::string(content->properties);
  assembly->body_size = content->body_size;
  assembly->body.Reserve(std::min<size_t>(content->body_size, kReserveBytesMax));
  return assembly->body_size == 0 ? OnAssembled(frame.channel) : Step::kDone;
}

ClientSession::Step ClientSession::OnBody(const FrameView& frame) {
  Assembly* const assembly = AssemblyAt(frame.channel);
  if (assembly == nullptr || !assembly->has_header) {
    return Fault(ReplyCode::kUnexpectedFrame, "a body without a content header");
  }
  if (frame.payload.size() > assembly->body_size - assembly->body.size()) {
    return Fault(ReplyCode::kUnexpectedFrame, "a body is longer than announced in its header");
  }
  assembly->body.Append(frame.payload);
  return assembly->body.size() == assembly->body_size ? OnAssembled(frame.channel) : Step::kDone;
}

ClientSession::Step ClientSession::OnAssembled(uint16_t number) {
  const std::unique_ptr<Assembly> assembly = std::move(assemblies_[number]);
  // The channel was closed, so the message is dropped.
  if (ChannelAt(number) == nullptr) return Step::kDone;
  const base::Bytes body = assembly->body.Freeze();
  return OnMessage(number, assembly->method, assembly->properties, body.view(), body);
}

ClientSession::Step ClientSession::OnMessage(uint16_t number, std::string_view method,
                                             std::string_view properties, std::string_view body,
                                             const base::Bytes& whole) {
  Channel* const channel = channels_[number].get();  // Callbacks cannot remove it.
  const MethodId id = PeekMethodId(method);
  WireReader reader(method.substr(4));
  if (id == BasicDeliver::kId) {
    BasicDeliver deliver;
    ReadFields(reader, &deliver);
    if (!reader.AtEnd()) return Fault(ReplyCode::kSyntaxError, "basic.deliver is malformed");
    channel->OnDeliver(deliver, properties, body, whole);
  } else if (id == BasicReturn::kId) {
    BasicReturn returned;
    ReadFields(reader, &returned);
    if (!reader.AtEnd()) return Fault(ReplyCode::kSyntaxError, "basic.return is malformed");
    channel->OnReturned(returned, properties, body);
  } else {
    BasicGetOk got;
    ReadFields(reader, &got);
    if (!reader.AtEnd()) return Fault(ReplyCode::kSyntaxError, "basic.get-ok is malformed");
    if (!channel->OnGetResult(got, properties, body, whole)) {
      return Fault(ReplyCode::kUnexpectedFrame, "unexpected basic.get-ok");
    }
  }
  return state_ == State::kClosed ? Step::kFailed : Step::kDone;
}

}  // namespace warren::amqp::client
