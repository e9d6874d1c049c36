#include "formats/amqp10/sections.h"

#include <array>

namespace warren::amqp10 {
namespace {

struct SectionRule {
  Section section = Section::kHeader;
  std::string_view symbol;
  std::optional<Type> type;           // Any type if not set.
  Value Sections::*member = nullptr;  // Null for the sections of the body.
};
constexpr std::array<SectionRule, 9> kSectionRules = {{
    {Section::kHeader, "amqp:header:list", Type::kList, &Sections::header},
    {Section::kDeliveryAnnotations, "amqp:delivery-annotations:map", Type::kMap,
     &Sections::delivery_annotations},
    {Section::kMessageAnnotations, "amqp:message-annotations:map", Type::kMap,
     &Sections::message_annotations},
    {Section::kProperties, "amqp:properties:list", Type::kList, &Sections::properties},
    {Section::kApplicationProperties, "amqp:application-properties:map", Type::kMap,
     &Sections::application_properties},
    {Section::kData, "amqp:data:binary", Type::kBinary, nullptr},
    {Section::kSequence, "amqp:amqp-sequence:list", Type::kList, nullptr},
    {Section::kValue, "amqp:amqp-value:*", std::nullopt, nullptr},
    {Section::kFooter, "amqp:footer:map", Type::kMap, &Sections::footer},
}};

const SectionRule* RuleFor(const Value& descriptor) {
  if (descriptor.type() == Type::kUlong) {
    const uint64_t index = *descriptor.AsUnsigned() - static_cast<uint64_t>(Section::kHeader);
    return index < kSectionRules.size() ? &kSectionRules[index] : nullptr;
  }
  for (const SectionRule& rule : kSectionRules) {
    if (descriptor.type() == Type::kSymbol && descriptor.data() == rule.symbol) return &rule;
  }
  return nullptr;
}

bool HasTypeOf(const SectionRule& rule, const Value& content) {
  if (!rule.type) return true;
  if (content.is_described()) return false;
  // Some clients write null instead of an empty map.
  return content.type() == rule.type || (rule.type == Type::kMap && content.is_null());
}

bool MayFollow(const SectionRule& previous, const SectionRule& next) {
  if (previous.member != nullptr || next.member != nullptr) return previous.section < next.section;
  return previous.section == next.section && next.section != Section::kValue;
}

// Requires: `part` is empty, or `next` directly follows it in memory.
void Lengthen(std::string_view* part, std::string_view next) {
  *part = part->empty() ? next : std::string_view(part->data(), part->size() + next.size());
}

}  // namespace

Header Header::Of(const Value& section) {
  Elements fields = section.elements();
  return {fields.Next(), fields.Next(), fields.Next(), fields.Next(), fields.Next()};
}

Properties Properties::Of(const Value& section) {
  Elements fields = section.elements();
  return {fields.Next(), fields.Next(), fields.Next(), fields.Next(), fields.Next(),
          fields.Next(), fields.Next(), fields.Next(), fields.Next(), fields.Next(),
          fields.Next(), fields.Next(), fields.Next()};
}

bool VisitUserIds(std::string_view message, absl::FunctionRef<void(std::string_view)> visit) {
  for (Decoder decoder(message); !decoder.AtEnd();) {
    const std::optional<Value> value = decoder.Next();
    const SectionRule* const rule = value ? RuleFor(value->Descriptor()) : nullptr;
    if (rule == nullptr) return false;
    if (rule->section != Section::kProperties) continue;
    Elements fields = value->elements();
    fields.Next();  // The message id.
    if (const auto user_id = fields.Next().AsBytes()) visit(*user_id);
  }
  return true;
}

bool HasValidTextInSections(std::string_view message) {
  for (Decoder decoder(message); !decoder.AtEnd();) {
    if (!HasValidText(*decoder.Next())) return false;
  }
  return true;
}

SectionsFault Sections::Parse(std::string_view message, Sections* sections, size_t elements_max) {
  *sections = Sections();
  const SectionRule* previous = nullptr;
  for (Decoder decoder(message, elements_max); !decoder.AtEnd();) {
    std::string_view encoded = decoder.rest();
    const std::optional<Value> value = decoder.Next();
    if (!value) return SectionsFault::kMalformedValue;
    encoded.remove_suffix(decoder.rest().size());

    const SectionRule* const rule = RuleFor(value->Descriptor());
    if (rule == nullptr) return SectionsFault::kNotASection;
    const Value content = value->Undescribed();
    if (!HasTypeOf(*rule, content)) return SectionsFault::kWrongType;
    if (previous != nullptr && !MayFollow(*previous, *rule)) return SectionsFault::kWrongOrder;
    previous = rule;

    if (rule->section >= Section::kProperties && rule->section != Section::kFooter) {
      Lengthen(&sections->bare, encoded);
    }
    if (rule->member != nullptr) {
      sections->*rule->member = content;
      continue;
    }
    sections->body_kind = rule->section;
    if (++sections->body_sections == 1) sections->first_body_section = content;
    if (sections->body_sections > kBodySectionsMax && elements_max != SIZE_MAX)
      return SectionsFault::kTooManySections;
    Lengthen(&sections->body, encoded);
  }
  return SectionsFault::kNone;
}

}  // namespace warren::amqp10
