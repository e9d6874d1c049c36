// SimpleCall: a call of a GroupClient, and its answer. Format: docs/formats/simple_machine.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/bytes.h"

namespace warren::replication {

struct SimpleCall {
  // The first four become log entries, with the same bytes. Numbers are never reused.
  enum class Type : uint8_t {
    kRegister = 1,   // `subject` is the client's random id. The answer is a registration.
    kCommand = 2,    // `subject` is the registration.
    kEstablish = 3,  // `subject` is the kind that the caller expects.
    kDelete = 4,
    kQuery = 5,
    kAddMember = 6,  // `subject` is the node.
    kRemoveMember = 7,
  };
  Type type = Type::kQuery;
  uint64_t subject = 0;
  uint64_t number = 0;         // Counts the commands of a client.
  uint64_t first_pending = 0;  // The client no longer waits for commands below this number.
  std::string_view body = {};  // The command or query. Borrowed.
};

base::Bytes EncodeSimpleCall(const SimpleCall& call);
// Accepts any bytes. The body refers to `bytes`.
std::optional<SimpleCall> DecodeSimpleCall(std::string_view bytes);

// An answer has its own status, because some codes of a Reply make the sender repeat its request.
base::Bytes EncodeSimpleAnswer(const absl::StatusOr<std::string>& answer);
absl::StatusOr<std::string> DecodeSimpleAnswer(std::string_view bytes);

}  // namespace warren::replication
