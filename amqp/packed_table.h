// PackedTable: a compact field table for long-term storage.
#pragma once

#include <initializer_list>
#include <optional>
#include <string_view>

#include "amqp/table.h"
#include "base/bytes.h"

namespace warren::amqp {

// An immutable field table in its encoded form: one block of memory that all copies share. A Table
// needs up to 40 times as much memory. Use this class for the arguments of queues, exchanges,
// bindings and consumers, which clients declare and the broker stores.
//
// Each Find() searches the bytes from the beginning.
//
// Thread safety: like base::Bytes; copies may be used on different threads.
class PackedTable {
 public:
  PackedTable() = default;
  // Truncates or omits fields that cannot be encoded: see Encodable().
  PackedTable(const Table& table);  // NOLINT(google-explicit-constructor): passed as an argument.
  PackedTable(std::initializer_list<Table::Field> fields) : PackedTable(Table(fields)) {}
  // Copies the bytes without decoding them, so a name may occur twice; its first value counts.
  // Returns nullopt unless table.IsValid().
  static std::optional<PackedTable> Copy(TableView table);

  bool empty() const { return bytes_.empty(); }
  std::string_view bytes() const { return bytes_.view(); }
  TableView view() const { return TableView(bytes()); }

  std::optional<Value> Find(std::string_view name) const { return view().Find(name); }
  // Returns the value of a string field. Valid as long as this table or a copy of it exists.
  std::optional<std::string_view> FindText(std::string_view name) const {
    return view().FindText(name);
  }
  Table Unpack() const;
  // Returns a table with the same fields, sorted by name.
  PackedTable Sorted() const;

  // Compares the encoded bytes, including the order of the fields.
  friend bool operator==(const PackedTable& a, const PackedTable& b) {
    return a.bytes() == b.bytes();
  }

 private:
  base::Bytes bytes_;
};

}  // namespace warren::amqp
