#include "cli/backup/restore.h"

#include <algorithm>
#include <map>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/clock.h"
#include "base/status_macros.h"
#include "broker/streams/copied_stream.h"
#include "cli/backup/inventory.h"
#include "cli/backup/recorder.h"
#include "cli/backup/verify.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/records/mqtt_names.h"
#include "standby/copy_log.h"

namespace warren::backup {
namespace {

using admin::v1::RestoreReply;
using admin::v1::RestoreStep;

constexpr size_t kUnsentBytesMax = size_t{64} << 20;     // For all queues together.
constexpr absl::Duration kCutAgeMax = absl::Seconds(5);  // Cuts usually follow within a second.

// The log times of one cluster keep their order even if its wall clock was set back.
bool EndsEarlier(const Manifest& series, const Manifest& other, raft::LogTime until) {
  if (series.Shown(series.last) >= until) return false;
  if (series.cluster == other.cluster) return series.last < other.last;
  // An end in the future is from a wrong clock, and must not hide a series that was begun later.
  const raft::LogTime end = other.Shown(other.last);
  const bool is_in_future =
      end.value() > static_cast<uint64_t>(absl::ToUnixMicros(base::SystemClock().WallNow()));
  return series.Shown(series.last) < end && !(is_in_future && until == raft::LogTime(UINT64_MAX));
}

// Returns whether the backup was taken from the node's cluster, or from its standby.
bool IsOwnBackup(const Manifest& manifest, const RestoreReply& node) {
  return manifest.cluster == node.cluster() ||
         (!node.standby_suffix().empty() && manifest.cluster.ends_with(node.standby_suffix()));
}

// Returns how far the log clock of the node's cluster is ahead of that of the backup's cluster. It
// is rounded, so that a repeated restore gets the same result from another node.
int64_t ClockShiftOf(const Manifest& manifest, const RestoreReply& node) {
  const absl::Duration ahead = absl::Microseconds(manifest.clock.correction_us()) -
                               absl::Microseconds(node.clock_correction_us());
  const int64_t rounded =
      absl::ToInt64Microseconds(absl::Floor(ahead + absl::Milliseconds(500), absl::Seconds(1)));
  // In the same cluster, the difference is a step after the backup, which is no age. A positive one
  // is kept, because another cluster may have imported the id.
  return IsOwnBackup(manifest, node) ? std::max<int64_t>(rounded, 0) : rounded;
}

// Warns about the queues in which dead letters of `queue`, or for it, may wait for a quota. They
// are not restored with it, because their letters also go to other queues.
void NameWaitingLetters(const cluster::State& backup, const std::string& vhost,
                        const std::string& queue, std::vector<std::string>* warnings) {
  constexpr char kPrefix[] = "amq.dead-letters-";
  constexpr size_t kOthersMax = 10;
  const auto content = backup.vhosts().find(vhost);
  if (content == backup.vhosts().end() || queue.starts_with(kPrefix)) return;
  std::vector<std::string> names;
  size_t others = 0;
  for (const auto& [name, record] : content->second.queues) {
    if (!name.starts_with(kPrefix)) continue;
    const std::string source(record->arguments.FindText("x-dead-letters-of").value_or(""));
    if (source == queue || ++others <= kOthersMax)
      names.push_back(absl::StrCat("'", name, "' (of '", source, "')"));
  }
  if (names.empty()) return;
  if (others > kOthersMax) names.push_back(absl::StrCat("and ", others - kOthersMax, " more"));
  warnings->push_back(absl::StrCat(
      "dead letters of or for ", NameOfQueue(vhost, queue),
      " may have waited for a quota in queues that this restore leaves out: ",
      absl::StrJoin(names, ", "),
      "; --dry-run without --queue counts them, and --queue NAME --append sends those of one queue"
      " to all their targets"));
}

}  // namespace

absl::StatusOr<Manifest> ChooseSeries(const Archive& archive, std::optional<raft::LogTime> time) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> all, archive.ListSeries());
  const raft::LogTime until = time.value_or(raft::LogTime(UINT64_MAX));
  std::optional<Manifest> best;
  raft::LogTime earliest(UINT64_MAX);
  absl::Status later_fault;  // Of a series after the best one.
  for (const uint64_t series : all) {
    absl::StatusOr<Manifest> manifest = archive.ReadManifest(series);
    if (!manifest.ok()) later_fault = manifest.status();
    if (!manifest.ok() || !manifest->IsUsable() || manifest->is_being_deleted) continue;
    earliest = std::min(earliest, manifest->Shown(manifest->first));
    if (manifest->Shown(manifest->first) > until || (best && EndsEarlier(*manifest, *best, until)))
      continue;
    best = *std::move(manifest);
    later_fault = absl::OkStatus();
  }
  if (best && (later_fault.ok() || until <= best->Shown(best->last))) return *std::move(best);
  if (!later_fault.ok()) {
    return absl::Status(
        later_fault.code(),
        absl::StrCat(
            later_fault.message(),
            best ? "; for an earlier series, use --time " + ToText(best->Shown(best->last)) : ""));
  }
  return absl::NotFoundError(earliest == raft::LogTime(UINT64_MAX)
                                 ? archive.path() + " contains no finished backup"
                                 : absl::StrCat("the earliest time that ", archive.path(),
                                                " can restore is ", ToText(earliest)));
}

