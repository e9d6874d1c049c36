#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Parameters = admin::v1::ParameterAdmin::Stub;

constexpr Argument kComponent{"component", "component that uses the parameter, such as \"shovel\""};
constexpr Argument kParameter{"name", "the parameter's name"};
constexpr Argument kValue{"value", "value in JSON"};

}  // namespace

CommandGroup ParameterCommands() {
  return {"Parameters",
          {
              Lists({.name = "list_parameters",
                     .help = "List the runtime parameters of a virtual host.",
                     .options = {{"hide-secrets", "", "omit credentials and queries of URIs"}},
                     .columns = {"component", "name", "value"}},
                    &Parameters::ListParameters),
              Changes({.name = "set_parameter",
                       .help = "Set a runtime parameter, such as the definition of a shovel.",
                       .arguments = {kComponent, kParameter, kValue},
                       .done = "parameter '{name}' is set"},
                      &Parameters::SetParameter),
              Changes({.name = "clear_parameter",
                       .help = "Delete a runtime parameter.",
                       .arguments = {kComponent, kParameter},
                       .done = "parameter '{name}' was deleted",
                       .is_harmful = true},
                      &Parameters::ClearParameter),
              Lists({.name = "list_global_parameters",
                     .help = "List global runtime parameters.",
                     .columns = {"name", "value"}},
                    &Parameters::ListGlobalParameters),
              Changes({.name = "set_global_parameter",
                       .help = "Set a global runtime parameter.",
                       .arguments = {kParameter, kValue},
                       .done = "global parameter '{name}' is set"},
                      &Parameters::SetGlobalParameter),
              Changes({.name = "clear_global_parameter",
                       .help = "Delete a global runtime parameter.",
                       .arguments = {kParameter},
                       .done = "global parameter '{name}' was deleted",
                       .is_harmful = true},
                      &Parameters::ClearGlobalParameter),
          }};
}

}  // namespace warren::cli
