// Site: the part that this cluster has in a pair of an active cluster and its standby.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "queue/types.h"
#include "replication/protocol/types.h"

namespace warren::cluster {

//                     .------ switchover ------> kHandingOver ---.
//   kAlone ---> kActive ------ the other site has a later epoch --+--> kReplaced
//      |           ^                                                      |
//      |           '---- kTakingOver <---- kStandby <------ rejoin -------'
//      '--------------------------------------^
enum class SiteRole : uint8_t { kAlone, kActive, kHandingOver, kReplaced, kStandby, kTakingOver };
// Returns "alone", "active", "handing_over", "replaced", "standby" or "taking_over".
std::string_view SiteRoleName(SiteRole role);

// See standby::Cut. Its groups are those of the active cluster.
struct SiteCut {
  uint64_t generation = 0;
  uint64_t round = 0;
  queue::Time time{};
  std::vector<replication::GroupId> incomplete{};
  uint64_t bytes_behind = 0;
  friend bool operator==(const SiteCut&, const SiteCut&) = default;
};

// A failover has kept the messages of the former active cluster's queue up to this entry.
struct TakenQueue {
  replication::GroupId group;
  raft::Index through;
  friend bool operator==(const TakenQueue&, const TakenQueue&) = default;
};

struct Site {
  uint64_t version = 0;  // Counts the commands PutSite. 0: the cluster has never been paired.
  SiteRole role = SiteRole::kAlone;
  uint64_t epoch = 0;  // Increases with each promotion.
  // Random. A cluster that was set up again is a stranger to the other site, even with the secret.
  uint64_t id = 0;
  uint64_t peer_id = 0;  // 0: the next one that knows the secret.
  std::string secret{};
  std::vector<std::string> peer_addresses{};  // host:port
  std::string kept_user{};  // The standby keeps this user's record, whatever the other site has.
  bool is_planned = false;  // The latest promotion was a switchover.

  // Not 0 while a switchover is requested (kStandby) or under way (kHandingOver).
  queue::Span switchover_timeout = 0;
  std::string switchover_failure{};  // Why the last one has ended without a promotion.

  // From a failover until there is a complete standby again: the policies standby-confirm and
  // standby-max-lag are not in force.
  bool runs_alone = false;
  uint64_t taken_from = 0;  // The id of the site whose queues are in `taken`.
  std::vector<TakenQueue> taken{};

  uint64_t origin = 0;           // Random; see CopyOf. Changes when the cluster becomes a standby.
  uint64_t generation = 0;       // Of the one standby::Receiver that may record cuts.
  std::optional<SiteCut> cut{};  // Only RecordCut sets it. A new origin removes it.

  bool ServesClients() const { return role == SiteRole::kAlone || role == SiteRole::kActive; }
  bool WaitsForStandby() const { return role != SiteRole::kAlone && !runs_alone; }
  // Returns whether this cluster has ended its part of a switchover, and has not heard yet that the
  // other site is active. Possibly no site is.
  bool HasHandedOver() const { return role == SiteRole::kReplaced && is_planned; }
  // Returns whether this cluster is the active site, and has met its standby.
  bool HasStandby() const {
    return (role == SiteRole::kActive || role == SiteRole::kHandingOver) && peer_id != 0;
  }
  friend bool operator==(const Site&, const Site&) = default;
};

// Returns whether this global parameter describes one cluster, so that no standby copies it.
bool IsLocalParameter(std::string_view name);

}  // namespace warren::cluster
