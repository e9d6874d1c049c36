#include "cli/commands/backup.h"

#include <algorithm>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/clock.h"
#include "base/status_macros.h"
#include "cli/backup/inventory.h"
#include "cli/backup/restore.h"
#include "cli/backup/verify.h"
#include "cli/commands/backup_connection.h"
#include "proto/admin.grpc.pb.h"
#include "proto/backup_admin.grpc.pb.h"

namespace warren::cli {
namespace {

using admin::v1::BackupReport;
using admin::v1::SeriesReport;

// Without --follow, a backup gives up if its node is away for so long.
constexpr absl::Duration kBackupSilenceMax = absl::Seconds(60);
// With --follow, series end by their size, so --keep alone could keep only minutes.
constexpr absl::Duration kFollowerKeepsFor = absl::Hours(24);
constexpr absl::Duration kClocksDifferBy = absl::Minutes(5);

// The user must see these before the command has ended.
void WarnNow(const std::string& text) { std::cerr << "warning: " << text << "\n"; }

// Prints a line every second at first, and later every ten seconds.
backup::ProgressFn ProgressPrinter(const Call& call) {
  if (call.Has("quiet") || call.Has("silent")) return [](const std::string&) {};
  const base::MonotonicTime began = base::SystemClock().Now();
  return [began, last = std::make_shared<base::MonotonicTime>(began)](const std::string& text) {
    const base::MonotonicTime now = base::SystemClock().Now();
    if (now - *last < absl::Seconds(now - began < absl::Minutes(1) ? 1 : 10)) return;
    *last = now;
    std::cerr << text << "\n";
  };
}

absl::StatusOr<backup::Archive> OpenTarget(const Call& call) {
  if (call.Has("key-file") && call.Get("key-file").empty())
    return absl::InvalidArgumentError("--key-file is empty");
  return backup::Archive::Open(call.Get("target"), call.Get("key-file"));
}

// Accepts for example "7d", "36h" and "1h30m".
absl::StatusOr<absl::Duration> DurationOption(const Call& call, const char* name) {
  const std::string text = call.Get(name);
  const bool has_days = text.ends_with('d') || text.ends_with('D');
  absl::Duration duration;
  if (!absl::ParseDuration(has_days ? text.substr(0, text.size() - 1) + "h" : text, &duration) ||
      duration < absl::ZeroDuration() || duration == absl::InfiniteDuration()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--", name, ": '", text, "' is not a duration like 7d, 36h or 15m"));
  }
  return std::min(duration * (has_days ? 24 : 1), absl::Hours(24) * 36'600);
}

absl::StatusOr<backup::Retention> RetentionOf(const Call& call) {
  backup::Retention retention;
  if (call.Has("keep") &&
      (!absl::SimpleAtoi(call.Get("keep"), &retention.series) || retention.series == 0))
    return absl::InvalidArgumentError("--keep needs a number of series, at least 1");
  if (call.Has("keep-for")) {
    WARREN_ASSIGN_OR_RETURN(const absl::Duration age, DurationOption(call, "keep-for"));
    retention.age_us = static_cast<uint64_t>(absl::ToInt64Microseconds(age));
  } else if (call.Has("keep") && call.Has("follow")) {
    retention.age_us = static_cast<uint64_t>(absl::ToInt64Microseconds(kFollowerKeepsFor));
    WarnNow(
        "with --follow, --keep also keeps the last 24 hours; choose another time with --keep-for");
  }
  return retention;
}

void PrintSeries(Output& output, const SeriesReport& report, const std::string& target) {
  if (!output.WritesText()) return output.Show(report);
  for (const SeriesReport::Series& row : report.series()) {
    output.Remark(absl::StrCat(
        "series ", row.number(), ": ", row.files(), " files, ", row.bytes(), " bytes",
        row.reused_bytes() > 0 ? absl::StrCat(", and ", row.reused_bytes(), " reused") : "",
        row.has_messages() ? absl::StrCat(", ", row.messages(), " messages") : "",
        row.has_first() ? absl::StrCat("; restores times from ", row.first(), " to ", row.last())
                        : "; not finished"));
  }
  if (!report.has_first()) return;
  output.Remark(absl::StrCat(target, " restores times from ", report.first(), " to ", report.last(),
                             "; a time between two series gets the end of the earlier one"));
}

void PrintQueue(Output& output, const BackupReport::Queue& row) {
  output.Remark(
      absl::StrCat(backup::NameOfQueue(row.vhost(), row.name()), ": ", row.messages(), " messages",
                   row.expired() > 0 ? absl::StrCat(", ", row.expired(), " expired") : "",
                   row.is_incomplete() ? ", incomplete" : "",
                   row.has_result() && row.result() != "planned" ? ", " + row.result() : ""));
}

// Returns the names of the queues that cannot have confirmed anything on a superseded node's side,
// because the other side has too many of their members.
absl::StatusOr<std::set<std::string>> QueuesOfTheRecoveredSide(Call& call) {
  std::set<std::string> names;
  admin::v1::Pong pong;
  WARREN_RETURN_IF_ERROR(
      call.node().Ask(&admin::v1::NodeAdmin::Stub::Ping, admin::v1::PingRequest(), &pong));
  if (pong.continuing_nodes().empty()) return names;
  const auto add = [&](const admin::v1::Queue& queue) {
    const auto there = std::ranges::count_if(queue.members(), [&](const std::string& node) {
      return std::ranges::count(pong.continuing_nodes(), node) > 0;
    });
    if (2 * there >= queue.members_size())
      names.insert(backup::NameOfQueue(queue.vhost(), queue.name()));
  };
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> vhosts, call.ReadVhosts());
  for (const std::string& vhost : vhosts) {
    admin::v1::ListQueuesRequest request;
    request.set_vhost(vhost);
    WARREN_RETURN_IF_ERROR(
        call.node().Read(&admin::v1::QueueAdmin::Stub::ListQueues, request, add));
  }
  return names;
}

// Fails if the last cut lacks a queue, also when a backup that follows is stopped.
absl::StatusOr<backup::Manifest> Record(Call& call, backup::Archive* archive,
                                        backup::RecorderOptions options) {
  const bool follows = options.follows;
  options.warn = WarnNow;
  backup::Recorder recorder(archive, std::move(options));
  WARREN_RETURN_IF_ERROR(RecordFlow(&call.node(), &recorder,
                                    follows ? absl::InfiniteDuration() : kBackupSilenceMax,
                                    ProgressPrinter(call)));
  WARREN_RETURN_IF_ERROR(recorder.Release());
  if (follows && !recorder.manifest().IsUsable()) return recorder.manifest();
  if (!recorder.manifest().IsUsable())
    return absl::CancelledError("the backup was interrupted; repeat the command to continue it");
  std::vector<std::string> incomplete = recorder.IncompleteQueues();
  if (incomplete.empty()) return recorder.manifest();
  const auto elsewhere = QueuesOfTheRecoveredSide(call).value_or(std::set<std::string>());
  std::erase_if(incomplete, [&](const std::string& name) {
    if (!elsewhere.contains(name)) return false;
    call.output().Remark(name + " is on the recovered cluster");
    return true;
  });
  if (incomplete.empty()) return recorder.manifest();
  return absl::UnavailableError(
      absl::StrCat("the backup has all other queues, but lacks messages of ",
                   absl::StrJoin(incomplete, ", "), "; repeat it when these are available"));
}

absl::StatusOr<backup::RestoreOptions> RestoreOptionsOf(const Call& call) {
  backup::RestoreOptions options{.appends = call.Has("append"),
                                 .allows_duplicates = call.Has("allow-duplicates"),
                                 .restarts_ttl = call.Has("restart-ttl"),
                                 .is_of_queues_only = call.Has("queues-only"),
                                 .will_execute = !call.Has("dry-run"),
                                 .progress = ProgressPrinter(call)};
  if (call.Has("vhost") || call.Has("queue")) options.vhost = call.vhost();
  if (call.Has("queue")) options.queue = call.Get("queue");
  if (call.Has("as")) options.as = call.Get("as");
  if (options.as && (!options.queue || options.as->empty()))
    return absl::InvalidArgumentError("--as needs a name, and --queue");
  if (options.as && options.as->starts_with("amq."))
    return absl::InvalidArgumentError("--as: names that begin with 'amq.' are reserved");
  if (!call.Has("time")) return options;
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, call.Get("time"), &time, nullptr) ||
      time < absl::UnixEpoch()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--time: '", call.Get("time"), "' is not a time like 2030-01-31T09:30:00Z"));
  }
  options.time = raft::LogTime(static_cast<uint64_t>(absl::ToUnixMicros(time)));
  return options;
}

