// The table of all commands.
#pragma once

#include <vector>

#include "cli/command.h"

namespace warren::cli {

// Returns all commands in the order of the help.
const std::vector<CommandGroup>& AllCommands();
// Returns the commands that the program has when it is run as rabbitmq-plugins, such as `list`.
const std::vector<CommandGroup>& AllPluginCommands();

// Each group has a file in commands/.
CommandGroup NodeCommands();
CommandGroup ControlCommands();
CommandGroup ClusterCommands();
CommandGroup HealthCommands();
CommandGroup DiagnosticCommands();
CommandGroup UserCommands();
CommandGroup PermissionCommands();
CommandGroup VhostCommands();
CommandGroup PolicyCommands();
CommandGroup ParameterCommands();
CommandGroup QueueCommands();
CommandGroup MessageCommands();
CommandGroup ReplicaCommands();
CommandGroup MirrorCommands();
CommandGroup StreamCommands();
CommandGroup MqttCommands();
CommandGroup RoutingCommands();
CommandGroup ConnectionCommands();
CommandGroup DefinitionsCommands();
CommandGroup BackupCommands();
CommandGroup StandbyCommands();
CommandGroup ShovelCommands();
CommandGroup FederationCommands();
CommandGroup MigrationCommands();
CommandGroup EncryptionCommands();
CommandGroup HelpCommands();
CommandGroup PluginCommands();

}  // namespace warren::cli