std::vector<std::string> NameHoldingQueues(const RestoreReply& ended) {
  std::vector<std::string> texts;
  for (const RestoreReply::Name& queue : ended.holding_queues()) {
    texts.push_back(NameOfQueue(queue.vhost(), queue.name()) +
                    " still has messages that were published during the restore; a restore of its"
                    " queue moves them if they fit, or use a shovel");
  }
  return texts;
}

Restore::Restore(const Archive* archive, RestoreOptions options, StepFn execute)
    : archive_(*archive),
      options_(std::move(options)),
      execute_(execute),
      batcher_(std::move(execute)) {}

// ---- Planning -----------------------------------------------------------------------------------

bool Restore::IsSelected(const cluster::Queue& queue) const {
  return queue.vhost == options_.vhost.value_or(queue.vhost) &&
         queue.name == options_.queue.value_or(queue.name);
}

absl::Status Restore::Plan() {
  WARREN_ASSIGN_OR_RETURN(manifest_, ChooseSeries(archive_, options_.time));
  WARREN_ASSIGN_OR_RETURN(const RestoreReply node, execute_({}));  // It may refuse all restores.
  if (options_.will_execute && !node.has_stages()) {
    return absl::FailedPreconditionError(
        "the node is older than warrenctl; use an upgraded node, or the node's own warrenctl");
  }
  batcher_.set_steps_max(node.together_max());
  scope_.set_backup(manifest_.cluster + (manifest_.is_partial ? "rejoin" : ""));
  scope_.set_vhost(options_.vhost.value_or(""));
  scope_.set_queue(options_.as.value_or(options_.queue.value_or("")));
  scope_.set_replaces_cluster(!IsOwnBackup(manifest_, node) && !IsOfQueuesOnly());
  scope_.set_holds_messages(true);
  absl::Status planned = MakePlan(node);
  if (planned.ok() || !is_announced_) return planned;
  obstacles_ = {std::string(planned.message())};
  if (!End(RestoreStep::END_WITHDRAWN).ok())
    obstacles_.back() += "; to give the restore up, run `restore --abort`";
  return {planned.code(), absl::StrJoin(obstacles_, "\n")};
}

// The first pass can take hours, and applications may already be connected.
absl::Status Restore::Announce(const cluster::State& first) {
  DefinitionChoice choice{.vhost = options_.vhost, .is_of_queues_only = IsOfQueuesOnly()};
  for (const auto& [vhost, content] : first.vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      if (!IsSelected(*queue)) continue;
      choice.queues.emplace_back(cluster::DeclarationOf(*queue)).name = options_.as.value_or(name);
      if (!options_.as) choice.bound.emplace(vhost, name);
    }
  }
  WARREN_ASSIGN_OR_RETURN(const cluster::Batch definitions, ChooseDefinitions(first, choice));
  is_announced_ = true;
  return execute_(StepFor(definitions, RestoreStep::STAGE_ANNOUNCE)).status();
}

