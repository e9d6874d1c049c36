// Reads the files of RabbitMQ that lie next to rabbitmq.conf.
#pragma once

#include <string>
#include <vector>

#include "server/config/conf_file.h"
#include "server/config/fault.h"

namespace warren::server {

// Returns a warning for each file with Erlang terms in `folder`, which contains rabbitmq.conf, and
// one for enabled plugins that Warren does not have. `plugins_file` is the path of the list of
// enabled plugins; an empty path means enabled_plugins in `folder`. Appends a setting for each
// plugin in the list.
std::vector<Remark> ReadRabbitMqFiles(const std::string& folder, const std::string& plugins_file,
                                      std::vector<Setting>* settings);

}  // namespace warren::server
