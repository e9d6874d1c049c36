#include "amqp/packed_table.h"

#include <map>
#include <string>
#include <utility>

namespace warren::amqp {

PackedTable::PackedTable(const Table& table)
    : bytes_(table.empty() ? base::Bytes() : base::Bytes::Copy(EncodeTable(table))) {}

std::optional<PackedTable> PackedTable::Copy(TableView table) {
  if (!table.IsValid()) return std::nullopt;
  PackedTable copy;
  if (!table.empty()) copy.bytes_ = base::Bytes::Copy(table.bytes());
  return copy;
}

Table PackedTable::Unpack() const {
  absl::StatusOr<Table> table = view().Decode();
  // Always succeeds, because the table was encoded or validated here.
  return table.ok() ? *std::move(table) : Table();
}

PackedTable PackedTable::Sorted() const {
  if (empty()) return {};
  std::map<std::string_view, std::string_view> fields;  // The encoded fields by name.
  view().ForEach([&](std::string_view name, char, std::string_view value) {
    const char* const begin = name.data() - 1;  // The length octet of the name.
    const char* const end = value.data() + value.size();
    fields.emplace(name, std::string_view(begin, static_cast<size_t>(end - begin)));
    return true;
  });
  base::BytesBuilder sorted(bytes_.size());
  for (const auto& [name, field] : fields) sorted.Append(field);
  PackedTable table;
  table.bytes_ = sorted.Freeze();
  return table;
}

}  // namespace warren::amqp