absl::Status Restore::MakePlan(const RestoreReply& node) {
  replay_.emplace(&manifest_, [this](const cluster::Queue& queue) { return IsSelected(queue); });
  if (options_.will_execute)
    replay_->WhenDefined([this](const cluster::State& first) { return Announce(first); });
  FlowReader reader(&archive_, &manifest_, options_.progress, "reading");
  const absl::Status status = replay_->Run(
      &reader, std::min(manifest_.last,
                        options_.time ? manifest_.clock.Logged(*options_.time) : manifest_.last));
  if (!status.ok() && replay_->sent_at() >= manifest_.first)
    return {status.code(), absl::StrCat(status.message(), "; it is intact up to --time ", time())};
  WARREN_RETURN_IF_ERROR(status);
  report_ = ReportOf(manifest_, *replay_);
  const bool lacks_queues =
      !manifest_.is_partial && cluster::HasUnfinishedRestore(replay_->definitions());
  if (lacks_queues)
    warnings_.emplace_back("the backup was taken during a restore, and may lack its queues");
  const bool is_incomplete =
      lacks_queues || std::ranges::any_of(replay_->queues(), &ReplayedQueue::is_incomplete);
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> hidden,
                          archive_.NameHiddenSeries(manifest_, is_incomplete));
  if (options_.vhost && replay_->queues().empty() &&
      (options_.queue || replay_->definitions().FindVhost(*options_.vhost) == nullptr)) {
    return absl::NotFoundError(absl::StrCat(
        "at ", report_.cut(), " there was no ",
        options_.queue ? "durable " + NameOfQueue(*options_.vhost, *options_.queue)
                       : "vhost '" + *options_.vhost + "'",
        "; choose another --time", hidden.empty() ? "" : "\n", absl::StrJoin(hidden, "\n")));
  }
  const raft::LogTime cut = manifest_.Shown(replay_->cut().time);
  const absl::Duration gap = absl::Microseconds(std::max(options_.time.value_or(cut), cut) - cut);
  if (gap > kCutAgeMax) {
    warnings_.push_back(absl::StrCat(
        "the last cut is ", absl::FormatDuration(absl::Floor(gap, absl::Seconds(1))),
        " before --time; messages that were confirmed after ", report_.cut(), " are missing"));
  }
  CompareClocks(node);
  if (scope_.replaces_cluster()) WARREN_RETURN_IF_ERROR(AskWhetherNew());
  int row = 0;
  for (const ReplayedQueue& queue : replay_->queues())
    WARREN_RETURN_IF_ERROR(PlanQueue(queue, report_.mutable_queues(row++)));
  WARREN_RETURN_IF_ERROR(batcher_.Flush());
  if (options_.appends) NameRestoredEarlier();
  if (options_.queue)
    NameWaitingLetters(replay_->definitions(), *options_.vhost, *options_.queue, &warnings_);
  warnings_.insert(warnings_.end(), hidden.begin(), hidden.end());
  WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> losses, NameLosses(archive_));
  warnings_.insert(warnings_.end(), losses.begin(), losses.end());
  return absl::OkStatus();
}

absl::Status Restore::AskWhetherNew() {
  RestoreStep question;
  *question.mutable_scope() = scope_;
  question.mutable_scope()->set_time(time());
  WARREN_ASSIGN_OR_RETURN(const RestoreReply reply, execute_(question));
  has_early_queues_ = reply.is_new();
  return absl::OkStatus();
}

void Restore::CompareClocks(const RestoreReply& node) {
  clock_shift_us_ = ClockShiftOf(manifest_, node);
  clock_correction_us_ = node.clock_correction_us() + clock_shift_us_;
  now_ = raft::LogTime(static_cast<uint64_t>(absl::ToUnixMicros(
      base::SystemClock().WallNow() - absl::Microseconds(clock_correction_us_))));
  const absl::Duration moved = absl::Microseconds(manifest_.clock.MovedBackUs(replay_->sent_at()));
  if (moved == absl::ZeroDuration()) return;
  warnings_.push_back(
      absl::StrCat("the cluster's clock was set back by ", absl::FormatDuration(moved),
                   " after this cut; --time and this report use the corrected clock"));
}

