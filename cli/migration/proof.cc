#include "cli/migration/proof.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/status_macros.h"
#include "cli/columns.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/streams.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;

// Returns the users that this node only admits from its own machine.
absl::StatusOr<std::set<std::string>> ReadLoopbackUsers(Node& node) {
  constexpr std::string_view kPrefix = "loopback_users.";
  std::set<std::string> users = {"guest"};
  bool is_enabled = true;
  const auto look = [&](const api::Setting& setting) {
    if (setting.key() == "loopback_users") is_enabled = setting.value() != "none";
    if (!setting.key().starts_with(kPrefix)) return;
    const std::string user =
        absl::StrReplaceAll(setting.key().substr(kPrefix.size()), {{"\\.", "."}});
    const std::string flag = absl::AsciiStrToLower(setting.value());
    if (flag == "false" || flag == "off" || flag == "no") {
      users.erase(user);
    } else {
      users.insert(user);
    }
  };
  WARREN_RETURN_IF_ERROR(
      node.Read(&api::NodeAdmin::Stub::ListSettings, api::ListSettingsRequest(), look));
  if (!is_enabled) users.clear();
  return users;
}

// Returns a sentence about the copy of the migration's user that `start` has imported.
absl::StatusOr<std::string> SettleUser(Call& call, api::MigrationReport* report) {
  bool exists = false;
  bool has_other_administrator = false;
  WARREN_ASSIGN_OR_RETURN(const std::set<std::string> local, ReadLoopbackUsers(call.node()));
  const auto look = [&](const api::User& user) {
    if (user.user() == report->user()) {
      exists = true;
    } else if (!local.contains(user.user()) &&
               std::count(user.tags().begin(), user.tags().end(), "administrator") > 0) {
      has_other_administrator = true;
    }
  };
  WARREN_RETURN_IF_ERROR(
      call.node().Read(&api::UserAdmin::Stub::ListUsers, api::ListUsersRequest(), look));
  const std::string user = absl::StrCat("the migration's user '", report->user(), "'");
  if (!exists) return user + " does not exist in this cluster";
  if (!has_other_administrator) {
    if (call.Has("delete-user")) {
      call.output().Warn(
          user +
          " was not deleted: it is the last administrator that is not limited by loopback_users");
    }
    return user + " is the only administrator of this cluster";
  }
  if (!call.Has("delete-user")) {
    return user + " also exists in this cluster: use delete_user if it was temporary";
  }
  api::DeleteUserRequest request;
  request.set_user(report->user());
  api::Done done;
  WARREN_RETURN_IF_ERROR(call.node().Ask(&api::UserAdmin::Stub::DeleteUser, request, &done));
  report->set_user_deleted(true);
  return user + " was deleted in this cluster; it still exists in the other one";
}

absl::Status SaveReport(const Call& call, const std::string& text, std::ios::openmode mode) {
  if (!call.Has("report")) return absl::OkStatus();
  std::ofstream file(call.Get("report"), mode);
  file << text;
  file.close();
  if (file) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("--report: cannot write ", call.Get("report"), ": ", std::strerror(errno)));
}

// A client may have published in the source since the step has found it empty.
absl::Status RequireNoneLeft(const Migration& migration, Proof::Way way,
                             const api::MigrationReport& report) {
  const bool is_in = way == Proof::Way::kIn;
  for (const api::MigrationReport::Queue& row : report.queues()) {
    if (row.left() == 0) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(Describe("queue", row.vhost(), row.name()), " has received ", row.left(),
                     " messages in ", is_in ? "the old" : "this",
                     " cluster meanwhile: move their publisher, and repeat this step"));
  }
  return CopyStreams(migration, is_in ? StreamWay::kIn : StreamWay::kBack, StreamExtent::kVerify);
}

void PrintReport(const api::MigrationReport& report, Output* output) {
  if (output->WritesJson()) return output->Show(report);
  output->BeginRows(
      ColumnsOf({.name = "", .help = "", .row = api::MigrationReport::Queue::descriptor()}, {}));
  for (const auto& row : report.queues()) output->AddRow(row);
  output->EndRows("there are no queues");
  output->Remark(
      absl::StrCat(report.is_exact() ? "" : "at least ", report.moved(), " messages were moved"));
  output->Remark(absl::StrCat(report.compared_definitions(), " definitions were compared; ",
                              report.differences_size(), " differences"));
  if (!output->WritesText()) return;
  output->BeginRows(ColumnsOf(
      {.name = "", .help = "", .row = api::MigrationReport::Difference::descriptor()}, {}));
  for (const auto& row : report.differences()) output->AddRow(row);
  output->EndRows("");
}

}  // namespace

absl::StatusOr<Proof> Proof::Begin(const Migration* migration, Way way) {
  // Fails now rather than after hours, and keeps an earlier report meanwhile.
  WARREN_RETURN_IF_ERROR(SaveReport(migration->call(), "", std::ios::app));
  Proof proof(migration, way);
  WARREN_ASSIGN_OR_RETURN(const MovedCounts counts, ReadMovedCounts(*migration));
  for (const auto& [key, queue] : counts.queues) {
    proof.before_[key].moved = way == Way::kIn ? queue.in : queue.out;
  }
  WARREN_RETURN_IF_ERROR(proof.ReadLengths(&proof.before_));
  return proof;
}