// One call of BackupAdmin.Restore, which begins with the first step.
class RestoreCall {
 public:
  explicit RestoreCall(Node* node) : node_(*node) {}
  ~RestoreCall() {
    if (stream_ == nullptr) return;
    stream_->WritesDone();
    stream_->Finish();
  }

  absl::StatusOr<admin::v1::RestoreReply> Execute(const admin::v1::RestoreStep& step) {
    if (stream_ == nullptr) {
      WARREN_RETURN_IF_ERROR(node_.Connect());
      context_ = node_.NewContext();
      stream_ = admin::v1::BackupAdmin::Stub(node_.channel()).Restore(context_.get());
    }
    admin::v1::RestoreReply reply;
    if (stream_->Write(step) && stream_->Read(&reply)) return reply;
    const absl::Status why = node_.Explained(std::exchange(stream_, nullptr)->Finish());
    if (!why.ok() && !absl::IsUnavailable(why) && !absl::IsCancelled(why)) return why;
    return absl::UnavailableError(absl::StrCat(
        "the restore was interrupted, because node ", node_.ToText(), " or a queue is unavailable",
        why.ok() ? "" : absl::StrCat(" (", why.message(), ")"),
        "; to continue it, repeat the command", time_.empty() ? "" : " with --time " + time_));
  }

