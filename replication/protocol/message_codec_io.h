// Reads and writes the fields of session messages. Also for the calls of state machines.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/field_coding.h"
#include "base/identity.h"
#include "base/ordinal.h"

namespace warren::replication::codec_internal {

// Smaller pieces are copied: a separate piece of a chain costs more.
inline constexpr size_t kCopiedBytesMax = 256;
inline constexpr uint64_t kOrdinalMax = UINT64_MAX / 2;

using base::UnZigZag;
using base::ZigZag;

class MessageWriter : public base::FieldEncoder<MessageWriter> {
 public:
  // For fields at the end that earlier versions lack. Returns whether they follow.
  static bool HasTail(bool is_needed) { return is_needed; }
  // For an optional field that begins with `mark`, which cannot begin the next field.
  bool HasMark(uint8_t mark, bool is_needed) {
    if (is_needed) Byte(mark);
    return is_needed;
  }
  void Byte(uint8_t value) { base::PutFixed8(&head_, value); }
  void Number(uint64_t value) { base::PutVarint64(&head_, value); }
  template <typename Integer>
  void Small(const Integer& value) {
    Number(value);
  }
  void Fixed32(uint32_t value) { base::PutFixed32(&head_, value); }
  void Fixed64(uint64_t value) { base::PutFixed64(&head_, value); }
  template <typename Tag>
  void Place(base::Ordinal<Tag> value) {
    WARREN_CHECK(value.value() <= kOrdinalMax);
    Number(value.value());
  }
  template <typename Tag>
  void PlaceAfter(base::Ordinal<Tag> before, base::Ordinal<Tag> value) {
    WARREN_CHECK(value.value() <= kOrdinalMax);
    Number(ZigZag(value.value() - before.value() - 1));
  }
  template <typename Tag>
  void LongName(base::Identity<Tag> value) {
    Fixed64(value.value());
  }
  template <typename Element, typename Field>
  void List(const std::vector<Element>& list, size_t, Field field) {
    Number(list.size());
    for (const Element& element : list) field(*this, element);
  }
  void Content(const base::Bytes& bytes) {
    Number(bytes.size());
    Rest(bytes);
  }
  void Rest(const base::Bytes& bytes) {
    if (bytes.size() <= kCopiedBytesMax) {
      head_.Append(bytes.view());
    } else {
      CloseHead();
      chain_.Append(bytes);
    }
  }
  void Text(const std::string& text, size_t max) {
    base::PutLengthPrefixed(&head_, std::string_view(text).substr(0, max));
  }
  base::BytesBuilder* head() { return &head_; }

  base::BytesChain Finish() {
    CloseHead();
    return std::move(chain_);
  }

 private:
  void CloseHead() {
    if (head_.size() > 0) chain_.Append(head_.Freeze());
  }

  base::BytesBuilder head_;
  base::BytesChain chain_;
};

class MessageParser : public base::FieldDecoder<MessageParser> {
 public:
  explicit MessageParser(const base::Bytes& bytes) : FieldDecoder(bytes.view()), bytes_(bytes) {}

  bool HasTail(bool /*is_needed*/) const { return ok() && remaining() > 0; }
  bool HasMark(uint8_t mark, bool /*is_needed*/) {
    return base::Reader(reader()).Fixed8() == mark && reader().Fixed8().has_value();
  }

  template <typename Integer>
  void Small(Integer& value) {
    const uint64_t number = Number();
    value = static_cast<Integer>(number);
    if (value != number) Fail("a number is too large");
  }
  void Fixed32(uint32_t& value) {
    const std::optional<uint32_t> number = reader().Fixed32();
    if (!number) Fail("truncated");
    value = number.value_or(0);
  }
  void Fixed64(uint64_t& value) {
    const std::optional<uint64_t> number = reader().Fixed64();
    if (!number) Fail("truncated");
    value = number.value_or(0);
  }
  template <typename Tag>
  void Place(base::Ordinal<Tag>& value) {
    const uint64_t number = Number();
    if (number > kOrdinalMax) Fail("an ordinal of 2^63 or more");
    value = base::Ordinal<Tag>(ok() ? number : 0);
  }
  template <typename Tag>
  void PlaceAfter(base::Ordinal<Tag> before, base::Ordinal<Tag>& value) {
    const uint64_t number = before.value() + 1 + UnZigZag(Number());
    if (number > kOrdinalMax) Fail("an ordinal of 2^63 or more");
    value = base::Ordinal<Tag>(ok() ? number : 0);
  }
  template <typename Tag>
  void LongName(base::Identity<Tag>& value) {
    uint64_t number = 0;
    Fixed64(number);
    value = base::Identity<Tag>(number);
  }
  // Each element takes at least `bytes_each`.
  template <typename Element, typename Field>
  void List(std::vector<Element>& list, size_t bytes_each, Field field) {
    const uint64_t count = Number();
    if (count > remaining() / bytes_each) Fail("truncated");
    if (!ok()) return;
    list.resize(count);
    for (Element& element : list) {
      field(*this, element);
      if (!ok()) return;
    }
  }
  void Content(base::Bytes& bytes) {
    const std::optional<std::string_view> view = reader().View(Number());
    if (!view) Fail("truncated");
    bytes = ok() ? Share(*view) : base::Bytes();
  }
  void Rest(base::Bytes& bytes) { Content(bytes, remaining()); }
  void Text(std::string& text, size_t max) {
    const std::optional<std::string_view> view = reader().LengthPrefixed(max);
    if (!view) Fail("truncated, or a text is too long");
    text = std::string(view.value_or(std::string_view()));
  }

 private:
  void Content(base::Bytes& bytes, size_t size) {
    const std::optional<std::string_view> view = reader().View(size);
    bytes = view && ok() ? Share(*view) : base::Bytes();
  }
  base::Bytes Share(std::string_view view) const {
    return bytes_.Slice(static_cast<size_t>(view.data() - bytes_.data()), view.size());
  }

  const base::Bytes& bytes_;
};

template <typename Io, typename T>
using For = std::conditional_t<Io::kReads, T, const T>;

}  // namespace warren::replication::codec_internal
