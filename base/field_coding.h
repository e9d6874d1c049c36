// The fields that the commands of queues and the messages between nodes have in common.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/check.h"
#include "base/coding.h"
#include "base/identity.h"

namespace warren::base {

// FieldEncoder and FieldDecoder have the same functions for the same fields. So a template that
// accepts either describes a record once: it passes values to one and references to the other.
//
// `Derived` owns the output, and provides Byte(uint8_t) and Number(uint64_t).
template <typename Derived>
class FieldEncoder {
 public:
  static constexpr bool kReads = false;

  void Signed32(int32_t value) { self().Number(ZigZag(static_cast<uint64_t>(int64_t{value}))); }
  template <typename Tag>
  void Name(Identity<Tag> value) {
    self().Number(value.value());
  }
  template <typename Enum>
  void Choice(Enum value, Enum last) {
    WARREN_CHECK(value <= last);
    self().Byte(static_cast<uint8_t>(value));
  }
  template <typename... Bools>
  void Flags(Bools... flags) {
    uint8_t byte = 0;
    int bit = 0;
    ((byte = static_cast<uint8_t>(byte | (flags ? 1 << bit : 0)), ++bit), ...);
    self().Byte(byte);
  }
  template <typename Value, typename Field>
  void Optional(const std::optional<Value>& value, Field field) {
    Flags(value.has_value());
    if (value) field(self(), *value);
  }

 private:
  Derived& self() { return static_cast<Derived&>(*this); }
};

// After the first error, all further reads return empty values. fault() returns the first error.
template <typename Derived>
class FieldDecoder {
 public:
  static constexpr bool kReads = true;

  explicit FieldDecoder(std::string_view bytes) : reader_(bytes) {}

  bool ok() const { return fault_ == nullptr; }
  const char* fault() const { return fault_; }
  size_t remaining() const { return reader_.remaining(); }
  void Fail(const char* fault) {
    if (fault_ == nullptr) fault_ = fault;
    reader_ = Reader("");
  }
  void ExpectEnd() {
    if (ok() && !reader_.AtEnd()) Fail("followed by other bytes");
  }

  uint8_t Byte() {
    const std::optional<uint8_t> value = reader_.Fixed8();
    if (!value) Fail("truncated");
    return value.value_or(0);
  }
  uint64_t Number() {
    const std::optional<uint64_t> value = reader_.Varint64();
    if (!value) Fail("truncated, or a number is not in its shortest form");
    return value.value_or(0);
  }
  void Byte(uint8_t& value) { value = Byte(); }
  void Number(uint64_t& value) { value = Number(); }
  void Signed32(int32_t& value) {
    const auto number = static_cast<int64_t>(UnZigZag(Number()));
    if (number < INT32_MIN || number > INT32_MAX) Fail("a number exceeds 32 bits");
    value = static_cast<int32_t>(number);
  }
  template <typename Tag>
  void Name(Identity<Tag>& value) {
    value = Identity<Tag>(Number());
  }
  template <typename Enum>
  void Choice(Enum& value, Enum last) {
    const uint8_t byte = Byte();
    if (byte > static_cast<uint8_t>(last)) Fail("unknown option");
    if (ok()) value = static_cast<Enum>(byte);
  }
  template <typename... Bools>
  void Flags(Bools&... flags) {
    const uint8_t byte = Byte();
    if (byte >> sizeof...(flags) != 0) Fail("unknown flag");
    int bit = 0;
    ((flags = (byte >> bit & 1) != 0, ++bit), ...);
  }
  template <typename Value, typename Field>
  void Optional(std::optional<Value>& value, Field field) {
    bool there = false;
    Flags(there);
    value.reset();
    if (there) field(static_cast<Derived&>(*this), value.emplace());
  }

 protected:
  Reader& reader() { return reader_; }

 private:
  Reader reader_;
  const char* fault_ = nullptr;
};

}  // namespace warren::base
