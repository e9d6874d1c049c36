#include "formats/amqp10/value.h"

#include <algorithm>
#include <bit>

#include "base/text/utf8.h"

namespace warren::amqp10 {
namespace {

uint64_t NumberIn(std::string_view bytes) {
  uint64_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

bool TakeBytes(size_t size, std::string_view* input, std::string_view* taken) {
  if (size > input->size()) return false;
  *taken = std::string_view(input->data(), size);
  input->remove_prefix(size);
  return true;
}

bool TakeDataOf(uint8_t code, std::string_view* input, std::string_view* data) {
  if (!TakeBytes(WidthOf(code), input, data)) return false;
  return !HasSize(code) || TakeBytes(NumberIn(*data), input, data);
}

// Requires: `input` begins with kDescribed.
bool SkipDescriptor(std::string_view* input) {
  std::string_view bytes;
  if (!TakeBytes(2, input, &bytes)) return false;
  const auto code = static_cast<uint8_t>(bytes[1]);
  return TypeOf(code) && !HasCount(code) && TakeDataOf(code, input, &bytes);
}

}  // namespace

// ---- Value --------------------------------------------------------------------------------------

bool Value::TakeConstructor(std::string_view* input) {
  const std::string_view start = *input;
  for (int descriptors = 0; input->starts_with(char{kDescribed}); ++descriptors) {
    if (descriptors == kDescriptorsMax || !SkipDescriptor(input)) return false;
  }
  if (input->empty()) return false;
  descriptors_ = start.substr(0, start.size() - input->size());
  code_ = static_cast<uint8_t>(input->front());
  input->remove_prefix(1);
  const std::optional<Type> type = TypeOf(code_);
  type_ = type.value_or(Type::kNull);
  return type.has_value();
}

bool Value::TakeData(std::string_view* input) { return TakeDataOf(code_, input, &data_); }

Value Value::Descriptor() const {
  Value descriptor;
  if (!is_described()) return descriptor;
  std::string_view input = descriptors_.substr(1);
  descriptor.TakeConstructor(&input);
  descriptor.TakeData(&input);
  return descriptor;
}

Value Value::Undescribed() const {
  Value inner = *this;
  if (is_described()) SkipDescriptor(&inner.descriptors_);
  return inner;
}

std::optional<bool> Value::AsBool() const {
  if (type_ != Type::kBoolean) return std::nullopt;
  return code_ == kTrue || NumberIn(data_) != 0;
}

std::optional<uint64_t> Value::AsUnsigned() const {
  const bool is_unsigned = type_ == Type::kUbyte || type_ == Type::kUshort ||
                           type_ == Type::kUint || type_ == Type::kUlong;
  if (!is_unsigned) return std::nullopt;
  return NumberIn(data_);
}

std::optional<int64_t> Value::AsSigned() const {
  const bool is_signed =
      type_ == Type::kByte || type_ == Type::kShort || type_ == Type::kInt || type_ == Type::kLong;
  if (!is_signed) return std::nullopt;
  const size_t unused_bits = 64 - 8 * data_.size();
  return static_cast<int64_t>(NumberIn(data_) << unused_bits) >> unused_bits;
}

std::optional<float> Value::AsFloat() const {
  if (type_ != Type::kFloat) return std::nullopt;
  return std::bit_cast<float>(static_cast<uint32_t>(NumberIn(data_)));
}

std::optional<double> Value::AsDouble() const {
  if (type_ != Type::kDouble) return std::nullopt;
  return std::bit_cast<double>(NumberIn(data_));
}

std::optional<char32_t> Value::AsChar() const {
  if (type_ != Type::kChar) return std::nullopt;
  return static_cast<char32_t>(NumberIn(data_));
}

std::optional<int64_t> Value::AsTimestamp() const {
  if (type_ != Type::kTimestamp) return std::nullopt;
  return static_cast<int64_t>(NumberIn(data_));
}

std::optional<std::string_view> Value::AsText() const {
  if (type_ != Type::kString && type_ != Type::kSymbol) return std::nullopt;
  return data_;
}

std::optional<std::string_view> Value::AsBytes() const {
  return type_ == Type::kBinary ? data_ : AsText();
}

Elements Value::elements() const {
  Elements cursor;
  cursor.Open(*this);
  return cursor;
}

std::optional<Value> Value::Find(std::string_view key) const {
  if (type_ != Type::kMap) return std::nullopt;
  for (Elements cursor = elements(); !cursor.AtEnd();) {
    const bool is_wanted = cursor.Next().AsText() == key;
    const Value value = cursor.Next();
    if (is_wanted) return value;
  }
  return std::nullopt;
}

// ---- Elements -----------------------------------------------------------------------------------

bool Elements::Open(const Value& container) {
  if (!HasCount(container.code_)) return true;
  rest_ = container.data_;
  std::string_view count;
  if (!TakeBytes(WidthOf(container.code_), &rest_, &count)) return false;
  remaining_ = NumberIn(count);
  if (container.type_ != Type::kArray) return true;
  // Some encoders omit the constructor in an empty array.
  if (remaining_ == 0 && rest_.empty()) return true;
  shared_ = Value();
  return shared_->TakeConstructor(&rest_);
}

bool Elements::Take(Value* element) {
  --remaining_;
  if (shared_) *element = *shared_;
  return (shared_ || element->TakeConstructor(&rest_)) && element->TakeData(&rest_);
}

Value Elements::Next() {
  Value element;
  if (!AtEnd()) Take(&element);
  return element;
}

// ---- Decoder ------------------------------------------------------------------------------------

std::optional<Value> Decoder::Next() {
  std::string_view input = rest_;
  Value value;
  if (!value.TakeConstructor(&input) || !value.TakeData(&input) || !IsWellFormed(value, 1)) {
    return std::nullopt;
  }
  rest_ = input;
  return value;
}

bool Decoder::IsWellFormed(const Value& value, int depth) {
  if (value.type_ == Type::kBoolean) return NumberIn(value.data_) <= 1;
  if (!HasCount(value.code_)) return value.code_ != kList0 || depth <= kDepthMax;
  Elements cursor;
  if (depth > kDepthMax || !cursor.Open(value)) return false;
  if (value.type_ == Type::kMap && cursor.remaining_ % 2 != 0) return false;
  if (cursor.remaining_ > elements_left_) return false;
  elements_left_ -= cursor.remaining_;
  if (cursor.shared_ && WidthOf(cursor.shared_->code_) == 0) {
    if (cursor.remaining_ > empty_elements_left_) return false;
    empty_elements_left_ -= cursor.remaining_;
  }
  for (Value element; !cursor.AtEnd();) {
    if (!cursor.Take(&element) || !IsWellFormed(element, depth + 1)) return false;
  }
  return cursor.rest_.empty();
}

bool HasValidText(const Value& value) {
  const std::string_view data = value.data();
  if (value.type() == Type::kString) return base::IsUtf8(data);
  if (value.type() == Type::kSymbol) {
    return std::all_of(data.begin(), data.end(), [](char c) { return (c & 0x80) == 0; });
  }
  if (const auto c = value.AsChar()) return *c < 0xd800 || (*c > 0xdfff && *c <= 0x10ffff);
  for (Elements cursor = value.elements(); !cursor.AtEnd();) {
    if (!HasValidText(cursor.Next())) return false;
  }
  return true;
}

}  // namespace warren::amqp10
