#include "bench/load/options/options.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

#include "base/status_macros.h"

namespace warren::load {

std::vector<std::string> Options::Queues() const {
  if (queue_pattern.empty()) return {queue.empty() ? absl::StrCat("perf.", id) : queue};
  const size_t at = queue_pattern.find("%d");
  std::vector<std::string> names;
  for (uint32_t i = queue_from; i <= queue_to; ++i) {
    names.push_back(absl::StrCat(queue_pattern.substr(0, at), i, queue_pattern.substr(at + 2)));
  }
  return names;
}

std::string Options::RoutingKeyOf(const std::string& queue_name) const {
  // The default exchange routes only by queue name.
  return exchange.empty() ? queue_name : routing_key.value_or(queue_name);
}

absl::StatusOr<Arguments> ParseArguments(std::string_view text) {
  Arguments arguments;
  if (text.empty()) return arguments;
  for (const absl::string_view pair :
       absl::StrSplit(absl::string_view(text.data(), text.size()), ',')) {
    const size_t equals = pair.find('=');
    if (equals == 0 || equals == absl::string_view::npos) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", std::string(pair), "' is not of the form NAME=VALUE"));
    }
    std::string value(pair.substr(equals + 1));
    ArgumentValue typed = value;
    if (int64_t number = 0; absl::SimpleAtoi(value, &number)) typed = number;
    if (value == "true" || value == "false") typed = value == "true";
    arguments.emplace_back(std::string(pair.substr(0, equals)), std::move(typed));
  }
  return arguments;
}

absl::StatusOr<stream::OffsetSpec> ParseOffset(const std::string& text) {
  if (text == "first") return stream::NamedOffset::kFirst;
  if (text == "last") return stream::NamedOffset::kLast;
  if (text == "next") return stream::NamedOffset::kNext;
  if (int64_t offset = 0; absl::SimpleAtoi(text, &offset) && offset >= 0) {
    return stream::Offset(static_cast<uint64_t>(offset));
  }
  if (absl::Time time; absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) {
    return stream::Timestamp{std::max<int64_t>(absl::ToUnixMillis(time), 0)};
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text, "' is not first, last, next, an offset, or a time like 2026-06-03T08:45:54Z"));
}

std::optional<std::string> AsAmqpUri(const std::string& uri) {
  absl::string_view rest = uri;
  if (absl::ConsumePrefix(&rest, "mqtt://")) return absl::StrCat("amqp://", rest);
  if (absl::ConsumePrefix(&rest, "mqtts://")) return absl::StrCat("amqps://", rest);
  if (absl::ConsumePrefix(&rest, "rabbitmq-stream://")) return absl::StrCat("amqp://", rest);
  if (absl::ConsumePrefix(&rest, "rabbitmq-stream+tls://")) return absl::StrCat("amqps://", rest);
  return std::nullopt;
}

absl::StatusOr<absl::Duration> ParseDuration(std::string_view text, absl::Duration unit) {
  const absl::string_view view(text.data(), text.size());
  double units = 0;
  absl::Duration duration;
  if (absl::SimpleAtod(view, &units) && units >= 0 && units < 1e9) return units * unit;
  if (absl::ParseDuration(view, &duration) && duration >= absl::ZeroDuration()) return duration;
  return absl::InvalidArgumentError(
      absl::StrCat("'", view, "' is not a duration; examples: 30, 2.5, 500ms, 2m"));
}

}  // namespace warren::load
