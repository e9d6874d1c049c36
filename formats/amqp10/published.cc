#include "formats/amqp10/published.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"

#include "formats/amqp10/writer.h"

namespace warren::amqp10 {
namespace {

// In the order of their fields. An empty name stands for a field that is no text.
constexpr auto kTextProperties = std::to_array<std::string_view>(
    {"message_id", "user_id", "to", "subject", "reply_to", "correlation_id", "content_type",
     "content_encoding", "", "", "group_id", "", "reply_to_group_id"});

absl::Status Malformed(const char* why) {
  return absl::InvalidArgumentError(absl::StrCat("malformed message: ", why));
}

const char* TextOf(SectionsFault fault) {
  switch (fault) {
    case SectionsFault::kMalformedValue:
      return "a value is malformed, truncated or nested too deeply, or there are more than a "
             "million";
    case SectionsFault::kTooManySections:
      return "its body has more than 65,536 sections";
    case SectionsFault::kNotASection:
      return "a value is not a section";
    case SectionsFault::kWrongType:
      return "a section has a wrong type";
    default:
      return "the sections are repeated or out of order";
  }
}

// Each delivery decodes the annotations, without the rest of the message.
absl::Status CheckAnnotations(const Value& annotations) {
  constexpr size_t kBytesMax = size_t{128} << 10;
  if (annotations.is_null()) return absl::OkStatus();
  std::string alone;
  if (annotations.data().size() <= kBytesMax) Writer(&alone).Copy(annotations);
  if (!Decoder(alone).Next())
    return absl::ResourceExhaustedError(
        "the message annotations are larger than 128 KiB, or have too many values");
  for (Elements elements = annotations.elements(); !elements.AtEnd(); elements.Next()) {
    const Value key = elements.Next();
    if (key.type() != Type::kUlong &&
        (key.type() != Type::kSymbol || !key.data().starts_with("x-")))
      return absl::InvalidArgumentError(
          "the key of a message annotation must be a symbol that begins with x-");
  }
  return absl::OkStatus();
}

// Requires: `section` has no descriptor, as in Sections.
void CopySection(Section kind, const Value& section, Writer* writer) {
  if (section.is_null()) return;
  DescribeSection(kind, writer);
  writer->Copy(section);
}

void WriteEditedMap(Section kind, const Value& map, const Edits::Texts& texts, Writer* writer) {
  if (texts.empty()) return CopySection(kind, map, writer);
  DescribeSection(kind, writer);
  const Writer::Open open = writer->BeginMap();
  for (Elements elements = map.elements(); !elements.AtEnd();) {
    const Value key = elements.Next();
    const Value value = elements.Next();
    if (texts.contains(key.AsText().value_or(""))) continue;
    writer->Copy(key);
    writer->Copy(value);
  }
  for (const auto& [name, text] : texts) {
    kind == Section::kMessageAnnotations ? writer->Symbol(name) : writer->String(name);
    writer->String(text);
  }
  writer->End(open);
}

void WriteEditedProperties(const Value& list, const Edits& edits, Writer* writer) {
  DescribeSection(Section::kProperties, writer);
  const Writer::Open open = writer->BeginList();
  Elements fields = list.elements();
  for (const std::string_view name : kTextProperties) {
    const Value field = fields.Next();
    const auto text = edits.properties.find(name);
    if (text == edits.properties.end()) {
      field.is_null() || (name == "user_id" && edits.removes_user_id) ? writer->Null()
                                                                      : writer->Copy(field);
    } else if (name == "user_id") {
      writer->Binary(text->second);
    } else {
      name.starts_with("content_") ? writer->Symbol(text->second) : writer->String(text->second);
    }
  }
  writer->EndFields(open);
}

}  // namespace

absl::Status ParsePublished(std::string_view message, Sections* sections) {
  if (const SectionsFault fault = Sections::Parse(message, sections, kMessageElementsMax);
      fault != SectionsFault::kNone)
    return Malformed(TextOf(fault));
  if (sections->body_sections == 0) return Malformed("it has no body section");
  if (!HasValidTextInSections(message))
    return Malformed("a string is not UTF-8, or a symbol is not ASCII");
  return CheckAnnotations(sections->message_annotations);
}

bool Edits::IsTextProperty(std::string_view name) {
  return !name.empty() && std::ranges::count(kTextProperties, name) > 0;
}

std::string Edit(std::string_view message, const Sections& sections, const Edits& edits) {
  std::string out;
  Writer writer(&out);
  CopySection(Section::kHeader, sections.header, &writer);
  WriteEditedMap(Section::kMessageAnnotations, sections.message_annotations, edits.annotations,
                 &writer);
  Decoder bare(sections.bare);
  if (!sections.properties.is_null()) bare.Next();
  if (edits.removes_user_id || !edits.properties.empty()) {
    WriteEditedProperties(sections.properties, edits, &writer);
  } else {
    out.append(sections.bare.data(), bare.rest().data());
  }
  if (edits.application_properties.empty())
    return out.append(bare.rest().data(), message.data() + message.size());
  WriteEditedMap(Section::kApplicationProperties, sections.application_properties,
                 edits.application_properties, &writer);
  return out.append(sections.body.data(), message.data() + message.size());
}

}  // namespace warren::amqp10
