// LoadConfig: reads the configuration from files, the environment and the command line.
#pragma once

#include <string>
#include <vector>

#include "server/config/assemble.h"

namespace warren::server {

struct ConfigSources {
  // Empty: use RABBITMQ_CONFIG_FILE, or else the first of `default_files` that exists or has a
  // folder conf.d with settings next to it.
  std::string file{};
  std::vector<std::string> default_files = {"/etc/warren/warren.conf",
                                            "/etc/rabbitmq/rabbitmq.conf"};
  std::string state_folder = "/var/lib";  // Contains the data directory if data_dir is not set.
  // "NAME=value". Only WARREN_* and some RABBITMQ_* are used.
  std::vector<std::string> environment{};
  bool only_files = false;               // Use the environment only for references and decryption.
  bool without_files = false;            // Open no file; take only warren.user and data_dir.
  std::vector<std::string> overrides{};  // "key=value" from --set.
  bool development = false;  // Creates the user guest/guest unless configured otherwise.
};

// Reads all sources. Later sources override earlier ones:
//   0. the cookie file in RabbitMQ's data directory, unless `file` or warren.conf is used
//   1. the file, with included files at their positions
//   2. *.conf in the folder conf.d next to the file, or the files of RABBITMQ_CONFIG_FILES, ordered
//      by name
//   3. RabbitMQ's environment variables: rabbitmq_environment.h
//   4. the environment: WARREN_LISTENERS__TCP__DEFAULT is listeners.tcp.default
//   5. the command line
Assembled LoadConfig(const ConfigSources& sources);

// Returns the key for an environment variable, or an empty text. Removes WARREN_, converts letters
// to lower case, and replaces each "__" with a dot.
std::string KeyOfVariable(const std::string& name);

}  // namespace warren::server
