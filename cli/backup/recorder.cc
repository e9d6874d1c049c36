#include "cli/backup/recorder.h"

#include <algorithm>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/coding.h"
#include "base/status_macros.h"
#include "cli/backup/crypto.h"
#include "cli/backup/flow_reader.h"
#include "cli/backup/replay.h"
#include "cluster/catalog/records/federation_name.h"
#include "standby/copied_queue.h"

namespace warren::backup {
namespace {

constexpr uint64_t kAnnounceEveryUs = 60'000'000;
// Before the first cut, files only let an interrupted backup continue, and larger ones are faster.
constexpr uint64_t kFlushesPerFileOfChunks = 10;
// Each application of the retention reads all manifests, so both their number and that work are
// bounded for any rate of messages.
constexpr uint64_t kSeriesPerAgeMax = 1000;
constexpr uint64_t kRetentionsPerAge = 50;
constexpr uint64_t kStaleCutUs = 10'000'000;

std::string EncodeFrame(const standby::Message& message) {
  return standby::Compress(standby::Encode(message).Flatten().view());
}

absl::Status OtherWriter(const absl::Status& status) {
  if (!absl::IsAlreadyExists(status)) return status;
  return absl::AbortedError(absl::StrCat(
      status.message(), ": another backup is writing to this target; stop one of the two"));
}

bool IsDamage(const absl::Status& status) {
  return absl::IsNotFound(status) || absl::IsDataLoss(status);
}

// Without exact cuts, a copy that still holds a snapshot is incomplete. Only its log shows that.
absl::StatusOr<std::vector<raft::GroupId>> FindIncompleteCopies(const Archive& archive,
                                                                const Manifest& series) {
  const ProgressFn silent = [](const std::string&) {};
  FlowReader reader(&archive, &series, silent, "verifying");
  Replay replay(&series, [](const cluster::Queue& queue) { return queue.copy_of.has_value(); });
  WARREN_RETURN_IF_ERROR(replay.Run(&reader, raft::LogTime(UINT64_MAX)));
  std::vector<raft::GroupId> copies;
  for (const ReplayedQueue& queue : replay.queues()) {
    if (queue.is_incomplete) copies.push_back(queue.source);
  }
  return copies;
}

}  // namespace

absl::StatusOr<standby::Message> DecodeFrame(std::string_view frame) {
  WARREN_ASSIGN_OR_RETURN(const base::Bytes bytes, standby::Decompress(frame));
  return standby::Decode<standby::Message>(bytes);
}

bool IsStale(raft::LogTime cut, raft::LogTime sent) { return cut + kStaleCutUs < sent; }

std::string NameOfQueue(const std::string& vhost, const std::string& queue) {
  return absl::StrCat("queue '", queue, "' in vhost '", vhost, "'");
}

Recorder::Recorder(Archive* archive, RecorderOptions options)
    : archive_(*archive), options_(std::move(options)) {}

absl::StatusOr<std::string> Recorder::OnConnected(const std::string& cluster, bool has_histories,
                                                  bool has_exact_cuts) {
  WARREN_RETURN_IF_ERROR(Flush());
  const uint64_t previous = manifest_.series;
  const bool is_new_cluster = previous == 0 || manifest_.cluster != cluster;
  if (is_new_cluster || manifest_.is_kept || IsFull())
    WARREN_RETURN_IF_ERROR(ChooseSeries(cluster, has_histories));
  // It is back before its upgrade.
  if (!has_histories && manifest_.catalog != standby::History()) {
    WARREN_RETURN_IF_ERROR(Keep(&manifest_));
    WARREN_RETURN_IF_ERROR(ChooseSeries(cluster, has_histories));
  }
  if (is_new_cluster) {
    WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> hidden,
                            archive_.NameHiddenSeries(manifest_, /*is_incomplete=*/false));
    for (const std::string& warning : hidden) options_.warn(warning);
    WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> losses, NameLosses(archive_));
    for (const std::string& warning : losses) options_.warn(warning);
  }
  if (manifest_.series != previous && !manifest_.is_partial) {
    WARREN_ASSIGN_OR_RETURN(earlier_, EarlierSeries::Before(manifest_, archive_));
  }
  if (!has_histories) earlier_.Compare(standby::SourceState());
  manifest_.is_followed = options_.follows;
  manifest_.has_exact_cuts = has_exact_cuts && (manifest_.files == 0 || manifest_.has_exact_cuts);
  frames_.emplace_back();
  has_compared_catalog_ = false;
  batches_ = 0;
  is_complete_ = false;
  cuts_since_change_ = 0;
  standby::Start start{.wants_branches = has_histories && !manifest_.is_partial};
  for (const auto& [queue, position] : manifest_.positions)
    start.positions.push_back({queue, position});
  return EncodeFrame(start);
}

