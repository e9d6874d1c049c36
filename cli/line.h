// ParseLine(): parses the command line.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "cli/command.h"

namespace warren::cli {

// Returns the options that all commands support, with RabbitMQ's names.
const std::vector<Option>& GeneralOptions();

struct Line {
  const Command* command = nullptr;  // Null: the line contains no command.
  // The given arguments and options, by name. Flags have no values. Arguments of Count::kAny are
  // always present, possibly without values.
  std::map<std::string, std::vector<std::string>, std::less<>> values{};
  std::vector<std::string> columns{};  // The requested columns.

  bool Has(std::string_view name) const { return values.contains(name); }
  std::string Get(std::string_view name, std::string_view otherwise = "") const;
};

struct UsageError {
  std::string text;  // The error, with a suggestion if possible.
  const Command* command = nullptr;
};

// Options may be at any position, with one exception: before the name of the command, an option of
// this command must contain its value, as in --priority=1. "--" ends the options.
std::variant<Line, UsageError> ParseLine(std::span<const std::string> words,
                                         std::span<const CommandGroup> table);

// Finds a command by its name or an alias. Null: unknown.
const Command* FindCommand(std::string_view name, std::span<const CommandGroup> table);

}  // namespace warren::cli
