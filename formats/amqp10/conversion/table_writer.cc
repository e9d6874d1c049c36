#include "formats/amqp10/conversion/table_writer.h"

#include <array>
#include <bit>
#include <cmath>
#include <optional>

#include "absl/strings/str_cat.h"

#include "amqp/table.h"
#include "amqp/wire.h"
#include "formats/amqp10/conversion/names.h"

namespace warren::amqp10 {

static_assert(kDepthMax <= amqp::kTableDepthMax, "a table must be able to hold all decoded values");

template <typename WriteValue>
bool TableWriter::Named(std::string_view name, WriteValue write_value) {
  if (name.size() > amqp::kShortStringMax) return false;
  const size_t start = out_->size();
  amqp::PutShortString(amqp::ExtendBy(out_, 1 + name.size()), name);
  if (write_value()) return true;
  out_->resize(start);
  return false;
}

template <typename Integer>
bool TableWriter::Number(char tag, Integer value) {
  is_too_large_ = out_->size() + 1 + sizeof(value) > size_max_;
  if (is_too_large_) return false;
  out_->push_back(tag);
  amqp::PutInteger(amqp::ExtendBy(out_, sizeof(value)), value);
  return true;
}

bool TableWriter::Bytes(char tag, std::string_view bytes) {
  is_too_large_ = out_->size() + 1 + sizeof(uint32_t) + bytes.size() > size_max_;
  if (is_too_large_) return false;
  Number(tag, static_cast<uint32_t>(bytes.size()));
  out_->append(bytes);
  return true;
}

bool TableWriter::Field(std::string_view name, const Value& value) {
  return Named(name, [&] { return Any(value); });
}

bool TableWriter::IdField(std::string_view name, const Value& id) {
  return Named(name, [&] { return id.type() == Type::kBinary ? Bytes('x', id.data()) : Any(id); });
}

bool TableWriter::DeathsField(std::string_view name, const Value& deaths) {
  const bool is_sequence = deaths.type() == Type::kArray || deaths.type() == Type::kList;
  return is_sequence && Named(name, [&] { return Container(deaths, Form::kDeaths); });
}

bool TableWriter::LongField(std::string_view name, int64_t value) {
  return Named(name, [&] { return Number('l', static_cast<uint64_t>(value)); });
}

bool TableWriter::Character(const Value& value) {
  if (!HasValidText(value)) return false;
  char32_t c = *value.AsChar();
  const size_t size = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
  constexpr std::array<char32_t, 4> kFirstByteMarks = {0x00, 0xc0, 0xe0, 0xf0};
  std::array<char, 4> utf8 = {};
  for (size_t i = size - 1; i > 0; --i, c >>= 6) utf8[i] = static_cast<char>(0x80 | (c & 0x3f));
  utf8[0] = static_cast<char>(kFirstByteMarks[size - 1] | c);
  return Bytes('S', std::string_view(utf8.data(), size));
}

bool TableWriter::Any(const Value& value) {
  switch (value.type()) {
    case Type::kNull:
      is_too_large_ = out_->size() >= size_max_;
      if (!is_too_large_) out_->push_back('V');
      return !is_too_large_;
    case Type::kBoolean:
      return Number('t', static_cast<uint8_t>(*value.AsBool()));
    case Type::kUbyte:
      return Number('B', static_cast<uint8_t>(*value.AsUnsigned()));
    case Type::kUshort:
      return Number('u', static_cast<uint16_t>(*value.AsUnsigned()));
    case Type::kUint:
      return Number('i', static_cast<uint32_t>(*value.AsUnsigned()));
    case Type::kUlong:
      return Number('l', *value.AsUnsigned());
    case Type::kByte:
      return Number('b', static_cast<uint8_t>(*value.AsSigned()));
    case Type::kShort:
      return Number('s', static_cast<uint16_t>(*value.AsSigned()));
    case Type::kInt:
      return Number('I', static_cast<uint32_t>(*value.AsSigned()));
    case Type::kLong:
      return Number('l', static_cast<uint64_t>(*value.AsSigned()));
    case Type::kFloat:
      return !std::isnan(*value.AsFloat()) &&
             Number('f', std::bit_cast<uint32_t>(*value.AsFloat()));
    case Type::kDouble:
      return !std::isnan(*value.AsDouble()) &&
             Number('d', std::bit_cast<uint64_t>(*value.AsDouble()));
    case Type::kTimestamp: {
      constexpr int64_t kYear10000 = 253'402'300'800;  // Python's clients fail outside its years.
      const int64_t seconds = *value.AsTimestamp() / 1000;
      return Number(seconds >= 0 && seconds < kYear10000 ? 'T' : 'l',
                    static_cast<uint64_t>(seconds));
    }
    case Type::kChar:
      return Character(value);
    case Type::kUuid: {
      const UuidUrn urn = FormatUuidUrn(value.data());
      return Bytes('S', std::string_view(urn.data(), urn.size()));
    }
    case Type::kBinary:
    case Type::kString:
    case Type::kSymbol:
      return Bytes('S', value.data());
    case Type::kList:
    case Type::kArray:
    case Type::kMap:
      return Container(value, Form::kPlain);
    case Type::kDecimal32:
    case Type::kDecimal64:
    case Type::kDecimal128:
      break;
  }
  return false;
}

bool TableWriter::Container(const Value& container, Form form) {
  const bool is_map = container.type() == Type::kMap;
  Elements elements = container.elements();
  is_too_large_ = elements.remaining() / (is_map ? 2 : 1) > amqp::kTableFieldsMax;
  if (is_too_large_ || !Number(is_map ? 'F' : 'A', uint32_t{0})) return false;
  const size_t start = out_->size();
  while (!elements.AtEnd()) {
    const Value element = elements.Next();
    if (is_map) {
      MapEntry(element, elements.Next(), form);
    } else if (element.type() == Type::kMap) {
      Container(element, form);
    } else {
      Any(element);
    }
    if (is_too_large_) return false;
  }
  amqp::PutInteger(out_->data() + start - sizeof(uint32_t),
                   static_cast<uint32_t>(out_->size() - start));
  return true;
}

bool TableWriter::MapEntry(const Value& key, const Value& value, Form form) {
  const std::optional<std::string_view> name = key.AsBytes();
  if (!name) return false;
  if (form == Form::kPlain) return Field(*name, value);
  if (name == "last-time") return false;
  if (name == "first-time") return Field("time", value);
  if (name != "ttl" || !value.AsUnsigned()) return Field(*name, value);
  const absl::AlphaNum ttl(*value.AsUnsigned());
  return Named("original-expiration", [&] { return Bytes('S', {ttl.data(), ttl.size()}); });
}

}  // namespace warren::amqp10
