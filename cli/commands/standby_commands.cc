// The command `standby`: the pair of an active cluster and its standby.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fstream>
#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

#include "base/status_macros.h"
#include "base/text/text.h"
#include "cli/commands/standby_losses.h"
#include "cli/table.h"
#include "proto/standby_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using Sites = admin::v1::StandbyAdmin::Stub;
using admin::v1::StandbyRequest;
using admin::v1::StandbyStatus;

constexpr absl::Duration kSwitchoverTimeout = absl::Seconds(30);
constexpr absl::Duration kPromotionTimeout = absl::Minutes(10);

bool IsDryRun(const Call& call) { return call.Has("dry-run"); }

std::vector<std::string> WordsOf(const Call& call) {
  const auto found = call.line().values.find("argument");
  return found == call.line().values.end() ? std::vector<std::string>() : found->second;
}

// Runs the function with another line, and a connection that has another timeout.
absl::Status RunAs(const Call& call, const Line& line, absl::Duration timeout,
                   absl::FunctionRef<absl::Status(Call&)> run) {
  Node node(call.node().where(),
            {.authorities = call.Get("tls-ca-cert-file"),
             .certificate = call.Get("tls-cert-file"),
             .key = call.Get("tls-key-file")},
            timeout);
  Call other(line, call.table(), &node, &call.output());
  return run(other);
}

// Returns the value of --timeout, which Run() has checked.
absl::Duration TimeoutOr(const Call& call, absl::Duration otherwise) {
  if (!call.Has("timeout")) return otherwise;
  double seconds = 0;
  const bool is_finite = absl::SimpleAtod(call.Get("timeout"), &seconds) && seconds > 0;
  return is_finite ? absl::Seconds(seconds) : absl::InfiniteDuration();
}

absl::Status ExplainTimeout(absl::Status status) {
  if (!absl::IsDeadlineExceeded(status)) return status;
  return absl::DeadlineExceededError(
      "this site is not active yet, but may still become so; see `warrenctl standby status`");
}

// ---- Output

template <typename Rows>
void PrintRows(const Rows& rows, std::vector<std::string_view> columns, Output* output) {
  Command table{.name = "", .help = ""};
  table.row = Rows::value_type::descriptor();
  table.columns = std::move(columns);
  output->BeginRows(ColumnsOf(table, {}));
  for (const auto& row : rows) output->AddRow(row);
  output->EndRows("");
}

std::string CutText(const StandbyStatus& status) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%E6SZ", absl::FromUnixMicros(status.last_cut_us()),
                          absl::UTCTimeZone());
}

// The standby keeps consumed messages meanwhile, but only within limits; see broker::RemovalBudget.
constexpr char kRiskOfIncomplete[] =
    "a failover with incomplete queues can lose messages that have moved to them from other "
    "queues. Other queues can deliver messages again that were consumed before the cut.";

constexpr char kRiskWithoutLinkId[] =
    "the active site has an older version. If it has shovels or federation links from streams or "
    "exchanges, a promotion leaves their backlog behind. Upgrade it. Unless the shovels are "
    "static, you can instead run here: warrenctl set_global_parameter internal_link_id '\"ID\"', "
    "with the internal_cluster_id of the active site.";

void PrintIncomplete(const StandbyStatus& status, Output* output) {
  if (status.incomplete_queues().empty()) return;
  output->Write("These queues are incomplete, and may lack older messages too:\n");
  PrintRows(status.incomplete_queues(), {"vhost", "name", "why"}, output);
  output->Write(absl::StrCat("Note that ", kRiskOfIncomplete, "\n"));
}

void PrintBlocked(const StandbyStatus& status, Output* output) {
  if (status.blocked_queues().empty()) return;
  output->Write("The publishers of these queues wait:\n");
  PrintRows(status.blocked_queues(), {"vhost", "name", "lag_seconds", "max_lag_seconds"}, output);
}

