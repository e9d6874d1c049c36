// Output: prints results as text, JSON or CSV.
#pragma once

#include <google/protobuf/message.h>

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/columns.h"

namespace warren::cli {

enum class Format : uint8_t {
  kTable,  // Text separated by tabs, like RabbitMQ.
  kJson,
  kJsonStream,  // One JSON object per line.
  kCsv,
  kPrettyTable,  // With lines around the cells.
};
std::optional<Format> FindFormat(std::string_view name);

struct OutputSettings {
  Format format = Format::kTable;
  bool has_headers = true;  // Print the names of columns.
  bool is_quiet = false;    // Print only the requested data.
};

// Thread safety: a plain value.
class Output {
 public:
  Output(OutputSettings settings, std::ostream* out) : settings_(settings), out_(*out) {}

  // Print a list row by row, because it may be long.
  void BeginRows(std::vector<Column> columns);
  void AddRow(const google::protobuf::Message& row);
  void EndRows(std::string_view if_none);
  // Prints one object with all its fields.
  void Show(const google::protobuf::Message& message);

  // Returns whether a command may print its own text. Otherwise use rows or Show().
  bool WritesText() const {
    return settings_.format == Format::kTable || settings_.format == Format::kPrettyTable;
  }
  bool WritesJson() const {
    return settings_.format == Format::kJson || settings_.format == Format::kJsonStream;
  }
  // Prints a remark for users, unless the output is for programs or quiet.
  void Remark(std::string_view text);
  void Write(std::string_view text);
  // Collects a warning for standard error, which is printed in all formats.
  void Warn(std::string text) { warnings_.push_back(std::move(text)); }
  const std::vector<std::string>& warnings() const { return warnings_; }
  // Call after success. In JSON, prints a result if the command has printed no data.
  void Finish();
  void Flush() { out_.flush(); }

 private:
  void WriteHeader();
  void WriteLine(const std::vector<std::string>& cells);
  void WriteGrid() const;
  void ShowFields(const google::protobuf::Message& message, const std::string& indent);

  const OutputSettings settings_;
  std::ostream& out_;
  std::vector<Column> columns_;
  std::vector<std::string> warnings_;
  uint64_t rows_ = 0;
  bool has_data_ = false;                       // Something was printed, if only an empty list.
  std::vector<std::vector<std::string>> grid_;  // The rows of a pretty table.
};

}  // namespace warren::cli
