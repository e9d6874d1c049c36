#include "amqp/table.h"

#include <algorithm>
#include <type_traits>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/check.h"

namespace warren::amqp {
namespace {

// The type tags in the order of Value::Variant.
constexpr char kTags[] = "VtbBsuIilfdDSxTAF";

bool SameFields(const Table& a, const Table& b) {
  return std::all_of(a.begin(), a.end(), [&b](const Table::Field& field) {
    const Value* other = b.Find(field.first);
    return other != nullptr && SameValue(field.second, *other);
  });
}

}  // namespace

// ---- Values -------------------------------------------------------------------------------------

Value::Value(Table table) : data(std::make_shared<const Table>(std::move(table))) {}

std::optional<int64_t> Value::AsInteger() const {
  return std::visit(
      [](const auto& each) -> std::optional<int64_t> {
        using Type = std::decay_t<decltype(each)>;
        if constexpr (std::is_integral_v<Type> && !std::is_same_v<Type, bool>) {
          return static_cast<int64_t>(each);
        } else {
          return std::nullopt;
        }
      },
      data);
}

std::optional<bool> Value::AsBool() const {
  const bool* value = std::get_if<bool>(&data);
  return value == nullptr ? std::nullopt : std::optional<bool>(*value);
}

std::optional<double> Value::AsNumber() const {
  if (const float* value = std::get_if<float>(&data)) return static_cast<double>(*value);
  if (const double* value = std::get_if<double>(&data)) return *value;
  if (const auto integer = AsInteger()) return static_cast<double>(*integer);
  return std::nullopt;
}

const Table* Value::AsTable() const {
  const auto* table = std::get_if<std::shared_ptr<const Table>>(&data);
  return table == nullptr ? nullptr : table->get();
}

char Value::tag() const { return kTags[data.index()]; }

std::string Value::ToText() const {
  return std::visit(
      [](const auto& each) -> std::string {
        using Type = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Type, std::monostate>) {
          return "void";
        } else if constexpr (std::is_same_v<Type, bool>) {
          return each ? "true" : "false";
        } else if constexpr (std::is_arithmetic_v<Type>) {
          return absl::StrCat(+each);
        } else if constexpr (std::is_same_v<Type, Decimal>) {
          return absl::StrCat(each.unscaled, "e-", int{each.scale});
        } else if constexpr (std::is_same_v<Type, std::string>) {
          return absl::StrCat("\"", absl::CHexEscape(each), "\"");
        } else if constexpr (std::is_same_v<Type, ByteArray>) {
          return absl::StrCat("x\"", absl::CHexEscape(each.bytes), "\"");
        } else if constexpr (std::is_same_v<Type, Timestamp>) {
          return absl::StrCat("@", each.seconds);
        } else if constexpr (std::is_same_v<Type, Array>) {
          std::string text = "[";
          for (const Value& value : each) {
            absl::StrAppend(&text, text.size() > 1 ? ", " : "", value.ToText());
          }
          return text + "]";
        } else {
          return each->ToText();
        }
      },
      data);
}

bool operator==(const Value& a, const Value& b) {
  const Table* table = a.AsTable();
  if (table == nullptr) return a.data == b.data;
  return b.AsTable() != nullptr && *table == *b.AsTable();
}

bool SameValue(const Value& a, const Value& b) {
  if (const auto integer = a.AsInteger(); integer && b.AsInteger())
    return *integer == *b.AsInteger();
  if (const auto number = a.AsNumber(); number && b.AsNumber()) return *number == *b.AsNumber();
  if (a.AsTable() != nullptr && b.AsTable() != nullptr) {
    return SameTable(*a.AsTable(), *b.AsTable());
  }
  if (a.AsArray() != nullptr && b.AsArray() != nullptr) {
    return std::equal(a.AsArray()->begin(), a.AsArray()->end(), b.AsArray()->begin(),
                      b.AsArray()->end(), SameValue);
  }
  return a == b;
}

// ---- Tables -------------------------------------------------------------------------------------

const Value* Table::Find(std::string_view name) const {
  const auto at = std::find_if(fields_.begin(), fields_.end(),
                               [name](const Field& field) { return field.first == name; });
  return at == fields_.end() ? nullptr : &at->second;
}

void Table::Set(std::string_view name, Value value) {
  for (Field& field : fields_) {
    if (field.first != name) continue;
    field.second = std::move(value);
    return;
  }
  fields_.emplace_back(std::string(name), std::move(value));
}

