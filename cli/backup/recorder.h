// Recorder: writes the flow of a cluster to an Archive.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/backup/archive.h"
#include "cli/backup/earlier_series.h"
#include "cli/backup/retention.h"
#include "cli/backup/stream_sharer.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "standby/formats.h"

namespace warren::backup {

struct RecorderOptions {
  bool follows = false;
  Retention retention{};
  std::optional<standby::Positions> start{};  // Makes a partial series; see Manifest.
  std::vector<raft::GroupId> doubted{};       // For a partial series.
  std::function<void(const std::string&)> warn = [](const std::string&) {};
  // Gets the time of a cut with all queues when it is durable; about once a minute, and at the end.
  std::function<void(raft::LogTime)> on_stored = [](raft::LogTime) {};

  // The following times are measured with the clock of the flow.
  uint64_t file_bytes_max = 8 << 20;
  uint64_t flush_us = 1'000'000;
  uint64_t idle_flush_us = 60'000'000;  // While only time passes.
  // If the incomplete queues make no progress for so long, the series does without them.
  uint64_t stall_us = 30'000'000;
  // A series that is followed ends at four times its base plus these bytes, or at so many files.
  uint64_t growth_bytes = 256 << 20;
  uint64_t files_max = 50'000;
};

// Chooses the series, and continues it after any interruption. Writing a flow file is the step that
// counts: only one writer can create it, and the next run adopts files that the manifest lacks.
// If the cluster goes backwards, the series ends before the batch that shows it, and is kept.
// After an error, the Recorder must not be used any more.
//
// Thread safety: one thread.
class Recorder {
 public:
  Recorder(Archive* archive, RecorderOptions options);

  // Returns the first frame for the node. The arguments are those of a BackupFrame.
  absl::StatusOr<std::string> OnConnected(const std::string& cluster, bool has_histories = false,
                                          bool has_exact_cuts = false);

  struct Next {
    enum class Kind : uint8_t { kSend, kRefused, kReconnect, kDone } kind = Kind::kSend;
    std::string text{};  // The frame to send, or why the node has refused.
  };
  absl::StatusOr<Next> OnFrame(std::string frame);
  absl::Status Flush();    // Call when a connection ends.
  absl::Status Release();  // Call after the last Flush(): other backups may delete the series now.

  const Manifest& manifest() const { return manifest_; }  // Its files are durable after Flush().
  uint64_t bytes_behind() const { return bytes_behind_; }
  raft::LogTime EarliestTime() const;  // That the target can restore. Requires: a usable series.
  std::vector<std::string> IncompleteQueues() const;  // Their names, as of the last cut.

 private:
  struct Frame {
    base::Bytes bytes{};
    std::optional<standby::Batch> with_chunks{};  // Instead of the bytes.
  };

  absl::Status ChooseSeries(const std::string& cluster, bool has_histories);
  absl::Status AdoptFiles();
  bool IsFull() const;
  bool GoesBackwards(const standby::Batch& batch);
  absl::Status Keep(Manifest* series);
  absl::Status NoteLostEntries(const standby::Batch& batch, bool was_usable);
  absl::Status KeepPredecessorOf(const Manifest& series, raft::LogTime if_usable_before);
  absl::Status KeepEarlierSeries();
  absl::Status Note(const standby::Batch& batch);
  std::vector<std::string> UnfilledQueues() const;
  void OnCut(const standby::RoundEnd& end, const standby::Batch& batch);
  void Hold(std::string frame, standby::Batch batch);
  bool IsFileDue(raft::LogTime now) const;
  absl::Status WriteFiles(StreamSharer::Rest rest);
  absl::Status Announce();
  absl::Status Maintain();
  void WarnOfIncompleteQueues();
  void WarnOfGaps(const standby::Batch& first_usable) const;

  Archive& archive_;
  const RecorderOptions options_;
  Manifest manifest_;  // Its positions and times include `frames_`.
  std::vector<Frame> frames_;
  uint64_t frames_bytes_ = 0;  // Without the chunks of streams.
  StreamSharer streams_;
  raft::LogTime flushed_at_;
  bool has_news_ = false;      // In `frames_`.
  int cuts_since_change_ = 0;  // A removal counts only with the second one.
  bool is_index_behind_ = false;
  raft::LogTime announced_at_;
  raft::LogTime complete_cut_;                 // The last one, unless `on_stored` has got it.
  std::optional<raft::LogTime> retained_at_;   // When the retention was applied last.
  std::optional<RestorableTimes> restorable_;  // At that time.
  EarlierSeries earlier_;
  std::vector<raft::GroupId> warned_of_;  // The incomplete queues of the last warning.

  // Of the connection.
  cluster::CopiedDefinitions copied_;
  bool has_compared_catalog_ = false;
  uint64_t batches_ = 0;
  uint64_t bytes_behind_ = 0;
  bool is_of_standby_ = false;
  bool is_complete_ = false;  // It has had a cut, and the last one names no queue.
  std::vector<raft::GroupId> incomplete_;
  // When each queue last had a piece, or was first named as incomplete.
  std::map<raft::GroupId, raft::LogTime> moved_at_;
};

// Accepts any bytes.
absl::StatusOr<standby::Message> DecodeFrame(std::string_view frame);
// Returns whether a cut is too old to stand for the time at which it was sent.
bool IsStale(raft::LogTime cut, raft::LogTime sent);
std::string NameOfQueue(const std::string& vhost, const std::string& queue);

}  // namespace warren::backup
