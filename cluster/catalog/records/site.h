// Site: the part that this cluster has in a pair of an active cluster and its standby.
#pragma once

#include <cstdint>
#include <map>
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

// A promotion has kept the messages of the former active cluster's queue up to this entry.
struct TakenQueue {
  replication::GroupId group;
  raft::Index through;
  // See standby::TakenLog. The histories are encoded. They require kProtocolUpgradingMachines.
  std::string history{};
  replication::GroupId own{};
  std::string own_history{};
  friend bool operator==(const TakenQueue&, const TakenQueue&) = default;
};

// The messages of a copy that was set aside were published again, or a part of them.
struct ReturnedLog {
  replication::GroupId copy;
  // The highest copy of the same queue at that time. A later one has these entries only if its
  // source has got them back.
  replication::GroupId last_copy{};
  uint32_t queue = 0;  // The CRC-32C of its vhost, a zero byte and its name.
  replication::GroupId source{};
  raft::Index after{};    // The messages were in the later entries of the source.
  std::string history{};  // Of those entries; encoded.
  bool is_complete = false;
  friend bool operator==(const ReturnedLog&, const ReturnedLog&) = default;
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
  // The latest take-over of copies, until the cluster is a standby again: the id of their source's
  // site, and their queues.
  uint64_t taken_from = 0;
  std::vector<TakenQueue> taken{};

  uint64_t origin = 0;           // Random; see CopyOf. Changes when the cluster becomes a standby.
  uint64_t generation = 0;       // Of the one standby::Receiver that may record cuts.
  std::optional<SiteCut> cut{};  // Only RecordCut sets it. A new origin removes it.

  // The next three require kProtocolUpgradingMachines.
  std::string source_catalog{};  // See RecordCut::catalog. It lasts as long as `cut`.
  uint64_t taken_epoch = 0;      // That began with the take-over.
  // From the handover in a switchover until the next cut: for each queue of this site that was
  // copied, an entry after which it has no confirmed message.
  std::map<replication::GroupId, raft::Index> handed_over{};
  // The latest returns, oldest first. Only PutSetAside changes it.
  std::vector<ReturnedLog> returned{};
  uint64_t secret_before_split = 0;  // Its Fingerprint(); 0 if this site was not split off.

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

// Has the copies that were set aside, as long as there are any. Nothing in it is copied.
inline constexpr char kSetAsideVhost[] = "warren-set-aside";

// A copy that may have messages which its source has lost. It follows no source, and no promotion
// takes it over. See docs/decisions/0050.
struct SetAside {
  enum class Cause : uint8_t {
    kRewound,     // The log of its source has gone backwards.
    kLost,        // The active site has lost the whole queue, or has never had it.
    kMissing,     // The queue is gone, and it or the catalog may have gone backwards before.
    kDiffers,     // Its state differs from that of its source.
    kNodeLost,    // Its only node has been unreachable for long. The source may have lost nothing.
    kSwitchover,  // It is a queue of the former active site that cannot continue as the copy.
  };
  std::string vhost{};  // Of its source.
  std::string name{};
  replication::GroupId source{};
  uint64_t origin = 0;  // See CopyOf.
  Cause cause = Cause::kRewound;
  queue::Time since{};
  queue::Time retry_at{};  // Not 0: the new copy has had no room, and does not follow before then.

  // Both are set by the comparison with the new copy. The active site lacks the `messages` after
  // the source's entry `shared`. If that is unknown, all messages count.
  std::optional<uint64_t> messages{};
  std::optional<raft::Index> shared{};

  // Returns whether a new copy of the same source has taken its place.
  bool HasSuccessor() const { return IsComparable() || cause == Cause::kDiffers; }
  // Returns whether its history tells which of its messages the source has had.
  bool IsComparable() const {
    return cause == Cause::kRewound || cause == Cause::kNodeLost || cause == Cause::kSwitchover;
  }
  bool LacksRoom() const { return !messages && retry_at != queue::Time(); }
  friend bool operator==(const SetAside&, const SetAside&) = default;
};
// Returns "rewound", "lost", "missing", "differs", "node_lost" or "switchover".
std::string_view SetAsideCauseName(SetAside::Cause cause);

// Returns whether this global parameter describes one cluster, so that no standby copies it.
bool IsLocalParameter(std::string_view name);
// One of them; see operations/backup/backup_status.h.
inline constexpr char kLastBackupParameter[] = "internal_last_backup";
// Another one. It changes when queues may have lost their latest messages.
inline constexpr char kHistoryParameter[] = "queue_history";

}  // namespace warren::cluster
