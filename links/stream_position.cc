#include "links/stream_position.h"

#include "absl/strings/str_cat.h"

namespace warren::links {

void StreamPosition::Begin(const std::string& stream, const amqp::Value* offset) {
  if (!unsettled_.empty()) next_ = unsettled_.begin()->second;
  unsettled_.clear();
  const std::string definition =
      absl::StrCat(stream, "\n", offset == nullptr ? "" : offset->ToText());
  if (definition == definition_) return;
  *this = {};
  definition_ = definition;
  begins_at_end_ =
      offset == nullptr || *offset == amqp::Value("next") || *offset == amqp::Value("last");
}

std::optional<amqp::Value> StreamPosition::OnConsume(absl::Time now) {
  constexpr absl::Duration kClockDifferenceMax = absl::Seconds(5);
  if (next_) return amqp::Value(*next_);
  if (since_) {
    const int64_t seconds = absl::ToUnixSeconds(*since_ - kClockDifferenceMax);
    return amqp::Value(amqp::Timestamp{static_cast<uint64_t>(seconds)});
  }
  if (begins_at_end_) since_ = now;
  return std::nullopt;
}

void StreamPosition::OnDelivered(uint64_t tag, int64_t offset) {
  unsettled_.emplace_hint(unsettled_.end(), tag, offset);
  next_ = offset + 1;
}

void StreamPosition::ForgetOffsets() {
  next_.reset();
  unsettled_.clear();
}

}  // namespace warren::links
