#include "formats/amqp10/writer.h"

#include <bit>
#include <utility>

#include "amqp/wire.h"
#include "base/check.h"

namespace warren::amqp10 {

void Writer::Start(Type type, uint8_t code) {
  const bool is_described = std::exchange(level_.has_descriptor, false);
  ++level_.count;
  level_.trailing_nulls = type == Type::kNull && !is_described ? level_.trailing_nulls + 1 : 0;
  if (!in_array()) return out_->push_back(static_cast<char>(code));
  WARREN_CHECK(type == level_.element_type && !is_described);
}

void Writer::Number(uint64_t value, size_t width) {
  for (; width > 0; --width) out_->push_back(static_cast<char>(value >> (8 * (width - 1))));
}

void Writer::Fixed(Type type, uint64_t value) {
  Start(type, WideCode(type));
  Number(value, WidthOf(WideCode(type)));
}

void Writer::Null() { Fixed(Type::kNull, 0); }

void Writer::Bool(bool value) {
  if (in_array()) return Fixed(Type::kBoolean, value ? 1 : 0);
  Start(Type::kBoolean, value ? kTrue : kFalse);
}

void Writer::Unsigned(Type type, uint64_t value, uint8_t zero_code, uint8_t small_code) {
  if (in_array() || value > UINT8_MAX) return Fixed(type, value);
  Start(type, value == 0 ? zero_code : small_code);
  if (value != 0) Number(value, 1);
}

void Writer::Signed(Type type, int64_t value, uint8_t small_code) {
  const auto bits = static_cast<uint64_t>(value);
  if (in_array() || value < INT8_MIN || value > INT8_MAX) return Fixed(type, bits);
  Start(type, small_code);
  Number(bits, 1);
}

void Writer::Float(float value) { Fixed(Type::kFloat, std::bit_cast<uint32_t>(value)); }

void Writer::Double(double value) { Fixed(Type::kDouble, std::bit_cast<uint64_t>(value)); }

void Writer::Opaque(Type type, std::string_view bytes) {
  WARREN_CHECK(!HasSize(WideCode(type)) && bytes.size() == WidthOf(WideCode(type)));
  Start(type, WideCode(type));
  out_->append(bytes);
}

void Writer::Prefix(Type type, size_t size) {
  WARREN_CHECK(size <= UINT32_MAX);
  const uint8_t code = in_array() || size > UINT8_MAX ? WideCode(type) : NarrowCode(type);
  Start(type, code);
  Number(size, WidthOf(code));
}

void Writer::Sized(Type type, std::string_view bytes) {
  Prefix(type, bytes.size());
  out_->append(bytes);
}

void Writer::Copy(const Value& value) {
  out_->append(value.descriptors_);
  level_.has_descriptor |= value.is_described();
  Start(value.type_, value.code_);
  if (HasSize(value.code_)) Number(value.data_.size(), WidthOf(value.code_));
  out_->append(value.data_);
}

void Writer::Descriptor(uint64_t code) {
  out_->push_back(kDescribed);
  Writer(out_).Ulong(code);
  level_.has_descriptor = true;
}

void Writer::Descriptor(std::string_view symbol) {
  out_->push_back(kDescribed);
  Writer(out_).Symbol(symbol);
  level_.has_descriptor = true;
}

// Writes the wide encoding with room for size and count. End() shortens it if possible.
Writer::Open Writer::Begin(Type type) {
  Start(type, WideCode(type));
  Open open;
  open.type_ = type;
  open.size_at_ = out_->size();
  open.outer_ = std::exchange(level_, Level());
  out_->append(2 * sizeof(uint32_t), '\0');
  return open;
}

Writer::Open Writer::BeginArray(Type element_type, std::optional<uint64_t> descriptor) {
  const Open open = Begin(Type::kArray);
  if (descriptor) Writer(out_).Descriptor(*descriptor);
  out_->push_back(static_cast<char>(WideCode(element_type)));
  level_.element_type = element_type;
  return open;
}

void Writer::End(const Open& open) {
  const uint32_t count = std::exchange(level_, open.outer_).count;
  const size_t content = out_->size() - open.size_at_ - 2 * sizeof(uint32_t);
  WARREN_CHECK(content <= UINT32_MAX - sizeof(count));
  WARREN_CHECK(open.type_ != Type::kMap || count % 2 == 0);
  char* const size = out_->data() + open.size_at_;
  if (in_array() || content >= UINT8_MAX || count > UINT8_MAX) {
    amqp::PutInteger(amqp::PutInteger(size, static_cast<uint32_t>(content + sizeof(count))), count);
  } else if (open.type_ == Type::kList && count == 0) {
    size[-1] = kList0;
    out_->resize(open.size_at_);
  } else {
    size[-1] = static_cast<char>(NarrowCode(open.type_));
    size[0] = static_cast<char>(content + 1);
    size[1] = static_cast<char>(count);
    out_->erase(open.size_at_ + 2, 2 * sizeof(uint32_t) - 2);
  }
}

void Writer::EndFields(const Open& list) {
  WARREN_CHECK(list.type_ == Type::kList);
  out_->resize(out_->size() - level_.trailing_nulls);
  level_.count -= level_.trailing_nulls;
  End(list);
}

}  // namespace warren::amqp10
