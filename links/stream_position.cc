#include "links/stream_position.h"

#include <algorithm>
#include <variant>

#include "formats/stream/offset_spec.h"

namespace warren::links {

void StreamPosition::Begin(const std::string& stream, const amqp::Value* offset) {
  if (!unsettled_.empty()) next_ = unsettled_.begin()->second;
  unsettled_.clear();
  const amqp::Value start = offset == nullptr ? amqp::Value("next") : *offset;
  if (stream == stream_ && start == start_) return;
  *this = {};
  stream_ = stream;
  start_ = start;
}

bool StreamPosition::DependsOnTime() const {
  return start_.AsString() != nullptr && start_ != amqp::Value("first");
}

std::optional<amqp::Value> StreamPosition::FindResumption() const {
  constexpr absl::Duration kClockDifferenceMax = absl::Seconds(5);
  if (next_) return amqp::Value(*next_);
  if (since_) {
    const int64_t seconds = absl::ToUnixSeconds(*since_ - kClockDifferenceMax);
    return amqp::Value(amqp::Timestamp{static_cast<uint64_t>(std::max<int64_t>(seconds, 0))});
  }
  if (may_be_new_ && start_.AsInteger()) return amqp::Value("first");
  return std::nullopt;
}

std::optional<amqp::Value> StreamPosition::OnConsume(absl::Time now) {
  if (std::optional<amqp::Value> resumption = FindResumption()) return resumption;
  const auto spec = stream::OffsetSpecOf(&start_, {absl::ToUnixMillis(now)});
  if (!spec || !DependsOnTime()) return std::nullopt;
  const auto* const age = std::get_if<stream::Timestamp>(&*spec);
  since_ = age == nullptr ? now : absl::FromUnixMillis(age->ms);
  return std::nullopt;
}

void StreamPosition::OnDelivered(uint64_t tag, int64_t offset) {
  unsettled_.emplace_hint(unsettled_.end(), tag, offset);
  next_ = offset + 1;
  handed_over_.reset();
}

// Other addresses may lead to the same stream. If they do not, Warren begins at its end at the
// latest, so an offset skips no more than a start at the end.
void StreamPosition::OnOtherLogin(bool has_same_server) {
  if (!unsettled_.empty()) next_ = unsettled_.begin()->second;
  unsettled_.clear();
  if (!has_same_server && !DependsOnTime()) {
    handed_over_.reset();
  } else if (next_ || !handed_over_) {
    handed_over_ = FindResumption();
  }
  if (!has_same_server) next_.reset();
}

void StreamPosition::ForgetOffsets() {
  may_be_new_ = may_be_new_ || next_.has_value();
  next_.reset();
  unsettled_.clear();
  handed_over_.reset();
}

}  // namespace warren::links
