// Run(): the complete program, except for the process's environment.
#pragma once

#include <ostream>
#include <span>
#include <string>

#include "cli/connection/node.h"

namespace warren::cli {

struct Environment {
  // The name of the called program. "rabbitmq-plugins" has its own commands; all other names have
  // the same ones.
  std::string program = "warrenctl";
  NodeChoice node{};  // Defaults that options override.
};

// Executes the command and returns the exit code: exit_code.h.
int Run(std::span<const std::string> words, const Environment& environment, std::ostream* out,
        std::ostream* err);

}  // namespace warren::cli