std::string SetAsideText(const StandbyStatus& status) {
  std::string text;
  if (!status.set_aside().empty()) {
    text =
        "This site has set copies aside, because the active site may have lost messages. Use "
        "`warrenctl "
        "standby return ID` or `warrenctl standby discard ID`.\n";
  }
  if (status.peer_set_aside() > 0) {
    absl::StrAppend(&text, "The other site has set copies aside: ", status.peer_set_aside(),
                    ". Run `warrenctl standby status` there.\n");
  }
  return text;
}

void PrintStatus(const StandbyStatus& status, Output* output) {
  if (!output->WritesText()) return output->Write(status.json() + "\n");
  std::string text = absl::StrCat(status.summary(), "\n");
  const auto add = [&text](const char* label, const std::string& value) {
    if (!value.empty()) absl::StrAppendFormat(&text, "  %-18s%s\n", label, value);
  };
  if (status.has_epoch()) {
    add("this site", absl::StrCat(status.role(), ", epoch ", status.epoch()));
    add("other site", status.has_peer_epoch()
                          ? absl::StrCat(status.peer_role(), ", epoch ", status.peer_epoch())
                          : "not connected");
    add("its addresses", absl::StrJoin(status.peers(), ", "));
    add("state", status.state());
    add("lag",
        absl::StrCat(
            status.has_lag_seconds() ? absl::StrFormat("%.3f s", status.lag_seconds()) : "unknown",
            status.has_lag_bytes() ? absl::StrCat(", ", status.lag_bytes(), " bytes") : ""));
    add("last safe cut", status.has_last_cut_us() ? CutText(status) : "none");
  }
  if (status.has_max_lag_seconds())
    add("standby-max-lag", absl::StrCat(status.max_lag_seconds(), " s"));
  add("problem", status.problem());
  add("last switchover",
      status.switchover_failure().empty() ? "" : "failed: " + status.switchover_failure());
  if (status.blocks_publishers())
    text += "Publishers are blocked for the queues whose lag is above their standby-max-lag.\n";
  if (status.runs_alone())
    text += "Until a standby is complete, standby-confirm and standby-max-lag are not in force.\n";
  output->Write(text);
  PrintBlocked(status, output);
  PrintIncomplete(status, output);
  if (status.lacks_link_id()) output->Write(absl::StrCat("Note that ", kRiskWithoutLinkId, "\n"));
  output->Write(SetAsideText(status));
  if (status.set_aside().empty()) return;
  PrintRows(status.set_aside(), {"id", "vhost", "name", "cause", "since", "state", "messages"},
            output);
}

std::string ExcludedText(const StandbyStatus& status, const char* fate) {
  std::string text = absl::StrCat("Queues with the policy `standby: false` ", fate, ": ",
                                  status.excluded_queues(), ".");
  for (const auto& queue : status.emptied_queues())
    absl::StrAppend(&text, "\n  '", queue.name(), "' in vhost '", queue.vhost(), "'");
  return text;
}

std::string KeptUserText(const admin::v1::PairingReply& reply) {
  if (reply.kept_user().empty()) return "As a standby, this cluster keeps none of its own users.";
  return absl::StrCat("As a standby, this cluster keeps its own user '", reply.kept_user(),
                      "', with this site's password. Give applications other users.");
}

// ---- Steps

absl::Status ShowPair(Call& call) {
  StandbyStatus status;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::GetStandby, StandbyRequest(), &status));
  PrintStatus(status, &call.output());
  return absl::OkStatus();
}

