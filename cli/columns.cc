#include "cli/columns.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

#include "base/text/utf8.h"
#include "cli/erlang_term.h"
#include "proto/admin.pb.h"

namespace warren::cli {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// One value of a field, which may be repeated.
struct Place {
  const Message& row;
  const FieldDescriptor& field;
  int index = -1;

  template <typename One, typename OneOfMany>
  auto Get(One one, OneOfMany one_of_many) const {
    const Reflection& reflection = *row.GetReflection();
    return index < 0 ? (reflection.*one)(row, &field)
                     : (reflection.*one_of_many)(row, &field, index);
  }
  const Message& message() const {
    const Reflection& reflection = *row.GetReflection();
    return index < 0 ? reflection.GetMessage(row, &field)
                     : reflection.GetRepeatedMessage(row, &field, index);
  }
  bool IsText() const { return field.cpp_type() == FieldDescriptor::CPPTYPE_STRING; }
  bool IsMessage() const { return field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE; }
};

// Formats a number, flag or string.
std::string PlainText(const Place& at) {
  switch (at.field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return at.Get(&Reflection::GetBool, &Reflection::GetRepeatedBool) ? "true" : "false";
    case FieldDescriptor::CPPTYPE_INT32:
      return absl::StrCat(at.Get(&Reflection::GetInt32, &Reflection::GetRepeatedInt32));
    case FieldDescriptor::CPPTYPE_INT64:
      return absl::StrCat(at.Get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64));
    case FieldDescriptor::CPPTYPE_UINT32:
      return absl::StrCat(at.Get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32));
    case FieldDescriptor::CPPTYPE_UINT64:
      return absl::StrCat(at.Get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return absl::StrFormat("%.1f",
                             at.Get(&Reflection::GetDouble, &Reflection::GetRepeatedDouble));
    case FieldDescriptor::CPPTYPE_STRING:
      return at.Get(&Reflection::GetString, &Reflection::GetRepeatedString);
    default:
      return "";  // The API does not use other types.
  }
}

bool IsMissing(const Message& row, const Column& column) {
  if (column.field == nullptr) return true;
  return column.field->has_presence() && !row.GetReflection()->HasField(row, column.field);
}

// Returns the list in a field of the type TextList; null for other fields.
const Message* TextListIn(const Message& row, const FieldDescriptor& field) {
  if (field.is_repeated() || field.message_type() != admin::v1::TextList::descriptor())
    return nullptr;
  return &row.GetReflection()->GetMessage(row, &field);
}

Column ColumnOfTexts() { return {"texts", admin::v1::TextList::descriptor()->field(0)}; }

void AppendValue(const Place& at, std::string* json) {
  if (at.IsMessage()) return AppendJson(at.message(), json);
  if (at.IsText()) return AppendJsonString(PlainText(at), json);
  absl::StrAppend(json, PlainText(at));
}

// Replaces tabs and line ends, which separate cells, and other control characters, which would
// affect the terminal.
std::string Printable(const std::string& text) {
  std::string printable;
  for (const char c : text) {
    const auto code = static_cast<unsigned char>(c);
    if (code >= 0x20 && code != 0x7f) {
      printable.push_back(c);
    } else {
      absl::StrAppendFormat(&printable, "\\%03o", code);
    }
  }
  return printable;
}

std::string ValueText(const Place& at) {
  if (!at.IsMessage()) return Printable(PlainText(at));
  if (const auto* const table =
          google::protobuf::DynamicCastToGenerated<admin::v1::Table>(&at.message())) {
    return Printable(ToErlangTerm(table->text()));
  }
  std::string json;
  AppendJson(at.message(), &json);
  return Printable(json);
}

}  // namespace

std::string ColumnName(const FieldDescriptor& field) {
  return field.has_json_name() ? field.json_name() : field.name();
}

std::vector<std::string> ColumnNames(const Command& command) {
  std::vector<std::string> names;
  for (int i = 0; i < command.row->field_count(); ++i) {
    names.push_back(ColumnName(*command.row->field(i)));
  }
  names.insert(names.end(), command.blank_columns.begin(), command.blank_columns.end());
  return names;
}

std::vector<Column> ColumnsOf(const Command& command, const std::vector<std::string>& asked) {
  std::vector<std::string> names = asked;
  if (names.empty()) names.assign(command.columns.begin(), command.columns.end());
  std::vector<Column> columns;
  for (int i = 0; i < command.row->field_count(); ++i) {
    const FieldDescriptor* const field = command.row->field(i);
    if (names.empty()) columns.push_back({ColumnName(*field), field});
  }
  for (std::string& name : names) {
    Column column{std::move(name)};
    for (int i = 0; i < command.row->field_count(); ++i) {
      const FieldDescriptor* const field = command.row->field(i);
      if (ColumnName(*field) == column.name) column.field = field;
    }
    columns.push_back(std::move(column));
  }
  return columns;
}

std::string ToText(const Message& row, const Column& column) {
  if (IsMissing(row, column)) return "";
  if (const Message* const list = TextListIn(row, *column.field))
    return ToText(*list, ColumnOfTexts());
  if (!column.field->is_repeated()) return ValueText({row, *column.field});
  std::string text = "[";
  for (int i = 0; i < row.GetReflection()->FieldSize(row, column.field); ++i) {
    absl::StrAppend(&text, i == 0 ? "" : ", ", ValueText({row, *column.field, i}));
  }
  return text + "]";
}

void AppendJson(const Message& row, const Column& column, std::string* json) {
  if (IsMissing(row, column)) {
    json->append("null");
    return;
  }
  if (const Message* const list = TextListIn(row, *column.field))
    return AppendJson(*list, ColumnOfTexts(), json);
  if (!column.field->is_repeated()) return AppendValue({row, *column.field}, json);
  json->append("[");
  for (int i = 0; i < row.GetReflection()->FieldSize(row, column.field); ++i) {
    json->append(i == 0 ? "" : ",");
    AppendValue({row, *column.field, i}, json);
  }
  json->append("]");
}

void AppendJson(const Message& message, std::string* json) {
  if (const auto* const text =
          google::protobuf::DynamicCastToGenerated<admin::v1::Json>(&message)) {
    json->append(text->text().empty() ? "{}" : text->text());
    return;
  }
  if (const auto* const table =
          google::protobuf::DynamicCastToGenerated<admin::v1::Table>(&message)) {
    json->append(table->text().empty() ? "{}" : table->text());
    return;
  }
  json->append("{");
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor* const field = message.GetDescriptor()->field(i);
    json->append(i == 0 ? "" : ",");
    const Column column{ColumnName(*field), field};
    AppendJsonString(column.name, json);
    json->append(":");
    AppendJson(message, column, json);
  }
  json->append("}");
}

void AppendJsonString(std::string_view text, std::string* json) {
  json->push_back('"');
  while (!text.empty()) {
    const size_t length = base::Utf8CharacterSize(text);
    const auto code = static_cast<unsigned char>(text[0]);
    if (length == 0) {
      json->append("\\ufffd");
    } else if (text[0] == '"' || text[0] == '\\') {
      json->append({'\\', text[0]});
    } else if (code < 0x20 || code == 0x7f) {
      absl::StrAppendFormat(json, "\\u%04x", code);
    } else {
      json->append(text.substr(0, length));
    }
    text.remove_prefix(std::max<size_t>(length, 1));
  }
  json->push_back('"');
}

}  // namespace warren::cli
