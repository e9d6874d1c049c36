#include "server/node/loop_heartbeats.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace warren::server {

void LoopHeartbeats::Begin() {
  const absl::MutexLock lock(&mutex_);
  is_watching_ = true;
}

void LoopHeartbeats::Beat(const std::string& loop, base::MonotonicTime now) {
  const absl::MutexLock lock(&mutex_);
  if (is_watching_) last_[loop] = now;
}

void LoopHeartbeats::End() {
  const absl::MutexLock lock(&mutex_);
  is_watching_ = false;
  last_.clear();
}

absl::Duration LoopHeartbeats::LongestSilence(base::MonotonicTime now) const {
  const absl::MutexLock lock(&mutex_);
  absl::Duration longest;
  for (const auto& [loop, last] : last_) longest = std::max(longest, now - last);
  return longest;
}

std::string LoopHeartbeats::FindSilent(absl::Duration limit, base::MonotonicTime now) const {
  const absl::MutexLock lock(&mutex_);
  for (const auto& [loop, last] : last_) {
    if (now - last <= limit) continue;
    return absl::StrCat(loop, " has made no progress for ", absl::ToInt64Seconds(now - last), " s");
  }
  return "";
}

}  // namespace warren::server
