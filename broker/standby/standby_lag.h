// StandbyLag: how far the standby is behind each queue, as one shard knows it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "cluster/catalog/records/records.h"
#include "cluster/catalog/records/site.h"
#include "standby/coverage.h"

namespace warren::broker {

// Decides the policy key standby-max-lag. Lags grow by themselves while no news arrive. Groups and
// log times are those of the active site.
//
// Thread safety: a plain value.
class StandbyLag {
 public:
  // Call when the node begins to serve, and at least once a second afterwards. A new pairing or a
  // promotion has each queue's limit to copy it. A node that starts has not: the standby may have
  // been promoted while it was down.
  void FollowSite(const cluster::Site& site, base::MonotonicTime now);

  // Both do nothing if they are repeated.
  void AddCut(raft::LogTime time, std::span<const cluster::GroupId> incomplete);
  void Add(const standby::Coverage& coverage);
  // The log clock of the node that has sent the latest news.
  void SetClock(raft::LogTime time, base::MonotonicTime now);

  bool is_in_force() const { return is_in_force_; }
  // Returns whether the publishers of the queue must wait.
  bool IsTooLarge(const cluster::Queue& queue, base::MonotonicTime now) const;
  std::optional<absl::Duration> Of(cluster::GroupId queue, base::MonotonicTime now) const;

  const standby::Coverage& coverage() const { return known_.coverage; }
  // A queue whose time is unknown has been incomplete at least since then.
  raft::LogTime known_since() const { return known_.since; }

 private:
  struct Known {
    standby::Coverage coverage{};
    raft::LogTime since{};
    raft::LogTime last_cut{};
    raft::LogTime last_coverage{};
  };
  struct Seen {
    uint64_t epoch = 0;
    uint64_t origin = 0;
    bool is_paired = false;
    friend bool operator==(const Seen&, const Seen&) = default;
  };

  void Merge(const standby::Coverage& coverage);

  Known known_;
  std::optional<Seen> seen_;
  bool is_in_force_ = false;
  bool waits_for_standby_ = false;
  std::optional<base::MonotonicTime> waits_since_;  // nullopt: since before the start.
  raft::LogTime clock_;
  base::MonotonicTime clock_at_;
};

}  // namespace warren::broker
