// Writes values of AMQP 1.0 as the fields of an AMQP 0-9-1 table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "formats/amqp10/value.h"

namespace warren::amqp10 {

// Appends fields to a string. Each function appends a whole field and returns true, or appends
// nothing and returns false. It returns false if the name is too long, if a table cannot express
// the value, or if the string would exceed its limit. Within a list or a map, only the element that
// a table cannot express is left out.
class TableWriter {
 public:
  // `out` must outlive the writer. `size_max` limits its total size.
  TableWriter(std::string* out, size_t size_max) : out_(out), size_max_(size_max) {}

  bool Field(std::string_view name, const Value& value);
  // Like Field(), but a binary becomes a byte array instead of a long string.
  bool IdField(std::string_view name, const Value& id);
  // Writes the annotation x-opt-deaths in the form of the header x-death.
  bool DeathsField(std::string_view name, const Value& deaths);
  bool LongField(std::string_view name, int64_t value);
  static constexpr size_t LongFieldSize(std::string_view name) { return 1 + name.size() + 1 + 8; }

 private:
  enum class Form : uint8_t { kPlain, kDeaths };

  template <typename WriteValue>
  bool Named(std::string_view name, WriteValue write_value);
  template <typename Integer>
  bool Number(char tag, Integer value);
  bool Bytes(char tag, std::string_view bytes);
  bool Character(const Value& value);
  bool Any(const Value& value);
  bool Container(const Value& container, Form form);
  bool MapEntry(const Value& key, const Value& value, Form form);

  std::string* out_;
  size_t size_max_;
  bool is_too_large_ = false;  // The current field has exceeded a limit.
};

}  // namespace warren::amqp10
