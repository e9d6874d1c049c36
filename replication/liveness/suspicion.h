// Suspicion: whether a peer is considered alive.
#pragma once

#include <optional>

#include "base/monotonic_time.h"
#include "replication/liveness/config.h"
#include "replication/liveness/sent_beats.h"

namespace warren::replication {

// Collects the evidence for a peer (heartbeats) and against it (silence, broken streams, refused
// connections). The verdict changes only in Judge():
//
//                    heartbeat                   Deadline() passes
//     kNew ------------------------> kTrusted ----------------------> kSuspected
//       |                                ^                                |   ^
//       |                                +----------- heartbeat ----------+   |
//       +----------------------- Deadline() passes ---------------------------+
//
// Only a heartbeat makes a suspected peer trusted again; neither a new stream nor GrantFullTime()
// does. Thread safety: a plain value.
class Suspicion {
 public:
  enum class Verdict { kNew, kTrusted, kSuspected };

  // `timeout`, here and below: how long the peer may be silent from now on. A longer time that
  // was granted earlier stays in force, because the peer's lease may depend on it.
  Suspicion(MonotonicTime now, absl::Duration timeout)
      : silent_since_(now), trusted_until_(now + timeout) {}

  // Evidence.
  void Hear(MonotonicTime now, absl::Duration timeout);
  void LoseStream(MonotonicTime now);
  void OpenStream() { unreachable_ = false; }
  void FindUnreachable() { unreachable_ = true; }
  // Call when this node did not process heartbeats for a while: the peer's silence is counted from
  // now. Has no effect on a suspected peer.
  void GrantFullTime(MonotonicTime now, absl::Duration timeout);

  // Returns true if the verdict has changed.
  bool Judge(MonotonicTime now, const LivenessConfig& config);

  Verdict verdict() const { return verdict_; }
  // Returns whether a heartbeat arrived since the last judgement.
  bool HasNewHeartbeat() const { return has_new_heartbeat_; }
  // Returns when the peer may be suspected according to the evidence so far; may be in the past.
  MonotonicTime Deadline(const LivenessConfig& config) const;

 private:
  Verdict verdict_ = Verdict::kNew;
  MonotonicTime silent_since_;  // The silence is counted from this time.
  MonotonicTime trusted_until_;
  std::optional<MonotonicTime> lost_at_;  // When the first stream broke since the last heartbeat.
  bool unreachable_ = false;              // Connections were refused since the last heartbeat.
  bool has_new_heartbeat_ = false;
};

}  // namespace warren::replication
