// The environment variables of RabbitMQ that select the data directory.
#pragma once

#include <array>
#include <string>

namespace warren::base {

// Later variables take precedence. Empty ones are ignored.
inline constexpr std::array<const char*, 2> kDataFolderVariables = {"RABBITMQ_MNESIA_BASE",
                                                                    "RABBITMQ_MNESIA_DIR"};

// Returns the data directory for the value of such a variable: a folder of its own, as in
// RabbitMQ's default folder.
inline std::string DataDirectoryIn(const std::string& folder) { return folder + "/warren"; }

}  // namespace warren::base