absl::Status Recorder::ChooseSeries(const std::string& cluster, bool has_histories) {
  WARREN_RETURN_IF_ERROR(Release());
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> all, archive_.ListSeries());
  const bool is_partial = options_.start.has_value();
  if (!options_.retention.age_us || manifest_.cluster != cluster) retained_at_.reset();
  streams_ = StreamSharer();
  announced_at_ = {};
  moved_at_.clear();
  absl::StatusOr<Manifest> last = all.empty() ? Manifest() : archive_.ReadManifest(all.back());
  absl::Status status = last.status();
  bool may_reuse = false;
  if (last.ok() && !all.empty()) {
    // A restore takes the newest series, which must not hide one of the other kind.
    if (last->is_partial != is_partial) {
      return absl::FailedPreconditionError(absl::StrCat(
          archive_.path(), is_partial ? " contains backups" : " contains the messages of a rejoin",
          "; use another target"));
    }
    if (cluster.starts_with(cluster::kSplitIdPrefix) &&
        !last->cluster.starts_with(cluster::kSplitIdPrefix)) {
      return absl::FailedPreconditionError(absl::StrCat(
          archive_.path(),
          " has the backups of another cluster, and this one was split off. Use "
          "another target here, and continue the backups of production at its own nodes"));
    }
    manifest_ = *std::move(last);
    if (!is_partial && manifest_.cluster == cluster && !manifest_.is_being_deleted &&
        !manifest_.is_kept) {
      status = AdoptFiles();
      if (status.ok() && (options_.follows ? !IsFull() : !manifest_.IsUsable())) return status;
      may_reuse = status.ok() && has_histories;
    }
  }
  if (!status.ok() && !IsDamage(status)) return status;
  if (!status.ok()) options_.warn(absl::StrCat(status.message(), "; a new series begins"));
  // The number of a missing series is not used again.
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> indexed, archive_.ListIndex());
  const Manifest earlier = std::exchange(
      manifest_,
      Manifest{.series =
                   std::max(all.empty() ? 0 : all.back(), indexed.empty() ? 0 : indexed.back()) + 1,
               .id = *base::Reader(RandomBytes(8)).Fixed64() | 1,
               .cluster = cluster,
               .is_partial = is_partial,
               .start = options_.start.value_or(standby::Positions()),
               .positions = options_.start.value_or(standby::Positions()),
               .doubted = options_.doubted,
               .shares_streams = has_histories && !is_partial});
  if (may_reuse) streams_.Reuse(earlier, &manifest_);
  WARREN_RETURN_IF_ERROR(OtherWriter(archive_.WriteManifest(manifest_, Store::IfExists::kFail)));
  return archive_.WriteIndex(manifest_);
}

// The times of the adopted files do not count, so a run without --follow gets a cut of its own.
absl::Status Recorder::AdoptFiles() {
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> files, archive_.ListFiles(manifest_.series));
  WARREN_RETURN_IF_ERROR(archive_.CheckSizes(manifest_));
  const raft::LogTime first = manifest_.first;
  while (!files.empty() && manifest_.files < files.back()) {
    const std::string path = archive_.PathOf(manifest_.series, manifest_.files + 1);
    WARREN_ASSIGN_OR_RETURN(const FlowFile file, archive_.ReadFile(manifest_, manifest_.files + 1));
    if (file.previous != manifest_.checksum)
      return absl::DataLossError(path + " does not continue the previous file");
    for (const StreamFolder& folder : file.attached) {
      const auto known = std::ranges::find(manifest_.streams, folder.id, &StreamFolder::id);
      (known == manifest_.streams.end() ? manifest_.streams.emplace_back() : *known) = folder;
    }
    for (const base::Bytes& frame : file.frames) {
      if (frame.empty()) continue;
      WARREN_ASSIGN_OR_RETURN(const standby::Message message, DecodeFrame(frame.view()), path);
      const auto* const batch = std::get_if<standby::Batch>(&message);
      if (batch == nullptr) continue;
      if (const absl::Status noted = Note(*batch); !noted.ok()) return base::Annotate(noted, path);
    }
    ++manifest_.files;
    manifest_.checksum = file.checksum;
    manifest_.bytes += file.bytes;
  }
  manifest_.first = first;
  moved_at_.clear();
  complete_cut_ = {};
  const absl::StatusOr<Manifest> indexed = archive_.ReadIndex(manifest_.series);
  if (!indexed.ok() || (indexed->id == manifest_.id && indexed->files <= manifest_.files))
    return absl::OkStatus();
  return absl::DataLossError(archive_.PathOf(manifest_.series, 0) + " is not the last version");
}