absl::Status CheckFollowing(Call& call) {
  StandbyRequest request;
  request.set_is_check(true);
  StandbyStatus status;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::GetStandby, request, &status));
  if (const std::string text = SetAsideText(status); !text.empty())
    call.output().Warn(text.substr(0, text.size() - 1));
  if (!status.incomplete_queues().empty()) call.output().Warn(kRiskOfIncomplete);
  if (status.lacks_link_id()) call.output().Warn(kRiskWithoutLinkId);
  if (!status.is_healthy()) {
    return absl::UnavailableError(absl::StrCat(
        status.summary(), status.problem().empty() ? "" : " The problem: ", status.problem()));
  }
  call.output().Remark(status.summary());
  return absl::OkStatus();
}

absl::StatusOr<admin::v1::PairingRequest> PairingOf(const Call& call) {
  admin::v1::PairingRequest request;
  for (const std::string& word : WordsOf(call)) {
    for (const auto& address : absl::StrSplit(word, ',', absl::SkipWhitespace()))
      request.add_peers(std::string(address));
  }
  request.set_keep_user(call.Get("keep-user"));
  request.set_force(call.Has("force"));
  request.set_secret(call.Get("secret"));
  if (!call.Has("secret-file")) return request;
  if (call.Has("secret")) return absl::InvalidArgumentError("use either --secret or --secret-file");
  std::ifstream file(call.Get("secret-file"), std::ios::binary);
  std::string secret;
  if (std::getline(file, secret, '\0')) absl::StripAsciiWhitespace(&secret);
  if (secret.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--secret-file: ", call.Get("secret-file"), " is empty or cannot be read"));
  }
  request.set_secret(std::move(secret));
  return request;
}

absl::Status Allow(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const admin::v1::PairingRequest request, PairingOf(call));
  admin::v1::PairingReply reply;
  WARREN_RETURN_IF_ERROR(call.node().Ask(
      IsDryRun(call) ? &Sites::PreviewAllowStandby : &Sites::AllowStandby, request, &reply));
  Output& output = call.output();
  if (IsDryRun(call)) {
    output.Remark("dry run: this cluster would be the active site. No message would be removed");
    return absl::OkStatus();
  }
  const std::string command = absl::StrCat(
      "warrenctl standby follow ", absl::StrJoin(reply.own_addresses(), " "),
      reply.new_secret().empty() ? " --secret-file FILE" : " --secret ", reply.new_secret());
  if (!output.WritesText()) {
    boost::json::object result{{"follow_command", command}};
    if (!reply.new_secret().empty()) result["secret"] = reply.new_secret();
    if (!reply.kept_user().empty()) result["kept_user"] = reply.kept_user();
    output.Write(boost::json::serialize(result) + "\n");
    return absl::OkStatus();
  }
  output.Remark("This cluster is the active site. " + KeptUserText(reply));
  output.Remark("Run this on a node of the standby, with addresses that it can reach:");
  output.Write(command + "\n");
  if (!reply.new_secret().empty()) output.Remark("The secret is not shown again.");
  return absl::OkStatus();
}

void PrintLosses(const admin::v1::Preview& losses, Output* output) {
  output->Write("A standby deletes these queues of its own, with their messages:\n");
  PrintRows(losses.changes(), {"vhost", "name", "messages_lost", "detail"}, output);
  if (losses.changes_omitted() > 0)
    output->Write(absl::StrCat("and ", losses.changes_omitted(), " more\n"));
  output->Flush();
}

absl::Status Follow(Call& call) {
  WARREN_ASSIGN_OR_RETURN(const admin::v1::PairingRequest request, PairingOf(call));
  admin::v1::PairingReply reply;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::PreviewFollowActiveSite, request, &reply));
  Output& output = call.output();
  if (!output.WritesText()) {
    std::string json = "{\"kept_user\":";
    AppendJsonString(reply.kept_user(), &json);
    if (reply.has_losses()) AppendJson(reply.losses(), &json.append(",\"losses\":"));
    output.Write(json + "}\n");
  } else if (!reply.losses().changes().empty()) {
    PrintLosses(reply.losses(), &output);
  }
  const bool begins = reply.has_losses();
  if (begins) output.Remark("The definitions of the active site replace those of this cluster.");
  output.Remark(KeptUserText(reply));
  if (IsDryRun(call)) {
    output.Remark("dry run: nothing was changed");
    return absl::OkStatus();
  }
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::FollowActiveSite, request, &reply));
  output.Remark(absl::StrCat(begins
                                 ? "This cluster is the standby, and refuses clients."
                                 : "The pairing was changed. The role of this cluster is the same.",
                             " `warrenctl standby status` shows whether it follows."));
  return absl::OkStatus();
}

