// Command: one row of the table of commands, from which parsing and help are generated.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace warren::cli {

class Call;

// kAny: only for the last argument, which takes all remaining words.
enum class Count : uint8_t { kOne, kOptional, kAny };

// If the request has a field with this name, Call::Fill() sets it.
struct Argument {
  std::string_view name;  // "user"
  std::string_view help{};
  Count count = Count::kOne;
};

struct Option {
  std::string_view name;  // "apply-to", for --apply-to
  // The placeholder for its value in the help. Empty: the option has no value.
  std::string_view value{};
  std::string_view help{};
  char letter = 0;
};

struct Command {
  std::string_view name;
  std::string_view help;
  std::vector<Argument> arguments{};
  std::vector<Option> options{};
  std::vector<std::string_view> aliases{};

  // The text for users after success. "{user}" is replaced by the argument.
  std::string_view done{};
  // The default timeout.
  absl::Duration timeout = absl::Seconds(60);
  // The exit code if the node refuses the command. 0: the usual one; see ExitCodeOf().
  int refused = 0;

  // The command can delete data or interrupt service. It is never suggested for a misspelt command,
  // and requires --node if there are several nodes on this machine but no default one.
  bool is_harmful = false;
  bool needs_node = true;  // False: the command does not contact a node.

  // ---- For lists, which accept names of columns after their arguments
  const google::protobuf::Descriptor* row = nullptr;
  std::vector<std::string_view> columns{};  // The default columns. Empty: all columns.
  // Columns that only RabbitMQ has. They are accepted and always empty.
  std::vector<std::string_view> blank_columns{};
  std::string_view if_none{};  // The text for users if the list is empty.

  std::function<absl::Status(Call&)> run{};
  // Runs instead with --dry-run. If it is null, that option only checks the command line.
  std::function<absl::Status(Call&)> preview{};
};

// A group of commands with a title in the help.
struct CommandGroup {
  std::string_view title;
  std::vector<Command> commands;
};

}  // namespace warren::cli