bool Table::Erase(std::string_view name) {
  return std::erase_if(fields_, [name](const Field& field) { return field.first == name; }) > 0;
}

std::string Table::ToText() const {
  std::string text = "{";
  for (const auto& [name, value] : fields_) {
    absl::StrAppend(&text, text.size() > 1 ? ", " : "", absl::CHexEscape(name), ": ",
                    value.ToText());
  }
  return text + "}";
}

bool SameTable(const Table& a, const Table& b) { return a.size() == b.size() && SameFields(a, b); }

// ---- Decoding -----------------------------------------------------------------------------------

size_t ValueSize(char tag, std::string_view bytes) {
  const auto fixed = [&bytes](size_t size) {
    return bytes.size() >= size ? size : std::string_view::npos;
  };
  switch (tag) {
    case 'V':
      return 0;
    case 't':
    case 'b':
    case 'B':
      return fixed(1);
    case 's':
    case 'u':
      return fixed(2);
    case 'I':
    case 'i':
    case 'f':
      return fixed(4);
    case 'D':
      return fixed(5);
    case 'l':
    case 'L':
    case 'd':
    case 'T':
      return fixed(8);
    case 'S':
    case 'x':
    case 'A':
    case 'F':
      if (bytes.size() < 4) return std::string_view::npos;
      return fixed(size_t{4} + FromBigEndian<uint32_t>(bytes.data()));
    default:
      return std::string_view::npos;
  }
}

namespace {

absl::Status Malformed(std::string_view where, std::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat("field table: ", std::string(why), where.empty() ? "" : " in '",
                   absl::CHexEscape(std::string(where)), where.empty() ? "" : "'"));
}

absl::StatusOr<Table> DecodeTable(std::string_view bytes, int depth);

absl::StatusOr<Array> DecodeArray(std::string_view bytes, int depth);

// Requires: ValueSize(tag, raw) == raw.size().
absl::StatusOr<Value> DecodeValue(char tag, std::string_view raw, int depth) {
  WireReader reader(raw);
  switch (tag) {
    case 'V':
      return Value();
    case 't':
      return Value(reader.Octet() != 0);
    case 'b':
      return Value(static_cast<int8_t>(reader.Octet()));
    case 'B':
      return Value(reader.Octet());
    case 's':
      return Value(static_cast<int16_t>(reader.Short()));
    case 'u':
      return Value(reader.Short());
    case 'I':
      return Value(static_cast<int32_t>(reader.Long()));
    case 'i':
      return Value(reader.Long());
    case 'l':
    case 'L':
      return Value(static_cast<int64_t>(reader.LongLong()));
    case 'f':
      return Value(std::bit_cast<float>(reader.Long()));
    case 'd':
      return Value(std::bit_cast<double>(reader.LongLong()));
    case 'D': {
      const uint8_t scale = reader.Octet();
      return Value(Decimal{.scale = scale, .unscaled = reader.Long()});
    }
    case 'T':
      return Value(Timestamp{reader.LongLong()});
    case 'S':
      return Value(reader.LongString());
    case 'x':
      return Value(ByteArray{std::string(reader.LongString())});
    case 'A': {
      absl::StatusOr<Array> array = DecodeArray(reader.LongString(), depth + 1);
      if (!array.ok()) return array.status();
      return Value(*std::move(array));
    }
    case 'F': {
      absl::StatusOr<Table> table = DecodeTable(reader.LongString(), depth + 1);
      if (!table.ok()) return table.status();
      return Value(*std::move(table));
    }
    default:
      return Malformed("", "unknown type");
  }
}

absl::StatusOr<Array> DecodeArray(std::string_view bytes, int depth) {
  if (depth > kTableDepthMax) return Malformed("", absl::StrCat("deeper than ", kTableDepthMax));
  Array array;
  while (!bytes.empty()) {
    const char tag = bytes[0];
    bytes.remove_prefix(1);
    const size_t size = ValueSize(tag, bytes);
    if (size == std::string_view::npos) return Malformed("", "malformed array");
    if (array.size() >= kTableFieldsMax) {
      return Malformed("", absl::StrCat("more than ", kTableFieldsMax, " values in an array"));
    }
    absl::StatusOr<Value> value = DecodeValue(tag, bytes.substr(0, size), depth);
    if (!value.ok()) return value.status();
    array.push_back(*std::move(value));
    bytes.remove_prefix(size);
  }
  return array;
}

