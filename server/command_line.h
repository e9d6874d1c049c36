// The command line of warrend.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace warren::server {

struct CommandLine {
  enum class Action { kServe, kCheckConfig, kPrintConfig, kDocumentConfig, kBootstrapAdmin };
  Action action = Action::kServe;
  std::string config_file;             // Also for --check-config.
  std::vector<std::string> overrides;  // From --set: "key=value".
  std::string admin;                   // The user name for --bootstrap-admin.
  std::string planted_bug;             // See server/node/planted_bug.h. Empty: none.
  bool development = false;
  bool detached = false;  // Run in the background.
};

// The result of --help, --version and invalid arguments.
struct EndOfProgram {
  int code = 0;
  std::string to_stdout{};
  std::string to_stderr{};
};

std::variant<CommandLine, EndOfProgram> ParseCommandLine(int argc, const char* const* argv,
                                                         const std::string& version);

}  // namespace warren::server
