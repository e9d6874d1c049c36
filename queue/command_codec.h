// Encoding of commands, which are the payloads of log entries.
//
// The format is specified in docs/formats/queue_command.md. Each command has exactly one encoding.
// There is no checksum, because the log entry has one.
//
// Encoding cannot fail. It requires values within the limits below; other values are a bug and stop
// the process. Code that creates commands from client requests must enforce these limits.
//
// Decoding accepts arbitrary bytes. It allocates memory for an announced count only if the input is
// long enough. Errors:
//   INVALID_ARGUMENT  damaged, truncated, followed by other bytes, beyond a limit, or not in
//                     canonical form;
//   UNIMPLEMENTED     of a later version or an unknown kind.
//
// Thread safety: stateless functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "queue/command.h"

namespace warren::queue {

// Increment it when a layout or a meaning changes.
inline constexpr uint8_t kCommandVersion = 1;

// The second byte of each command. Never reuse a number.
enum class CommandKind : uint8_t {
  kPublish = 1,
  kAttachSession = 2,
  kDetachSession = 3,
  kSuspectSession = 4,
  kTrustSession = 5,
  kAttachConsumer = 6,
  kCancelConsumer = 7,
  kGrantCredit = 8,
  kGet = 9,
  kSettle = 10,
  kConfirmDeadLetters = 11,
  kResendDeadLetters = 12,
  kConfigure = 13,
  kPurge = 14,
  kCancelDelayed = 15,
  kRemove = 16,
  kTouch = 17,
  kTick = 18,
  kUpgrade = 20,  // 19 belonged to a command that was never proposed.
  kCountLostEntries = 21,
};
inline constexpr uint8_t kCommandKindMax = 21;

// ---- Limits -------------------------------------------------------------------------------------
// In addition to kSlotsMax, kProducerIdBytesMax and kDeduplicationIdBytesMax.

// For keys, entries, session epochs and numbers, times and spans. The sum of a time and a span, or
// of a key and a count, stays below 2^64.
inline constexpr uint64_t kCommandOrdinalMax = UINT64_MAX / 2;
inline constexpr size_t kSettlementsMax = 65'536;          // Per Settle.
inline constexpr size_t kDeadLetterRangesMax = 65'536;     // Per list of ConfirmDeadLetters.
inline constexpr size_t kCancelledDelayedMax = 65'536;     // Per CancelDelayed.
inline constexpr size_t kHeldConsumersMax = 65'536;        // Per AttachSession.
inline constexpr size_t kHeldRangesMax = size_t{1} << 20;  // Per AttachSession, of all consumers.

// ---- Encoding and decoding ----------------------------------------------------------------------

// Appends the encoded command to `out`.
void EncodeCommand(const Command& command, std::string* out);
void EncodeCommand(const Command& command, base::BytesBuilder* out);

// Copies the ids of producers and messages.
absl::StatusOr<Command> DecodeCommand(std::string_view bytes);

// Decodes into `command`, which can be reused: after some calls no more memory is allocated. Ids
// share the memory of `bytes`. After an error, `command` is a Tick.
absl::Status DecodeCommandInto(const base::Bytes& bytes, Command& command);

}  // namespace warren::queue
