// Reads encoded values of AMQP 1.0 in place. Nothing here allocates memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "formats/amqp10/type.h"

namespace warren::amqp10 {

// Limits for input from peers. Decoder refuses values beyond them.
inline constexpr int kDepthMax = 32;       // Lists, maps and arrays within each other.
inline constexpr int kDescriptorsMax = 8;  // Descriptors of one value.
// The elements of an array can have no bytes, so ten bytes can announce four billion nulls. All
// arrays of an input together may have this many such elements, plus one per byte of the input.
inline constexpr size_t kEmptyElementsMax = 1024;

class Elements;

// A well-formed value, in any of its encodings. It refers to the input of its Decoder. The default
// is null. Each As function returns nullopt for a value of another type, and ignores descriptors.
class Value {
 public:
  Value() = default;

  Type type() const { return type_; }
  bool is_null() const { return type_ == Type::kNull; }

  bool is_described() const { return !descriptors_.empty(); }
  Value Descriptor() const;   // Returns the outermost descriptor; null if there is none.
  Value Undescribed() const;  // Returns the value without its outermost descriptor.

  std::optional<bool> AsBool() const;
  std::optional<uint64_t> AsUnsigned() const;  // ubyte, ushort, uint, ulong.
  std::optional<int64_t> AsSigned() const;     // byte, short, int, long.
  std::optional<float> AsFloat() const;
  std::optional<double> AsDouble() const;
  std::optional<char32_t> AsChar() const;
  std::optional<int64_t> AsTimestamp() const;       // Milliseconds since 1970.
  std::optional<std::string_view> AsText() const;   // string, symbol. See HasValidText().
  std::optional<std::string_view> AsBytes() const;  // string, symbol, binary.
  // Returns the bytes after the format code and the size. For uuids and decimals.
  std::string_view data() const { return data_; }

  // Returns the elements of a list or an array, or the keys and values of a map in turn. Other
  // types have no elements.
  Elements elements() const;
  // Returns the value of the first key of a map that is this string or symbol.
  std::optional<Value> Find(std::string_view key) const;

 private:
  friend class Decoder;
  friend class Elements;
  friend class Writer;

  // Each function removes its part of an encoding from `input`, and returns false if that part is
  // malformed. Elements are skipped by their total size.
  bool TakeConstructor(std::string_view* input);
  bool TakeData(std::string_view* input);

  std::string_view descriptors_;  // Encoded, each with its leading kDescribed.
  std::string_view data_;
  uint8_t code_ = WideCode(Type::kNull);
  Type type_ = Type::kNull;
};

// A cursor over the elements of a value.
class Elements {
 public:
  size_t remaining() const { return remaining_; }
  bool AtEnd() const { return remaining_ == 0; }
  // Returns null after the last element, like the omitted fields of a composite type.
  Value Next();

 private:
  friend class Decoder;
  friend class Value;

  // Both return false if the encoding is malformed.
  bool Open(const Value& container);
  bool Take(Value* element);

  std::string_view rest_;
  size_t remaining_ = 0;
  std::optional<Value> shared_;  // The constructor of all elements of an array.
};

// Reads consecutive values from untrusted bytes, and checks the structure of each at every depth.
// The time for this, and for visiting all elements later, is proportional to the size of the input.
//
// It refuses unknown format codes, sizes and counts that disagree, maps with a key but no value,
// and descriptors that have descriptors or elements. It accepts repeated keys and invalid text.
class Decoder {
 public:
  // `elements_max` limits the elements of all lists, maps and arrays together.
  explicit Decoder(std::string_view input, size_t elements_max = SIZE_MAX)
      : rest_(input),
        empty_elements_left_(kEmptyElementsMax + input.size()),
        elements_left_(elements_max) {}

  // Returns nullopt at the end of the input or for a malformed value, and then consumes nothing.
  std::optional<Value> Next();

  bool AtEnd() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }

 private:
  bool IsWellFormed(const Value& value, int depth);

  std::string_view rest_;
  size_t empty_elements_left_ = 0;
  size_t elements_left_ = 0;
};

// Returns whether, at every depth, strings are UTF-8, symbols are ASCII and chars are Unicode
// scalar values. Does not check descriptors.
bool HasValidText(const Value& value);

}  // namespace warren::amqp10