  void set_time(std::string time) { time_ = std::move(time); }

 private:
  Node& node_;
  std::string time_;  // Empty before the first change.
  std::unique_ptr<grpc::ClientContext> context_;
  std::unique_ptr<grpc::ClientReaderWriter<admin::v1::RestoreStep, admin::v1::RestoreReply>>
      stream_;
};

void PrintPlan(Output& output, const backup::Restore& restore) {
  const BackupReport& report = restore.report();
  output.Remark(absl::StrCat("series ", report.series(), " has the messages that were confirmed ",
                             "before ", report.cut()));
  if (report.has_acknowledged_until())
    output.Remark("acknowledgements after " + report.acknowledged_until() + " may be undone");
  for (const BackupReport::Queue& row : report.queues()) {
    if (row.has_result()) PrintQueue(output, row);
  }
  output.Flush();
  for (const std::string& warning : restore.warnings()) WarnNow(warning);
}

absl::Status AbortRestore(Call& call, const backup::RestoreOptions& options) {
  using admin::v1::RestoreStep;
  const bool is_preview = call.Has("dry-run");
  RestoreStep step;
  step.mutable_scope()->set_vhost(options.vhost.value_or(""));
  step.mutable_scope()->set_queue(options.as.value_or(options.queue.value_or("")));
  step.set_end(is_preview ? RestoreStep::END_PREVIEW : RestoreStep::END_ABORTED);
  WARREN_ASSIGN_OR_RETURN(const auto reply, RestoreCall(&call.node()).Execute(step));
  if (!reply.has_stages())
    return absl::FailedPreconditionError("the node is older than warrenctl; use an upgraded node");
  const char* const were = is_preview ? " would be " : " were ";
  BackupReport report;
  for (const admin::v1::RestoreReply::Name& queue : reply.names()) {
    BackupReport::Queue& row = *report.add_queues();
    row.set_vhost(queue.vhost());
    row.set_name(queue.name());
    row.set_result("unfinished");
    call.output().Remark(backup::NameOfQueue(queue.vhost(), queue.name()) + ": unfinished");
  }
  call.output().Remark(absl::StrCat(reply.ended_restores(), " restores", were, "given up, and ",
                                    reply.name_count(), " unfinished queues", were, "deleted"));
  if (reply.ended_restores() + reply.name_count() > 0)
    call.output().Remark("messages for queues that the cluster lacks are then dropped, as usual");
  for (const std::string& text : backup::NameHoldingQueues(reply)) call.output().Warn(text);
  if (!call.output().WritesText()) call.output().Show(report);
  return absl::OkStatus();
}

}  // namespace

absl::Status RunBackup(Call& call) {
  backup::RecorderOptions options{.follows = call.Has("follow")};
  WARREN_ASSIGN_OR_RETURN(options.retention, RetentionOf(call));
  options.on_stored = [&call](raft::LogTime time) {
    admin::v1::StoredCut cut;
    cut.set_log_time_us(time.value());
    cut.set_follows(call.Has("follow"));
    if (const absl::Status status = ReportStoredCut(&call.node(), cut); !status.ok())
      WarnNow(absl::StrCat("the cluster may not know of this backup: ", status.message()));
  };
  WARREN_ASSIGN_OR_RETURN(backup::Archive archive, OpenTarget(call));
  WARREN_ASSIGN_OR_RETURN(const backup::Manifest manifest, Record(call, &archive, options));
  SeriesReport report;
  if (manifest.series > 0) *report.add_series() = backup::RowOf(manifest);
  WARREN_ASSIGN_OR_RETURN(const backup::Inventory inventory,
                          backup::TakeInventory(archive, backup::FileListing::kSkip));
  if (const std::optional<backup::RestorableTimes> times = backup::TimesIn(inventory)) {
    report.set_first(backup::ToText(times->first));
    report.set_last(backup::ToText(times->last));
  }
  PrintSeries(call.output(), report, archive.path());
  return absl::OkStatus();
}

