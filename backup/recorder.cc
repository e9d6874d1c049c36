#include "backup/recorder.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "backup/crypto.h"
#include "base/coding.h"
#include "base/status_macros.h"

namespace warren::backup {
namespace {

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

}  // namespace

absl::StatusOr<standby::Message> DecodeFrame(std::string_view frame) {
  WARREN_ASSIGN_OR_RETURN(const base::Bytes bytes, standby::Decompress(frame));
  return standby::Decode<standby::Message>(bytes);
}

std::string NameOfQueue(const std::string& vhost, const std::string& queue) {
  return absl::StrCat("queue '", queue, "' in vhost '", vhost, "'");
}

Recorder::Recorder(Archive* archive, RecorderOptions options)
    : archive_(*archive), options_(std::move(options)) {}

absl::StatusOr<std::string> Recorder::OnConnected(const std::string& cluster, bool has_histories) {
  WARREN_RETURN_IF_ERROR(Flush());
  const uint64_t previous = manifest_.series;
  const bool is_new_cluster = previous == 0 || manifest_.cluster != cluster;
  if (is_new_cluster || manifest_.is_kept || IsFull())
    WARREN_RETURN_IF_ERROR(ChooseSeries(cluster));
  if (!has_histories && !manifest_.catalog.empty()) {  // It is back before its upgrade.
    WARREN_RETURN_IF_ERROR(Keep(&manifest_));
    WARREN_RETURN_IF_ERROR(ChooseSeries(cluster));
  }
  if (is_new_cluster) {
    WARREN_ASSIGN_OR_RETURN(const std::vector<std::string> hidden,
                            archive_.NameHiddenSeries(manifest_, /*is_incomplete=*/false));
    for (const std::string& warning : hidden) options_.warn(warning);
  }
  if (manifest_.series != previous && !manifest_.is_partial) {
    WARREN_ASSIGN_OR_RETURN(earlier_, EarlierSeries::Before(manifest_, archive_));
  }
  if (!has_histories) earlier_.Compare(standby::SourceState());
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

absl::Status Recorder::ChooseSeries(const std::string& cluster) {
  WARREN_ASSIGN_OR_RETURN(const std::vector<uint64_t> all, archive_.ListSeries());
  const bool is_partial = options_.start.has_value();
  has_deleted_ = false;
  moved_at_.clear();
  absl::StatusOr<Manifest> last = all.empty() ? Manifest() : archive_.ReadManifest(all.back());
  absl::Status status = last.status();
  if (last.ok() && !all.empty()) {
    // A restore takes the newest series, which must not hide one of the other kind.
    if (last->is_partial != is_partial) {
      return absl::FailedPreconditionError(absl::StrCat(
          archive_.path(), is_partial ? " contains backups" : " contains the messages of a rejoin",
          "; use another target"));
    }
    manifest_ = *std::move(last);
    if (!is_partial && manifest_.cluster == cluster && !manifest_.is_being_deleted &&
        !manifest_.is_kept) {
      status = AdoptFiles();
      if (status.ok() && (options_.follows ? !IsFull() : !manifest_.IsUsable())) return status;
    }
  }
  if (!status.ok() && !IsDamage(status)) return status;
  if (!status.ok()) options_.warn(absl::StrCat(status.message(), "; a new series begins"));
  manifest_ = {.series = all.empty() ? 1 : all.back() + 1,
               .id = *base::Reader(RandomBytes(8)).Fixed64() | 1,
               .cluster = cluster,
               .is_partial = is_partial,
               .start = options_.start.value_or(standby::Positions()),
               .positions = options_.start.value_or(standby::Positions()),
               .doubted = options_.doubted};
  return OtherWriter(archive_.WriteManifest(manifest_, Store::IfExists::kFail));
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
    for (const base::Bytes& frame : file.frames) {
      if (frame.empty()) continue;
      WARREN_ASSIGN_OR_RETURN(const standby::Message message, DecodeFrame(frame.view()), path);
      if (const auto* const batch = std::get_if<standby::Batch>(&message))
        WARREN_RETURN_IF_ERROR(Note(*batch), path);
    }
    ++manifest_.files;
    manifest_.checksum = file.checksum;
    manifest_.bytes += file.bytes;
  }
  manifest_.first = first;
  moved_at_.clear();
  return absl::OkStatus();
}

bool Recorder::IsFull() const {
  return manifest_.IsUsable() &&
         (manifest_.bytes > 4 * manifest_.base_bytes + options_.growth_bytes ||
          manifest_.files >= options_.files_max);
}

absl::StatusOr<Recorder::Next> Recorder::OnFrame(std::string frame) {
  WARREN_ASSIGN_OR_RETURN(const standby::Message message, DecodeFrame(frame), "the node's answer");
  if (const auto* const refusal = std::get_if<standby::Refusal>(&message))
    return Next{Next::Kind::kRefused, refusal->why};
  const auto* const batch = std::get_if<standby::Batch>(&message);
  if (batch == nullptr) return absl::InternalError("the node has sent an unexpected message");
  if (!manifest_.is_partial && GoesBackwards(*batch)) {
    WARREN_RETURN_IF_ERROR(Flush());
    WARREN_RETURN_IF_ERROR(Keep(&manifest_));
    return Next{Next::Kind::kReconnect};
  }
  WARREN_RETURN_IF_ERROR(KeepEarlierSeries());
  const bool was_usable = manifest_.IsUsable();
  WARREN_RETURN_IF_ERROR(Note(*batch));
  frames_bytes_ += frame.size();
  frames_.push_back(base::Bytes::Adopt(std::move(frame)));
  bytes_behind_ = batch->bytes_behind;

  const bool becomes_usable = !was_usable && manifest_.IsUsable();
  if (becomes_usable) manifest_.base_bytes = manifest_.bytes + frames_bytes_;
  if (batches_++ == 0) flushed_at_ = batch->now;
  if (becomes_usable || frames_bytes_ >= options_.file_bytes_max ||
      batch->now >= flushed_at_ + (has_news_ ? options_.flush_us : options_.idle_flush_us)) {
    flushed_at_ = batch->now;
    WARREN_RETURN_IF_ERROR(Flush());
    if (is_complete_ && !std::exchange(has_deleted_, true))
      WARREN_RETURN_IF_ERROR(DeleteOldSeries());
  }
  if (becomes_usable && !options_.follows) return Next{Next::Kind::kDone};
  if (becomes_usable && !incomplete_.empty())
    options_.warn("the backup continues without " + absl::StrJoin(IncompleteQueues(), ", "));
  if (IsFull()) return Next{Next::Kind::kReconnect};
  return Next{Next::Kind::kSend, EncodeFrame(standby::Progress{.batches = batches_})};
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
  return archive_.WriteManifest(*series, Store::IfExists::kReplace);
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
      if (end->is_safe) OnCut(*end, batch.now);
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
      if (definitions->is_first) mirror_ = cluster::Mirror();
      // It only provides names, and adopted files begin in the middle of a connection.
      mirror_.Apply(definitions->steps).IgnoreError();
    } else if (const auto* const state = std::get_if<standby::SourceState>(&item)) {
      manifest_.catalog = state->catalog.Tail(1);
    }
  }
  return absl::OkStatus();
}

