// Finds files of RabbitMQ that have no effect in Warren, although an operator may rely on them.
#pragma once

#include <string>
#include <vector>

#include "server/config/fault.h"

namespace warren::server {

// Returns a warning for each file with Erlang terms in `folder`, which contains rabbitmq.conf, and
// one for enabled plugins that Warren does not have. `plugins_file` is the path of the list of
// enabled plugins; an empty path means enabled_plugins in `folder`.
std::vector<Remark> WarningsAboutRabbitMqFiles(const std::string& folder,
                                               const std::string& plugins_file);

}  // namespace warren::server