absl::StatusOr<Table> DecodeTable(std::string_view bytes, int depth) {
  if (depth > kTableDepthMax) return Malformed("", absl::StrCat("deeper than ", kTableDepthMax));
  std::vector<Table::Field> fields;
  absl::Status status;
  const bool whole =
      TableView(bytes).ForEach([&](std::string_view name, char tag, std::string_view raw) {
        if (fields.size() >= kTableFieldsMax) {
          status = Malformed(name, absl::StrCat("more than ", kTableFieldsMax, " fields"));
          return false;
        }
        absl::StatusOr<Value> value = DecodeValue(tag, raw, depth);
        if (!value.ok()) {
          status = value.status();
          return false;
        }
        fields.emplace_back(std::string(name), *std::move(value));
        return true;
      });
  if (!status.ok()) return status;
  if (!whole) {
    return Malformed(fields.empty() ? std::string_view() : fields.back().first,
                     fields.empty() ? "malformed first field" : "malformed field after the one");
  }
  return Table::FromFields(std::move(fields));
}

// `bytes` are the fields of a table, which have names, or the values of an array.
bool IsValidAt(int depth, bool has_names, size_t values_max, std::string_view bytes) {
  if (depth > kTableDepthMax) return false;
  for (size_t values = 0; !bytes.empty(); ++values) {
    const size_t name_size = has_names ? size_t{1} + static_cast<uint8_t>(bytes[0]) : 0;
    if (values == values_max || bytes.size() <= name_size) return false;
    const char tag = bytes[name_size];
    bytes.remove_prefix(name_size + 1);
    const size_t size = ValueSize(tag, bytes);
    if (size == std::string_view::npos) return false;
    const bool is_nested = tag == 'A' || tag == 'F';
    if (is_nested &&
        !IsValidAt(depth + 1, tag == 'F', kTableFieldsMax, bytes.substr(4, size - 4))) {
      return false;
    }
    bytes.remove_prefix(size);
  }
  return true;
}

// Returns the encoded value of the first field with this name, if that has this tag.
std::optional<std::string_view> FindEncoded(TableView table, std::string_view wanted,
                                            char wanted_tag) {
  std::optional<std::string_view> found;
  table.ForEach([&](std::string_view name, char tag, std::string_view raw) {
    if (name != wanted) return true;
    if (tag == wanted_tag) found = raw;
    return false;
  });
  return found;
}

}  // namespace

// If a name occurs more than once, only its first field is kept. Names are sorted instead of being
// searched one by one, because a client can send thousands of fields.
Table Table::FromFields(std::vector<Field> fields) {
  std::vector<Field*> by_name;
  by_name.reserve(fields.size());
  for (Field& field : fields) by_name.push_back(&field);
  std::sort(by_name.begin(), by_name.end(), [](const Field* a, const Field* b) {
    const int order = a->first.compare(b->first);
    return order != 0 ? order < 0 : a < b;
  });
  std::vector<bool> is_repeated;
  for (size_t first = 0, next = 0; first < by_name.size(); first = next) {
    while (next < by_name.size() && by_name[next]->first == by_name[first]->first) ++next;
    if (next - first == 1) continue;
    is_repeated.resize(fields.size());
    for (size_t i = first + 1; i < next; ++i) {
      is_repeated[static_cast<size_t>(by_name[i] - fields.data())] = true;
    }
  }
  Table table;
  if (is_repeated.empty()) {
    table.fields_ = std::move(fields);
    return table;
  }
  for (size_t i = 0; i < fields.size(); ++i) {
    if (!is_repeated[i]) table.fields_.push_back(std::move(fields[i]));
  }
  return table;
}

absl::StatusOr<Table> TableView::Decode() const { return DecodeTable(bytes_, 1); }

bool TableView::IsValid(size_t fields_max) const {
  return IsValidAt(1, /*has_names=*/true, fields_max, bytes_);
}

std::optional<Value> TableView::Find(std::string_view wanted) const {
  std::optional<Value> found;
  ForEach([&](std::string_view name, char tag, std::string_view raw) {
    if (name != wanted) return true;
    absl::StatusOr<Value> value = DecodeValue(tag, raw, 1);
    if (value.ok()) found = *std::move(value);
    return false;
  });
  return found;
}

