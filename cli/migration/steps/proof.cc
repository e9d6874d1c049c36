#include "cli/migration/steps/proof.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/status_macros.h"
#include "cli/columns.h"
#include "cli/migration/compared_definitions.h"
#include "cli/migration/json_fields.h"
#include "cli/migration/moved_counts.h"
#include "cli/migration/streams.h"
#include "cli/migration/subscribers.h"
#include "proto/admin.grpc.pb.h"

namespace warren::cli {
namespace {

namespace api = admin::v1;

constexpr char kUnusedAutoDelete[] =
    "is an auto-delete queue without consumers, so it stays and can grow: delete it unless a "
    "consumer will use it";
constexpr char kWaitingLetters[] =
    "its dead letters waited for a quota: those that have left count in the queues they went to";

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
absl::Status RequireNoneLeft(Proof::Way way, const api::MigrationReport& report) {
  const bool is_in = way == Proof::Way::kIn;
  for (const api::MigrationReport::Queue& row : report.queues()) {
    if (row.left() == 0) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(Describe("queue", row.vhost(), row.name()), " has received ", row.left(),
                     " messages in ", is_in ? "the old" : "this",
                     " cluster meanwhile: move their publisher, and repeat this step"));
  }
  return absl::OkStatus();
}

StreamWay StreamWayOf(Proof::Way way) {
  return way == Proof::Way::kIn ? StreamWay::kIn : StreamWay::kBack;
}

std::string DescribeDropped(const api::MigrationReport& report) {
  uint64_t dropped = 0;
  int unknown = 0;
  for (const api::MigrationReport::Queue& row : report.queues()) {
    dropped += row.dropped();
    if (!row.has_dropped()) ++unknown;
  }
  std::string text = "drops before this step are unknown, except in streams";
  if (unknown > 0) text = absl::StrCat("drops are unknown for ", unknown, " queues; ", text);
  if (unknown == report.queues_size()) return text;
  return absl::StrCat(unknown > 0 ? "at least " : "", dropped, " messages were dropped; ", text);
}

void PrintReport(const api::MigrationReport& report, Output* output) {
  if (output->WritesJson()) return output->Show(report);
  output->BeginRows(
      ColumnsOf({.name = "", .help = "", .row = api::MigrationReport::Queue::descriptor()}, {}));
  for (const auto& row : report.queues()) output->AddRow(row);
  output->EndRows("there are no queues");
  output->Remark(
      absl::StrCat(report.is_exact() ? "" : "at least ", report.moved(), " messages were moved"));
  if (!report.queues().empty()) output->Remark(DescribeDropped(report));
  output->Remark(absl::StrCat(report.compared_definitions(), " definitions were compared; ",
                              report.differences_size(), " differences"));
  if (!output->WritesText()) return;
  output->BeginRows(ColumnsOf(
      {.name = "", .help = "", .row = api::MigrationReport::Difference::descriptor()}, {}));
  for (const auto& row : report.differences()) output->AddRow(row);
  output->EndRows("");
}

}  // namespace

void Proof::RecordTotals(const Migration& migration, Way way) {
  const auto record = [&]() -> absl::Status {
    WARREN_ASSIGN_OR_RETURN(MovedCounts counts, ReadMovedCounts(migration));
    Totals totals;
    WARREN_RETURN_IF_ERROR(Proof(&migration, way).ReadLengths(&totals));
    for (const auto& [key, total] : totals) {
      if (total.keeps_delivered) continue;
      uint64_t& had = counts.queues[key].had;
      had = std::max(had, total.source.value_or(0) + total.destination.value_or(0));
    }
    return StoreInitialCounts(migration, counts);
  };
  if (const absl::Status status = record(); !status.ok()) {
    migration.call().output().Warn(
        absl::StrCat("the proof will lack the present lengths of queues: ", status.message()));
  }
}