absl::Status SaveMessagesOf(Call& call, const admin::v1::RejoinPlan& plan) {
  backup::RecorderOptions options{.start = standby::Positions()};
  for (const auto& queue : plan.taken()) {
    if (queue.second > 0)
      (*options.start)[raft::GroupId(queue.first)].through = raft::Index(queue.second);
  }
  for (const auto& queue : plan.doubted()) options.doubted.emplace_back(queue.group());
  WARREN_ASSIGN_OR_RETURN(backup::Archive archive, OpenTarget(call));
  WARREN_ASSIGN_OR_RETURN(const backup::Manifest written, Record(call, &archive, options));
  WARREN_ASSIGN_OR_RETURN(const backup::Manifest stored, archive.ReadManifest(written.series));
  WARREN_ASSIGN_OR_RETURN(const BackupReport report,
                          backup::VerifySeries(archive, stored, ProgressPrinter(call)));
  if (!call.output().WritesText()) call.output().Show(report);
  uint64_t messages = 0;
  for (const BackupReport::Queue& row : report.queues()) {
    messages += row.messages();
    if (row.messages() > 0) PrintQueue(call.output(), row);
  }
  call.output().Remark(absl::StrCat(messages, " messages were saved in ", archive.path()));
  return absl::OkStatus();
}

absl::Status RunRestore(Call& call) {
  WARREN_ASSIGN_OR_RETURN(backup::RestoreOptions options, RestoreOptionsOf(call));
  if (call.Has("abort")) return AbortRestore(call, options);
  if (!call.Has("target"))
    return absl::InvalidArgumentError("restore requires the argument <target>");
  WARREN_ASSIGN_OR_RETURN(const backup::Archive archive, OpenTarget(call));
  RestoreCall node(&call.node());
  std::function<void()> warn = [] {};  // Before each step, because the restore may be interrupted.
  backup::Restore restore(&archive, std::move(options), [&](const auto& step) {
    warn();
    return node.Execute(step);
  });
  WARREN_RETURN_IF_ERROR(restore.Plan());
  Output& output = call.output();
  PrintPlan(output, restore);
  if (call.Has("append"))
    output.Remark(
        "what an --append with this --time has added in the last week is not added again");
  if (!call.Has("dry-run")) {
    output.Remark("after an interruption, repeat the command with --time " + restore.time());
    output.Flush();
    node.set_time(restore.time());
    warn = [&restore, printed = restore.warnings().size()]() mutable {
      while (printed < restore.warnings().size()) WarnNow(restore.warnings()[printed++]);
    };
    const absl::Status executed = restore.Execute();
    warn();
    if (!executed.ok())
      WarnNow(
          "publishers get no confirms for unfinished queues; repeat the restore, or --abort it");
    WARREN_RETURN_IF_ERROR(executed);
    size_t done = 0;
    for (const BackupReport::Queue& row : restore.report().queues())
      done += row.result() == "restored" || row.result() == "appended" ? 1 : 0;
    output.Remark(absl::StrCat(done, " queues were restored"));
  }
  if (!output.WritesText()) output.Show(restore.report());
  if (restore.obstacles().empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrJoin(restore.obstacles(), "\n"));
}

absl::Status RunVerifyBackup(Call& call) {
  absl::Duration age_max = absl::InfiniteDuration();
  if (call.Has("max-age")) {
    WARREN_ASSIGN_OR_RETURN(age_max, DurationOption(call, "max-age"));
  }
  const absl::Time began = base::SystemClock().WallNow();  // The verification can take hours.
  WARREN_ASSIGN_OR_RETURN(const backup::Archive archive, OpenTarget(call));
  WARREN_ASSIGN_OR_RETURN(const backup::Verdict verdict,
                          backup::Verify(archive, ProgressPrinter(call)));
  for (const std::string& warning : verdict.warnings) call.output().Warn(warning);
  if (!verdict.faults.empty()) return absl::DataLossError(absl::StrJoin(verdict.faults, "\n"));
  PrintSeries(call.output(), verdict.report, archive.path());
  if (!call.Has("max-age")) return absl::OkStatus();
  if (!verdict.last_cut)
    return absl::FailedPreconditionError("--max-age: no series ends with all queues complete");
  const absl::Time cut = absl::FromUnixMicros(static_cast<int64_t>(verdict.last_cut->value()));
  if (cut - base::SystemClock().WallNow() > std::max(age_max, kClocksDifferBy)) {
    return absl::FailedPreconditionError(
        absl::StrCat("--max-age: the age is unknown, because the backup of ",
                     backup::ToText(*verdict.last_cut), " is in the future; check the clocks"));
  }
  if (began - cut <= age_max) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the last complete backup, of ", backup::ToText(*verdict.last_cut),
                   ", is older than --max-age; check that backups still run"));
}

absl::Status RunBackupStatus(Call& call) {
  admin::v1::BackupStatus status;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&admin::v1::BackupAdmin::Stub::GetBackupStatus,
                                         admin::v1::BackupStatusRequest(), &status));
  call.output().Show(status);
  return absl::OkStatus();
}

}  // namespace warren::cli
