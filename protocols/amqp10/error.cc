#include "protocols/amqp10/error.h"

#include <algorithm>
#include <array>

#include "base/text/percent_encoding.h"
#include "base/text/utf8.h"

namespace warren::broker::amqp10_protocol {
namespace {

using amqp::ReplyCode;

struct ConditionRow {
  Condition condition;
  std::string_view symbol;
  ReplyCode code;  // A refusal gets the first condition with its code.
};

constexpr auto kConditions = std::to_array<ConditionRow>({
    {Condition::kNotFound, "amqp:not-found", ReplyCode::kNotFound},
    {Condition::kUnauthorized, "amqp:unauthorized-access", ReplyCode::kAccessRefused},
    {Condition::kResourceLocked, "amqp:resource-locked", ReplyCode::kResourceLocked},
    {Condition::kPreconditionFailed, "amqp:precondition-failed", ReplyCode::kPreconditionFailed},
    {Condition::kResourceLimit, "amqp:resource-limit-exceeded", ReplyCode::kResourceError},
    {Condition::kNotAllowed, "amqp:not-allowed", ReplyCode::kNotAllowed},
    {Condition::kNotImplemented, "amqp:not-implemented", ReplyCode::kNotImplemented},
    {Condition::kFraming, "amqp:connection:framing-error", ReplyCode::kFrameError},
    {Condition::kDecode, "amqp:decode-error", ReplyCode::kSyntaxError},
    {Condition::kInvalidField, "amqp:invalid-field", ReplyCode::kCommandInvalid},
    {Condition::kInternal, "amqp:internal-error", ReplyCode::kInternalError},
    {Condition::kResourceDeleted, "amqp:resource-deleted", ReplyCode::kNotFound},
    {Condition::kIllegalState, "amqp:illegal-state", ReplyCode::kCommandInvalid},
    {Condition::kFrameSizeTooSmall, "amqp:frame-size-too-small", ReplyCode::kFrameError},
    {Condition::kWindowViolation, "amqp:session:window-violation", ReplyCode::kUnexpectedFrame},
    {Condition::kHandleInUse, "amqp:session:handle-in-use", ReplyCode::kChannelError},
    {Condition::kUnattachedHandle, "amqp:session:unattached-handle", ReplyCode::kChannelError},
    {Condition::kTransferLimit, "amqp:link:transfer-limit-exceeded", ReplyCode::kUnexpectedFrame},
    {Condition::kMessageSize, "amqp:link:message-size-exceeded", ReplyCode::kPreconditionFailed},
    {Condition::kRolledBack, "amqp:transaction:rollback", ReplyCode::kPreconditionFailed},
    {Condition::kUnknownTransaction, "amqp:transaction:unknown-id", ReplyCode::kPreconditionFailed},
});

const ConditionRow& RowOf(Condition condition) {
  return *std::ranges::find(kConditions, condition, &ConditionRow::condition);
}

}  // namespace

Error Error::Of(const amqp::ReplyError& refusal) {
  using Cause = amqp::ReplyError::Cause;
  const ReplyCode code = refusal.code == ReplyCode::kContentTooLarge ? ReplyCode::kResourceError
                         : refusal.cause == Cause::kOtherUsersId     ? ReplyCode::kAccessRefused
                                                                     : refusal.code;
  const auto* const row = std::ranges::find(kConditions, code, &ConditionRow::code);
  const size_t name_size = amqp::Refuse(refusal.code, "").text.size();
  return {.condition = row == kConditions.end() ? Condition::kInternal : row->condition,
          .text = refusal.text.substr(std::min(name_size, refusal.text.size())),
          .ends_session = refusal.cause == Cause::kNoPermission};
}

amqp::ReplyError Error::ForLog() const {
  constexpr size_t kTextBytesMax = 1024;
  return amqp::Refuse(RowOf(condition).code, std::string_view(text).substr(0, kTextBytesMax));
}

void Error::Write(Writer& writer, std::optional<absl::FunctionRef<void()>> info) const {
  amqp::ReplyError printable;
  printable.text = Printable(text);
  WriteComposite(writer, Code::kError, [&] {
    writer.Symbol(RowOf(condition).symbol);
    writer.String(amqp::ShortText(printable));
    if (!info) return;
    const Writer::Open map = writer.BeginMap();
    (*info)();
    writer.End(map);
  });
}

std::string Printable(std::string_view text) {
  if (base::IsUtf8(text)) return std::string(text);
  return base::EncodePercent(text, [](char c) { return c >= ' ' && c <= '~' && c != '%'; });
}

}  // namespace warren::broker::amqp10_protocol
