// A text form of AMQP 1.0 values, for tests.
#pragma once

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "formats/amqp10/value.h"
#include "formats/amqp10/writer.h"

namespace warren::broker::amqp10_protocol {

// Words are separated by spaces:
//
//   -  true  false     null and booleans          7  L7  I7  T7    uint, ulong, long, timestamp
//   'a  :a  #a         string, symbol, binary     [ ]  { }         list, map
//   @attach  @112      a descriptor for the next value
inline constexpr auto kDescriptorNames = std::to_array<std::pair<std::string_view, uint64_t>>(
    {{"open", 0x10},        {"begin", 0x11},       {"attach", 0x12},      {"flow", 0x13},
     {"transfer", 0x14},    {"disposition", 0x15}, {"detach", 0x16},      {"end", 0x17},
     {"close", 0x18},       {"error", 0x1d},       {"accepted", 0x24},    {"rejected", 0x25},
     {"released", 0x26},    {"modified", 0x27},    {"source", 0x28},      {"target", 0x29},
     {"coordinator", 0x30}, {"declare", 0x31},     {"discharge", 0x32},   {"declared", 0x33},
     {"txn", 0x34},         {"init", 0x41},        {"outcome", 0x44},     {"header", 0x70},
     {"annotations", 0x72}, {"properties", 0x73},  {"application", 0x74}, {"data", 0x75},
     {"sequence", 0x76},    {"value", 0x77},       {"footer", 0x78}});

inline void WriteWord(std::string_view word, amqp10::Writer* writer) {
  const std::string_view rest = word.substr(1);
  int64_t number = 0;
  const bool has_number =
      absl::SimpleAtoi(base::Text(word[0] >= '0' && word[0] <= '9' ? word : rest), &number);
  const auto* const name =
      std::ranges::find(kDescriptorNames, rest, &std::pair<std::string_view, uint64_t>::first);
  switch (word[0]) {
    case '\'':
      return writer->String(rest);
    case ':':
      return writer->Symbol(rest);
    case '#':
      return writer->Binary(rest);
    case 'L':
      return writer->Ulong(static_cast<uint64_t>(number));
    case 'I':
      return writer->Long(number);
    case 'T':
      return writer->Timestamp(number);
    case '@':
      return writer->Descriptor(name == kDescriptorNames.end() ? static_cast<uint64_t>(number)
                                                               : name->second);
    default:
      break;
  }
  if (word == "true" || word == "false") return writer->Bool(word == "true");
  has_number ? writer->Uint(static_cast<uint32_t>(number)) : writer->Null();
}

// Accepts any text: it ends open lists and maps, and gives a last key a value.
inline std::string FromText(std::string_view text) {
  struct Level {
    amqp10::Writer::Open open;
    bool is_map = false;
    size_t count = 0;
  };
  std::string bytes;
  amqp10::Writer writer(&bytes);
  std::vector<Level> levels;
  const auto end = [&] {
    if (levels.back().is_map && levels.back().count % 2 == 1) writer.Null();
    writer.End(levels.back().open);
    levels.pop_back();
  };
  for (const absl::string_view word : absl::StrSplit(base::Text(text), ' ', absl::SkipEmpty())) {
    if (word == "]" || word == "}") {
      if (!levels.empty()) end();
      continue;
    }
    if (!levels.empty() && word[0] != '@') ++levels.back().count;
    if (word == "[" || word == "{") {
      levels.push_back({word == "[" ? writer.BeginList() : writer.BeginMap(), word == "{"});
    } else {
      WriteWord({word.data(), word.size()}, &writer);
    }
  }
  while (!levels.empty()) end();
  return bytes;
}

// Shows all unsigned types as uint, and arrays as lists.
inline std::string ToText(const amqp10::Value& value) {
  using amqp10::Type;
  if (value.is_described()) {
    const uint64_t code = value.Descriptor().AsUnsigned().value_or(0);
    const auto* const name =
        std::ranges::find(kDescriptorNames, code, &std::pair<std::string_view, uint64_t>::second);
    return absl::StrCat(
        "@", name == kDescriptorNames.end() ? absl::StrCat(code) : std::string(name->first), " ",
        ToText(value.Undescribed()));
  }
  if (const auto flag = value.AsBool()) return *flag ? "true" : "false";
  if (const auto number = value.AsUnsigned()) return absl::StrCat(*number);
  if (const auto number = value.AsSigned()) return absl::StrCat("I", *number);
  if (const auto time = value.AsTimestamp()) return absl::StrCat("T", *time);
  if (const auto bytes = value.AsBytes())
    return (value.type() == Type::kString   ? "'"
            : value.type() == Type::kSymbol ? ":"
                                            : "#") +
           std::string(*bytes);
  if (!amqp10::HasCount(amqp10::WideCode(value.type()))) return value.is_null() ? "-" : "?";
  std::string text = value.type() == Type::kMap ? "{ " : "[ ";
  for (amqp10::Elements elements = value.elements(); !elements.AtEnd();)
    text += ToText(elements.Next()) + " ";
  return text + (value.type() == Type::kMap ? "}" : "]");
}

// Shows bytes that are not a whole value as "...".
inline std::string ToText(std::string_view values) {
  std::string text;
  for (amqp10::Decoder decoder(values); !decoder.AtEnd();) {
    const std::optional<amqp10::Value> value = decoder.Next();
    if (!value) return text + " ...";
    text += (text.empty() ? "" : " ") + ToText(*value);
  }
  return text;
}

}  // namespace warren::broker::amqp10_protocol