absl::Status StopPairing(Call& call) {
  StandbyStatus status;
  // The preview asks all nodes. A node that hangs must not keep the pairing from ending.
  const absl::Status preview =
      call.node().Ask(&Sites::PreviewEndPairing, StandbyRequest(), &status);
  if (status.peer_set_aside() > 0) {
    call.output().Warn(
        "the standby has set copies aside, and can return their messages only while it is paired");
  }
  if (IsDryRun(call)) {
    WARREN_RETURN_IF_ERROR(preview);
    call.output().Remark("dry run: the pairing would end. No message would be removed");
    return absl::OkStatus();
  }
  admin::v1::StandbyReply reply;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::EndPairing, StandbyRequest(), &reply));
  call.output().Remark(
      "The pairing has ended. If the other site is a standby, it keeps what it has copied, and "
      "refuses clients. `warrenctl standby split` there makes it a cluster of its own.");
  return absl::OkStatus();
}

// --timeout limits the time without an active site. The promotion follows it.
absl::Status SwitchOver(Call& call) {
  const absl::Duration timeout = std::min(TimeoutOr(call, kSwitchoverTimeout), absl::Hours(1));
  admin::v1::SwitchOverRequest request;
  request.set_timeout_milliseconds(static_cast<uint64_t>(absl::ToInt64Milliseconds(timeout)));
  return RunAs(call, call.line(), timeout + kPromotionTimeout, [&request](Call& longer) {
    Output& output = longer.output();
    StandbyStatus status;
    WARREN_RETURN_IF_ERROR(longer.node().Ask(&Sites::PreviewSwitchOver, request, &status));
    output.Remark(
        "The active site disconnects its clients, and becomes the standby. It keeps its queues as "
        "the copies; with an earlier version at either site, it copies the backlog again.\nUntil "
        "it follows, publishers wait where `standby-confirm: both` or `standby-max-lag` is in "
        "force.\nTransient queues lose their messages.");
    if (status.excluded_queues() > 0) output.Remark(ExcludedText(status, "lose their messages"));
    output.Flush();
    if (!IsDryRun(longer)) {
      const absl::Status switched = longer.node().Ask(&Sites::SwitchOver, request, &status);
      if (!switched.ok()) return ExplainTimeout(switched);
    }
    if (!output.WritesText()) PrintStatus(status, &output);
    output.Remark(IsDryRun(longer)
                      ? "dry run: nothing was changed"
                      : absl::StrCat("This site is active, in epoch ", status.epoch(), "."));
    return absl::OkStatus();
  });
}

void PrintProspect(const StandbyStatus& status, Output* output) {
  PrintStatus(status, output);
  std::string text;
  if (status.state() == "handed_over") {
    text =
        "This site continues with its own queues. They are complete unless the other site has "
        "become active.\n";
  } else if (status.role() == "replaced") {
    text = "This site continues with its own queues. They lack all that the other site has done.\n";
  } else if (status.has_last_cut_us()) {
    text =
        "Messages that were confirmed after the cut may be lost, unless their queue has "
        "`standby-confirm: both`.\nMessages that were acknowledged after it are delivered again.\n";
  } else {
    text = "There is no safe cut: messages of any age, and whole queues, may be missing.\n";
  }
  if (status.excluded_queues() > 0) text += ExcludedText(status, "begin empty") + "\n";
  if (status.peer_role() == "active" && status.role() == "standby")
    text +=
        "The active site is connected, and a promotion makes it close its ports at once. "
        "`warrenctl standby switchover` waits until this site has all messages.\n";
  text +=
      "After a promotion, confirms do not wait for a standby until one is complete again.\n"
      "A promotion cannot fence the other site: if it runs, it serves clients until the sites "
      "connect.\n";
  output->Write(text);
  output->Flush();
}