bool Recorder::IsFull() const {
  if (!manifest_.IsUsable()) return false;
  const uint64_t duration_min = options_.retention.age_us.value_or(0) / kSeriesPerAgeMax;
  return manifest_.files >= options_.files_max ||
         (manifest_.last >= manifest_.first + duration_min &&
          manifest_.TotalBytes() > 4 * manifest_.base_bytes + options_.growth_bytes);
}

absl::StatusOr<Recorder::Next> Recorder::OnFrame(std::string frame) {
  WARREN_ASSIGN_OR_RETURN(standby::Message message, DecodeFrame(frame), "the node's answer");
  if (const auto* const refusal = std::get_if<standby::Refusal>(&message))
    return Next{Next::Kind::kRefused, refusal->why};
  auto* const batch = std::get_if<standby::Batch>(&message);
  if (batch == nullptr) return absl::InternalError("the node has sent an unexpected message");
  if (!manifest_.is_partial && GoesBackwards(*batch)) {
    WARREN_RETURN_IF_ERROR(Flush());
    WARREN_RETURN_IF_ERROR(Keep(&manifest_));
    return Next{Next::Kind::kReconnect};
  }
  WARREN_RETURN_IF_ERROR(KeepEarlierSeries());
  const bool was_usable = manifest_.IsUsable();
  WARREN_RETURN_IF_ERROR(Note(*batch));
  WARREN_RETURN_IF_ERROR(NoteLostEntries(*batch, was_usable));
  bytes_behind_ = batch->bytes_behind;
  const raft::LogTime now = batch->now;
  const bool becomes_usable = !was_usable && manifest_.IsUsable();
  const bool checks_copies = becomes_usable && !options_.follows &&
                             batch->standby_cut.has_value() && !manifest_.has_exact_cuts;
  if (becomes_usable) WarnOfGaps(*batch);
  if (options_.follows && manifest_.IsUsable()) WarnOfIncompleteQueues();
  Hold(std::move(frame), std::move(*batch));

  if (batches_++ == 0) flushed_at_ = now;
  if (becomes_usable || IsFileDue(now)) {
    flushed_at_ = now;
    WARREN_RETURN_IF_ERROR(
        WriteFiles(becomes_usable ? StreamSharer::Rest::kWrite : StreamSharer::Rest::kHold));
    std::vector<raft::GroupId> copies;
    if (checks_copies) {
      WARREN_ASSIGN_OR_RETURN(copies, FindIncompleteCopies(archive_, manifest_));
    }
    if (!copies.empty()) {  // So the series replaces no other, and the cluster is not told of it.
      incomplete_.insert(incomplete_.end(), copies.begin(), copies.end());
      is_complete_ = false;
      complete_cut_ = {};
      manifest_.is_incomplete = true;
      absl::Status written = archive_.WriteManifest(manifest_, Store::IfExists::kReplace);
      if (!written.ok()) return written;
    }
    WARREN_RETURN_IF_ERROR(Maintain());
  }
  if (becomes_usable && !options_.follows) return Next{Next::Kind::kDone};
  if (IsFull()) return Next{Next::Kind::kReconnect};
  return Next{Next::Kind::kSend, EncodeFrame(standby::Progress{.batches = batches_})};
}

void Recorder::WarnOfIncompleteQueues() {
  if (warned_of_ == incomplete_) return;
  warned_of_ = incomplete_;
  const std::vector<std::string> names = IncompleteQueues();
  options_.warn(names.empty() ? "the backup has all queues again"
                              : "the backup continues without " + absl::StrJoin(names, ", "));
}

