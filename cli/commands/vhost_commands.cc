#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Vhosts = admin::v1::VhostAdmin::Stub;

constexpr Argument kVhostName{"name", "the virtual host's name"};

// The "firehose" publishes copies of all messages to amq.rabbitmq.trace.
Command Trace(Command command, bool is_on) {
  return Changes(std::move(command), &Vhosts::ChangeVhost,
                 [is_on](const Call& call, admin::v1::PutVhostRequest* request) {
                   request->set_name(call.vhost());
                   request->set_tracing(is_on);
                 });
}

Command ProtectVhost(Command command, bool is_protected) {
  command.arguments = {kVhostName};
  return Changes(std::move(command), &Vhosts::ChangeVhost,
                 [is_protected](const Call&, admin::v1::PutVhostRequest* request) {
                   request->set_protected_from_deletion(is_protected);
                 });
}

void SelectVhostUnlessGlobal(const Call& call, admin::v1::ListVhostLimitsRequest* request) {
  if (!call.Has("global")) request->set_vhost(call.vhost());
}

Command ListVhostLimits() {
  Command command = Lists({.name = "list_vhost_limits",
                           .help = "Show the limits of a virtual host as a JSON object.",
                           .options = {{"global", "", "list the limits of all virtual hosts"}},
                           .if_none = "no limits"},
                          &Vhosts::ListVhostLimits, SelectVhostUnlessGlobal);
  command.run = [rows = std::move(command.run)](Call& call) -> absl::Status {
    if (call.Has("global") || !call.output().WritesText()) return rows(call);
    admin::v1::ListVhostLimitsRequest request;
    request.set_vhost(call.vhost());
    return ShowLimits(call, &Vhosts::ListVhostLimits, request);
  };
  return command;
}

std::vector<Command> VhostLimitCommands() {
  return {
      ListVhostLimits(),
      Lists({.name = "list_vhost_quotas",
             .help = "List the use of each limit of a virtual host, in the whole cluster. An empty "
                     "use is unknown.",
             .options = {{"global", "", "list all virtual hosts"}}},
            &Vhosts::ListVhostQuotas, SelectVhostUnlessGlobal),
      Changes({.name = "set_vhost_limits",
               .help = "Replace the limits of a virtual host. They are max-connections, "
                       "max-queues, max-stored-bytes, max-definition-bytes and max-memory-bytes; "
                       "and per second max-message-rate, max-byte-rate, max-connection-rate and "
                       "max-declaration-rate. A negative value means no limit.",
               .arguments = {{"limits", R"({"max-connections": 10, "max-queues": 100})"}},
               .done = "limits of virtual host '{vhost}' are set"},
              &Vhosts::SetVhostLimits),
      Changes({.name = "clear_vhost_limits",
               .help = "Delete all limits of a virtual host.",
               .done = "limits of virtual host '{vhost}' were deleted",
               .is_harmful = true},
              &Vhosts::SetVhostLimits),
  };
}

}  // namespace

CommandGroup VhostCommands() {
  const std::vector<Option> metadata = {
      {"description", "text", "description"},
      {"tags", "words", "tags, separated by commas"},
      {"default-queue-type", "type",
       "type of queues that are declared without x-queue-type: classic, quorum or stream"}};
  std::vector<Option> changes = metadata;
  changes.push_back({"protected-from-deletion", "true|false", "whether delete_vhost is refused"});
  CommandGroup group{
      "Virtual hosts",
      {
          Lists({.name = "list_vhosts",
                 .help = "List virtual hosts.",
                 .columns = {"name"},
                 .blank_columns = {"cluster_state", "metadata"}},
                &Vhosts::ListVhosts),
          Changes({.name = "add_vhost",
                   .help = "Create a virtual host. If it exists, update its description, tags and "
                           "default queue type.",
                   .arguments = {kVhostName},
                   .options = metadata,
                   .done = "virtual host '{name}' was added"},
                  &Vhosts::AddVhost),
          Changes({.name = "update_vhost_metadata",
                   .help = "Change the description, tags, default queue type or protection of a "
                           "virtual host.",
                   .arguments = {kVhostName},
                   .options = changes,
                   .done = "virtual host '{name}' was changed"},
                  &Vhosts::ChangeVhost),
          Changes({.name = "delete_vhost",
                   .help = "Delete a virtual host with all its queues and messages.",
                   .arguments = {kVhostName},
                   .done = "virtual host '{name}' was deleted",
                   .is_harmful = true},
                  &Vhosts::DeleteVhost),
          ProtectVhost({.name = "enable_vhost_deletion_protection",
                        .help = "Refuse to delete a virtual host until its protection is disabled.",
                        .done = "virtual host '{name}' is protected from deletion"},
                       true),
          ProtectVhost({.name = "disable_vhost_deletion_protection",
                        .help = "Allow the deletion of a virtual host.",
                        .done = "virtual host '{name}' can be deleted"},
                       false),
          Changes(
              {.name = "set_vhost_tags",
               .help = "Replace the tags of a virtual host.",
               .arguments = {kVhostName, {"tags", "new tags; none: delete all tags", Count::kAny}},
               .done = "tags of virtual host '{name}' are set"},
              &Vhosts::ChangeVhost),
      }};
  group.commands.push_back(Trace({.name = "trace_on",
                                  .help = "Enable tracing: publish a copy of each message of a "
                                          "virtual host to its exchange amq.rabbitmq.trace.",
                                  .done = "tracing is enabled in virtual host '{vhost}'"},
                                 true));
  group.commands.push_back(Trace({.name = "trace_off",
                                  .help = "Disable tracing.",
                                  .done = "tracing is disabled in virtual host '{vhost}'"},
                                 false));
  for (Command& command : VhostLimitCommands()) group.commands.push_back(std::move(command));
  return group;
}

}  // namespace warren::cli