// Appending to a queue that this restore has filled would duplicate messages after an interruption.
// If other work remains, this may be such a repetition, which must succeed.
void Restore::NameRestoredEarlier() {
  const auto is_done = [](const Job& job) { return job.row->result() != "planned"; };
  std::vector<std::string>& texts = std::ranges::all_of(jobs_, is_done) ? obstacles_ : warnings_;
  for (const Job& job : jobs_) {
    if (job.row->result() != "restored earlier") continue;
    texts.push_back(NameOfQueue(job.row->vhost(), job.row->name()) +
                    " was restored from this time before, so --append adds nothing; to get its"
                    " messages again, use --as for another name, or delete the queue");
  }
}

absl::Status Restore::PlanQueue(const ReplayedQueue& queue, admin::v1::BackupReport::Queue* row) {
  if (manifest_.is_partial && queue.messages == 0) return absl::OkStatus();
  if (options_.as) row->set_name(*options_.as);
  Destination to{.queue = &queue,
                 .batcher = &batcher_,
                 .clock_correction_us = clock_correction_us_,
                 .clock_shift_us = clock_shift_us_};
  to.step.set_vhost(row->vhost());
  to.step.set_queue(row->name());
  to.step.set_restore(absl::StrCat("restore ", absl::Hex(manifest_.id), "/", queue.source.value(),
                                   " --time ", time()));
  if (options_.restarts_ttl) to.ttl_extension_us = now_ - std::min(now_, replay_->cut().time);
  return batcher_.Add(to.step, [this, to, row](const RestoreReply& found) {
    PlanJob({.to = to, .row = row}, found);
    return absl::OkStatus();
  });
}

void Restore::PlanJob(Job job, const RestoreReply& found) {
  if (!Accept(job, found)) return;
  const ReplayedQueue& queue = *job.to.queue;
  const std::string name = NameOfQueue(job.row->vhost(), job.row->name());
  const bool is_done = job.state == RestoreReply::STATE_RESTORED && !job.appends;
  job.row->set_result(is_done ? "restored earlier" : "planned");
  // Only the operator knows whether a rejoin has brought the messages back.
  if (is_done && found.was_not_copied() && queue.messages > 0) {
    job.row->set_result("not copied");
    obstacles_.push_back(
        name +
        " was restored at the other site, but the failover has lost its messages."
        " Get them only once: from `standby rejoin`, or with --as for another name");
  }
  if (!is_done) CountExpired(job);
  if (queue.is_incomplete) warnings_.push_back("the backup may lack messages of " + name);
  if (std::ranges::count(manifest_.doubted, queue.source) > 0) {
    warnings_.push_back("the rejoin could not know which messages of " + name +
                        " the active site has, or has delivered; they may be doubled");
  }
  jobs_.push_back(std::move(job));
}

