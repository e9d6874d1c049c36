#include "protocols/amqp091/content_assembler.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

#include "amqp/properties.h"

namespace warren::broker::amqp091 {

using amqp::Refuse;
using amqp::ReplyCode;

namespace {

// Shorter pieces of a body are copied, because a slice can keep a block of 256 KiB. Frames of the
// usual maximum size are longer.
constexpr size_t kSliceMin = 120 << 10;
// Larger properties are rare, and their memory is not kept for the next message.
constexpr size_t kPropertiesKept = 1024;

}  // namespace

void ContentAssembler::Begin(const amqp::BasicPublish& publish) {
  message_.exchange.assign(publish.exchange);
  message_.routing_key.assign(publish.routing_key);
  message_.mandatory = publish.mandatory;
  message_.immediate = publish.immediate;
  message_.body.Clear();
  small_ = base::BytesBuilder();
  state_ = State::kWantsHeader;
}

void ContentAssembler::Forget() {
  message_.body.Clear();
  if (message_.properties.capacity() > kPropertiesKept) message_.properties = std::string();
}

ContentAssembler::Result ContentAssembler::TakeHeader(std::string_view payload, const Limits& max) {
  if (state_ != State::kWantsHeader) return {.error = Unexpected()};
  const auto header = amqp::ContentHeader::Parse(payload);
  if (!header.ok()) {
    return {.error = Refuse(ReplyCode::kFrameError, std::string(header.status().message()))};
  }
  if (header->class_id != amqp::kBasicClass) {
    return {.error = Refuse(ReplyCode::kUnexpectedFrame,
                            absl::StrCat("expected content header for class 60, got one for class ",
                                         header->class_id, " instead"),
                            amqp::BasicPublish::kId)};
  }
  if (Refusal refusal = max.Check(header->body_size, header->properties)) {
    state_ = State::kIdle;
    refusal->method = amqp::BasicPublish::kId;
    return {.error = std::move(refusal)};
  }
  message_.properties.assign(header->properties);
  body_size_ = header->body_size;
  state_ = body_size_ == 0 ? State::kIdle : State::kWantsBody;
  return {.whole = body_size_ == 0, .error = {}};
}

ContentAssembler::Result ContentAssembler::TakeBody(std::string_view payload,
                                                    const base::Bytes& chunk) {
  if (state_ != State::kWantsBody) return {.error = Unexpected()};
  // CVE-2026-67235: the sum of the body frames is limited, not each frame.
  const uint64_t missing = body_size_ - message_.body.size() - small_.size();
  if (payload.size() > missing) {
    return {.error =
                Refuse(ReplyCode::kFrameError, "content body frame exceeds remaining content size",
                       amqp::BasicPublish::kId)};
  }
  TakePiece(payload, chunk);
  if (payload.size() < missing) return {};
  if (small_.size() > 0) message_.body.Append(small_.Freeze());
  state_ = State::kIdle;
  return {.whole = true, .error = {}};
}

// A body in one frame shares the memory of the read; later code decides whether to copy it. A body
// in many frames may be incomplete for long, and must not keep much more memory than its size.
void ContentAssembler::TakePiece(std::string_view payload, const base::Bytes& chunk) {
  const bool is_all = payload.size() == body_size_;
  if (!is_all && payload.size() < std::max(kSliceMin, chunk.size() / 4)) {
    return small_.Append(payload);
  }
  if (small_.size() > 0) message_.body.Append(small_.Freeze());
  const auto offset = static_cast<size_t>(payload.data() - chunk.data());
  message_.body.Append(chunk.Slice(offset, payload.size()));
}

amqp::ReplyError ContentAssembler::Unexpected() const {
  switch (state_) {
    case State::kIdle:
      return Refuse(ReplyCode::kUnexpectedFrame,
                    "expected method frame, got non method frame instead");
    case State::kWantsHeader:
      return Refuse(ReplyCode::kUnexpectedFrame,
                    "expected content header for class 60, got non content header frame instead",
                    amqp::BasicPublish::kId);
    case State::kWantsBody:
      return Refuse(ReplyCode::kUnexpectedFrame,
                    "expected content body, got non content body frame instead",
                    amqp::BasicPublish::kId);
  }
  return {};
}

}  // namespace warren::broker::amqp091
