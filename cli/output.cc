#include "cli/output.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_replace.h"

#include "proto/admin.pb.h"

namespace warren::cli {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

std::string Quoted(const std::string& cell) {
  if (cell.find_first_of(",\"\r\n") == std::string::npos) return cell;
  return "\"" + absl::StrReplaceAll(cell, {{"\"", "\"\""}}) + "\"";
}

// Returns the number of characters of a UTF-8 text.
size_t WidthOf(const std::string& text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char byte) {
    return (static_cast<uint8_t>(byte) & 0xC0) != 0x80;
  }));
}

bool IsNestedMessage(const FieldDescriptor& field) {
  return field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE &&
         field.message_type() != admin::v1::Json::descriptor() &&
         field.message_type() != admin::v1::Table::descriptor();
}

}  // namespace

std::optional<Format> FindFormat(std::string_view name) {
  // RabbitMQ's formatters for single texts print the same text as `table`.
  if (name == "table" || name == "string" || name == "string_per_line") return Format::kTable;
  if (name == "json") return Format::kJson;
  if (name == "json_stream") return Format::kJsonStream;
  if (name == "csv") return Format::kCsv;
  if (name == "pretty_table") return Format::kPrettyTable;
  return std::nullopt;
}

void Output::WriteLine(const std::vector<std::string>& cells) {
  if (settings_.format == Format::kPrettyTable) {
    grid_.push_back(cells);
    return;
  }
  const bool is_csv = settings_.format == Format::kCsv;
  for (size_t i = 0; i < cells.size(); ++i) {
    if (i > 0) out_ << (is_csv ? ',' : '\t');
    out_ << (is_csv ? Quoted(cells[i]) : cells[i]);
  }
  out_ << "\n";
}

void Output::WriteGrid() const {
  std::vector<size_t> widths(columns_.size());
  for (const auto& row : grid_) {
    for (size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], WidthOf(row[i]));
  }
  const auto write_rule = [&](const char* left, const char* middle, const char* right) {
    for (size_t i = 0; i < widths.size(); ++i) {
      out_ << (i == 0 ? left : middle);
      for (size_t dash = 0; dash < widths[i] + 2; ++dash) out_ << "─";
    }
    out_ << right << "\n";
  };
  for (size_t row = 0; row < grid_.size(); ++row) {
    if (row == 0) {
      write_rule("┌", "┬", "┐");
    } else {
      write_rule("├", "┼", "┤");
    }
    for (size_t i = 0; i < widths.size(); ++i) {
      out_ << "│ " << grid_[row][i] << std::string(widths[i] - WidthOf(grid_[row][i]) + 1, ' ');
    }
    out_ << "│\n";
  }
  if (!grid_.empty()) write_rule("└", "┴", "┘");
}

void Output::BeginRows(std::vector<Column> columns) {
  columns_ = std::move(columns);
  rows_ = 0;
  grid_.clear();
  has_data_ = true;
  if (settings_.format == Format::kJson) out_ << "[";
}

// Like RabbitMQ, an empty list has no header: scripts check whether the output is empty.
void Output::WriteHeader() {
  std::vector<std::string> names;
  for (const Column& column : columns_) names.push_back(column.name);
  WriteLine(names);
}

void Output::AddRow(const Message& row) {
  const bool is_first = rows_++ == 0;
  if (!WritesJson()) {
    if (is_first && settings_.has_headers) WriteHeader();
    std::vector<std::string> cells;
    for (const Column& column : columns_) cells.push_back(ToText(row, column));
    return WriteLine(cells);
  }
  const bool is_json_stream = settings_.format == Format::kJsonStream;
  std::string json = is_json_stream ? "{" : is_first ? "\n{" : ",\n{";
  for (const Column& column : columns_) {
    if (&column != &columns_.front()) json.append(",");
    AppendJsonString(column.name, &json);
    json.append(":");
    AppendJson(row, column, &json);
  }
  out_ << json << (is_json_stream ? "}\n" : "}");
}

void Output::EndRows(std::string_view if_none) {
  if (settings_.format == Format::kJson) out_ << (rows_ == 0 ? "]\n" : "\n]\n");
  WriteGrid();
  if (rows_ == 0 && !if_none.empty()) Remark(if_none);
}

void Output::Show(const Message& message) {
  has_data_ = true;
  if (WritesText()) return ShowFields(message, "");
  if (settings_.format == Format::kCsv) {
    std::vector<Column> columns;
    for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
      const FieldDescriptor* const field = message.GetDescriptor()->field(i);
      columns.push_back({ColumnName(*field), field});
    }
    BeginRows(std::move(columns));
    return AddRow(message);
  }
  std::string json;
  AppendJson(message, &json);
  out_ << json << "\n";
}

void Output::ShowFields(const Message& message, const std::string& indent) {
  const auto& reflection = *message.GetReflection();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* const field = message.GetDescriptor()->field(i);
    const Column column{ColumnName(*field), field};
    if (!IsNestedMessage(*field)) {
      out_ << indent << column.name << ": " << ToText(message, column) << "\n";
      continue;
    }
    const int parts = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    out_ << indent << column.name << (parts == 0 ? ": none\n" : ":\n");
    for (int part = 0; part < parts; ++part) {
      if (part > 0) out_ << "\n";
      ShowFields(field->is_repeated() ? reflection.GetRepeatedMessage(message, field, part)
                                      : reflection.GetMessage(message, field),
                 indent + "  ");
    }
  }
}

void Output::Write(std::string_view text) {
  has_data_ = true;
  out_ << text;
}

void Output::Finish() {
  if (settings_.format == Format::kJson && !has_data_) out_ << "{\"result\":\"ok\"}\n";
}

void Output::Remark(std::string_view text) {
  if (settings_.is_quiet || !WritesText()) return;
  out_ << text << "\n";
}

}  // namespace warren::cli