absl::StatusOr<Proof> Proof::Begin(const Migration* migration, Way way) {
  // Fails now rather than after hours, and keeps an earlier report meanwhile.
  WARREN_RETURN_IF_ERROR(SaveReport(migration->call(), "", std::ios::app));
  WARREN_ASSIGN_OR_RETURN(const auto streams, InspectStreams(*migration, StreamWayOf(way)));
  WARREN_RETURN_IF_ERROR(RequireNoGaps(migration->call(), streams));
  Proof proof(migration, way);
  WARREN_ASSIGN_OR_RETURN(const MovedCounts counts, ReadMovedCounts(*migration));
  for (const auto& [key, queue] : counts.queues) {
    proof.before_[key].moved = way == Way::kIn ? queue.in : queue.out;
  }
  WARREN_RETURN_IF_ERROR(proof.ReadLengths(&proof.before_));
  // After an interrupted step, messages on their way are in both lengths, or in neither.
  WARREN_ASSIGN_OR_RETURN(const std::set<Migration::Flow> flows, migration->ReadFlows());
  if (flows.contains(Migration::Flow::kDrain)) {
    for (auto& [key, total] : proof.before_) {
      total.is_known = false;
      if (way == Way::kOut) total.source.reset();
    }
  }
  WARREN_ASSIGN_OR_RETURN(proof.had_clients_, proof.ReadClients(&proof.before_));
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
      total.is_known = total.is_known && queue.has_messages();
      if (is_in) total.is_consumed = queue.consumers() > 0;
      if (is_in) total.can_grow = queue.auto_delete() && !total.is_consumed;
      total.keeps_delivered = queue.type() == "stream";
    }
    return absl::OkStatus();
  };
  if (is_in) WARREN_RETURN_IF_ERROR(read_here());
  WARREN_ASSIGN_OR_RETURN(const std::vector<OldQueue> queues,
                          migration_->old().ReadQueues(OldCluster::Zeros::kTrusted));
  for (const OldQueue& queue : queues) {
    Total& total = (*totals)[{queue.vhost, queue.name}];
    (is_in ? total.source : total.destination) = queue.ready;
    total.is_known = total.is_known && queue.ready.has_value();
    if (!is_in) total.can_grow = queue.is_auto_delete && queue.consumers == 0;
    // RabbitMQ's length of a stream is seconds old, and includes its stored offsets.
    if (!is_in && queue.keeps_delivered && !migration_->old().is_warren())
      total.destination.reset();
  }
  return is_in ? absl::OkStatus() : read_here();
}

absl::StatusOr<bool> Proof::ReadClients(Totals* totals) const {
  if (way_ == Way::kIn) return !RequireNoClients(*migration_).ok();
  WARREN_ASSIGN_OR_RETURN(const auto connections, migration_->old().ReadConnections());
  const bool has_clients = !std::ranges::all_of(connections, &OldConnection::is_ours);
  // RabbitMQ does not list consumers if its statistics are disabled.
  const absl::StatusOr<boost::json::array> consumers = migration_->old().List("/api/consumers");
  if (!consumers.ok()) {
    for (auto& [key, total] : *totals) total.is_consumed = has_clients;
    return has_clients;
  }
  for (const boost::json::value& consumer : *consumers) {
    const boost::json::value& queue = FieldOf(consumer, "queue");
    const auto total = totals->find({TextOf(queue, "vhost"), TextOf(queue, "name")});
    if (total != totals->end() &&
        !absl::StrContains(TextOf(consumer, "consumer_tag"), kMigrationName))
      total->second.is_consumed = true;
  }
  WARREN_ASSIGN_OR_RETURN(const auto queues, migration_->old().List("/api/queues"));
  for (const boost::json::value& queue : queues) {
    const auto total = totals->find({TextOf(queue, "vhost"), TextOf(queue, "name")});
    if (total != totals->end())
      total->second.deliveries =
          CountOf(FieldOf(queue, "message_stats"), "deliver_get").value_or(0);
  }
  return has_clients;
}

