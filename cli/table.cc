#include "cli/table.h"

namespace warren::cli {

const std::vector<CommandGroup>& AllCommands() {
  static const auto* const table = new std::vector<CommandGroup>{
      NodeCommands(),       ControlCommands(),   ClusterCommands(),     HealthCommands(),
      DiagnosticCommands(), UserCommands(),      PermissionCommands(),  VhostCommands(),
      PolicyCommands(),     ParameterCommands(), QueueCommands(),       MessageCommands(),
      ReplicaCommands(),    MirrorCommands(),    StreamCommands(),      RoutingCommands(),
      ConnectionCommands(), MqttCommands(),      DefinitionsCommands(), BackupCommands(),
      StandbyCommands(),    ShovelCommands(),    FederationCommands(),  MigrationCommands(),
      EncryptionCommands(), HelpCommands()};
  return *table;
}

const std::vector<CommandGroup>& AllPluginCommands() {
  static const auto* const table = new std::vector<CommandGroup>{PluginCommands(), HelpCommands()};
  return *table;
}

}  // namespace warren::cli
