#include "formats/amqp10/filters/scalar.h"

#include <algorithm>
#include <array>

namespace warren::amqp10 {

Scalar ScalarOf(const Value& value) {
  if (value.is_null()) return {};
  if (const auto flag = value.AsBool()) return *flag;
  if (const auto text = value.AsText()) return *text;
  if (const auto number = value.AsSigned()) return *number;
  if (const auto time = value.AsTimestamp()) return *time;
  if (const auto number = value.AsUnsigned())
    return *number <= INT64_MAX ? Scalar(static_cast<int64_t>(*number))
                                : Scalar(static_cast<double>(*number));
  if (const auto number = value.AsDouble()) return *number;
  if (const auto number = value.AsFloat()) return static_cast<double>(*number);
  return Opaque{value.type(), value.data()};
}

std::optional<double> NumberOf(const Scalar& scalar) {
  if (const auto* const integer = std::get_if<int64_t>(&scalar))
    return static_cast<double>(*integer);
  const auto* const number = std::get_if<double>(&scalar);
  return number == nullptr ? std::nullopt : std::optional(*number);
}

std::optional<std::partial_ordering> Compare(const Scalar& a, const Scalar& b) {
  if (a.index() == b.index()) {
    if (const auto* const integer = std::get_if<int64_t>(&a))
      return *integer <=> std::get<int64_t>(b);
    if (const auto* const text = std::get_if<std::string_view>(&a))
      return *text <=> std::get<std::string_view>(b);
    if (std::holds_alternative<bool>(a) || std::holds_alternative<Opaque>(a))
      return a == b ? std::partial_ordering::equivalent : std::partial_ordering::unordered;
  }
  const std::optional<double> x = NumberOf(a);
  const std::optional<double> y = NumberOf(b);
  return x && y ? std::optional(*x <=> *y) : std::nullopt;
}

std::optional<FieldName> FieldName::OfProperty(std::string_view name) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"message-id", "user-id", "to", "subject", "reply-to", "correlation-id", "content-type",
       "content-encoding", "absolute-expiry-time", "creation-time", "group-id", "group-sequence",
       "reply-to-group-id"});
  std::string with_hyphens(name);
  std::ranges::replace(with_hyphens, '_', '-');
  const auto* const found = std::ranges::find(kNames, with_hyphens);
  if (found == kNames.end()) return std::nullopt;
  return FieldName{.section = Section::kProperties,
                   .index = static_cast<size_t>(found - kNames.begin())};
}

Scalar FieldName::Read(const Sections& message, Filter::Work* work) const {
  constexpr uint64_t kStepsPerElement = 5;
  constexpr uint64_t kBytesPerStep = 32;
  if (section == Section::kApplicationProperties) {
    const Value& map = message.application_properties;
    work->steps +=
        kStepsPerElement * map.elements().remaining() + map.data().size() / kBytesPerStep;
    return work->IsExhausted() ? Scalar() : ScalarOf(map.Find(key).value_or(Value()));
  }
  Elements fields = (section == Section::kHeader ? message.header : message.properties).elements();
  work->steps += kStepsPerElement * index;
  for (size_t i = 0; i < index; ++i) fields.Next();
  return ScalarOf(fields.Next());
}

}  // namespace warren::amqp10
