#include "amqp/reply.h"

#include <array>
#include <utility>

#include "amqp/wire.h"

namespace warren::amqp {
namespace {

struct Row {
  ReplyCode code;
  std::string_view name;
  ReplyScope scope;
};
constexpr auto kSoft = ReplyScope::kChannel;
constexpr auto kHard = ReplyScope::kConnection;
constexpr std::array<Row, 19> kRows = {{
    {ReplyCode::kSuccess, "REPLY_SUCCESS", kHard},
    {ReplyCode::kContentTooLarge, "CONTENT_TOO_LARGE", kSoft},
    {ReplyCode::kNoRoute, "NO_ROUTE", kSoft},
    {ReplyCode::kNoConsumers, "NO_CONSUMERS", kSoft},
    {ReplyCode::kConnectionForced, "CONNECTION_FORCED", kHard},
    {ReplyCode::kInvalidPath, "INVALID_PATH", kHard},
    {ReplyCode::kAccessRefused, "ACCESS_REFUSED", kSoft},
    {ReplyCode::kNotFound, "NOT_FOUND", kSoft},
    {ReplyCode::kResourceLocked, "RESOURCE_LOCKED", kSoft},
    {ReplyCode::kPreconditionFailed, "PRECONDITION_FAILED", kSoft},
    {ReplyCode::kFrameError, "FRAME_ERROR", kHard},
    {ReplyCode::kSyntaxError, "SYNTAX_ERROR", kHard},
    {ReplyCode::kCommandInvalid, "COMMAND_INVALID", kHard},
    {ReplyCode::kChannelError, "CHANNEL_ERROR", kHard},
    {ReplyCode::kUnexpectedFrame, "UNEXPECTED_FRAME", kHard},
    {ReplyCode::kResourceError, "RESOURCE_ERROR", kHard},
    {ReplyCode::kNotAllowed, "NOT_ALLOWED", kHard},
    {ReplyCode::kNotImplemented, "NOT_IMPLEMENTED", kHard},
    {ReplyCode::kInternalError, "INTERNAL_ERROR", kHard},
}};

const Row& RowOf(ReplyCode code) {
  for (const Row& row : kRows) {
    if (row.code == code) return row;
  }
  return kRows.back();
}

}  // namespace

ReplyScope ScopeOf(ReplyCode code) { return RowOf(code).scope; }
std::string_view NameOf(ReplyCode code) { return RowOf(code).name; }

ReplyError Refuse(ReplyCode code, std::string_view text, MethodId method) {
  std::string whole(NameOf(code));
  whole += " - ";
  whole += text;
  return {.code = code, .text = std::move(whole), .method = method, .scope = ScopeOf(code)};
}

ReplyError WithUnknownOutcome(ReplyError error) {
  if (std::exchange(error.is_outcome_unknown, true)) return error;
  constexpr std::string_view kAfterName = " - ";
  const size_t at = error.text.find(kAfterName);
  error.text.insert(at == std::string::npos ? 0 : at + kAfterName.size(),
                    "the outcome is unknown: ");
  return error;
}

std::string_view ShortText(const ReplyError& error) {
  const std::string_view text = error.text;
  if (text.size() <= kShortStringMax) return text;
  const auto continues = [text](size_t at) {
    return (static_cast<uint8_t>(text[at]) & 0xC0) == 0x80;
  };
  size_t end = kShortStringMax;
  while (end > 0 && continues(end)) --end;
  return text.substr(0, end);
}

}  // namespace warren::amqp
