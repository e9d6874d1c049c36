// Keys: logs and events.
#include <algorithm>
#include <array>

#include "fmt/format.h"
#include "server/config/key_builder.h"
#include "server/config/log_areas.h"

namespace warren::server {
namespace {

constexpr char kLog[] = "Logs";
constexpr char kEvents[] = "Events";
constexpr char kLevels[] = "one of debug, info, warning, error, none";

Key LevelKey(KeyDescription description, LogOutput LogSettings::*output) {
  return CustomKey(
      std::move(description), kLevels,
      [output](const KeyNames&, std::string_view value, Config* config) {
        const auto level = ParseLevel(value);
        if (level.has_value()) (config->log.*output).level = *level;
        return level.has_value();
      },
      [output](const Config& config) { return LevelText((config.log.*output).level); });
}

Key FormatKey(KeyDescription description, LogOutput LogSettings::*output) {
  return CustomKey(
      std::move(description), "plaintext or json",
      [output](const KeyNames&, std::string_view value, Config* config) {
        if (value != "plaintext" && value != "json") return false;
        (config->log.*output).format = value == "json" ? LogFormat::kJson : LogFormat::kText;
        return true;
      },
      [output](const Config& config) -> std::string {
        return (config.log.*output).format == LogFormat::kJson ? "json" : "plaintext";
      });
}

void AddConsoleKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"log.console", kLog,
       "Log to the console, where systemd and container runtimes collect the output."},
      "true or false",
      [](const KeyNames&, std::string_view value, Config* config) {
        const auto flag = ParseFlag(value);
        if (flag.has_value()) config->log.console.enabled = *flag;
        return flag.has_value();
      },
      [](const Config& config) -> std::string {
        return config.log.console.enabled ? "true" : "false";
      }));
  keys->push_back(LevelKey({"log.console.level", kLog, "Minimum log level for the console."},
                           &LogSettings::console));
  keys->push_back(
      FormatKey({"log.console.formatter", kLog, "Format of a line: text or a JSON object."},
                &LogSettings::console));
  keys->push_back(CustomKey(
      {"log.console.stdio", kLog, "Stream for console output."}, "stderr or stdout",
      [](const KeyNames&, std::string_view value, Config* config) {
        config->log.console_to_stdout = value == "stdout";
        return value == "stdout" || value == "stderr";
      },
      [](const Config& config) -> std::string {
        return config.log.console_to_stdout ? "stdout" : "stderr";
      }));
}

void AddExchangeKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"log.exchange", kLog,
       "Publish log lines to the topic exchange amq.rabbitmq.log once a second, with the level as "
       "routing key. The exchange is created in the default virtual host when the node starts. "
       "Lines are dropped if they cannot be published fast enough."},
      "true or false",
      [](const KeyNames&, std::string_view value, Config* config) {
        const auto flag = ParseFlag(value);
        if (flag.has_value()) config->log.exchange.enabled = *flag;
        return flag.has_value();
      },
      [](const Config& config) -> std::string {
        return config.log.exchange.enabled ? "true" : "false";
      }));
  keys->push_back(LevelKey({"log.exchange.level", kLog, "Minimum log level for the log exchange."},
                           &LogSettings::exchange));
  keys->push_back(
      FormatKey({"log.exchange.formatter", kLog, "Format of a line: text or a JSON object."},
                &LogSettings::exchange));
}

