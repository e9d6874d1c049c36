#include "cluster/formation/retried_call.h"

#include <algorithm>

#include "base/check.h"

namespace warren::cluster {
namespace {

constexpr absl::Duration kSlowAnswerPauseMax = absl::Seconds(10);

}  // namespace

RetriedCall::RetriedCall(absl::Duration timeout, FormationPlantedBug bug)
    : timeout_(absl::ToChronoNanoseconds(timeout)), bug_(bug) {}

bool RetriedCall::IsDue(base::MonotonicTime now, absl::Duration pause) const {
  return !is_pending_ && (results_ == 0 || now >= changed_ + std::max(pause, pause_min_));
}

absl::Duration RetriedCall::Begin(base::MonotonicTime now) {
  WARREN_CHECK(!is_pending_);
  is_pending_ = true;
  changed_ = now;
  return absl::FromChrono(timeout_.limit());
}

void RetriedCall::End(const absl::Status& result, base::MonotonicTime now) {
  WARREN_CHECK(is_pending_);
  const absl::Duration took = now - changed_;
  const bool is_timeout = absl::IsDeadlineExceeded(result);
  is_pending_ = false;
  ++results_;
  last_result_ = result;
  changed_ = now;
  pause_min_ = is_timeout ? absl::ZeroDuration() : std::min(took, kSlowAnswerPauseMax);
  if (base::IsPlanted<FormationPlantedBug::kFixedTimeout>(bug_)) return;
  if (is_timeout) timeout_.OnTimeout();
  if (result.ok()) timeout_.OnSuccess(absl::ToChronoNanoseconds(took));
}

}  // namespace warren::cluster