std::string Proof::Explain(const Total& before, const Total& after, bool is_exact) {
  const uint64_t waited = before.source.value_or(0);
  const uint64_t moved = after.moved - std::min(before.moved, after.moved);
  if (is_exact && moved < waited) {
    return absl::StrCat(waited, " messages waited, but only ", moved,
                        " were moved: the others expired or were removed before their turn");
  }
  if (before.is_consumed || after.is_consumed || !after.is_known) return "";
  const uint64_t expected = before.destination.value_or(0) + waited;
  const uint64_t remain = after.destination.value_or(0);
  if (remain >= expected) return "";
  return absl::StrCat("both clusters had ", expected, " messages, but ", remain,
                      " remain: the others expired, exceeded a length limit, or were consumed");
}

// No broker counts what it drops. The totals only tell that while nobody publishes or consumes.
void Proof::AddLosses(const Total& before, const Total& after, bool has_clients,
                      api::MigrationReport::Queue* row) {
  if (before.is_consumed || after.is_consumed || !after.is_known) return;
  const uint64_t remain = after.destination.value_or(0);
  if (row->note().empty() && remain < after.expected) {
    row->set_note(absl::StrCat("it had ", after.expected, " messages during the migration, but ",
                               remain, " remain: the others were consumed, or dropped by a length ",
                               "limit, a time to live or a purge"));
  }
  const uint64_t had = before.source.value_or(0) + before.destination.value_or(0);
  if (has_clients || !before.is_known || remain > had) return;
  // A consumer may have come and gone between the two looks.
  if (remain < had && (!after.deliveries || after.deliveries != before.deliveries)) return;
  if (remain < had || row->note().empty()) row->set_dropped(had - remain);
}

absl::Status Proof::ReadContinuity() {
  WARREN_ASSIGN_OR_RETURN(continuity_, Continuity::Read(*migration_));
  return absl::OkStatus();
}

// Keeps a note that `row` has already.
void Proof::AddNotes(const Totals::value_type& after, bool is_exact, bool has_clients,
                     api::MigrationReport::Queue* row) const {
  const auto& [key, total] = after;
  const auto warn = [this, name = Describe("queue", key.first, key.second)](const auto& text) {
    migration_->call().output().Warn(absl::StrCat(name, ": ", text));
  };
  const auto before = before_.find(key);
  const bool compares = row->note().empty() && before != before_.end();
  if (compares) row->set_note(Explain(before->second, total, is_exact));
  if (!row->note().empty()) warn(row->note());
  if (compares) AddLosses(before->second, total, has_clients, row);
  if (!total.can_grow) return;
  warn(kUnusedAutoDelete);
  if (row->note().empty()) row->set_note(kUnusedAutoDelete);
}

