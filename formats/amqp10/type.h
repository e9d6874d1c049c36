// The types of AMQP 1.0 and their format codes (part 1, section 1.6).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace warren::amqp10 {

// The value of each type is the format code of its widest encoding.
enum class Type : uint8_t {
  kNull = 0x40,
  kUbyte = 0x50,
  kByte = 0x51,
  kBoolean = 0x56,
  kUshort = 0x60,
  kShort = 0x61,
  kUint = 0x70,
  kInt = 0x71,
  kFloat = 0x72,
  kChar = 0x73,
  kDecimal32 = 0x74,
  kUlong = 0x80,
  kLong = 0x81,
  kDouble = 0x82,
  kTimestamp = 0x83,
  kDecimal64 = 0x84,
  kDecimal128 = 0x94,
  kUuid = 0x98,
  kBinary = 0xb0,
  kString = 0xb1,
  kSymbol = 0xb3,
  kList = 0xd0,
  kMap = 0xd1,
  kArray = 0xf0,
};

// The format codes of the shorter encodings, and the byte that precedes a descriptor.
inline constexpr uint8_t kDescribed = 0x00;
inline constexpr uint8_t kTrue = 0x41;
inline constexpr uint8_t kFalse = 0x42;
inline constexpr uint8_t kUint0 = 0x43;
inline constexpr uint8_t kUlong0 = 0x44;
inline constexpr uint8_t kList0 = 0x45;
inline constexpr uint8_t kSmallUint = 0x52;
inline constexpr uint8_t kSmallUlong = 0x53;
inline constexpr uint8_t kSmallInt = 0x54;
inline constexpr uint8_t kSmallLong = 0x55;

using Uuid = std::array<char, 16>;

constexpr uint8_t WideCode(Type type) { return static_cast<uint8_t>(type); }
// Returns the code of the encoding with a size of one byte. Requires: HasSize(WideCode(type)).
constexpr uint8_t NarrowCode(Type type) { return static_cast<uint8_t>(WideCode(type) - 0x10); }

// Returns whether the data begins with its own size.
constexpr bool HasSize(uint8_t code) { return code >= 0xa0; }
// Returns whether a count and elements follow the size.
constexpr bool HasCount(uint8_t code) { return code >= 0xc0; }

// Returns the number of bytes of the data or, if HasSize(code), of the size and of the count.
constexpr size_t WidthOf(uint8_t code) {
  if (HasSize(code)) return (code & 0x10) == 0 ? 1 : 4;
  return code < 0x50 ? 0 : size_t{1} << ((code >> 4) - 5);
}

// Returns nullopt for a code that the specification does not define.
constexpr std::optional<Type> TypeOf(uint8_t code) {
  if (code == kTrue || code == kFalse) return Type::kBoolean;
  if (code == kUint0 || code == kSmallUint) return Type::kUint;
  if (code == kUlong0 || code == kSmallUlong) return Type::kUlong;
  if (code == kSmallInt) return Type::kInt;
  if (code == kSmallLong) return Type::kLong;
  if (code == kList0) return Type::kList;
  // Bit n of entry m is set if 16 * m + n is the code of a type's widest encoding.
  constexpr uint16_t kDefined[16] = {0,    0,     0, 0,    0x01, 0x43, 0x03, 0x1f,
                                     0x1f, 0x110, 0, 0x0b, 0,    0x03, 0,    0x01};
  const auto wide = static_cast<uint8_t>(HasSize(code) ? code | 0x10 : code);
  if ((kDefined[wide >> 4] >> (wide & 0x0f) & 1) == 0) return std::nullopt;
  return static_cast<Type>(wide);
}

}  // namespace warren::amqp10
