// Error: why a message, a link, a session or a connection is refused.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"

#include "amqp/reply.h"
#include "protocols/amqp10/frames.h"

namespace warren::broker::amqp10_protocol {

enum class Condition : uint8_t {
  kNotFound,
  kUnauthorized,
  kResourceLocked,
  kPreconditionFailed,
  kResourceLimit,
  kNotAllowed,
  kNotImplemented,
  kFraming,
  kDecode,
  kInvalidField,
  kInternal,
  kResourceDeleted,
  kIllegalState,
  kFrameSizeTooSmall,
  kWindowViolation,
  kHandleInUse,
  kUnattachedHandle,
  kTransferLimit,
  kMessageSize,
  kUnknownTransaction,
  kRolledBack,
};

struct Error {
  static Error Of(const amqp::ReplyError& refusal);
  amqp::ReplyError ForLog() const;

  // Shortens the text, so that the error fits into any frame. `info` writes the entries of a map.
  void Write(Writer& writer, std::optional<absl::FunctionRef<void()>> info = std::nullopt) const;

  Condition condition = Condition::kInternal;
  std::string text;
  bool ends_session =
      false;  // Also if it concerns only a link. RabbitMQ does that for permissions.
};

// Returns UTF-8 text: `text` itself, or else its percent-encoding.
std::string Printable(std::string_view text);

}  // namespace warren::broker::amqp10_protocol
