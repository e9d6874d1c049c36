#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace warren::amqp {

// Maximum nesting depth of tables and arrays, and maximum number of fields in each. Tables beyond
// these limits are refused, because peers must not control how much stack or time is used.
inline constexpr int kTableDepthMax = 32;
inline constexpr size_t kTableFieldsMax = 4096;

class Table;
struct Value;
using Array = std::vector<Value>;

struct Decimal {
  uint8_t scale = 0;
  uint32_t unscaled = 0;
  friend bool operator==(const Decimal&, const Decimal&) = default;
};
struct Timestamp {
  uint64_t seconds = 0;  // Since 1970.
  friend bool operator==(const Timestamp&, const Timestamp&) = default;
};
// A byte array (type 'x'). A long string (type 'S') is a std::string.
struct ByteArray {
  std::string bytes;
  friend bool operator==(const ByteArray&, const ByteArray&) = default;
};

// The value of a field, with all types that RabbitMQ and its clients use. The type tags, in the
// order of the variant, are V t b B s u I i l f d D S x T A F. ('L' is read as 'l'.)
struct Value {
  using Variant = std::variant<std::monostate, bool, int8_t, uint8_t, int16_t, uint16_t, int32_t,
                               uint32_t, int64_t, float, double, Decimal, std::string, ByteArray,
                               // The table pointer is never null.
                               Timestamp, Array, std::shared_ptr<const Table>>;

  Value() = default;
  template <typename Type>  // NOLINTNEXTLINE(google-explicit-constructor): {"x-max", 7}
  requires(std::is_arithmetic_v<Type>) Value(Type number) : data(number) {}
  Value(std::string text) : data(std::move(text)) {}         // NOLINT(google-explicit-constructor)
  Value(std::string_view text) : data(std::string(text)) {}  // NOLINT(google-explicit-constructor)
  Value(const char* text) : data(std::string(text)) {}       // NOLINT(google-explicit-constructor)
  Value(Decimal decimal) : data(decimal) {}                  // NOLINT(google-explicit-constructor)
  Value(ByteArray bytes) : data(std::move(bytes)) {}         // NOLINT(google-explicit-constructor)
  Value(Timestamp time) : data(time) {}                      // NOLINT(google-explicit-constructor)
  Value(Array array) : data(std::move(array)) {}             // NOLINT(google-explicit-constructor)
  Value(Table table);                                        // NOLINT(google-explicit-constructor)

  const std::string* AsString() const { return std::get_if<std::string>(&data); }
  std::optional<int64_t> AsInteger() const;  // Any integer type.
  std::optional<bool> AsBool() const;
  std::optional<double> AsNumber() const;  // Any numeric type.
  const Table* AsTable() const;
  const Array* AsArray() const { return std::get_if<Array>(&data); }
  char tag() const;
  std::string ToText() const;  // For display: 7, "text", {a: 1}, [1, 2].

  // Compares type and bytes. For the comparison of arguments see SameValue().
  friend bool operator==(const Value& a, const Value& b);

  Variant data;
};

// Compares two arguments: numbers by value, regardless of their type, and other values by type and
// content.
bool SameValue(const Value& a, const Value& b);

// A decoded field table. Fields keep their order; if a name occurs more than once, the first value
// is used. Thread safety: a plain value.
class Table {
 public:
  using Field = std::pair<std::string, Value>;

  Table() = default;
  Table(std::initializer_list<Field> fields) : fields_(fields) {}
  static Table FromFields(std::vector<Field> fields);

  const Value* Find(std::string_view name) const;
  void Set(std::string_view name, Value value);
  bool Erase(std::string_view name);

  bool empty() const { return fields_.empty(); }
  size_t size() const { return fields_.size(); }
  auto begin() const { return fields_.begin(); }
  auto end() const { return fields_.end(); }
  std::string ToText() const;

  friend bool operator==(const Table& a, const Table& b) { return a.fields_ == b.fields_; }

 private:
  std::vector<Field> fields_;
};

// Compares two tables by SameValue(), ignoring the order of the fields.
bool SameTable(const Table& a, const Table& b);

// The encoded fields of a table, without its length, not validated. Refers to the input.
class TableView {
 public:
  constexpr TableView() = default;
  explicit constexpr TableView(std::string_view bytes) : bytes_(bytes) {}

  std::string_view bytes() const { return bytes_; }
  bool empty() const { return bytes_.empty(); }

  // Returns INVALID_ARGUMENT if the table is malformed or exceeds the limits.
  absl::StatusOr<Table> Decode() const;
  // True if Decode() would succeed and the table has at most `fields_max` fields. Does not allocate
  // memory.
  bool IsValid(size_t fields_max = kTableFieldsMax) const;
  // Returns the value of the first field with this name, unless malformed data precedes it.
  // Allocates memory only for the value.
  std::optional<Value> Find(std::string_view name) const;
  bool Has(std::string_view name) const;
  // These three find the same field as Find(), but decode no value of another type.
  std::optional<std::string_view> FindText(std::string_view name) const;
  TableView FindTable(std::string_view name) const;  // Empty if there is none.
  bool IsTrue(std::string_view name) const;
  // Calls visit(name, tag, raw bytes of the value) for each field until it returns false. Returns
  // false if the top level is malformed.
  template <typename Visit>
  bool ForEach(Visit visit) const;

  friend bool operator==(const TableView&, const TableView&) = default;

 private:
  std::string_view bytes_;
};

// Returns the encoded fields, without the length. TableView::Decode() always accepts the result:
// names are truncated to 255 bytes, fields and values beyond kTableFieldsMax are omitted, and
// values nested deeper than kTableDepthMax are replaced by void.
std::string EncodeTable(const Table& table);
// True if EncodeTable() preserves the whole table.
bool Encodable(const Table& table);

// For ForEach(): returns the size of the value at the beginning of `bytes`, after its tag; npos if
// it is malformed.
size_t ValueSize(char tag, std::string_view bytes);

template <typename Visit>
bool TableView::ForEach(Visit visit) const {
  std::string_view rest = bytes_;
  while (!rest.empty()) {
    const auto name_size = static_cast<uint8_t>(rest[0]);
    if (rest.size() < size_t{name_size} + 2) return false;
    const std::string_view name = rest.substr(1, name_size);
    const char tag = rest[size_t{name_size} + 1];
    rest.remove_prefix(size_t{name_size} + 2);
    const size_t size = ValueSize(tag, rest);
    if (size == std::string_view::npos) return false;
    if (!visit(name, tag, rest.substr(0, size))) return true;
    rest.remove_prefix(size);
  }
  return true;
}

}  // namespace warren::amqp
