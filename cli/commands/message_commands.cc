#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "cli/building.h"
#include "cli/commands/balance.h"
#include "cli/table.h"
#include "proto/message_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using MessageStub = admin::v1::MessageAdmin::Stub;
using admin::v1::RedriveProgress;

template <typename Rows>
void PrintRows(Call& call, const Rows& rows) {
  call.output().BeginRows(ColumnsOf(call.command(), call.line().columns));
  for (const auto& row : rows) call.output().AddRow(row);
  call.output().EndRows(call.command().if_none);
}

absl::Status RunListDeadLetters(Call& call) {
  admin::v1::ListDeadLettersRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  admin::v1::DeadLetters letters;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&MessageStub::ListDeadLetters, request, &letters));
  PrintRows(call, letters.groups());
  if (letters.without_death() > 0) {
    call.output().Remark(absl::StrCat("messages without x-death: ", letters.without_death()));
  }
  if (!letters.is_complete()) {
    call.output().Warn(absl::StrCat("the queue has more than the ", letters.scanned(),
                                    " messages that were read"));
  }
  return absl::OkStatus();
}

absl::Status ObstaclesOf(const RedriveProgress& progress) {
  if (progress.obstacles().empty()) return absl::OkStatus();
  std::string text = "some messages could not be returned, and stay in the queue:";
  for (const RedriveProgress::Obstacle& each : progress.obstacles()) {
    absl::StrAppend(&text, "\n  ", each.count(), " for ",
                    each.queue().empty() ? "other queues" : "'" + each.queue() + "'", ": ",
                    each.reason());
  }
  return absl::FailedPreconditionError(text);
}

absl::Status RunRedrive(Call& call) {
  admin::v1::RedriveRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  RedriveProgress last;
  const absl::Status status =
      call.node().Read(&MessageStub::Redrive, request, [&](const RedriveProgress& progress) {
        last = progress;
        if (progress.until() == 0 && !progress.is_complete()) return;  // It has not begun.
        call.output().Remark(absl::StrCat(progress.is_complete() ? "done: " : "", "returned ",
                                          progress.returned(), ", skipped ", progress.skipped()));
        call.output().Flush();
      });
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status) ||
      absl::IsCancelled(status)) {
    return {status.code(),
            absl::StrCat(status.message(),
                         "\nRepeat the command on any node to continue the redrive.")};
  }
  WARREN_RETURN_IF_ERROR(status);
  if (!call.output().WritesText()) call.output().Show(last);
  return ObstaclesOf(last);
}

absl::Status RunFindMessage(Call& call) {
  admin::v1::FindMessageRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  admin::v1::FoundMessages found;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&MessageStub::FindMessage, request, &found));
  for (const admin::v1::Loss& loss : found.losses()) {
    admin::v1::FoundMessage& row = *found.add_matches();
    row.set_queue(loss.queue());
    row.set_state(loss.reason());
    row.set_message_id(loss.message_id());
    row.set_routing_key(loss.routing_key());
    row.set_lost_at(loss.time());
  }
  PrintRows(call, found.matches());
  for (const admin::v1::Loss& loss : found.losses()) call.output().Remark(LossText(loss));
  if (found.matches().empty())
    call.output().Remark(
        "Consumed messages leave no trace, and names of lost ones last until a restart.");
  if (found.matches().empty() && found.are_losses_a_sample())
    call.output().Warn(
        "the id may be among lost messages that are not known by name; see `warrenctl balance`");
  if (!found.is_complete()) {
    call.output().Warn(absl::StrCat("after ", found.scanned(),
                                    " messages, these queues were not searched completely: ",
                                    absl::StrJoin(found.unsearched(), ", ")));
  }
  return absl::OkStatus();
}

}  // namespace

CommandGroup MessageCommands() {
  return {"Messages and consumers",
          {
              {.name = "list_dead_letters",
               .help = "Count the messages of a dead-letter queue by source queue and reason.",
               .arguments = {{"queue", "the dead-letter queue's name"}},
               .row = admin::v1::DeadLetterGroup::descriptor(),
               .columns = {"queue", "reason", "count", "first_death", "last_death"},
               .if_none = "no dead letters",
               .run = RunListDeadLetters},
              {.name = "redrive",
               .help = "Return dead letters to the queues in which they died. Other messages stay. "
                       "Ctrl-C stops the command. Repeat it after an interruption or a crash: no "
                       "message is lost or returned twice.",
               .arguments = {{"queue", "the dead-letter queue's name"}},
               .options = {{"source-queue", "name", "only messages that died in this queue"},
                           {"reason", "reason", "only rejected, expired, maxlen or delivery_limit"},
                           {"limit", "number", "return at most this many messages"},
                           {"rate", "number", "return at most this many messages per second"}},
               .timeout = absl::InfiniteDuration(),
               .is_harmful = true,
               .run = RunRedrive},
              BalanceCommand(),
              {.name = "find_message",
               .help = "Find messages in all queues of a virtual host, without delivering them. "
                       "An id is also looked for among the latest discarded messages.",
               .options = {{"id", "id", "the property message_id"},
                           {"header", "name", "the name of a header; requires --value"},
                           {"value", "value", "the value of that header"}},
               .row = admin::v1::FoundMessage::descriptor(),
               .if_none = "no message was found",
               .run = RunFindMessage},
              Changes({.name = "cancel_consumer",
                       .help = "Cancel a consumer and requeue its unacknowledged messages. Refuses "
                               "if the queue has messages, and is exclusive or would be deleted.",
                       .arguments = {{"channel", "channel_pid, as list_consumers shows it"},
                                     {"tag", "the consumer's tag"}},
                       .done = "consumer '{tag}' of queue '{queue}' was cancelled",
                       .is_harmful = true},
                      &MessageStub::CancelConsumer),
          }};
}

}  // namespace warren::cli
