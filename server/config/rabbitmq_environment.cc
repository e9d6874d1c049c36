#include "server/config/rabbitmq_environment.h"

#include <array>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

#include "base/process/data_folder_variables.h"
#include "server/config/environment.h"

namespace warren::server {
namespace {

struct Variable {
  std::string_view name;
  std::string_view key;
};
constexpr std::string_view kNodeName = "RABBITMQ_NODENAME";
constexpr std::string_view kCookie = "RABBITMQ_ERLANG_COOKIE";
constexpr std::string_view kLogs = "RABBITMQ_LOGS";
constexpr std::string_view kDataKey = "data_dir";
constexpr char kSecretKey[] = "warren.cluster.secret";
// Later variables take precedence.
constexpr std::array<Variable, 11> kVariables = {{{"RABBITMQ_DEFAULT_USER", "default_user"},
                                                  {"RABBITMQ_DEFAULT_PASS", "default_pass"},
                                                  {"RABBITMQ_DEFAULT_VHOST", "default_vhost"},
                                                  {kNodeName, "node_name"},
                                                  {kCookie, kSecretKey},
                                                  {base::kDataFolderVariables[0], kDataKey},
                                                  {base::kDataFolderVariables[1], kDataKey},
                                                  {"RABBITMQ_LOG_BASE", "log.dir"},
                                                  {kLogs, "log.file"},
                                                  {"RABBITMQ_PRODUCT_NAME", "product.name"},
                                                  {"RABBITMQ_PRODUCT_VERSION", "product.version"}}};

// Variables of RabbitMQ, and of older images of it, whose loss an operator would want to notice.
constexpr std::array<std::string_view, 28> kWithoutEffect = {
    "RABBITMQ_ADVANCED_CONFIG_FILE",
    "RABBITMQ_CONF_ENV_FILE",
    "RABBITMQ_DEFAULT_PASS_FILE",
    "RABBITMQ_DEFAULT_USER_FILE",
    "RABBITMQ_DIST_PORT",
    "RABBITMQ_ENABLED_PLUGINS",
    "RABBITMQ_FEATURE_FLAGS",
    "RABBITMQ_FEATURE_FLAGS_FILE",
    "RABBITMQ_LOG",
    "RABBITMQ_MANAGEMENT_SSL_CACERTFILE",
    "RABBITMQ_MANAGEMENT_SSL_CERTFILE",
    "RABBITMQ_MANAGEMENT_SSL_FAIL_IF_NO_PEER_CERT",
    "RABBITMQ_MANAGEMENT_SSL_KEYFILE",
    "RABBITMQ_MANAGEMENT_SSL_VERIFY",
    "RABBITMQ_MOTD_FILE",
    "RABBITMQ_PID_FILE",
    "RABBITMQ_PLUGINS_DIR",
    "RABBITMQ_QUORUM_DIR",
    "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
    "RABBITMQ_SERVER_ERL_ARGS",
    "RABBITMQ_SERVER_START_ARGS",
    "RABBITMQ_SSL_CACERTFILE",
    "RABBITMQ_SSL_CERTFILE",
    "RABBITMQ_SSL_FAIL_IF_NO_PEER_CERT",
    "RABBITMQ_SSL_KEYFILE",
    "RABBITMQ_SSL_VERIFY",
    "RABBITMQ_STREAM_DIR",
    "RABBITMQ_VM_MEMORY_HIGH_WATERMARK"};

Origin VariableOrigin(std::string_view name) {
  return {.kind = OriginKind::kEnvironment, .file = std::string(name)};
}

// RabbitMQ takes the path with the suffix and without it.
std::string WithSuffix(std::string path) {
  if (!path.empty() && !absl::EndsWith(path, ".conf")) path += ".conf";
  return path;
}

// Returns the value of the variable's key. Empty: no setting.
std::string SettingOf(const Variable& variable, std::string value) {
  if (value.empty()) return value;
  // RabbitMQ's default, which it completes with the machine's name.
  if (variable.name == kNodeName && value == "rabbit") return "rabbit@";
  // "-" and "-stderr" mean the console, which is always used.
  if (variable.name == kLogs && value.starts_with('-')) return "";
  if (variable.key == kDataKey) return base::DataDirectoryIn(value);
  return value;
}

std::optional<Setting> ListenerOf(const std::vector<std::string>& environment) {
  constexpr std::string_view kPort = "RABBITMQ_NODE_PORT";
  constexpr std::string_view kAddress = "RABBITMQ_NODE_IP_ADDRESS";
  const std::string port = ValueOfVariable(environment, kPort);
  std::string address = ValueOfVariable(environment, kAddress);
  if (address == "auto") address.clear();
  if (port.empty() && address.empty()) return std::nullopt;
  return Setting{
      .key = "listeners.tcp.default",
      .value = absl::StrCat(address, address.empty() ? "" : ":", port.empty() ? "5672" : port),
      .origin = VariableOrigin(port.empty() ? kAddress : kPort)};
}

}  // namespace

std::vector<Setting> SettingsOfCookie(const std::string& cookie, const Origin& origin) {
  return {{.key = "warren.cluster.listener", .value = "25672", .origin = origin},
          {.key = kSecretKey, .value = cookie, .origin = origin}};
}

RabbitMqEnvironment ReadRabbitMqEnvironment(const std::vector<std::string>& environment) {
  RabbitMqEnvironment read;
  read.config_file = WithSuffix(ValueOfVariable(environment, "RABBITMQ_CONFIG_FILE"));
  read.config_files = ValueOfVariable(environment, "RABBITMQ_CONFIG_FILES");
  read.plugins_file = ValueOfVariable(environment, "RABBITMQ_ENABLED_PLUGINS_FILE");
  read.listener = ListenerOf(environment);
  for (const Variable& variable : kVariables) {
    std::string value = SettingOf(variable, ValueOfVariable(environment, variable.name));
    if (value.empty()) continue;
    const Origin origin = VariableOrigin(variable.name);
    if (variable.name == kCookie) read.defaults = SettingsOfCookie(value, origin);
    read.overrides.push_back(
        {.key = std::string(variable.key), .value = std::move(value), .origin = origin});
  }
  for (const std::string_view name : kWithoutEffect) {
    if (ValueOfVariable(environment, name).empty()) continue;
    read.warnings.push_back(
        {VariableOrigin(name), "",
         "has no effect; see docs/configuration.md for keys with the same purpose"});
  }
  return read;
}

}  // namespace warren::server
