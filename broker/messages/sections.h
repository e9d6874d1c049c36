// A stored message as the sections of AMQP 1.0, for links and operators.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "broker/messages/message.h"

namespace warren::broker {

// The capability of brokers that exchange sections with links, once all their nodes can store
// envelopes. See docs/link-extensions.md.
inline constexpr std::string_view kSectionsCapability = "warren_sections";
// As a consumer argument, true requests sections. As a header, it says that the body consists of
// all sections of a message. The properties are those of AMQP 0-9-1, as without it.
inline constexpr std::string_view kSectionsHeader = "x-warren-sections";

// A quick test of encoded properties: false proves that they lack the header.
inline bool MentionsSections(std::string_view properties) {
  return properties.contains(kSectionsHeader);
}
bool HasSections(std::string_view properties);
// Returns the properties with the header, or without it.
std::string MarkSections(std::string_view properties, bool has_sections);

// Returns whether the message was published with AMQP 1.0.
bool HasEnvelopeOfSections(const MessageHead& head);
// Returns the message as a consumer of AMQP 1.0 gets it, without the counts of deliveries.
base::Bytes ToSections(const MessageHead& head, const base::BytesChain& body);

struct FromSections {
  // Checks the sections like those of a publisher. Removes their user-id unless the properties have
  // the same one. Errors are those of amqp10::ParsePublished().
  static absl::StatusOr<FromSections> Read(std::string_view properties, base::Bytes message,
                                           uint64_t now_ms);

  std::string properties;  // Without the header.
  std::string envelope;
  base::BytesChain body;
  size_t parsed_bytes = 0;  // See amqp10::Sections::ParsedBytes().
};

}  // namespace warren::broker
