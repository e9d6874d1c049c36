// Converts a message of AMQP 0-9-1 to the sections of AMQP 1.0. README.md has the rules.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.h"
#include "base/bytes_chain.h"
#include "formats/amqp10/conversion/envelope.h"
#include "formats/amqp10/writer.h"

namespace warren::amqp10 {

// Writes a valid table as a map whose keys are symbols or strings.
void WriteTable(amqp::TableView table, Type key_type, Writer* writer);

// Keep one object for many messages: it reuses its memory. Thread safety: a plain value.
class FromAmqp091 {
 public:
  struct Delivery {
    bool is_first = false;
    uint32_t failures = 0;
    uint64_t now_ms = 0;  // Since 1970.
    std::optional<uint64_t> stream_offset = {};
  };
  struct Options {
    // If not null, the message has this envelope, and of its properties only the header's fields
    // and the broker's own headers are used. Envelope::AfterFirstPrefix() then follows the result.
    const Envelope* envelope = nullptr;
    bool has_deaths = false;  // A broker has written x-death, which becomes x-opt-deaths.
    const Delivery* delivery = nullptr;  // Null: the result is for a stream.
    bool has_route = true;               // Adds x-exchange and x-routing-key.
  };

  // Returns the bytes that precede the body: the converted message is the result followed by
  // `body`, unchanged. The result is valid until the next call. Cannot fail; leaves out malformed
  // headers. Requires: the body is smaller than 4 GiB.
  std::string_view Convert(std::string_view exchange, std::string_view routing_key,
                           const amqp::PropertiesView& properties, const base::BytesChain& body,
                           const Options& options);
  std::string_view Convert(std::string_view exchange, std::string_view routing_key,
                           const amqp::PropertiesView& properties, const base::BytesChain& body) {
    return Convert(exchange, routing_key, properties, body, Options());
  }
  // Of the latest message, with repeated names. They take most of the time.
  size_t header_count() const { return header_count_; }

 private:
  struct Field {
    std::string_view name;
    char tag = 'V';
    std::string_view raw;  // The encoded value, after its tag.
  };

  void CollectFields(const amqp::PropertiesView& properties);
  const Field* FindField(std::string_view name) const;
  bool IsWrittenByBroker(std::string_view annotation, const Options& options) const;
  void WriteAnnotationFields(const Options& options, Writer* writer) const;
  void WriteAnnotationsOfEnvelope(const Options& options, Writer* writer) const;
  void WriteProperties(const amqp::PropertiesView& properties, Writer* writer);
  void WriteApplicationProperties(Writer* writer) const;

  std::vector<Field> fields_;  // The headers of the current message, sorted, each name once.
  size_t header_count_ = 0;
  std::string address_;
  std::string out_;
};

}  // namespace warren::amqp10