absl::Status Proof::AddQueues(api::MigrationReport* report) const {
  WARREN_ASSIGN_OR_RETURN(const MovedCounts counts, AwaitMovedCounts(*migration_));
  Totals after;
  for (const auto& [key, queue] : counts.queues) {
    Total& total = after[key];
    total.moved = way_ == Way::kIn ? queue.in : queue.out;
    const uint64_t returned = way_ == Way::kIn ? queue.out : queue.in;
    const uint64_t gained = counts.is_exact ? total.moved - std::min(total.moved, returned) : 0;
    total.expected = std::max(queue.had, gained);
  }
  WARREN_RETURN_IF_ERROR(ReadLengths(&after));
  const auto has_shrunk = [&after](const Totals::value_type& each) {
    const auto& [key, total] = each;
    return !total.keeps_delivered && after.contains(key) &&
           after.at(key).destination < total.source.value_or(0) + total.destination.value_or(0);
  };
  WARREN_ASSIGN_OR_RETURN(bool has_clients, ReadClients(&after));
  // RabbitMQ lists a new consumer only after some seconds. Its messages would count as dropped.
  if (way_ == Way::kOut && !migration_->old().is_warren() &&
      std::ranges::any_of(before_, has_shrunk)) {
    std::this_thread::sleep_for(kStatisticsAgeMax);
    WARREN_ASSIGN_OR_RETURN(const bool has_new_clients, ReadClients(&after));
    has_clients = has_clients || has_new_clients;
  }
  report->set_is_exact(counts.is_exact && !migration_->was_uncounted());
  for (const auto& [key, total] : after) {
    api::MigrationReport::Queue& row = *report->add_queues();
    row.set_vhost(key.first);
    row.set_name(key.second);
    row.set_moved(total.moved);
    report->set_moved(report->moved() + total.moved);
    if (total.destination) row.set_messages(*total.destination);
    if (total.keeps_delivered) {
      row.set_note(kNoStreamProtocol);  // AddStreams() replaces it for those that were copied.
      continue;
    }
    if (total.source) row.set_left(*total.source);
    if (key.second.starts_with("amq.dead-letters-")) {
      row.set_note(kWaitingLetters);  // No link moves them, so its totals cannot add up.
      continue;
    }
    const std::string doubt = continuity_.Doubt(key, counts);
    if (!doubt.empty()) {
      row.set_note(absl::StrCat("messages may be missing: ", doubt));
      report->set_is_exact(false);
    }
    AddNotes({key, total}, counts.is_exact, had_clients_ || has_clients, &row);
    if (doubt.empty() && continuity_.HasEndedHere(key, counts))
      row.set_note("it has ended in this cluster, with any messages that it still had");
  }
  return RequireNoneLeft(way_, *report);
}

absl::Status Proof::AddStreams(api::MigrationReport* report) const {
  WARREN_ASSIGN_OR_RETURN(const auto streams, VerifyStreams(*migration_, StreamWayOf(way_)));
  for (api::MigrationReport::Queue& row : *report->mutable_queues()) {
    const auto found = streams.find({row.vhost(), row.name()});
    if (found == streams.end()) continue;
    const StreamProgress& progress = found->second;
    row.set_moved(progress.moved);
    report->set_moved(report->moved() + progress.moved);
    report->set_is_exact(report->is_exact() && progress.is_exact);
    if (progress.left) row.set_left(*progress.left);
    if (progress.dropped) row.set_dropped(*progress.dropped);
    row.set_note(progress.DescribeGaps());
    if (progress.skipped_opposite > 0) {
      row.set_note(absl::StrCat(row.note(), row.note().empty() ? "" : "; ",
                                "in the other direction, retention has deleted up to ",
                                progress.skipped_opposite, " messages before they were copied"));
    }
    if (!row.note().empty()) {
      migration_->call().output().Warn(
          absl::StrCat(Describe("stream", row.vhost(), row.name()), ": ", row.note()));
    } else {
      row.set_note(progress.left ? "a stream is copied, so the original keeps its messages"
                                 : "the other cluster does not have this stream");
    }
    for (const StreamRecord::Run& run : progress.runs) {
      api::MigrationReport::Offsets& offsets = *report->add_offsets();
      offsets.set_vhost(row.vhost());
      offsets.set_name(row.name());
      offsets.set_source(run.source);
      offsets.set_target(run.target);
      offsets.set_count(run.count);
    }
  }
  return absl::OkStatus();
}

absl::Status Proof::Conclude() const {
  Call& call = migration_->call();
  api::MigrationReport report;
  report.set_cluster(migration_->old().name());
  report.set_user(migration_->old().user());
  for (const std::string& vhost : migration_->scope().vhosts) report.add_vhosts(vhost);
  absl::Status counted = AddQueues(&report);
  if (counted.ok()) counted = AddStreams(&report);
  if (!counted.ok()) {
    migration_->SetFlow(Migration::Flow::kOnDemand).IgnoreError();
    return counted;
  }
  WARREN_ASSIGN_OR_RETURN(ComparedDefinitions definitions, CompareDefinitions(*migration_));
  WARREN_ASSIGN_OR_RETURN(const auto subscribers, DescribeMovedSubscribers(*migration_));
  definitions.differences.insert(definitions.differences.end(), subscribers.begin(),
                                 subscribers.end());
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