void Recorder::OnCut(const standby::RoundEnd& end, raft::LogTime now) {
  if (cuts_since_change_ < 2) {
    ++cuts_since_change_;
    has_news_ = true;
  }
  incomplete_ = end.incomplete;
  is_complete_ = incomplete_.empty();
  manifest_.last = std::max(manifest_.last, now);
  bool may_improve = false;
  for (const raft::GroupId queue : incomplete_) {
    if (now < moved_at_.try_emplace(queue, now).first->second + options_.stall_us)
      may_improve = true;
  }
  if (!manifest_.IsUsable() && !may_improve) manifest_.first = manifest_.last;
}

absl::Status Recorder::Flush() {
  if (frames_bytes_ == 0) {
    frames_.clear();
    return absl::OkStatus();
  }
  WARREN_ASSIGN_OR_RETURN(const Manifest stored, archive_.ReadManifest(manifest_.series));
  if (stored.id != manifest_.id || stored.is_being_deleted) {
    return absl::AbortedError(absl::StrCat("another backup has deleted series ", manifest_.series,
                                           " of ", archive_.path(), "; give each its own target"));
  }
  WARREN_RETURN_IF_ERROR(OtherWriter(archive_.AddFile(std::exchange(frames_, {}), &manifest_)));
  frames_bytes_ = 0;
  has_news_ = false;
  return archive_.WriteManifest(manifest_, Store::IfExists::kReplace);
}

// A series that cannot be read stays: it may have another key. That of another cluster stays, too:
// this one may be its empty replacement.
absl::Status Recorder::DeleteOldSeries() {
  if (options_.series_kept == 0) return absl::OkStatus();
  WARREN_ASSIGN_OR_RETURN(std::vector<uint64_t> all, archive_.ListSeries());
  std::ranges::reverse(all);
  uint64_t kept = 1;
  for (const uint64_t series : all) {
    if (series >= manifest_.series) continue;
    const absl::StatusOr<Manifest> old = archive_.ReadManifest(series);
    if (old.ok() && old->cluster != manifest_.cluster && !old->is_being_deleted) continue;
    if (old.ok() && old->is_kept && old->IsUsable()) continue;
    if (!old.ok()) {
      options_.warn(absl::StrCat(old.status().message(), "; --keep leaves this series to you"));
    } else if (old->IsUsable() && !old->is_being_deleted && kept < options_.series_kept) {
      ++kept;
    } else {
      WARREN_RETURN_IF_ERROR(archive_.Delete(*old));
    }
  }
  return absl::OkStatus();
}

std::vector<std::string> Recorder::IncompleteQueues() const {
  std::vector<std::string> names;
  for (const auto& [vhost, content] : mirror_.state().vhosts()) {
    for (const auto& [name, queue] : content.queues) {
      if (queue->copy_of && std::ranges::count(incomplete_, queue->copy_of->source) > 0)
        names.push_back(NameOfQueue(vhost, name));
    }
  }
  return names;
}

}  // namespace warren::backup
