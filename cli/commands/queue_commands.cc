#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/connection/exit_code.h"
#include "cli/preview.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::ListQueuesRequest;
using Queues = admin::v1::QueueAdmin::Stub;

void ChooseQueues(const Call& call, ListQueuesRequest* request) {
  if (call.Has("online")) request->set_which(ListQueuesRequest::WHICH_ONLINE);
  if (call.Has("offline")) request->set_which(ListQueuesRequest::WHICH_OFFLINE);
  if (call.Has("local")) request->set_which(ListQueuesRequest::WHICH_LOCAL);
  const std::vector<std::string>& columns = call.line().columns;
  request->set_with_head_message_timestamp(std::ranges::count(columns, "head_message_timestamp") >
                                           0);
  request->set_with_redelivery_rate(std::ranges::count(columns, "redelivery_rate") > 0);
}

absl::Status RunChangeQueueType(Call& call) {
  admin::v1::ChangeQueueTypeRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  admin::v1::QueueTypeChanged changed;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Queues::ChangeQueueType, request, &changed));
  Output& output = call.output();
  if (output.WritesJson()) {
    output.Show(changed);
    return absl::OkStatus();
  }
  output.Remark(absl::StrCat("queue '", request.queue(), "' is ",
                             changed.old_type() == changed.type() ? "already" : "now", " a ",
                             changed.type(), " queue"));
  for (const std::string& each : changed.differences()) output.Remark("  " + each);
  for (const std::string& each : changed.warnings()) output.Warn(each);
  return absl::OkStatus();
}

Command ChangeQueueTypeCommand() {
  return {.name = "change_queue_type",
          .help =
              "Turn a classic queue into a quorum queue or back, with its messages, bindings "
              "and consumers. Refused if that would drop messages or break a connected client.",
          .arguments = {{"queue", "the queue's name"}, {"type", "classic or quorum"}},
          .is_harmful = true,
          .run = RunChangeQueueType,
          .preview = AsksForPreview(&Previews::PreviewChangeQueueType)};
}

}  // namespace

CommandGroup QueueCommands() {
  return {
      "Queues",
      {
          Lists({.name = "list_queues",
                 .help = "List the queues of a virtual host.",
                 .options = {{"online", "", "only available queues"},
                             {"offline", "", "only unavailable queues"},
                             {"local", "", "only queues whose leader is on this node"}},
                 .columns = {"name", "messages"},
                 .blank_columns = {"disk_reads", "disk_writes", "exclusive_consumer_pid",
                                   "exclusive_consumer_tag", "memory", "message_bytes_ram",
                                   "messages_ram", "messages_ready_ram",
                                   "messages_unacknowledged_ram"}},
                &Queues::ListQueues, ChooseQueues),
          Changes({.name = "purge_queue",
                   .help = "Delete all ready messages of a queue. Unacknowledged messages stay.",
                   .arguments = {{"name", "the queue's name"}},
                   .done = "queue '{name}' had {messages} messages; they were deleted",
                   .is_harmful = true},
                  &Queues::PurgeQueue),
          Changes({.name = "delete_queue",
                   .help = "Delete a queue and its messages.",
                   .arguments = {{"name", "the queue's name"}},
                   .options = {{"if-empty", "", "only if the queue has no messages", 'e'},
                               {"if-unused", "", "only if the queue has no consumers", 'u'},
                               {"force", "", "accepted and ignored"}},
                   .done = "queue '{name}' and its {messages} messages were deleted",
                   .refused = kUsage,
                   .is_harmful = true},
                  &Queues::DeleteQueue),
          ChangeQueueTypeCommand(),
          Shows({.name = "peek",
                 .help = "Show a message without removing it from the queue.",
                 .arguments = {{"queue", "the queue's name"},
                               {"position",
                                "position in the queue; 1 is the next message to be delivered, or "
                                "the oldest one of a stream"}}},
                &Queues::PeekMessage),
          Lists({.name = "quorum_status",
                 .help = "Show the replicas of a quorum queue or a stream, and their Raft state.",
                 .arguments = {{"queue", "the queue's name"}}},
                &Queues::ListMembers),
      }};
}

}  // namespace warren::cli