// Returns false if the queue that the cluster has is an obstacle.
bool Restore::Accept(Job& job, const RestoreReply& found) {
  const ReplayedQueue& queue = *job.to.queue;
  const std::string name = NameOfQueue(job.row->vhost(), job.row->name());
  job.state = found.state();
  // Only the operator may decide that old messages displace those that were confirmed here.
  const bool is_early = has_early_queues_ && (!found.drops_oldest() || queue.messages == 0);
  // The other site was filling it when this one was promoted.
  const bool is_awaited = job.state == RestoreReply::STATE_OTHER && !found.restore().empty();
  const bool may_append = options_.appends || is_awaited;
  job.appends = manifest_.is_partial || ((may_append || is_early) && !job.IsOwn());
  // The records of MQTT refer to their own offsets, and old ones would undo newer ones.
  const bool is_mqtt = job.row->name() == cluster::kMqttStateStream;
  if (is_mqtt && (manifest_.is_partial || (options_.appends && !job.IsOwn()))) {
    job.row->set_result("left out");
    warnings_.push_back(name +
                        " is left out: sessions and retained messages of MQTT stay as they are");
    return false;
  }
  std::string obstacle;
  if (is_mqtt && !job.IsOwn()) {
    obstacle =
        " exists, because an MQTT client has connected; disable the plugin rabbitmq_mqtt, delete "
        "this queue with its sessions and retained messages, and repeat the restore";
  } else if (job.state == RestoreReply::STATE_OTHER_COPY) {
    scope_.set_keeps_routes(true);
    obstacle = absl::StrCat(" is a part of the unfinished ", found.restore(),
                            "; repeat that restore, or run `restore --abort`");
  } else if (!job.IsOwn() && !may_append && (!is_early || manifest_.is_partial)) {
    obstacle = " exists; use --as for another name, or --append to add the messages to it";
  } else if (!job.IsOwn() && found.stores_chunks() != queue.stores_chunks()) {
    obstacle = found.stores_chunks() ? " is a stream now; use --as" : " is no stream now; use --as";
  }
  if (!obstacle.empty()) {
    job.row->set_result("exists");
    obstacles_.push_back(name + obstacle);
    return false;
  }
  if (job.appends && is_early && !may_append && queue.messages > 0)
    warnings_.push_back(name + " was declared early; the backup's messages follow those it has");
  if (job.appends && found.drops_oldest())
    warnings_.push_back(name + " drops its oldest messages when it is full");
  if (job.appends && found.deduplicates()) {
    job.to.allows_duplicates = options_.allows_duplicates;
    // Another producer, because the first one has passed the messages that were left out.
    job.to.step.mutable_restore()->append(options_.allows_duplicates ? " --allow-duplicates" : "");
    if (options_.allows_duplicates) return true;
    warnings_.push_back(name +
                        " leaves out messages whose x-deduplication-header it remembers, even if"
                        " they were purged; --allow-duplicates would add them");
  }
  return true;
}

void Restore::CountExpired(Job& job) {
  const ReplayedQueue& queue = *job.to.queue;
  const std::string name = NameOfQueue(job.row->vhost(), job.row->name());
  queue.ForEachMessage([&](const ReplayedQueue::Message& message) {
    if (!message.expires) return;
    job.has_ttl = true;
    if (queue::After(*message.expires, job.to.ttl_extension_us).value() <= now_.value())
      job.row->set_expired(job.row->expired() + 1);
  });
  if (job.row->expired() > 0) {
    warnings_.push_back(absl::StrCat(
        job.row->expired(), " messages of ", name, " expire at once, because their TTL has passed",
        options_.restarts_ttl ? "" : "; --restart-ttl would keep them"));
  }
  if (!queue.stores_chunks() || queue.machine == nullptr || job.appends) return;
  const auto& stream = static_cast<const broker::streams::CopiedStream&>(*queue.machine).machine();
  if (stream.segments().NextDeadline(stream.config()).value_or(now_) < now_) {
    warnings_.push_back(name +
                        " deletes messages at once, because they are older than its max-age;"
                        " --append to a stream that you have declared would keep them");
  }
}

// ---- Executing ----------------------------------------------------------------------------------

// Messages can expire as soon as a queue has them, so the queues for their dead letters come first.
absl::Status Restore::Execute() {
  if (!IsOfQueuesOnly() || !jobs_.empty()) {
    WARREN_ASSIGN_OR_RETURN(cluster::Batch definitions,
                            ChooseDefinitions(replay_->definitions(), ChoiceOfJobs()));
    scope_.set_time(time());
    WARREN_RETURN_IF_ERROR(Declare(definitions));
    WARREN_RETURN_IF_ERROR(FindDeclaredQueues());
    WARREN_RETURN_IF_ERROR(MakeFillers());
    WARREN_RETURN_IF_ERROR(SendContents(/*appends=*/false));
    // Dead letters wait for a copy only briefly, and opening thousands of queues takes longer.
    for (const auto& [has_ttl, has_dead_letters] :
         {std::pair(false, false), {false, true}, {true, false}, {true, true}})
      WARREN_RETURN_IF_ERROR(TakeOver(has_ttl, has_dead_letters));
    std::erase_if(definitions.steps, [](const cluster::Step& step) {
      return !std::holds_alternative<cluster::AddBinding>(step);
    });
    WARREN_RETURN_IF_ERROR(Bind(definitions));
    WARREN_RETURN_IF_ERROR(SendContents(/*appends=*/true));
  }
  for (const Job& job : jobs_) {
    if (job.row->result() == "planned") job.row->set_result(job.appends ? "appended" : "restored");
  }
  return End(scope_.keeps_routes() ? RestoreStep::END_WITHDRAWN : RestoreStep::END_FINISHED);
}

