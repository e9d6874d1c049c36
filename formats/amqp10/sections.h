// The sections of an AMQP 1.0 message (part 3, section 3.2).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"

#include "amqp/wire.h"
#include "formats/amqp10/value.h"
#include "formats/amqp10/writer.h"

namespace warren::amqp10 {

// In the order in which a message has them. The values are the numeric descriptors.
enum class Section : uint8_t {
  kHeader = 0x70,
  kDeliveryAnnotations,
  kMessageAnnotations,
  kProperties,
  kApplicationProperties,
  kData,
  kSequence,
  kValue,
  kFooter,
};

// Makes the next value of `writer` a section. Uses the descriptor of three bytes, which is the only
// one that some stream clients read.
inline void DescribeSection(Section section, Writer* writer) {
  writer->Descriptor(static_cast<uint64_t>(section));
}

// The fields of the two sections that are lists. An omitted field is null. The types of the fields
// are not checked; clients confuse strings, symbols and binaries.
struct Header {
  static Header Of(const Value& section);

  Value durable;
  Value priority;
  Value ttl;  // Milliseconds.
  Value first_acquirer;
  Value delivery_count;
};
struct Properties {
  static Properties Of(const Value& section);

  Value message_id;
  Value user_id;
  Value to;
  Value subject;
  Value reply_to;
  Value correlation_id;
  Value content_type;
  Value content_encoding;
  Value absolute_expiry_time;
  Value creation_time;
  Value group_id;
  Value group_sequence;
  Value reply_to_group_id;
};

enum class SectionsFault : uint8_t {
  kNone,
  kMalformedValue,  // Decoder has refused a value.
  kNotASection,     // The descriptor is missing or unknown.
  kWrongType,       // For example, a header that is not a list.
  kWrongOrder,      // Also a repeated section, and a body with two kinds of sections.
  kTooManySections,
};

// A message, divided into its sections. Refers to the input. A missing section is null.
struct Sections {
  // Accepts a message without a body, which stream clients can publish. Does not check text or the
  // types of keys. After a fault, the content of `sections` is unspecified.
  static SectionsFault Parse(std::string_view message, Sections* sections,
                             size_t elements_max = SIZE_MAX);

  // Returns the bytes with which the time of parsing and converting can grow.
  size_t ParsedBytes(size_t message_size) const {
    return message_size - (body_kind == Section::kData && body_sections == 1 ? body.size() : 0);
  }

  Value header;
  Value delivery_annotations;
  Value message_annotations;
  Value properties;
  Value application_properties;
  Value footer;

  std::optional<Section> body_kind;  // kData, kSequence or kValue.
  size_t body_sections = 0;
  Value first_body_section;
  std::string_view body;  // The encoded sections of the body.
  std::string_view bare;  // The encoded properties, application properties and body.
};

// A limit for Sections::Parse(), with which parsing takes at most about 20 ms.
inline constexpr size_t kMessageElementsMax = 1'000'000;
// Sections::Parse() applies this if it limits the elements.
inline constexpr size_t kBodySectionsMax = 65'536;

// Like HasValidText(), for all sections. Requires: Sections::Parse() accepts the message.
bool HasValidTextInSections(std::string_view message);

// Calls `visit` for the user-id in each section of properties, also if the sections are repeated or
// out of order, which some clients accept. Stops and returns false at a malformed value.
bool VisitUserIds(std::string_view message, absl::FunctionRef<void(std::string_view)> visit);

// Returns whether the message is only a body in its usual encoding. Takes a few instructions.
inline bool IsOneDataSection(std::string_view message) {
  using std::string_view_literals::operator""sv;
  if (message.size() < 5 || !message.starts_with("\x00\x53\x75"sv)) return false;
  amqp::WireReader reader(message.substr(4));
  if (message[3] == '\xa0') return reader.Octet() == message.size() - 5;
  return message[3] == '\xb0' && message.size() >= 8 && reader.Long() == message.size() - 8;
}

}  // namespace warren::amqp10
