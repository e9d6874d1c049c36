// Writing and reading the fields of commands. Private to command_codec*.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/bytes.h"
#include "base/check.h"
#include "base/coding.h"
#include "base/field_coding.h"
#include "base/identity.h"
#include "base/ordinal.h"
#include "queue/command_codec.h"
#include "queue/types.h"

namespace warren::queue::codec_internal {

using base::UnZigZag;
using base::ZigZag;

class Writer : public base::FieldEncoder<Writer> {
 public:
  explicit Writer(std::string* out) : string_(out) {}
  explicit Writer(base::BytesBuilder* out) : builder_(out) {}
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() { Flush(); }

  void Byte(uint8_t value) {
    MakeRoom();
    *at_++ = static_cast<char>(value);
  }
  void Number(uint64_t value) {
    MakeRoom();
    at_ = base::EncodeVarint64(at_, value);
  }
  void Number32(uint32_t value) { Number(value); }
  void Bounded(uint64_t value) {
    WARREN_CHECK(value <= kCommandOrdinalMax);
    Number(value);
  }
  template <typename Tag>
  void Place(base::Ordinal<Tag> value) {
    Bounded(value.value());
  }
  // Session ids consist of several parts and use most of their 64 bits, so a varint would be
  // longer.
  void Session(SessionId value) {
    MakeRoom();
    at_ = base::EncodeFixed64(at_, value.value());
  }
  void Count(size_t count, size_t max) {
    WARREN_CHECK(count <= max);
    Number(count);
  }
  void Bytes(std::string_view bytes, size_t max) {
    Count(bytes.size(), max);
    Flush();
    Append(bytes);
  }

 private:
  static constexpr size_t kBufferBytes = 128;  // More than most commands need.

  void MakeRoom() {
    if (at_ > buffer_ + kBufferBytes - base::kVarint64BytesMax) Flush();
  }
  void Flush() {
    Append({buffer_, static_cast<size_t>(at_ - buffer_)});
    at_ = buffer_;
  }
  void Append(std::string_view bytes) {
    if (string_ != nullptr) {
      string_->append(bytes);
    } else {
      builder_->Append(bytes);
    }
  }

  std::string* string_ = nullptr;
  base::BytesBuilder* builder_ = nullptr;
  char buffer_[kBufferBytes] = {};
  char* at_ = buffer_;
};

class Parser : public base::FieldDecoder<Parser> {
 public:
  // `shared` is the memory that contains `bytes`, if decoded ids should refer to it; otherwise
  // nullptr.
  Parser(std::string_view bytes, const base::Bytes* shared)
      : FieldDecoder(bytes), shared_(shared) {}

  uint64_t Bounded() {
    const uint64_t value = Number();
    if (value > kCommandOrdinalMax) Fail("a key, number, time or span of 2^63 or more");
    return ok() ? value : 0;
  }

  void Number32(uint32_t& value) {
    const uint64_t number = Number();
    if (number > UINT32_MAX) Fail("a number exceeds 32 bits");
    value = static_cast<uint32_t>(number);
  }
  void Bounded(uint64_t& value) { value = Bounded(); }
  template <typename Tag>
  void Place(base::Ordinal<Tag>& value) {
    value = base::Ordinal<Tag>(Bounded());
  }
  void Session(SessionId& value) {
    const std::optional<uint64_t> number = reader().Fixed64();
    if (!number) Fail("truncated");
    value = SessionId(number.value_or(0));
  }
  // Reads a number of elements that need at least `bytes_each` bytes each. Returns 0 after an
  // error.
  size_t Count(size_t max, size_t bytes_each) {
    const uint64_t count = Number();
    if (count > max) Fail("more elements than one command may have");
    if (count > remaining() / bytes_each) Fail("truncated");
    return ok() ? count : 0;
  }
  base::Bytes Bytes(size_t max) {
    const uint64_t size = Number();
    if (size > max) Fail("the id is too long");
    const std::optional<std::string_view> view = reader().View(size);
    if (!view) Fail("truncated");
    if (!ok()) return {};
    if (shared_ == nullptr) return base::Bytes::Copy(*view);
    return shared_->Slice(static_cast<size_t>(view->data() - shared_->data()), view->size());
  }

 private:
  const base::Bytes* shared_;
};

// ---- Common parts of several commands ---------------------------------------------------------

inline void Fields(Writer& out, const Stamp& stamp) {
  out.Session(stamp.session);
  out.Place(stamp.epoch);
  out.Place(stamp.number);
  WARREN_CHECK(stamp.answered.value() <= kCommandOrdinalMax);
  // A small number, unless the session's numbers are inconsistent.
  out.Number(stamp.number - stamp.answered);
}
inline void Fields(Parser& in, Stamp& stamp) {
  in.Session(stamp.session);
  in.Place(stamp.epoch);
  in.Place(stamp.number);
  stamp.answered = stamp.number - in.Number();
  if (stamp.answered.value() > kCommandOrdinalMax) in.Fail("an answered number of 2^63 or more");
}

// Encodes a key or position as the difference from the previous one in a list; the list need not be
// sorted.
template <typename Tag>
void PlaceAfter(Writer& out, base::Ordinal<Tag> before, base::Ordinal<Tag> place) {
  WARREN_CHECK(place.value() <= kCommandOrdinalMax);
  out.Number(ZigZag(place - before));
}
template <typename Tag>
void PlaceAfter(Parser& in, base::Ordinal<Tag> before, base::Ordinal<Tag>& place) {
  place = before + UnZigZag(in.Number());
  if (place.value() > kCommandOrdinalMax) in.Fail("a key or entry of 2^63 or more");
}

// Encodes the end of a range relative to its start.
inline void RangeEnd(Writer& out, const KeyRange& range) {
  WARREN_CHECK(range.first <= range.last && range.last.value() <= kCommandOrdinalMax);
  out.Number(range.last - range.first);
}
inline void RangeEnd(Parser& in, KeyRange& range) {
  const uint64_t more = in.Bounded();
  range.last = range.first + more;
  if (range.last.value() > kCommandOrdinalMax) in.Fail("a range that ends at 2^63 or above");
}

// ---- Commands with a source file of their own -------------------------------------------------

void Fields(Writer& out, const Publish& publish);
void Fields(Parser& in, Publish& publish);
void Fields(Writer& out, const Settle& settle);
void Fields(Parser& in, Settle& settle);
void Fields(Writer& out, const AttachSession& attach);
void Fields(Parser& in, AttachSession& attach);
void Fields(Writer& out, const Configure& configure);
void Fields(Parser& in, Configure& configure);

}  // namespace warren::queue::codec_internal