void Recorder::WarnOfGaps(const standby::Batch& first_usable) const {
  if (!first_usable.standby_cut) return;
  if (options_.follows && !manifest_.has_exact_cuts) {
    options_.warn(
        "this series has cuts from an older node of the standby; only verify_backup can tell "
        "whether they are complete");
  }
  const auto* const end = first_usable.items.empty()
                              ? nullptr
                              : std::get_if<standby::RoundEnd>(&first_usable.items.back());
  if (end != nullptr && IsStale(end->time, first_usable.now)) {
    options_.warn("the standby is behind, so the backup may lack the messages after " +
                  ToText(manifest_.Shown(end->time)));
  }
  std::vector<std::string> names;
  for (const auto& [vhost, content] : copied_.state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      if (!queue->copy_of) names.push_back(NameOfQueue(vhost, name));
    }
  }
  if (names.empty()) return;
  options_.warn(absl::StrCat("the standby, and so the backup, has no messages of ",
                             absl::StrJoin(names, ", ")));
}

void Recorder::Hold(std::string frame, standby::Batch batch) {
  const std::optional<size_t> chunk_bytes =
      manifest_.shares_streams ? streams_.Add(&batch, copied_.state(), &manifest_) : std::nullopt;
  if (!chunk_bytes) {
    frames_bytes_ += frame.size();
    return frames_.push_back({.bytes = base::Bytes::Adopt(std::move(frame))});
  }
  for (const standby::Item& item : batch.items) {
    const auto* const piece = std::get_if<standby::Piece>(&item);
    frames_bytes_ += piece != nullptr ? SizeOf(*piece) : raft::kEntryOverheadBytes;
  }
  frames_bytes_ -= *chunk_bytes;
  frames_.push_back({.with_chunks = std::move(batch)});
}

bool Recorder::IsFileDue(raft::LogTime now) const {
  uint64_t pause_us = has_news_ ? options_.flush_us : options_.idle_flush_us;
  if (!manifest_.IsUsable() && streams_.has_news()) pause_us *= kFlushesPerFileOfChunks;
  return frames_bytes_ >= options_.file_bytes_max || streams_.IsFull() ||
         now >= flushed_at_ + pause_us;
}

// Also compares the batch with the earlier series.
bool Recorder::GoesBackwards(const standby::Batch& batch) {
  const auto has_pieces = [this](raft::GroupId id) { return manifest_.positions.contains(id); };
  for (const standby::Item& item : batch.items) {
    if (const auto* const piece = std::get_if<standby::Piece>(&item)) {
      if (piece->restarts) return true;
      earlier_.Compare(*piece);
    } else if (const auto* const state = std::get_if<standby::SourceState>(&item)) {
      const bool is_first = !std::exchange(has_compared_catalog_, true);
      if (is_first && HasLostCatalog(*state, manifest_.catalog)) return true;
      if (std::ranges::any_of(state->lost, has_pieces)) return true;
      earlier_.Compare(*state);
    }
  }
  return false;
}

absl::Status Recorder::Keep(Manifest* series) {
  if (std::exchange(series->is_kept, true)) return absl::OkStatus();
  if (series->IsUsable()) options_.warn(WarningOfKept(*series));
  // Until a reused stream has its snapshot, only an earlier series can restore its chunks.
  const auto lacks_state = [series](const StreamFolder& folder) {
    const auto at = series->positions.find(folder.stream);
    return folder.series != series->series && at != series->positions.end() &&
           !at->second.IsComplete();
  };
  if (std::ranges::any_of(series->streams, lacks_state))
    WARREN_RETURN_IF_ERROR(KeepPredecessorOf(*series, raft::LogTime(UINT64_MAX)));
  return archive_.WriteManifest(*series, Store::IfExists::kReplace);
}

// The previous series may have the only copy of the lost messages. A series that was usable when
// they were lost has them itself.
absl::Status Recorder::NoteLostEntries(const standby::Batch& batch, bool was_usable) {
  std::set<raft::GroupId> damaged;
  std::optional<raft::LogTime> latest;
  for (const standby::Item& item : batch.items) {
    const auto* const piece = std::get_if<standby::Piece>(&item);
    if (piece == nullptr) continue;
    if (!was_usable) latest = std::max(latest, standby::FindDamage(*piece));
    if (piece->kind == standby::Piece::Kind::kEntries) continue;
    for (const raft::Entry& entry : piece->entries) {
      if (standby::IsStandIn(entry)) damaged.insert(piece->queue);
    }
  }
  if (latest) WARREN_RETURN_IF_ERROR(KeepPredecessorOf(manifest_, *latest));
  if (damaged.empty()) return absl::OkStatus();
  for (const auto& [vhost, content] : copied_.state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      if (queue->copy_of && damaged.contains(queue->copy_of->source))
        options_.warn(NameOfQueue(vhost, name) +
                      " has lost messages by damage; this series lacks them");
    }
  }
  return absl::OkStatus();
}

