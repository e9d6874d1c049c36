// warrenctl: the command-line tool for operators. Can also be called with the names of RabbitMQ's
// tools.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <string>
#include <vector>

#include "base/process/data_directory.h"
#include "base/process/data_folder_variables.h"
#include "cli/run.h"

namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Returns the data directory of a server with the same environment. Empty: the default.
std::string DataDirectoryOfEnvironment() {
  std::string directory;
  for (const char* const name : warren::base::kDataFolderVariables) {
    const std::string folder = Variable(name);
    if (!folder.empty()) directory = warren::base::DataDirectoryIn(folder);
  }
  const std::string own = Variable("WARREN_DATA_DIR");
  return own.empty() ? directory : own;
}

}  // namespace

int main(int argc, char** argv) {
  try {
    setenv("GRPC_VERBOSITY", "NONE", 0);  // Errors already contain its messages.
    const std::string called = argc > 0 ? argv[0] : "";
    const std::string data_directory = DataDirectoryOfEnvironment();
    warren::cli::Environment environment;
    environment.program = called.substr(called.rfind('/') + 1);
    environment.node.node = Variable("WARRENCTL_NODE");
    environment.node.may_be_another = data_directory.empty();
    environment.node.data_directory =
        data_directory.empty() ? warren::base::DefaultDataDirectory() : data_directory;
    return warren::cli::Run(std::vector<std::string>(argv + std::min(argc, 1), argv + argc),
                            environment, &std::cout, &std::cerr);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "error: %s\n", error.what());
    return 70;
  }
}
