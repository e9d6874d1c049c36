#include "cli/backup/step_batcher.h"

#include <algorithm>
#include <utility>

#include "base/status_macros.h"

namespace warren::backup {

absl::Status StepBatcher::Add(admin::v1::RestoreStep step, ReplyFn done) {
  const size_t bytes = step.ByteSizeLong();
  const auto is_of_same_queue = [&step](const admin::v1::RestoreStep& other) {
    return other.queue() == step.queue() && other.vhost() == step.vhost();
  };
  if (done_.size() >= steps_max_ || bytes_ + bytes > kStepBytes ||
      std::ranges::any_of(batch_.together(), is_of_same_queue)) {
    WARREN_RETURN_IF_ERROR(Flush());
  }
  *batch_.add_together() = std::move(step);
  done_.push_back(std::move(done));
  bytes_ += bytes;
  return absl::OkStatus();
}

absl::Status StepBatcher::Flush() {
  const admin::v1::RestoreStep batch = std::exchange(batch_, {});
  const std::vector<ReplyFn> done = std::exchange(done_, {});
  bytes_ = 0;
  if (done.empty()) return absl::OkStatus();
  const bool is_single = done.size() == 1;
  WARREN_ASSIGN_OR_RETURN(const auto reply, execute_(is_single ? batch.together(0) : batch));
  if (is_single) return done.front()(reply);
  if (reply.together_size() != batch.together_size())
    return absl::InternalError("the node has not answered all steps of the restore");
  auto each = reply.together().begin();
  for (const ReplyFn& take : done) WARREN_RETURN_IF_ERROR(take(*each++));
  return absl::OkStatus();
}

}  // namespace warren::backup
