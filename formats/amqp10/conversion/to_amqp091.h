// Converts the sections of AMQP 1.0 to a message of AMQP 0-9-1. README.md has the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "base/bytes.h"
#include "formats/amqp10/sections.h"
#include "formats/amqp10/value.h"

namespace warren::amqp10 {

struct Amqp091Message {
  std::string_view exchange;  // At most 255 bytes, like the routing key.
  std::string_view routing_key;
  std::string_view properties;  // Flags and list.
  base::Bytes body;
};

// Returns the body as AMQP 0-9-1 has it. `sections` must refer to `message`.
base::Bytes BodyOf(const base::Bytes& message, const Sections& sections);

// Keep one object for many messages: it reuses its memory. Thread safety: a plain value.
class ToAmqp091 {
 public:
  // The properties other than headers, and x-stream-offset, always fit into this size.
  static constexpr size_t kPropertiesBytesMin = 3072;

  struct Options {
    // For a message without the annotation x-routing-key. For a stream, this is its name.
    std::string_view default_routing_key = {};
    // Becomes the header x-stream-offset, and replaces a header of the publisher with this name.
    std::optional<uint64_t> stream_offset = {};
    // Headers that do not fit are left out, because the properties must fit into one frame. Values
    // below kPropertiesBytesMin are raised to it.
    uint32_t properties_bytes_max = UINT32_MAX;
    // The broker will route by the result. Application properties must not act as CC, BCC or as a
    // producer's sequence, so those are left out. A message that is not durable gets no
    // delivery-mode.
    bool is_published = false;
    std::optional<uint64_t> ttl_ms = {};  // Replaces that of the header.
  };

  // Cannot fail: if `message` is not a valid sequence of sections, it becomes the body. The body
  // shares the memory of `message`, unless several data sections must be joined. The views in the
  // result refer to the arguments and to this object, and are valid until the next call.
  Amqp091Message Convert(const base::Bytes& message, const Options& options);
  // The same for a message that has been parsed. `parsed` is null if that has failed.
  Amqp091Message Convert(const base::Bytes& message, const Sections* parsed,
                         const Options& options);

 private:
  // If several headers have the same name, the one with the first origin is kept.
  enum class Origin : uint8_t { kOffset, kId, kDeaths, kAnnotation, kApplicationProperty };
  struct Field {
    std::string_view name;
    Origin origin = Origin::kOffset;
    uint32_t position = 0;  // Orders the fields that have the same name and origin.
    Value value;
  };
  // The annotations that do not become headers.
  struct Annotations {
    Value exchange;
    Value routing_key;
    Value type;
    // RabbitMQ before 3.13 wrote these instead of a header section.
    Value delivery_mode;
    Value priority;
    Value expiration;
  };

  void AddField(std::string_view name, Origin origin, const Value& value);
  Annotations CollectAnnotations(const Value& map);
  void CollectApplicationProperties(const Value& map, const Options& options);

  // Each appends properties to `out_` and sets their flags.
  void PutText(amqp::Property property, std::optional<std::string_view> text);
  void PutOctet(amqp::Property property, std::optional<uint64_t> value);
  void PutDecimal(amqp::Property property, uint64_t value);
  void PutId(amqp::Property property, std::string_view header_name, const Value& id);
  void PutReplyTo(const Value& address);
  void PutAllButHeaders(const Sections& sections, const Annotations& annotations,
                        const Options& options);
  void InsertHeaders(const Options& options);

  std::vector<Field> fields_;  // The headers of the current message.
  std::string out_;
  uint16_t flags_ = 0;
  size_t headers_at_ = 0;  // Position in `out_`.
  std::string headers_;
};

}  // namespace warren::amqp10
