#include "cli/commands/balance.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"

#include "cli/building.h"
#include "cli/table.h"
#include "proto/message_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::Balance;
using admin::v1::QueueBalance;
using BalanceEntries = google::protobuf::RepeatedPtrField<admin::v1::BalanceEntry>;

// Clients choose these names, so they may contain the control characters of terminals.
std::string QuotedName(const std::string& name) {
  return absl::StrCat("'", absl::Utf8SafeCHexEscape(name), "'");
}

std::string Words(const std::string& name) {
  return name == "maxlen" ? "over the length limit" : absl::StrReplaceAll(name, {{"_", " "}});
}

// Leaves out the entries that are 0.
std::string SectionText(const std::string& title, const BalanceEntries& entries) {
  uint64_t sum = 0;
  std::string lines;
  for (const admin::v1::BalanceEntry& entry : entries) {
    sum += entry.messages();
    if (entry.messages() > 0)
      absl::StrAppendFormat(&lines, "  %-28s %12d\n", Words(entry.name()), entry.messages());
  }
  return absl::StrFormat("%-30s %12d\n%s", title, sum, lines);
}

std::string QueueText(const QueueBalance& queue) {
  std::string text = absl::StrCat("Queue ", QuotedName(queue.name()));
  if (queue.state() == "not_upgraded")
    return text + " is counted when all nodes and the standby are upgraded.\n";
  if (!queue.has_in()) return text + " has no leader that has answered.\n";
  if (queue.has_since_ms()) {
    text += absl::FormatTime(", since %Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(queue.since_ms()),
                             absl::UTCTimeZone());
  }
  absl::StrAppend(&text, "\n", SectionText("In", queue.arrivals()),
                  SectionText("Out", queue.departures()), SectionText("Present", queue.states()));
  if (std::ranges::any_of(queue.fates(), [](const auto& each) { return each.messages() > 0; }))
    absl::StrAppend(&text, "\n", SectionText("Fates of the dead messages", queue.fates()));
  if (queue.has_missed_by_consumers())
    absl::StrAppendFormat(&text, "\n%-30s %12d\n", "Missed by consumers",
                          queue.missed_by_consumers());
  return text;
}

std::string LossesText(const Balance& balance) {
  constexpr int kShownMax = 20;
  std::string text;
  if (!balance.lost().empty()) text += "\nLost with disks, nodes or sites\n";
  for (const admin::v1::Loss& loss : balance.lost())
    absl::StrAppend(&text, "  ", LossText(loss), "\n");
  if (balance.recent().empty()) return text;
  const bool is_sample = balance.is_sample() || balance.recent_size() > kShownMax;
  absl::StrAppend(&text, "\nLatest losses", is_sample ? " (a sample)" : "", "\n");
  for (int i = 0; i < std::min(balance.recent_size(), kShownMax); ++i)
    absl::StrAppend(&text, "  ", LossText(balance.recent(i)), "\n");
  return text;
}

absl::Status RunBalance(Call& call) {
  admin::v1::GetBalanceRequest request;
  WARREN_RETURN_IF_ERROR(call.Fill(&request));
  Balance balance;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&admin::v1::MessageAdmin::Stub::GetBalance, request, &balance));
  Output& output = call.output();
  if (!balance.missing_nodes().empty()) {
    output.Warn(absl::StrCat("the totals and the losses lack the part of ",
                             absl::StrJoin(balance.missing_nodes(), ", ")));
  }
  if (output.WritesJson()) {
    output.Show(balance);
  } else if (request.has_queue() && output.WritesText()) {
    output.Write(QueueText(balance.queues(0)) + LossesText(balance));
  } else {
    output.BeginRows(ColumnsOf(call.command(), {}));
    for (const QueueBalance& queue : balance.queues()) output.AddRow(queue);
    output.EndRows("no queues");
    if (output.WritesText()) {
      output.Write(absl::StrCat("\n", SectionText("Not consumed, in all", balance.totals()),
                                balance.lacks_former_nodes()
                                    ? "Only the present nodes have counted. Removed nodes or "
                                      "another cluster may have counted more.\n"
                                    : "",
                                LossesText(balance)));
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string LossText(const admin::v1::Loss& loss) {
  std::string text = absl::StrCat(loss.time(), "  ", Words(loss.reason()));
  if (loss.has_queue()) absl::StrAppend(&text, " in ", QuotedName(loss.queue()));
  std::vector<std::string> facts;
  if (!loss.has_messages()) {
    facts.emplace_back("an unknown number of messages");
  } else if (!loss.has_exchange()) {
    facts.push_back(absl::StrCat(loss.messages(), loss.messages() == 1 ? " message" : " messages"));
  }
  if (loss.has_message_id()) facts.push_back("id " + QuotedName(loss.message_id()));
  if (loss.has_exchange()) facts.push_back("exchange " + QuotedName(loss.exchange()));
  if (loss.has_routing_key()) facts.push_back("key " + QuotedName(loss.routing_key()));
  if (!loss.user().empty()) facts.push_back("user " + QuotedName(loss.user()));
  if (!loss.client().empty()) facts.push_back("connection " + QuotedName(loss.client()));
  absl::StrAppend(&text, ": ", absl::StrJoin(facts, ", "));
  if (loss.detail().empty()) return text;
  const bool is_name = !loss.detail().contains(' ');
  const std::string detail =
      absl::Utf8SafeCHexEscape(is_name ? Words(loss.detail()) : loss.detail());
  return absl::StrCat(text, " (", absl::StrReplaceAll(detail, {{"\\'", "'"}}), ")");
}

Command BalanceCommand() {
  return {.name = "balance",
          .help =
              "Show how messages have entered and left the queues of a virtual host, and name "
              "the latest ones that were discarded.",
          .arguments = {{"queue", "show the details of this queue", Count::kOptional}},
          .row = QueueBalance::descriptor(),
          .columns = {"name", "in", "out", "present", "discarded", "state"},
          .run = RunBalance};
}

}  // namespace warren::cli
