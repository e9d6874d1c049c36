#pragma once

#include <string>

namespace warren::base {

// Reads the first line of the standard input. On a terminal, shows `prompt` and hides the input;
// SIGINT and SIGTERM restore the terminal. Requires: these signals are not blocked.
std::string ReadPassword(const std::string& prompt);

}  // namespace warren::base
