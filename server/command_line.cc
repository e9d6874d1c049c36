#include "server/command_line.h"

#include <algorithm>
#include <memory>
#include <sstream>
#include <string_view>

#include "CLI/CLI.hpp"
#include "base/planted_bug.h"
#include "server/node/planted_bug.h"

namespace warren::server {
namespace {

constexpr char kExamples[] = R"(
Examples:
  warrend --check-config /etc/warren/warren.conf
      Check a configuration file without starting a node
  warrend --config warren.conf --set listeners.tcp.default=5673
      Start a node, and override the port in the file
  warrend --bootstrap-admin alice < password.txt
      Create an administrator while the node is stopped
  warrend --dev --set data_dir=data
      Start a node for development, with the user guest and the password guest. Without data_dir,
      a user who cannot write to /var/lib/warren gets ~/.local/state/warren
  WARREN_HEARTBEAT=30 warrend --print-config
      Print the effective configuration and the source of each value

All keys: docs/configuration.md. SIGTERM stops the node cleanly. SIGHUP reloads certificates and log settings.)";

// Omits the lists of mutually exclusive options. Errors report violations.
class PlainFormatter final : public CLI::Formatter {
 public:
  std::string make_option_opts(const CLI::Option* option) const override {
    const std::string type = option->get_type_name();
    return type.empty() ? "" : " " + type;
  }
};

}  // namespace

std::variant<CommandLine, EndOfProgram> ParseCommandLine(int argc, const char* const* argv,
                                                         const std::string& version) {
  CommandLine line;
  std::string checked;
  bool prints = false;
  bool documents = false;
  bool shows_version = false;
  CLI::App app("Warren: a message broker that speaks AMQP 0-9-1 and 1.0.", "warrend");
  app.footer(kExamples);
  app.formatter(std::make_shared<PlainFormatter>());
  app.add_option("-c,--config", line.config_file,
                 "Configuration file (default: /etc/warren/warren.conf, if it exists)")
      ->type_name("FILE");
  app.add_option("-s,--set", line.overrides, "Override a configuration key. Can be repeated")
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->take_all();
  auto* const dev = app.add_flag("--dev", line.development,
                                 "Development mode: create the user guest with password guest");
  app.add_flag("--detached", line.detached,
               "Start in the background, and log to a file. Also: -detached");
  auto* const check = app.add_option("--check-config", checked,
                                     "Check a configuration file, report all errors, and exit")
                          ->type_name("FILE");
  auto* const print =
      app.add_flag("--print-config", prints,
                   "Print the effective configuration with the origin of each value, and exit");
  auto* const document =
      app.add_flag("--document-config", documents,
                   "Print the documentation of all configuration keys, and exit");
  auto* const admin = app.add_option("--bootstrap-admin", line.admin,
                                     "Create an administrator, or change its password, and exit. "
                                     "The password is the first line of standard input")
                          ->type_name("NAME");
  if constexpr (base::kHasPlantedBugs) {
    app.add_option("--planted-bug", line.planted_bug,
                   "For tests of warren-chaos: run with a known bug, which may lose messages")
        ->check(CLI::IsMember(
            std::vector<std::string>(kPlantedBugNames.begin(), kPlantedBugNames.end())))
        ->type_name("NAME");
  }
  app.add_flag("--version", shows_version, "Print the version, and exit");
  check->excludes(print)->excludes(admin)->excludes(document);
  print->excludes(admin)->excludes(document);
  admin->excludes(dev);
  std::vector<const char*> words(argv, argv + argc);
  // The spelling of rabbitmq-server.
  std::replace_if(
      words.begin(), words.end(), [](std::string_view word) { return word == "-detached"; },
      "--detached");
  try {
    app.parse(argc, words.data());
  } catch (const CLI::ParseError& error) {
    std::ostringstream out;
    std::ostringstream err;
    const int code = app.exit(error, out, err);
    return EndOfProgram{.code = code == 0 ? 0 : 2, .to_stdout = out.str(), .to_stderr = err.str()};
  }
  if (shows_version) return EndOfProgram{.code = 0, .to_stdout = "warrend " + version + "\n"};
  if (check->count() > 0) {
    line.action = CommandLine::Action::kCheckConfig;
    line.config_file = checked;
  } else if (prints) {
    line.action = CommandLine::Action::kPrintConfig;
  } else if (documents) {
    line.action = CommandLine::Action::kDocumentConfig;
  } else if (admin->count() > 0) {
    line.action = CommandLine::Action::kBootstrapAdmin;
  }
  return line;
}

}  // namespace warren::server
