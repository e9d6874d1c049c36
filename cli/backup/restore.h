// Restore: brings the state of a backup at one time into a cluster.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/queue_filler.h"
#include "cli/backup/replay.h"
#include "cli/backup/restored_definitions.h"
#include "proto/backup_admin.pb.h"

namespace warren::backup {

struct RestoreOptions {
  std::optional<raft::LogTime> time{};  // Unset: the latest.
  std::optional<std::string> vhost{};
  std::optional<std::string> queue{};  // Requires: `vhost`.
  std::optional<std::string> as{};     // Requires: `queue`.
  bool appends = false;
  bool allows_duplicates = false;  // See Destination.
  bool restarts_ttl = false;
  bool is_of_queues_only = false;  // No users, policies or parameters. Implied by `queue`.
  bool will_execute = false;       // Execute() will follow Plan().
  ProgressFn progress = [](const std::string&) {};
};

// Returns the series with the latest cut up to `time`.
absl::StatusOr<Manifest> ChooseSeries(const Archive& archive, std::optional<raft::LogTime> time);

// Returns a text for each holding queue that the end of a restore has left.
std::vector<std::string> NameHoldingQueues(const admin::v1::RestoreReply& ended);

// Reads the series twice: Plan() computes the states, and Execute() sends their contents. A second
// Restore with the same time continues an interrupted one. Borrows the archive.
//
// Thread safety: one thread.
class Restore {
 public:
  Restore(const Archive* archive, RestoreOptions options, StepFn execute);

  // Adds no definition of the backup. With `will_execute`, the cluster refuses or holds the
  // messages for its queues from now on, unless Plan() fails.
  absl::Status Plan();
  absl::Status Execute();  // Leaves out the queues of obstacles().

  // ---- After Plan()
  const admin::v1::BackupReport& report() const { return report_; }
  const std::vector<std::string>& warnings() const { return warnings_; }
  const std::vector<std::string>& obstacles() const { return obstacles_; }
  // For a second Restore.
  std::string time() const { return ToText(manifest_.Shown(replay_->sent_at())); }

 private:
  struct Job {
    Destination to;
    admin::v1::BackupReport::Queue* row = nullptr;
    admin::v1::RestoreReply::State state = admin::v1::RestoreReply::STATE_MISSING;
    bool appends = false;
    bool has_ttl = false;
    std::unique_ptr<QueueFiller> filler{};
    uint64_t restarts = 0;

    bool IsOwn() const { return state != admin::v1::RestoreReply::STATE_OTHER; }
  };

  bool IsSelected(const cluster::Queue& queue) const;
  absl::Status MakePlan(const admin::v1::RestoreReply& node);
  absl::Status Announce(const cluster::State& first);
  absl::Status PlanQueue(const ReplayedQueue& queue, admin::v1::BackupReport::Queue* row);
  void PlanJob(Job job, const admin::v1::RestoreReply& found);
  absl::Status AskWhetherNew();
  bool Accept(Job& job, const admin::v1::RestoreReply& found);
  void CompareClocks(const admin::v1::RestoreReply& node);
  void NameRestoredEarlier();
  void CountExpired(Job& job);
  DefinitionChoice ChoiceOfJobs() const;
  absl::Status Declare(const cluster::Batch& definitions);
  absl::Status FindDeclaredQueues();
  absl::Status MakeFillers();
  absl::Status SendContents(bool appends);
  absl::Status TakeOver(bool has_ttl, bool has_dead_letters);
  void WarnOfLimit(const Job& job, const admin::v1::RestoreReply& opened);
  admin::v1::RestoreStep StepFor(const cluster::Batch& definitions,
                                 admin::v1::RestoreStep::Stage stage) const;
  absl::Status Bind(const cluster::Batch& bindings) const;
  absl::Status End(admin::v1::RestoreStep::End end);
  bool IsOfQueuesOnly() const {
    return options_.is_of_queues_only || options_.queue || manifest_.is_partial;
  }

  const Archive& archive_;
  const RestoreOptions options_;
  const StepFn execute_;
  StepBatcher batcher_;  // For the steps of single queues. Empty between the stages.
  Manifest manifest_;
  admin::v1::RestoreStep::Scope scope_;
  bool is_announced_ = false;
  bool has_early_queues_ = false;  // Those that exist were declared by early applications.
  std::optional<Replay> replay_;
  raft::LogTime now_;                // By the log clock of the backup's cluster.
  int64_t clock_correction_us_ = 0;  // See Destination.
  int64_t clock_shift_us_ = 0;
  std::vector<Job> jobs_;
  admin::v1::BackupReport report_;
  std::vector<std::string> warnings_;
  std::vector<std::string> obstacles_;
};

}  // namespace warren::backup
