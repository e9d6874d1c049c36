// Formats a log line as a JSON object.
#pragma once

#include <string>
#include <string_view>

#include "base/logging/logger.h"

namespace warren::server {

// Returns for example
// {"time":"...","level":"info","event":"queue.declared","queue":"orders","members":3}. Numbers and
// booleans keep their type. Bytes that are not UTF-8 become \xNN, as in the text format. The result
// is always one line.
std::string JsonLine(const base::LogRecord& record);

// Appends the value as a JSON string, with the limits and escapes of base::AppendLogValue().
void AppendJsonText(std::string* out, std::string_view value);

}  // namespace warren::server