absl::Status Recorder::KeepPredecessorOf(const Manifest& series, raft::LogTime if_usable_before) {
  WARREN_ASSIGN_OR_RETURN(std::vector<uint64_t> all, archive_.ListSeries());
  std::ranges::reverse(all);
  for (const uint64_t number : all) {
    if (number >= series.series) continue;
    absl::StatusOr<Manifest> old = archive_.ReadManifest(number);
    if (absl::IsUnavailable(old.status())) return old.status();
    if (!old.ok() || !old->IsRestorable() || old->cluster != series.cluster) continue;
    if (old->first <= if_usable_before) WARREN_RETURN_IF_ERROR(Keep(&*old));
    if (!old->is_incomplete) break;  // Otherwise it may lack the damaged queue.
  }
  return absl::OkStatus();
}

// Before the batch is stored: a later run cannot repeat its comparison.
absl::Status Recorder::KeepEarlierSeries() {
  for (const uint64_t series : earlier_.TakeLost()) {
    absl::StatusOr<Manifest> old = archive_.ReadManifest(series);
    if (IsDamage(old.status())) continue;
    WARREN_RETURN_IF_ERROR(old.ok() ? Keep(&*old) : old.status());
  }
  return absl::OkStatus();
}

absl::Status Recorder::Note(const standby::Batch& batch) {
  // The clock was set after the last cut.
  const raft::LogTime from =
      manifest_.last == raft::LogTime() ? manifest_.last : manifest_.last + 1;
  if (manifest_.clock.Note(from, batch.clock_correction_us)) has_news_ = true;
  for (const standby::Item& item : batch.items) {
    if (const auto* const end = std::get_if<standby::RoundEnd>(&item)) {
      if (end->is_safe) OnCut(*end, batch);
      continue;
    }
    has_news_ = true;
    cuts_since_change_ = 0;
    if (const auto* const piece = std::get_if<standby::Piece>(&item)) {
      standby::Position& position = manifest_.positions[piece->queue];
      if (piece->from != (piece->restarts ? standby::Position() : position))
        return absl::DataLossError("a piece of the flow does not continue its queue");
      position = piece->to;
      moved_at_[piece->queue] = batch.now;
    } else if (const auto* const deletion = std::get_if<standby::Deletion>(&item)) {
      manifest_.positions.erase(deletion->queue);
      moved_at_.erase(deletion->queue);
    } else if (const auto* const definitions = std::get_if<standby::Definitions>(&item)) {
      if (definitions->is_first) copied_ = cluster::CopiedDefinitions();
      // It only provides names, and adopted files begin in the middle of a connection.
      copied_.Apply(definitions->steps).IgnoreError();
    } else if (const auto* const state = std::get_if<standby::SourceState>(&item)) {
      manifest_.catalog = state->catalog.Tail(1);
    }
  }
  return absl::OkStatus();
}

void Recorder::OnCut(const standby::RoundEnd& end, const standby::Batch& batch) {
  const raft::LogTime now = batch.now;
  if (cuts_since_change_ < 2) {
    ++cuts_since_change_;
    has_news_ = true;
  }
  incomplete_ = end.incomplete;
  is_of_standby_ = batch.standby_cut.has_value();
  const size_t unfilled = UnfilledQueues().size();
  is_complete_ = incomplete_.empty() && unfilled == 0;
  manifest_.is_incomplete = !is_complete_;
  if (is_complete_) complete_cut_ = end.time;
  // A standby that does not follow repeats its last cut, which restores no later time.
  const bool is_behind = batch.standby_cut && manifest_.IsUsable() && IsStale(end.time, now);
  manifest_.last = std::max(manifest_.last, is_behind ? end.time : now);
  bool may_improve = false;
  for (const raft::GroupId queue : incomplete_) {
    if (now < moved_at_.try_emplace(queue, now).first->second + options_.stall_us)
      may_improve = true;
  }
  if (!manifest_.IsUsable() && !may_improve) manifest_.first = manifest_.last;
  incomplete_.resize(incomplete_.size() + unfilled);  // The flow has no groups for them.
}

// The source sends no messages of a queue that a restore is still filling.
std::vector<std::string> Recorder::UnfilledQueues() const {
  std::vector<std::string> names;
  if (manifest_.is_partial) return names;
  if (cluster::HasUnfinishedRestore(copied_.state()))
    names.emplace_back("the queues that an unfinished restore will add");
  for (const auto& [vhost, content] : copied_.state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      const bool is_excluded =
          is_of_standby_ && queue->standby_mode == cluster::StandbyMode::kExcluded;
      if (!queue->copy_of && !is_excluded) names.push_back(NameOfQueue(vhost, name));
    }
  }
  return names;
}

