// Envelope: the parts of a message of AMQP 1.0 that surround its body.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes_chain.h"
#include "formats/amqp10/sections.h"

namespace warren::amqp10 {

// A queue stores a message as its body, its properties in the form of AMQP 0-9-1, and an envelope.
// The body and the envelope give the bare message and the footer back, byte for byte. Format:
// docs/formats/message.md.
//
// Refers to its encoding.
struct Envelope {
  // Replaces `out`. `sections` must refer to `message`, and have 1 to kBodySectionsMax sections in
  // the body. The body is the content of the data sections, or else the encoded sections.
  static void Encode(std::string_view message, const Sections& sections, uint64_t arrived_ms,
                     std::string* out);
  // Returns nullopt if the bytes are empty or malformed, or belong to a body of another size.
  static std::optional<Envelope> Parse(std::string_view bytes, size_t body_size);

  std::string Encode() const;
  std::string_view FirstPrefix() const;  // Returns the bytes between `head` and the body.
  // Returns the rest of the message: the body, with the later prefixes and the footer.
  base::BytesChain AfterFirstPrefix(base::BytesChain body) const;

  uint64_t arrived_ms = 0;       // Since 1970. 0 if the message has no time to live.
  std::string_view annotations;  // The map of the message annotations; empty if there is none.
  std::string_view head;         // The sections with properties and application properties.
  std::string_view framing;      // For each data section, its prefix and the size of its content.
  std::string_view footer;
};

}  // namespace warren::amqp10
