#include "protocols/amqp10/outcome.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"

#include "broker/messages/annotations.h"
#include "formats/amqp10/conversion/names.h"
#include "queue/annotations.h"

namespace warren::broker::amqp10_protocol {
namespace {

// Elements of an array need no bytes, but each delivery converts them.
bool HasFewValues(const Value& value, size_t* left) {
  if ((*left)-- == 0) return false;
  for (Elements elements = value.elements(); !elements.AtEnd();) {
    if (!HasFewValues(elements.Next(), left)) return false;
  }
  return true;
}

std::optional<Error> ReadModification(const Value& map, absl::FunctionRef<absl::Time()> now,
                                      Outcome* outcome) {
  Modification* const modification = &outcome->modification;
  if (map.type() != Type::kMap || !amqp10::HasValidText(map))
    return Error{Condition::kDecode, "the annotations of modified must be a map with valid text"};
  std::string encoded;
  for (Elements elements = map.elements(); !elements.AtEnd();) {
    const std::string_view name = elements.Next().AsText().value_or("");
    const Value value = elements.Next();
    if (!name.starts_with(amqp10::kAnnotationPrefix) ||
        !std::ranges::all_of(name, absl::ascii_isascii))
      return Error{Condition::kInvalidField,
                   "the key of an annotation must be a symbol that begins with x-"};
    if (name == kDeliveryTimeAnnotation) {
      const uint64_t delay_ms = TimeUntil(value, absl::ToUnixMillis(now())).value_or(0);
      if (delay_ms > kDelayMillisecondsMax)
        return Error{Condition::kInvalidField, "x-opt-delivery-time is more than 49 days from now"};
      modification->delay = delay_ms * queue::kMillisecond;
    }
    if (!MayConsumersAnnotate(name)) continue;
    std::string bytes;
    Writer(&bytes).Copy(value);
    queue::AppendAnnotation({name, bytes}, &encoded);
  }
  size_t values = 256;
  outcome->has_too_many_annotations =
      !queue::DecodeAnnotations(encoded) || !HasFewValues(map, &values);
  if (!outcome->has_too_many_annotations) modification->annotations = base::Bytes::Copy(encoded);
  return std::nullopt;
}

}  // namespace

std::optional<uint64_t> TimeUntil(const Value& timestamp, int64_t now_ms) {
  const int64_t at = timestamp.AsTimestamp().value_or(timestamp.AsSigned().value_or(0));
  if (at <= 0) return std::nullopt;
  return static_cast<uint64_t>(std::max(at, now_ms) - now_ms);
}

Outcome Outcome::Read(const Value& state, bool is_settled, absl::FunctionRef<absl::Time()> now) {
  const Code code = CodeOf(state);
  if (code == Code::kAccepted) return {queue::Verdict::kSettle};
  if (code == Code::kRejected) return {queue::Verdict::kDeadLetter};
  if (code != Code::kModified)
    return code == Code::kReleased || is_settled ? Outcome{queue::Verdict::kReturn} : Outcome();
  Fields fields(state);
  Outcome outcome{fields.Flag() ? queue::Verdict::kFail : queue::Verdict::kReturn};
  if (fields.Flag()) outcome.verdict = queue::Verdict::kDeadLetter;  // undeliverable-here
  if (const Value annotations = fields.Any(); !annotations.is_null())
    outcome.error = ReadModification(annotations, now, &outcome);
  return outcome;
}

}  // namespace warren::broker::amqp10_protocol
