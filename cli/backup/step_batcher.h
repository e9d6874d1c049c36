// StepBatcher: sends the steps of different queues to the node together.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"

#include "proto/backup_admin.pb.h"

namespace warren::backup {

// Executes a step on the node. After an error, only the end of the restore may follow.
using StepFn =
    std::function<absl::StatusOr<admin::v1::RestoreReply>(const admin::v1::RestoreStep&)>;

inline constexpr size_t kStepBytes = size_t{1} << 20;  // Only a single queue's step is larger.

// One step after the other would take a restore of thousands of queues many minutes on a busy node.
//
// Thread safety: one thread.
class StepBatcher {
 public:
  using ReplyFn = std::function<absl::Status(const admin::v1::RestoreReply&)>;

  explicit StepBatcher(StepFn execute) : execute_(std::move(execute)) {}

  void set_steps_max(size_t steps_max) { steps_max_ = steps_max; }  // 0 for an older node.

  // A later call executes the step, after the earlier ones of its queue. `done` must not call
  // Add().
  absl::Status Add(admin::v1::RestoreStep step, ReplyFn done);
  absl::Status Flush();  // Executes the steps that wait. Returns the first error.

 private:
  const StepFn execute_;
  size_t steps_max_ = 0;
  admin::v1::RestoreStep batch_;
  std::vector<ReplyFn> done_;  // For each step of the batch.
  size_t bytes_ = 0;
};

}  // namespace warren::backup