absl::Status ForcePromotion(Call& call) {
  Output& output = call.output();
  StandbyStatus last;
  const auto on_status = [&](const StandbyStatus& status) {
    if (last.role().empty() && output.WritesText()) PrintProspect(status, &output);
    last = status;
  };
  WARREN_RETURN_IF_ERROR(
      ExplainTimeout(call.node().Read(&Sites::Promote, StandbyRequest(), on_status)));
  if (!output.WritesText()) {
    PrintStatus(last, &output);
    if (!last.incomplete_queues().empty()) output.Warn(kRiskOfIncomplete);
    return absl::OkStatus();
  }
  output.Write(absl::StrCat(
      "\nThis site is active, in epoch ", last.epoch(), ".",
      last.has_last_cut_us() ? " It has used the cut of " + CutText(last) + "." : "", "\n"));
  PrintIncomplete(last, &output);
  output.Remark("When the other site returns, run `warrenctl standby rejoin TARGET` there.");
  return absl::OkStatus();
}

absl::Status Promote(Call& call) {
  if (call.Has("force") && !IsDryRun(call))
    return RunAs(call, call.line(), TimeoutOr(call, kPromotionTimeout), ForcePromotion);
  StandbyStatus status;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&Sites::PreviewPromote, StandbyRequest(), &status));
  (call.output().WritesText() ? PrintProspect : PrintStatus)(status, &call.output());
  call.output().Warn("nothing was changed; `warrenctl standby promote --force` promotes this site");
  return absl::OkStatus();
}

absl::Status SplitOff(Call& call) {
  return RunAs(call, call.line(), TimeoutOr(call, kPromotionTimeout), [](Call& longer) {
    Output& output = longer.output();
    StandbyStatus status;
    WARREN_RETURN_IF_ERROR(ExplainTimeout(longer.node().Ask(
        IsDryRun(longer) ? &Sites::PreviewSplitOff : &Sites::SplitOff, StandbyRequest(), &status)));
    (output.WritesText() ? PrintIncomplete : PrintStatus)(status, &output);
    output.Remark(
        IsDryRun(longer)
            ? "dry run: this standby would become a cluster of its own, with all links paused"
            : "This is now a cluster of its own, and its shovels and upstreams are paused. Resume "
              "only those that neither read a queue of production nor publish to it.\nStatic "
              "shovels run after `warrenctl clear_global_parameter "
              "internal_static_shovels_paused`.");
    output.Remark("If production's backups were taken here, take them at production from now on.");
    return absl::OkStatus();
  });
}

absl::Status Rejoin(Call& call) {
  Line line = call.line();
  line.values["target"] = WordsOf(call);
  return RunAs(call, line, TimeoutOr(call, absl::InfiniteDuration()), SaveAndRejoin);
}

absl::Status ReturnCopies(Call& call) {
  return RunAs(call, call.line(), TimeoutOr(call, absl::InfiniteDuration()),
               [](Call& longer) { return ReturnSetAside(longer, WordsOf(longer)); });
}

absl::Status DiscardCopies(Call& call) { return DiscardSetAside(call, WordsOf(call)); }

struct StandbyStep {
  std::string_view name;
  absl::Status (*run)(Call&);
  std::string_view usage{};  // Its arguments, and all options that it accepts.
};