bool TableView::Has(std::string_view wanted) const {
  bool found = false;
  ForEach([&](std::string_view name, char, std::string_view) {
    found = name == wanted;
    return !found;
  });
  return found;
}

std::optional<std::string_view> TableView::FindText(std::string_view name) const {
  return FindEncoded(*this, name, 'S').transform([](std::string_view raw) {
    return WireReader(raw).LongString();
  });
}

TableView TableView::FindTable(std::string_view name) const {
  const std::optional<std::string_view> raw = FindEncoded(*this, name, 'F');
  return raw ? TableView(WireReader(*raw).LongString()) : TableView();
}

bool TableView::IsTrue(std::string_view name) const {
  const std::optional<std::string_view> raw = FindEncoded(*this, name, 't');
  return raw && raw->front() != 0;
}

// ---- Encoding -----------------------------------------------------------------------------------

namespace {

template <typename Integer>
void Append(std::string* out, Integer value) {
  PutInteger(ExtendBy(out, sizeof(Integer)), value);
}

void AppendLong(std::string* out, std::string_view bytes) {
  PutLongString(ExtendBy(out, 4 + bytes.size()), bytes);
}

std::string EncodeFields(const Table& table, int depth);

// `depth` is that of the table or array that contains the value; 1 for the outermost one.
void AppendValue(std::string* out, const Value& value, int depth) {
  const bool is_nested = value.AsTable() != nullptr || value.AsArray() != nullptr;
  if (is_nested && depth == kTableDepthMax) return out->push_back('V');
  out->push_back(value.tag());
  std::visit(
      [out, depth](const auto& each) {
        using Type = std::decay_t<decltype(each)>;
        if constexpr (std::is_same_v<Type, std::monostate>) {
        } else if constexpr (std::is_same_v<Type, bool>) {
          Append(out, static_cast<uint8_t>(each ? 1 : 0));
        } else if constexpr (std::is_integral_v<Type>) {
          Append(out, static_cast<std::make_unsigned_t<Type>>(each));
        } else if constexpr (std::is_same_v<Type, float>) {
          Append(out, std::bit_cast<uint32_t>(each));
        } else if constexpr (std::is_same_v<Type, double>) {
          Append(out, std::bit_cast<uint64_t>(each));
        } else if constexpr (std::is_same_v<Type, Decimal>) {
          Append(out, each.scale);
          Append(out, each.unscaled);
        } else if constexpr (std::is_same_v<Type, std::string>) {
          AppendLong(out, each);
        } else if constexpr (std::is_same_v<Type, ByteArray>) {
          AppendLong(out, each.bytes);
        } else if constexpr (std::is_same_v<Type, Timestamp>) {
          Append(out, each.seconds);
        } else if constexpr (std::is_same_v<Type, Array>) {
          std::string inner;
          for (size_t i = 0; i < std::min(each.size(), kTableFieldsMax); ++i) {
            AppendValue(&inner, each[i], depth + 1);
          }
          AppendLong(out, inner);
        } else {
          AppendLong(out, EncodeFields(*each, depth + 1));
        }
      },
      value.data);
}

std::string EncodeFields(const Table& table, int depth) {
  std::string out;
  size_t fields = 0;
  for (const auto& [name, value] : table) {
    if (++fields > kTableFieldsMax) break;
    PutShortString(ExtendBy(&out, ShortStringSize(name)), name);
    AppendValue(&out, value, depth);
  }
  return out;
}

bool IsEncodable(const Table& table, int depth);

bool IsEncodable(const Value& value, int depth) {
  if (const Table* table = value.AsTable()) return IsEncodable(*table, depth + 1);
  const Array* array = value.AsArray();
  if (array == nullptr) return true;
  return depth < kTableDepthMax && array->size() <= kTableFieldsMax &&
         std::all_of(array->begin(), array->end(),
                     [depth](const Value& each) { return IsEncodable(each, depth + 1); });
}

bool IsEncodable(const Table& table, int depth) {
  return depth <= kTableDepthMax && table.size() <= kTableFieldsMax &&
         std::all_of(table.begin(), table.end(), [depth](const Table::Field& field) {
           return field.first.size() <= kShortStringMax && IsEncodable(field.second, depth);
         });
}

}  // namespace

std::string EncodeTable(const Table& table) { return EncodeFields(table, 1); }

bool Encodable(const Table& table) { return IsEncodable(table, 1); }

}  // namespace warren::amqp
