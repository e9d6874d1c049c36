// Encodes values of AMQP 1.0.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "formats/amqp10/type.h"
#include "formats/amqp10/value.h"

namespace warren::amqp10 {

// Appends values to a string, each in its shortest encoding; the elements of an array get the
// widest encoding of their type. Only the string allocates memory.
//
//   const Writer::Open list = writer.BeginList();
//   writer.Uint(7);
//   writer.End(list);
//
// The caller must end what it begins, in reverse order, and keep each value below 4 GiB. The writer
// does not check text or depth.
class Writer {
 private:
  // The state of the innermost list, map or array.
  struct Level {
    uint32_t count = 0;
    uint32_t trailing_nulls = 0;
    bool has_descriptor = false;       // The next value is described.
    std::optional<Type> element_type;  // Set in an array.
  };

 public:
  // A list, map or array that has not been ended.
  class Open {
    friend class Writer;
    Type type_ = Type::kList;
    size_t size_at_ = 0;  // Position of the size field in the output.
    Level outer_;
  };

  explicit Writer(std::string* out) : out_(out) {}  // `out` must outlive the writer.

  void Null();
  void Bool(bool value);
  void Ubyte(uint8_t value) { Fixed(Type::kUbyte, value); }
  void Ushort(uint16_t value) { Fixed(Type::kUshort, value); }
  void Uint(uint32_t value) { Unsigned(Type::kUint, value, kUint0, kSmallUint); }
  void Ulong(uint64_t value) { Unsigned(Type::kUlong, value, kUlong0, kSmallUlong); }
  void Byte(int8_t value) { Fixed(Type::kByte, static_cast<uint8_t>(value)); }
  void Short(int16_t value) { Fixed(Type::kShort, static_cast<uint16_t>(value)); }
  void Int(int32_t value) { Signed(Type::kInt, value, kSmallInt); }
  void Long(int64_t value) { Signed(Type::kLong, value, kSmallLong); }
  void Float(float value);
  void Double(double value);
  void Char(char32_t value) { Fixed(Type::kChar, value); }
  void Timestamp(int64_t ms) { Fixed(Type::kTimestamp, static_cast<uint64_t>(ms)); }
  // Writes a uuid or a decimal. Requires: `bytes` has the width of the type.
  void Opaque(Type type, std::string_view bytes);
  void Binary(std::string_view bytes) { Sized(Type::kBinary, bytes); }
  void String(std::string_view text) { Sized(Type::kString, text); }
  void Symbol(std::string_view text) { Sized(Type::kSymbol, text); }
  // Writes a binary without its `size` bytes, which the caller must put behind the output. Not for
  // elements.
  void BinaryPrefix(size_t size) { Prefix(Type::kBinary, size); }

  // Writes the value in its own encoding, with its descriptors. Not for the elements of an array.
  void Copy(const Value& value);

  // Writes a descriptor for the next value. Not for the elements of an array.
  void Descriptor(uint64_t code);
  void Descriptor(std::string_view symbol);

  Open BeginList() { return Begin(Type::kList); }
  Open BeginMap() { return Begin(Type::kMap); }  // Keys and values follow in turn.
  // All elements must have `element_type`. They share the descriptor, if one is given.
  Open BeginArray(Type element_type, std::optional<uint64_t> descriptor = std::nullopt);
  void End(const Open& open);
  // Ends a list of the fields of a composite type, and removes the nulls at its end.
  void EndFields(const Open& list);

 private:
  bool in_array() const { return level_.element_type.has_value(); }
  // Counts a value, and writes its format code unless it is an element of an array.
  void Start(Type type, uint8_t code);
  void Number(uint64_t value, size_t width);
  void Fixed(Type type, uint64_t value);
  void Unsigned(Type type, uint64_t value, uint8_t zero_code, uint8_t small_code);
  void Signed(Type type, int64_t value, uint8_t small_code);
  void Prefix(Type type, size_t size);
  void Sized(Type type, std::string_view bytes);
  Open Begin(Type type);

  std::string* out_;
  Level level_;
};

}  // namespace warren::amqp10