absl::Status Recorder::Flush() {
  if (frames_bytes_ > 0 || streams_.HasRest(manifest_))
    WARREN_RETURN_IF_ERROR(WriteFiles(StreamSharer::Rest::kWrite));
  frames_.clear();
  return Announce();
}

absl::Status Recorder::Release() {
  if (!std::exchange(manifest_.is_followed, false)) return absl::OkStatus();
  absl::StatusOr<Manifest> stored = archive_.ReadManifest(manifest_.series);
  if (!stored.ok()) return IsDamage(stored.status()) ? absl::OkStatus() : stored.status();
  // Another backup may have continued it.
  if (stored->id != manifest_.id || stored->files != manifest_.files || stored->is_being_deleted)
    return absl::OkStatus();
  stored->is_followed = false;
  return archive_.WriteManifest(*stored, Store::IfExists::kReplace);
}

absl::Status Recorder::WriteFiles(StreamSharer::Rest rest) {
  WARREN_ASSIGN_OR_RETURN(const Manifest stored, archive_.ReadManifest(manifest_.series));
  if (stored.id != manifest_.id || stored.is_being_deleted) {
    return absl::AbortedError(absl::StrCat("another backup has deleted series ", manifest_.series,
                                           " of ", archive_.path(), "; give each its own target"));
  }
  std::vector<standby::Batch*> batches;
  for (Frame& frame : frames_) {
    if (frame.with_chunks) batches.push_back(&*frame.with_chunks);
  }
  WARREN_ASSIGN_OR_RETURN(const std::vector<StreamFolder> attached,
                          streams_.Write(batches, rest, &archive_, &manifest_));
  std::vector<base::Bytes> frames;
  for (Frame& frame : std::exchange(frames_, {})) {
    frames.push_back(frame.with_chunks
                         ? base::Bytes::Adopt(EncodeFrame(*std::move(frame.with_chunks)))
                         : std::move(frame.bytes));
  }
  WARREN_RETURN_IF_ERROR(OtherWriter(archive_.AddFile(frames, &manifest_, attached)));
  if (manifest_.IsUsable() && manifest_.base_bytes == 0)
    manifest_.base_bytes = manifest_.TotalBytes();
  frames_bytes_ = 0;
  has_news_ = false;
  is_index_behind_ = true;
  return archive_.WriteManifest(manifest_, Store::IfExists::kReplace);
}

// Tells the index and the cluster what is durable. Requires: no frame is waiting.
absl::Status Recorder::Announce() {
  if (!std::exchange(is_index_behind_, false)) return absl::OkStatus();
  WARREN_RETURN_IF_ERROR(archive_.WriteIndex(manifest_));
  const raft::LogTime cut = std::exchange(complete_cut_, {});
  if (cut != raft::LogTime()) options_.on_stored(cut);
  return absl::OkStatus();
}

absl::Status Recorder::Maintain() {
  if (!manifest_.IsUsable()) return absl::OkStatus();
  const raft::LogTime now = manifest_.last;
  if (announced_at_ == raft::LogTime() || now >= announced_at_ + kAnnounceEveryUs) {
    announced_at_ = now;
    WARREN_RETURN_IF_ERROR(Announce());
  }
  const std::optional<uint64_t> age_us = options_.retention.age_us;
  const bool is_due =
      !retained_at_ || (age_us && now > *retained_at_ + *age_us / kRetentionsPerAge);
  if (!is_complete_ || !is_due) return absl::OkStatus();
  retained_at_ = now;
  WARREN_ASSIGN_OR_RETURN(const Inventory staying,
                          ApplyRetention(options_.retention, manifest_, options_.warn, &archive_));
  restorable_ = TimesIn(staying);
  return absl::OkStatus();
}

raft::LogTime Recorder::EarliestTime() const {
  return restorable_ ? restorable_->first : manifest_.Shown(manifest_.first);
}

std::vector<std::string> Recorder::IncompleteQueues() const {
  std::vector<std::string> names = UnfilledQueues();
  for (const auto& [vhost, content] : copied_.state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      if (queue->copy_of && std::ranges::count(incomplete_, queue->copy_of->source) > 0)
        names.push_back(NameOfQueue(vhost, name));
    }
  }
  return names;
}

}  // namespace warren::backup