// Reads the source last, so that a message that moves meanwhile is not counted twice.
absl::Status Proof::ReadLengths(Totals* totals) const {
  const bool is_in = way_ == Way::kIn;
  const auto read_here = [&]() -> absl::Status {
    WARREN_ASSIGN_OR_RETURN(const std::vector<api::Queue> queues, migration_->ReadQueues());
    for (const api::Queue& queue : queues) {
      Total& total = (*totals)[{queue.vhost(), queue.name()}];
      if (queue.has_messages()) (is_in ? total.destination : total.source) = queue.messages();
      // Not the sum: both counts include the messages that wait for a retry.
      if (!is_in && total.source) total.source = std::max(*total.source, queue.messages_delayed());
      total.is_consumed = !is_in || queue.consumers() > 0;  // Those there are not known.
      total.is_stream = queue.type() == "stream";
    }
    return absl::OkStatus();
  };
  if (is_in) WARREN_RETURN_IF_ERROR(read_here());
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues,
                          migration_->old().ReadQueues(OldCluster::Zeros::kTrusted));
  for (const OldQueue& queue : queues) {
    Total& total = (*totals)[{queue.vhost, queue.name}];
    (is_in ? total.source : total.destination) = queue.ready;
  }
  return is_in ? absl::OkStatus() : read_here();
}

std::string Proof::Explain(const Total& before, const Total& after, bool is_exact) {
  if (after.is_stream) return "";
  const uint64_t waited = before.source.value_or(0);
  const uint64_t moved = after.moved - std::min(before.moved, after.moved);
  if (is_exact && moved < waited) {
    return absl::StrCat(waited, " messages waited, but only ", moved,
                        " were moved: the others expired or were removed before their turn");
  }
  if (before.is_consumed || after.is_consumed || !before.destination || !after.destination)
    return "";
  const uint64_t expected = *before.destination + waited;
  if (*after.destination >= expected) return "";
  return absl::StrCat("both clusters had ", expected, " messages, but ", *after.destination,
                      " remain: the others expired, exceeded a length limit, or were consumed");
}

absl::Status Proof::AddQueues(api::MigrationReport* report) const {
  WARREN_ASSIGN_OR_RETURN(const MovedCounts counts, AwaitMovedCounts(*migration_));
  Totals after;
  for (const auto& [key, queue] : counts.queues) {
    after[key].moved = way_ == Way::kIn ? queue.in : queue.out;
  }
  WARREN_RETURN_IF_ERROR(ReadLengths(&after));
  report->set_is_exact(counts.is_exact && !migration_->was_uncounted());
  for (const auto& [key, total] : after) {
    api::MigrationReport::Queue& row = *report->add_queues();
    row.set_vhost(key.first);
    row.set_name(key.second);
    row.set_moved(total.moved);
    report->set_moved(report->moved() + total.moved);
    if (total.source && !total.is_stream) row.set_left(*total.source);
    if (total.destination) row.set_messages(*total.destination);
    const auto before = before_.find(key);
    if (before != before_.end()) row.set_note(Explain(before->second, total, counts.is_exact));
    if (!row.note().empty()) {
      migration_->call().output().Warn(
          absl::StrCat(Describe("queue", key.first, key.second), ": ", row.note()));
    }
    if (total.is_stream) row.set_note("a stream is copied, so the original keeps its messages");
  }
  return absl::OkStatus();
}

absl::Status Proof::Conclude() const {
  Call& call = migration_->call();
  api::MigrationReport report;
  report.set_cluster(migration_->old().name());
  report.set_user(migration_->old().user());
  for (const std::string& vhost : migration_->scope().vhosts) report.add_vhosts(vhost);
  WARREN_RETURN_IF_ERROR(AddQueues(&report));
  if (absl::Status left = RequireNoneLeft(*migration_, way_, report); !left.ok()) {
    migration_->SetFlow(Migration::Flow::kOnDemand).IgnoreError();
    return left;
  }
  WARREN_ASSIGN_OR_RETURN(const ComparedDefinitions definitions, CompareDefinitions(*migration_));
  report.set_compared_definitions(definitions.compared);
  for (const auto& [subject, detail] : definitions.differences) {
    api::MigrationReport::Difference& row = *report.add_differences();
    row.set_subject(subject);
    row.set_detail(detail);
  }
  WARREN_ASSIGN_OR_RETURN(const std::string about_user, SettleUser(call, &report));
  std::string text;
  AppendJson(report, &text);
  WARREN_RETURN_IF_ERROR(SaveReport(call, text + "\n", std::ios::trunc));
  WARREN_RETURN_IF_ERROR(migration_->Remove());
  PrintReport(report, &call.output());
  call.output().Remark(about_user);
  return absl::OkStatus();
}

}  // namespace warren::cli