RestoreStep Restore::StepFor(const cluster::Batch& definitions, RestoreStep::Stage stage) const {
  RestoreStep step;
  *step.mutable_scope() = scope_;
  step.set_stage(stage);
  step.set_definitions(cluster::EncodeCommand(definitions));
  return step;
}

// An older node hands over all holding queues in the first step.
absl::Status Restore::Bind(const cluster::Batch& bindings) const {
  constexpr char kMoving[] = "moving the messages that were published during the restore";
  options_.progress(kMoving);
  RestoreStep step = StepFor(bindings, RestoreStep::STAGE_BIND);
  for (step.set_holders_after(0);;) {
    WARREN_ASSIGN_OR_RETURN(const RestoreReply reply, execute_(step));
    if (reply.holders_left() == 0) return absl::OkStatus();
    step.set_holders_after(reply.last_holder());
    options_.progress(absl::StrCat(kMoving, "; queues left: ", reply.holders_left()));
  }
}

absl::Status Restore::End(RestoreStep::End end) {
  RestoreStep step;
  *step.mutable_scope() = scope_;
  step.set_end(end);
  WARREN_ASSIGN_OR_RETURN(const RestoreReply reply, execute_(step));
  for (std::string& text : NameHoldingQueues(reply)) obstacles_.push_back(std::move(text));
  return absl::OkStatus();
}

// In another cluster, an application may have declared its queue, but not all its bindings. In the
// same one, an operator may have removed them on purpose.
DefinitionChoice Restore::ChoiceOfJobs() const {
  DefinitionChoice choice{.vhost = options_.vhost, .is_of_queues_only = IsOfQueuesOnly()};
  choice.time = queue::Time(manifest_.Shown(replay_->sent_at()).value());
  for (const ReplayedQueue& queue : replay_->queues()) {
    if (scope_.replaces_cluster()) choice.bound.emplace(queue.record->vhost, queue.record->name);
  }
  for (const Job& job : jobs_) {
    const ReplayedQueue& queue = *job.to.queue;
    if (job.IsOwn() && !options_.as) choice.bound.emplace(job.row->vhost(), job.row->name());
    if (job.state != RestoreReply::STATE_MISSING) continue;
    cluster::DeclareQueue& declare =
        choice.queues.emplace_back(cluster::DeclarationOf(*queue.record));
    declare.name = job.row->name();
    declare.user = job.to.step.restore();
    if (queue.machine != nullptr && !job.appends) declare.copy_of = {.source = queue.source};
  }
  return choice;
}

absl::Status Restore::Declare(const cluster::Batch& definitions) {
  options_.progress("adding the definitions");
  WARREN_ASSIGN_OR_RETURN(const RestoreReply reply,
                          execute_(StepFor(definitions, RestoreStep::STAGE_DECLARE)));
  warnings_.insert(warnings_.end(), reply.warnings().begin(), reply.warnings().end());
  for (const RestoreReply::Name& exchange : reply.names()) {
    warnings_.push_back(absl::StrCat(
        "exchange '", exchange.name(), "' in vhost '", exchange.vhost(),
        "' has served other queues without some bindings of the backup; the restored queues can "
        "lack messages that it has routed during the restore"));
  }
  const uint64_t more = reply.name_count() - static_cast<uint64_t>(reply.names_size());
  if (more > 0) warnings_.push_back(absl::StrCat("the same applies to ", more, " more exchanges"));
  return absl::OkStatus();
}

absl::Status Restore::FindDeclaredQueues() {
  for (Job& job : jobs_) {
    if (job.state != RestoreReply::STATE_MISSING) continue;
    const auto accept = [this, &job](const RestoreReply& found) {
      if (found.state() == RestoreReply::STATE_MISSING) {
        return absl::AbortedError(NameOfQueue(job.row->vhost(), job.row->name()) +
                                  " was deleted during the restore");
      }
      if (!Accept(job, found)) job.appends = false;  // A client has declared it meanwhile.
      return absl::OkStatus();
    };
    WARREN_RETURN_IF_ERROR(batcher_.Add(job.to.step, accept));
  }
  return batcher_.Flush();
}

