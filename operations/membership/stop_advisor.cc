#include "operations/membership/stop_advisor.h"

namespace warren::operations {

StopAdvisor::Advice StopAdvisor::Advise(absl::FunctionRef<Situation()> look) {
  const base::MonotonicTime began = clock_.Now();
  {
    const absl::MutexLock lock(&mutex_);
    if (!IsWaiting()) wait_ = Wait();  // Another request: it waits as long as the first one.
    if (wait_.is_released) return Advice::kJustStop;
    ++looking_;
  }
  const Situation situation = look();
  const absl::MutexLock lock(&mutex_);
  const base::MonotonicTime now = clock_.Now();
  --looking_;
  answered_ = now;
  const auto has_held = [now](bool holds, base::MonotonicTime from, absl::Duration timeout,
                              std::optional<base::MonotonicTime>* since) {
    if (!holds) since->reset();
    if (holds && !*since) *since = from;
    return *since && now - **since >= timeout;
  };
  const absl::Duration timeout = TimeoutWith(situation.others);
  const bool none_stays =
      has_held(timeout != absl::InfiniteDuration(), began, timeout, &wait_.none_stays_since);
  if (has_held(!situation.is_needed, now, kSteady, &wait_.safe_since)) return Advice::kDrainAndStop;
  return none_stays || wait_.is_released ? Advice::kJustStop : Advice::kWait;
}

bool StopAdvisor::WantsToStop() const {
  const absl::MutexLock lock(&mutex_);
  return IsWaiting();
}

bool StopAdvisor::Release() {
  const absl::MutexLock lock(&mutex_);
  if (!IsWaiting()) return false;
  wait_.is_released = true;
  return true;
}

bool StopAdvisor::IsWaiting() const {
  return looking_ > 0 || (answered_ && clock_.Now() - *answered_ <= kRequestLifetime);
}

absl::Duration StopAdvisor::TimeoutWith(const std::vector<OtherNode>& others) {
  using State = OtherNode::State;
  bool one_stays = false;
  bool one_is_silent = false;
  bool one_stops = false;
  bool all_drained = !others.empty();
  for (const OtherNode& other : others) {
    one_stays = one_stays || other.state == State::kStays;
    all_drained = all_drained && other.state == State::kDrainedAndDown;
    // A node that has stopped a moment earlier must not prolong the wait of this one.
    const bool is_down = other.state == State::kDown || other.state == State::kDrainedAndDown;
    State& last = wait_.last_seen.try_emplace(other.node, other.state).first->second;
    if (!is_down) last = other.state;
    one_is_silent = one_is_silent || last == State::kSilent;
    one_stops = one_stops || last == State::kWantsToStop;
  }
  if (one_stays) return absl::InfiniteDuration();
  if (one_is_silent) return kSilenceTimeout;
  return one_stops || all_drained ? kAllStopTimeout : kAloneTimeout;
}

}  // namespace warren::operations
