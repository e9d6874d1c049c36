// Filters that list the wanted values of properties.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "formats/amqp10/filters/filter.h"
#include "formats/amqp10/filters/scalar.h"
#include "formats/amqp10/writer.h"

namespace warren::amqp10 {
namespace {

constexpr size_t kEntriesMax = 16;  // Of each map.

bool IsLike(const Scalar& wanted, const Scalar& found) {
  const auto* const pattern = std::get_if<std::string_view>(&wanted);
  const auto* const text = std::get_if<std::string_view>(&found);
  if (pattern == nullptr || text == nullptr)
    return Compare(wanted, found) == std::partial_ordering::equivalent;
  if (pattern->starts_with("&p:")) return text->starts_with(pattern->substr(3));
  if (pattern->starts_with("&s:")) return text->ends_with(pattern->substr(3));
  return *text == pattern->substr(pattern->starts_with("&&") ? 1 : 0);
}

class PropertyFilter final : public Filter {
 public:
  absl::Status Add(const Value& map, Section section) {
    if (map.is_null()) return absl::OkStatus();
    if (map.type() != Type::kMap || map.elements().remaining() > 2 * kEntriesMax)
      return absl::InvalidArgumentError(
          absl::StrCat("it must be a map with at most ", kEntriesMax, " entries"));
    for (Elements elements = map.elements(); !elements.AtEnd();) {
      const std::optional<std::string_view> name = elements.Next().AsText();
      const Value value = elements.Next();
      if (!name || HasCount(WideCode(value.type())))
        return absl::InvalidArgumentError("its keys must be text, and its values must be simple");
      std::optional<FieldName> field = section == Section::kProperties
                                           ? FieldName::OfProperty(*name)
                                           : FieldName{.key = std::string(*name)};
      if (!field)
        return absl::InvalidArgumentError(
            absl::StrCat("there is no property '", base::Text(*name), "'"));
      if (value.is_null()) continue;
      Writer(&entries_.emplace_back(Entry{*std::move(field), {}}).wanted).Copy(value);
    }
    return absl::OkStatus();
  }

 private:
  struct Entry {
    FieldName field;
    std::string wanted;  // Encoded.
  };

  bool Matches(const Sections& message, Work* work) const override {
    return std::ranges::all_of(entries_, [&](const Entry& entry) {
      return IsLike(ScalarOf(*Decoder(entry.wanted).Next()), entry.field.Read(message, work));
    });
  }

  std::vector<Entry> entries_;
};

}  // namespace

absl::StatusOr<FilterPointer> MakePropertyFilter(const Value& properties,
                                                 const Value& application_properties) {
  const auto filter = std::make_shared<PropertyFilter>();
  WARREN_RETURN_IF_ERROR(filter->Add(properties, Section::kProperties));
  WARREN_RETURN_IF_ERROR(filter->Add(application_properties, Section::kApplicationProperties));
  return filter;
}

}  // namespace warren::amqp10
