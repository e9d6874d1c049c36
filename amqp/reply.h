// Reply codes, and whether they close the channel or the connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "amqp/types.h"

namespace warren::amqp {

enum class ReplyCode : uint16_t {
  kSuccess = 200,
  kContentTooLarge = 311,
  kNoRoute = 312,
  kNoConsumers = 313,
  kConnectionForced = 320,
  kInvalidPath = 402,
  kAccessRefused = 403,
  kNotFound = 404,
  kResourceLocked = 405,
  kPreconditionFailed = 406,
  kFrameError = 501,
  kSyntaxError = 502,
  kCommandInvalid = 503,
  kChannelError = 504,
  kUnexpectedFrame = 505,
  kResourceError = 506,
  kNotAllowed = 530,
  kNotImplemented = 540,
  kInternalError = 541,
};

enum class ReplyScope : uint8_t {
  kChannel,     // Soft error: closes the channel.
  kConnection,  // Hard error: closes the connection.
};

ReplyScope ScopeOf(ReplyCode code);
std::string_view NameOf(ReplyCode code);  // For example "PRECONDITION_FAILED".

// An error that closes a channel or connection. Make decisions based on its code, not its text.
struct ReplyError {
  ReplyCode code = ReplyCode::kInternalError;
  std::string text;  // For example "NOT_FOUND - no queue 'q' in vhost '/'". See ShortText().
  MethodId method;   // The method that caused the error; {0, 0} for none.
  ReplyScope scope = ReplyScope::kConnection;
  bool is_outcome_unknown = false;  // The request was not refused; see WithUnknownOutcome().
  // For protocols that distinguish more cases than the codes do.
  enum class Cause : uint8_t { kOther, kNoPermission, kOtherUsersId, kConnectionLimit };
  Cause cause = Cause::kOther;
  friend bool operator==(const ReplyError&, const ReplyError&) = default;
};

// Returns an error with the code's name before `text` and the scope of the code.
ReplyError Refuse(ReplyCode code, std::string_view text, MethodId method = {});

// Returns the error for a change that may have taken effect, or may still do so. The text says so
// at its beginning, which ShortText() never removes.
ReplyError WithUnknownOutcome(ReplyError error);

// Returns the part of the text that fits into channel.close and connection.close. Does not end
// within a UTF-8 character: some clients could not decode the text, and would not report the error.
std::string_view ShortText(const ReplyError& error);

}  // namespace warren::amqp
