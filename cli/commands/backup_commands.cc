#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

#include "cli/building.h"
#include "cli/message_file.h"
#include "cli/table.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Backups = admin::v1::BackupAdmin::Stub;
using admin::v1::MessagePart;

// Returns the queues that --vhost and --queue select. Exclusive queues end with their connections,
// so they are not worth a backup.
absl::StatusOr<std::vector<admin::v1::Queue>> SelectQueues(Call& call) {
  std::vector<std::string> vhosts = {call.vhost()};
  if (!call.Has("vhost") && !call.Has("queue")) {
    WARREN_ASSIGN_OR_RETURN(vhosts, call.ReadVhosts());
  }
  std::vector<admin::v1::Queue> queues;
  for (const std::string& vhost : vhosts) {
    admin::v1::ListQueuesRequest request;
    request.set_vhost(vhost);
    WARREN_RETURN_IF_ERROR(call.node().Read(
        &admin::v1::QueueAdmin::Stub::ListQueues, request, [&](const admin::v1::Queue& queue) {
          const bool is_selected =
              call.Has("queue") ? queue.name() == call.Get("queue") : !queue.exclusive();
          if (is_selected) queues.push_back(queue);
        }));
  }
  if (!queues.empty() || !call.Has("queue")) return queues;
  return absl::NotFoundError(
      absl::StrCat("no queue '", call.Get("queue"), "' in vhost '", call.vhost(), "'"));
}

// Returns the number of exported messages.
absl::StatusOr<uint64_t> ExportQueue(Call& call, const admin::v1::Queue& queue,
                                     MessageFileWriter* file) {
  admin::v1::ExportMessagesRequest request;
  request.set_vhost(queue.vhost());
  request.set_queue(queue.name());
  uint64_t exported = 0;
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&Backups::ExportMessages, request, [&](const MessagePart& part) {
        file->Add(part);
        exported += part.continues() ? 0 : 1;
      }));
  std::string remark =
      absl::StrCat("queue '", queue.name(), "' in vhost '", queue.vhost(), "': ", exported);
  if (exported < queue.messages()) {
    absl::StrAppend(&remark, "; NOT exported because they are not ready for delivery: ",
                    queue.messages() - exported);
  }
  call.output().Remark(remark);
  return exported;
}

absl::Status ExportMessages(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<admin::v1::Queue> queues, SelectQueues(call));
  WARREN_ASSIGN_OR_RETURN(const auto file, MessageFileWriter::Create(call.Get("file")));
  uint64_t total = 0;
  for (const admin::v1::Queue& queue : queues) {
    // The count is missing if the queue is unavailable. Its export then fails.
    if (queue.has_messages() && queue.messages() == 0) continue;
    WARREN_ASSIGN_OR_RETURN(const uint64_t exported, ExportQueue(call, queue, file.get()));
    total += exported;
  }
  WARREN_RETURN_IF_ERROR(file->Finish());
  call.output().Remark(absl::StrCat(total, " messages were written to ", call.Get("file")));
  return absl::OkStatus();
}

absl::Status ImportMessages(Call& call) {
  // Reads the file twice, so that a damaged file changes nothing.
  WARREN_RETURN_IF_ERROR(
      ReadMessageFile(call.Get("file"), [](const MessagePart&) { return true; }));
  WARREN_RETURN_IF_ERROR(call.node().Connect());
  Backups stub(call.node().channel());
  const auto context = call.node().NewContext();
  admin::v1::MessagesImported imported;
  const auto writer = stub.ImportMessages(context.get(), &imported);
  const absl::Status read = ReadMessageFile(
      call.Get("file"), [&writer](const MessagePart& part) { return writer->Write(part); });
  writer->WritesDone();
  WARREN_RETURN_IF_ERROR(call.node().Explained(writer->Finish()));
  WARREN_RETURN_IF_ERROR(read);
  call.output().Remark(absl::StrCat(imported.messages(), " messages were imported"));
  return absl::OkStatus();
}

}  // namespace

CommandGroup BackupCommands() {
  return {
      "Backups of messages",
      {
          {.name = "export_messages",
           .help = "Copy the ready messages of all queues to a file, or those of the queues in "
                   "--vhost. The messages stay in their queues. Stop the consumers first: "
                   "unacknowledged and delayed messages are not copied, and the command fails "
                   "if messages leave a queue while it is copied. Streams are copied as AMQP 0-9-1 "
                   "clients see them, without their offsets.",
           .arguments = {{"file", "output file"}},
           .options = {{"queue", "name", "copy only this queue of --vhost"}},
           .timeout = absl::Hours(12),
           .run = ExportMessages},
          {.name = "import_messages",
           .help = "Append the messages of a file from export_messages to their queues, which "
                   "must exist. A second import adds the messages again.",
           .arguments = {{"file", "input file"}},
           .timeout = absl::Hours(12),
           .run = ImportMessages},
      }};
}

}  // namespace warren::cli
