#include "replication/liveness/suspicion.h"

#include <algorithm>

namespace warren::replication {

void Suspicion::Hear(MonotonicTime now, absl::Duration timeout) {
  silent_since_ = now;
  trusted_until_ = std::max(trusted_until_, now + timeout);
  lost_at_.reset();
  unreachable_ = false;
  has_new_heartbeat_ = true;
}

void Suspicion::LoseStream(MonotonicTime now) {
  // Both directions may break one after the other; the first one counts.
  if (!lost_at_.has_value()) lost_at_ = now;
}

void Suspicion::GrantFullTime(MonotonicTime now, absl::Duration timeout) {
  silent_since_ = now;
  trusted_until_ = std::max(trusted_until_, now + timeout);
  if (lost_at_.has_value()) lost_at_ = now;
}

bool Suspicion::Judge(MonotonicTime now, const LivenessConfig& config) {
  const Verdict before = verdict_;
  if (now >= Deadline(config)) {
    verdict_ = Verdict::kSuspected;
  } else if (has_new_heartbeat_) {
    verdict_ = Verdict::kTrusted;
  }
  has_new_heartbeat_ = false;
  return verdict_ != before;
}

MonotonicTime Suspicion::Deadline(const LivenessConfig& config) const {
  if (lost_at_.has_value()) {
    // With a timeout factor, a break alone is no evidence: a new stream takes long, and the peer
    // may not see the break before its lengthened lease has ended.
    const bool is_lengthened = trusted_until_ - silent_since_ > config.suspect_after;
    if (is_lengthened && !unreachable_) return trusted_until_;
    return std::min(trusted_until_, unreachable_ ? *lost_at_ : *lost_at_ + config.broken_grace);
  }
  // The first connection failed, so there was never a stream that could break.
  const bool first_contact = verdict_ == Verdict::kNew && !has_new_heartbeat_;
  return unreachable_ && first_contact ? silent_since_ : trusted_until_;
}

}  // namespace warren::replication
