#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::StreamTrackedValue;
using Streams = admin::v1::StreamAdmin::Stub;

constexpr Argument kStreamName{"stream", "the stream's name"};
constexpr Option kVerbose{"verbose", "", "show all columns"};

// Lets --verbose select all columns of a list.
Command Verbose(Command command) {
  command.options.push_back(kVerbose);
  command.run = [list = std::move(command.run)](Call& call) {
    Line line = call.line();
    if (call.Has("verbose")) line.columns = ColumnNames(call.command());
    Call with_columns(line, call.table(), &call.node(), &call.output());
    return list(with_columns);
  };
  return command;
}

// Adds --stream and --reference, which RabbitMQ has as options although they are required.
Command WithReference(Command command) {
  command.options.insert(command.options.begin(),
                         {{"stream", "name", "the stream's name; required"},
                          {"reference", "name", "the name of the consumers; required"}});
  command.run = [run = std::move(command.run)](Call& call) {
    if (call.Has("stream") && call.Has("reference")) return run(call);
    return absl::InvalidArgumentError(
        absl::StrCat(std::string(call.command().name), " needs --stream and --reference"));
  };
  return command;
}

// RabbitMQ has other names here than in list_stream_tracking.
absl::Status ShowTracking(Call& call) {
  admin::v1::StreamRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  std::vector<StreamTrackedValue> rows;
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&Streams::ListStreamTracking, request,
                       [&rows](const StreamTrackedValue& row) { rows.push_back(row); }));
  const auto& fields = *StreamTrackedValue::descriptor();
  call.output().BeginRows(
      {{"type", fields.field(0)}, {"reference", fields.field(1)}, {"value", fields.field(2)}});
  for (StreamTrackedValue& row : rows) {
    if (row.type() == "writer") row.set_type("sequence");
    call.output().AddRow(row);
  }
  call.output().EndRows("the stream has no stored offsets and no named publishers");
  return absl::OkStatus();
}

Command StreamStatusCommand() {
  Command command =
      Lists({.name = "stream_status",
             .help = "Show the replicas of a stream and their offsets.",
             .arguments = {kStreamName},
             .options = {{"tracking", "", "show stored offsets and publishing ids instead"}}},
            &Streams::ListStreamReplicas);
  command.run = [list = std::move(command.run)](Call& call) {
    return call.Has("tracking") ? ShowTracking(call) : list(call);
  };
  return command;
}

bool IsTrackedShown(const Call& call, const StreamTrackedValue& row) {
  return call.Has(row.type()) || (!call.Has("offset") && !call.Has("writer"));
}

Command AddSuperStreamCommand() {
  return Changes(
      {.name = "add_super_stream",
       .help = "Create a super stream: an exchange, and a stream for each partition.",
       .arguments = {{"name", "the super stream's name"}},
       .options = {{"partitions", "number", "number of partitions; default: 3"},
                   {"binding-keys", "keys", "one partition for each of these comma-separated keys"},
                   {"routing-keys", "keys", "older name of --binding-keys"},
                   {"max-length-bytes", "size", "size limit of each partition, such as 20gb"},
                   {"max-age", "duration", "age limit of messages, such as P5DT8H or 7D"},
                   {"stream-max-segment-size-bytes", "size", "size of a segment, such as 500mb"},
                   {"leader-locator", "rule", "client-local or balanced; default: balanced"},
                   {"initial-cluster-size", "number", "number of replicas of each partition"}},
       .done = "super stream '{name}' was created"},
      &Streams::AddSuperStream, [](const Call& call, admin::v1::AddSuperStreamRequest* request) {
        if (call.Has("routing-keys")) request->set_binding_keys(call.Get("routing-keys"));
      });
}

std::vector<Command> StreamClientCommands() {
  return {
      Verbose(Lists({.name = "list_stream_connections",
                     .help = "List connections with the stream protocol.",
                     .columns = {"node", "conn_name"},
                     .blank_columns = {"peer_cert_issuer", "peer_cert_validity", "ssl_hash",
                                       "ssl_key_exchange"}},
                    &Streams::ListStreamConnections)),
      Verbose(Lists({.name = "list_stream_publishers",
                     .help = "List the publishers of the stream protocol in a virtual host."},
                    &Streams::ListStreamPublishers)),
      Verbose(Lists({.name = "list_stream_consumers",
                     .help = "List the consumers of the stream protocol in a virtual host, with "
                             "their offsets and their lag."},
                    &Streams::ListStreamConsumers)),
      Verbose(Lists({.name = "list_stream_consumer_groups",
                     .help = "List the groups of single active consumers in a virtual host."},
                    &Streams::ListConsumerGroups)),
      Verbose(WithReference(Lists({.name = "list_stream_group_consumers",
                                   .help = "List the single active consumers of one group."},
                                  &Streams::ListGroupConsumers))),
      WithReference(
          Changes({.name = "activate_stream_consumer",
                   .help = "Show the active consumer of a group. Changes nothing: a stream always "
                           "activates the next consumer by itself.",
                   .done = "nothing to change: {description}"},
                  &Streams::FindActiveConsumer))};
}

}  // namespace

CommandGroup StreamCommands() {
  CommandGroup group = {
      "Streams",
      {StreamStatusCommand(),
       Changes({.name = "restart_stream",
                .help = "Transfer the leadership of a stream to another replica. Clients continue.",
                .arguments = {kStreamName},
                .options = {{"preferred-leader-node", "node", "the new leader"}},
                .done = "the leader of stream '{stream}' is {leader}"},
               &Streams::RestartStream),
       Lists({.name = "list_stream_tracking",
              .help = "List the stored offsets of a stream, and the last ids of its publishers.",
              .arguments = {kStreamName},
              .options = {{"all", "", "both kinds; the default"},
                          {"offset", "", "only stored offsets"},
                          {"writer", "", "only publishing ids"}}},
             &Streams::ListStreamTracking, nullptr, IsTrackedShown),
       WithReference(Changes({.name = "reset_offset",
                              .help = "Change the offset that a consumer has stored.",
                              .options = {{"offset", "number", "the new offset; default: 0"}},
                              .done = "the offset was changed",
                              .is_harmful = true},
                             &Streams::ResetOffset)),
       AddSuperStreamCommand(),
       Changes({.name = "delete_super_stream",
                .help = "Delete a super stream, with its partitions and their messages.",
                .arguments = {{"name", "the super stream's name"}},
                .done = "super stream '{name}' was deleted",
                .is_harmful = true},
               &Streams::DeleteSuperStream)}};
  for (Command& each : StreamClientCommands()) group.commands.push_back(std::move(each));
  return group;
}

}  // namespace warren::cli