void AddFileKeys(Keys* keys) {
  keys->push_back(CustomKey(
      {"log.file", kLog, "Log to this file. true: log to warren.log; false: no log file."},
      "true, false or a file",
      [](const KeyNames&, std::string_view value, Config* config) {
        const auto flag = ParseFlag(value);
        config->log.file.enabled = flag.value_or(true);
        if (!flag.has_value()) config->log.file_name = std::string(value);
        return true;
      },
      [](const Config& config) -> std::string {
        return config.log.file.enabled ? config.log.file_name : "false";
      }));
  Key directory =
      TextKey({"log.dir", kLog, "Directory for log files. Created if it does not exist."},
              Place{&Config::log, &LogSettings::directory}, "a directory");
  directory.default_text = "log-files in the data directory";
  keys->push_back(std::move(directory));
  keys->push_back(
      LevelKey({"log.file.level", kLog, "Minimum log level for the file."}, &LogSettings::file));
  keys->push_back(
      FormatKey({"log.file.formatter", kLog, "Format of a line: text or a JSON object."},
                &LogSettings::file));
  keys->push_back(SizeKey({"log.file.rotation.size", kLog,
                           "Maximum size of a log file. A larger file is renamed with a number, "
                           "and a new one is started. 0: no rotation."},
                          Place{&Config::log, &LogSettings::rotation_bytes}));
  keys->push_back(
      NumberKey({"log.file.rotation.count", kLog,
                 "Number of log files to keep, including the current one. 0 has the effect of 1."},
                Place{&Config::log, &LogSettings::rotation_count}, {.min = 0, .max = 1000}));
}

void AddAuditKeys(Keys* keys) {
  static constexpr std::array<std::string_view, 4> kOutputs = {"file", "stdout", "stderr", "none"};
  const auto place = [](auto field) { return Place{&Config::log, field}; };
  keys->push_back(CustomKey(
      {"warren.audit.output", kLog,
       "Where to write the audit log: a JSON line for each change and each refused login."},
      "file, stdout, stderr or none",
      [](const KeyNames&, std::string_view value, Config* config) {
        const auto* const found = std::ranges::find(kOutputs, value);
        if (found == kOutputs.end()) return false;
        config->log.audit_output = static_cast<AuditOutput>(found - kOutputs.begin());
        return true;
      },
      [](const Config& config) {
        return std::string(kOutputs[static_cast<size_t>(config.log.audit_output)]);
      }));
  keys->push_back(TextKey(
      {"warren.audit.file", kLog, "File of the audit log; in log.dir unless the path is absolute."},
      place(&LogSettings::audit_file_name), "a file"));
  keys->push_back(SizeKey({"warren.audit.rotation.size", kLog,
                           "Maximum size of a file of the audit log. 0: no rotation."},
                          place(&LogSettings::audit_rotation_bytes)));
  keys->push_back(
      NumberKey({"warren.audit.rotation.count", kLog,
                 "Number of files of the audit log to keep, including the current one."},
                place(&LogSettings::audit_rotation_count), {.min = 2, .max = 1000}));
}

}  // namespace

void AddLogKeys(Keys* keys) {
  AddAuditKeys(keys);
  AddConsoleKeys(keys);
  AddFileKeys(keys);
  AddExchangeKeys(keys);
  for (const LogArea& area : kLogAreas) {
    keys->push_back(CustomKey(
        {absl::StrCat("log.", std::string(area.name), ".level"), kLog,
         absl::StrCat("Minimum log level, for all outputs, of events about ",
                      std::string(area.about), ".")},
        kLevels,
        [name = std::string(area.name)](const KeyNames&, std::string_view value, Config* config) {
          const auto level = ParseLevel(value);
          if (level.has_value()) config->log.areas[name] = *level;
          return level.has_value();
        },
        [name = std::string(area.name)](const Config& config) {
          const auto found = config.log.areas.find(name);
          return found == config.log.areas.end() ? std::string() : LevelText(found->second);
        }));
    keys->back().default_text = "the level of the output";
  }
  keys->push_back(AliasKey("log.ra.level", "log.raft.level"));
}

void AddEventKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::events, field}; };
  keys->push_back(FlagKey(
      {"warren.event_exchange.enabled", kEvents,
       "Publish events about queues, connections, users and other objects to the topic exchange "
       "amq.rabbitmq.event, like RabbitMQ's event exchange plugin. Without bindings there is no "
       "cost. Users who may read from the exchange see events of all virtual hosts."},
      place(&EventSettings::enabled)));
  keys->push_back(TextKey(
      {"event_exchange.vhost", kEvents,
       "Virtual host of the event exchange. Unless it is /, it is created if it is missing."},
      place(&EventSettings::vhost), "a virtual host"));
}

}  // namespace warren::server
