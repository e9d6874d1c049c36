#include "formats/stream/offset_spec.h"

#include <algorithm>
#include <string>

#include "formats/stream/max_age.h"

namespace warren::stream {

std::optional<OffsetSpec> OffsetSpecOf(const amqp::Value* argument, Timestamp now) {
  if (argument == nullptr) return NamedOffset::kNext;
  if (const std::optional<int64_t> number = argument->AsInteger()) {
    return Offset(static_cast<uint64_t>(std::max<int64_t>(*number, 0)));
  }
  if (const auto* stamp = std::get_if<amqp::Timestamp>(&argument->data)) {
    const uint64_t seconds = std::min<uint64_t>(stamp->seconds, INT64_MAX / 1000);
    return Timestamp{static_cast<int64_t>(seconds) * 1000};
  }
  const std::string* text = argument->AsString();
  if (text == nullptr) return std::nullopt;
  if (*text == "first") return NamedOffset::kFirst;
  if (*text == "last") return NamedOffset::kLast;
  if (*text == "next") return NamedOffset::kNext;
  const std::optional<std::chrono::milliseconds> age = ParseMaxAge(*text);
  if (!age) return std::nullopt;
  return Timestamp{now.ms - age->count()};
}

}  // namespace warren::stream