constexpr StandbyStep kStandbySteps[] = {
    {"status", ShowPair},
    {"check", CheckFollowing},
    {"allow", Allow, " ADDRESS... [--secret SECRET | --secret-file FILE] [--keep-user USER]"},
    {"follow", Follow,
     " ADDRESS... [--secret SECRET | --secret-file FILE] [--keep-user USER] [--force]"},
    {"switchover", SwitchOver},
    {"promote", Promote, " [--force]"},
    {"rejoin", Rejoin, " TARGET [--key-file FILE] [--force]"},
    {"return", ReturnCopies, " ID|QUEUE... | --all [--force]"},
    {"discard", DiscardCopies, " ID|QUEUE... | --all"},
    {"stop", StopPairing},
    {"split", SplitOff},
};

bool FitsUsage(const Call& call, std::string_view usage) {
  for (const Option& option : call.command().options) {
    if (call.Has(option.name) && !usage.contains(option.name)) return false;
  }
  const size_t words = WordsOf(call).size();
  if (usage.starts_with(" ADDRESS")) return words > 0;
  if (usage.starts_with(" ID")) return (words > 0) != call.Has("all");
  return words == (usage.starts_with(" TARGET") ? 1 : 0);
}

absl::Status RunStandbyStep(Call& call) {
  const auto* const step = std::ranges::find(kStandbySteps, call.Get("step"), &StandbyStep::name);
  if (step == std::end(kStandbySteps)) {
    return absl::InvalidArgumentError(
        "the step must be status, check, allow, follow, switchover, promote, rejoin, return, "
        "discard, stop or split");
  }
  if (FitsUsage(call, step->usage)) return step->run(call);
  return absl::InvalidArgumentError(absl::StrCat("expected: warrenctl standby ",
                                                 base::Text(step->name), base::Text(step->usage)));
}

}  // namespace

CommandGroup StandbyCommands() {
  return {
      "Standby",
      {{.name = "standby",
        .help =
            "Keep a copy of this cluster at another site, and let that site take over. status: "
            "show the roles, the lag and the last safe cut. check: fail unless the standby "
            "follows. allow, on the active site: accept a standby, and print its command. follow, "
            "on the standby: delete its queues and definitions, and copy those of the active site. "
            "switchover, on the standby: exchange the roles without loss; after --timeout "
            "(default: "
            "30 seconds) the active site continues. promote, on the standby: show what a failover "
            "would lose; with --force, become active without the other site. rejoin, on a site "
            "that "
            "was replaced: save the messages that only it has, and become the standby. return, on "
            "a site that has set a copy aside: add the messages that the active site has lost to "
            "its queue, and delete the copy. discard: only delete such a copy. stop, on "
            "the active site: end the pairing. split, on the standby after that: become a cluster "
            "of its own, with all links paused.",
        .arguments =
            {{"step",
              "status, check, allow, follow, switchover, promote, rejoin, return, discard, stop or "
              "split"},
             {"argument",
              "allow and follow: the other site's nodes, as host:port of "
              "warren.standby.listener. rejoin: a directory or s3://bucket/prefix for the "
              "saved messages. return and discard: copies, by their ids or the names of their "
              "queues",
              Count::kAny}},
        .options =
            {{"secret", "secret",
              "allow and follow: the secret of both sites, at least 32 bytes; allow makes one "
              "if there is none"},
             {"secret-file", "file", "the same, from a file"},
             {"keep-user", "user",
              "allow and follow: the user that this cluster keeps as a standby; default: the "
              "first administrator in the alphabet"},
             {"key-file", "file", "rejoin: encrypt the saved messages with this key"},
             {"all", "", "return and discard: all copies that were set aside, or those of --vhost"},
             {"force", "",
              "follow: delete the queues of this cluster; a standby starts over. promote: "
              "act. rejoin: save all messages if the other site has not said which it has. return: "
              "return all messages if it is unknown which ones the active site lacks"}},
        .is_harmful = true,
        .run = RunStandbyStep,
        .preview = RunStandbyStep}}};
}

}  // namespace warren::cli
