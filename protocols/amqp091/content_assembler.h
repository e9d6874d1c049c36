#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "amqp/reply.h"
#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "broker/publishing/message_headers.h"

namespace warren::broker::amqp091 {

// A complete received message. Names and properties are copied, because they may come from
// different reads. Large pieces of the body share the memory of the reads.
struct IncomingMessage {
  std::string exchange;
  std::string routing_key;
  bool mandatory = false;
  bool immediate = false;
  std::string properties;
  base::BytesChain body;
};

// Assembles a message from its method, header and body frames. Returns errors for frames in the
// wrong order and for more data than announced. Does not allocate memory for announced data.
//
// Small strings of the message keep their memory for the next one. Thread safety: a plain value.
class ContentAssembler {
 public:
  enum class State : uint8_t { kIdle, kWantsHeader, kWantsBody };
  State state() const { return state_; }

  void Begin(const amqp::BasicPublish& publish);
  // An error, or whether the message is complete.
  struct Result {
    bool whole = false;
    std::optional<amqp::ReplyError> error;
  };
  using Limits = MessageLimits;
  Result TakeHeader(std::string_view payload, const Limits& max);
  // `payload` is part of `chunk`.
  Result TakeBody(std::string_view payload, const base::Bytes& chunk);

  // Returns the error for an unexpected frame.
  amqp::ReplyError Unexpected() const;

  uint64_t body_size() const { return body_size_; }
  IncomingMessage& message() { return message_; }  // Complete until Forget().
  // Call when the message was processed. Frees its memory, except small strings.
  void Forget();

 private:
  void TakePiece(std::string_view payload, const base::Bytes& chunk);

  State state_ = State::kIdle;
  IncomingMessage message_;
  base::BytesBuilder small_;  // Copied pieces, which follow those in `message_`.
  uint64_t body_size_ = 0;
};

}  // namespace warren::broker::amqp091
