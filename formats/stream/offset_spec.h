// Where a consumer of a stream starts.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "amqp/table.h"
#include "formats/stream/types.h"

namespace warren::stream {

enum class NamedOffset : uint8_t {
  kFirst,  // The first chunk that retention has not deleted.
  kLast,   // The start of the last chunk; like kNext if the stream is empty.
  kNext,   // The next message that is written.
};

// An Offset before the first message means kFirst, and one after the last message means kNext. A
// Timestamp means the first chunk that is not older; kNext if there is none.
using OffsetSpec = std::variant<NamedOffset, Offset, Timestamp>;

// Interprets the argument x-stream-offset of basic.consume; `argument` is null if it is absent.
// An integer is always an offset, a timestamp is in seconds, and a text such as "1h" is a time
// before `now`. Returns nullopt for an invalid argument.
std::optional<OffsetSpec> OffsetSpecOf(const amqp::Value* argument, Timestamp now);

}  // namespace warren::stream
