// Exit codes: the same as RabbitMQ's, which are based on sysexits.h.
#pragma once

#include "absl/status/status.h"

namespace warren::cli {

inline constexpr int kUsage = 64;      // Invalid command line.
inline constexpr int kDataError = 65;  // Invalid value, unknown object, or failed login.
inline constexpr int kNoUser = 67;     // Unknown user.
// The node cannot be reached, or cannot execute the command now.
inline constexpr int kUnavailable = 69;
inline constexpr int kSoftware = 70;  // The object already exists, and unexpected errors.
inline constexpr int kTimeout = 75;

// The payload type under which the absl::Status of an error contains an admin::v1::Absent.
inline constexpr char kAbsentPayload[] = "warren.admin.v1.Absent";

int ExitCodeOf(const absl::Status& status);

}  // namespace warren::cli