absl::Status Restore::MakeFillers() {
  for (Job& job : jobs_) {
    options_.progress("preparing " + NameOfQueue(job.row->vhost(), job.row->name()));
    if (job.state != RestoreReply::STATE_FILLING) {
      if (job.appends && job.to.queue->machine != nullptr) job.filler = AppendToQueue(job.to);
      continue;
    }
    const auto fill = [this, &job](const RestoreReply& probed) {
      WarnOfLimit(job, probed);
      job.filler = FillCopy(job.to, probed);
      return absl::OkStatus();
    };
    WARREN_RETURN_IF_ERROR(ProbeCopy(job.to, fill));
  }
  return batcher_.Flush();
}

absl::Status Restore::SendContents(bool appends) {
  std::map<raft::GroupId, Job*> filled;
  for (Job& job : jobs_) {
    if (job.filler != nullptr && job.appends == appends) filled[job.to.queue->source] = &job;
  }
  size_t unsent = 0;
  const auto add = [&](const standby::Piece& piece, Job& job) -> absl::Status {
    job.restarts += piece.restarts ? 1 : 0;
    if (job.restarts != job.to.queue->restarts) return absl::OkStatus();
    for (const raft::Entry& entry : piece.entries) {
      if (standby::CopyLog::IsRecord(entry)) continue;  // In a backup of a standby.
      unsent -= job.filler->bytes();
      absl::Status added = job.filler->Add(entry);
      if (added.ok() && job.filler->bytes() >= kStepBytes) added = job.filler->Send();
      if (!added.ok()) return added;
      unsent += job.filler->bytes();
    }
    if (unsent < kUnsentBytesMax) return absl::OkStatus();
    unsent = 0;
    for (const auto& [source, each] : filled) WARREN_RETURN_IF_ERROR(each->filler->Send());
    return absl::OkStatus();
  };
  FlowReader reader(&archive_, &manifest_, options_.progress, "restoring");
  const auto is_filled = [&filled](raft::GroupId queue) { return filled.contains(queue); };
  while (reader.batches() < replay_->batches() && !filled.empty()) {
    WARREN_ASSIGN_OR_RETURN(const std::optional<FlowReader::Read> read, reader.Next(is_filled));
    if (!read) return absl::DataLossError("the backup has changed during the restore");
    for (const standby::Item& item : read->batch.items) {
      const auto* const piece = std::get_if<standby::Piece>(&item);
      const auto found = piece == nullptr ? filled.end() : filled.find(piece->queue);
      if (found == filled.end()) continue;
      if (absl::Status added = add(*piece, *found->second); !added.ok()) return added;
    }
  }
  for (const auto& [source, job] : filled) {
    options_.progress("completing " + NameOfQueue(job->row->vhost(), job->row->name()));
    WARREN_RETURN_IF_ERROR(std::exchange(job->filler, nullptr)->Finish());
  }
  return batcher_.Flush();
}

absl::Status Restore::TakeOver(bool has_ttl, bool has_dead_letters) {
  for (const Job& job : jobs_) {
    if (job.state != RestoreReply::STATE_FILLING || job.has_ttl != has_ttl ||
        job.to.queue->record->dead_letter.enabled != has_dead_letters)
      continue;
    options_.progress("opening " + NameOfQueue(job.row->vhost(), job.row->name()));
    const auto warn = [this, &job](const RestoreReply& reply) {
      WarnOfLimit(job, reply);
      return absl::OkStatus();
    };
    WARREN_RETURN_IF_ERROR(TakeOverCopy(job.to, warn));
  }
  return batcher_.Flush();
}

void Restore::WarnOfLimit(const Job& job, const RestoreReply& opened) {
  if (!opened.exceeds_limit()) return;
  warnings_.push_back(NameOfQueue(job.row->vhost(), job.row->name()) +
                      " exceeds its length limit. New messages replace the oldest ones, and in"
                      " five minutes it drops those above the limit");
}

}  // namespace warren::backup
