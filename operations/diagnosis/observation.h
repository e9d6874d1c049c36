// Observation: all that the rules know about a cluster.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"

#include "broker/limits/largest_vhosts.h"
#include "cluster/catalog/unfinished_restore.h"
#include "operations/context/context.h"
#include "operations/definitions/policy_notes.h"
#include "operations/definitions/quotas.h"
#include "operations/diagnosis/outcome.h"
#include "operations/diagnosis/settings.h"
#include "operations/status/finding.h"
#include "proto/backup_admin.pb.h"
#include "proto/standby_admin.pb.h"

namespace warren::operations {

// Restarts and elections take less. Until then, what they cause is no warning.
inline constexpr absl::Duration kBriefAbsence = absl::Seconds(30);

struct ObservedNode {
  std::string name{};
  bool is_up = true;
  // For how long it has been up or down, at least. Infinite if this node takes no samples.
  absl::Duration unchanged_for = absl::InfiniteDuration();
  std::optional<reports::Recent> recent{};  // Unset if it has not answered.
  uint32_t stalled_seconds =
      0;  // How long its log has waited for the disk; 0 unless it is stalled.

  // Returns whether the node seems to be in the middle of a restart.
  bool IsRestarting() const {
    return (is_up && recent ? absl::Seconds(recent->uptime_seconds()) : unchanged_for) <
           kBriefAbsence;
  }
};

struct ObservedQueue {
  struct LackOfRoom {
    uint64_t bytes = 0;  // Of the queue.
    std::vector<std::string> nodes{};
  };

  broker::QueuePointer record{};
  bool has_leader = true;       // Also if that is unknown, which another finding reports.
  bool is_link_source = false;  // A shovel names it as its source.
  std::optional<reports::Recent::Queue> state{};  // Unset if there is nothing to report.
  reports::Recent::Traffic traffic{};             // The sum of all nodes.
  std::vector<reports::Consumer> silent_consumers{};
  reports::Flow flow{};                      // The sum of all nodes. Only for queues that grow.
  std::optional<LackOfRoom> lack_of_room{};  // Set if too few nodes have room for its mirrors.
  std::optional<absl::Time> copied_at{};     // The last copy of a stream that is being migrated.
  std::optional<QueueOutcome> outcome{};     // Unset unless it was in use for the whole period.

  uint64_t ready() const { return state && !state->ready().empty() ? *state->ready().rbegin() : 0; }
};

// The reports come from other nodes: rules must accept any values.
struct Observation {
  absl::Time time{};
  std::string cluster_name{};
  cluster::NodeId self{};
  std::map<cluster::NodeId, ObservedNode> nodes{};
  std::vector<ObservedQueue> queues{};
  std::vector<cluster::UnfinishedRestore> restores{};
  api::StandbyStatus standby{};
  // The policies that ask for confirms of a standby, or limit its lag.
  std::vector<std::shared_ptr<const cluster::Policy>> standby_policies{};
  // The policies that have kept their old reach in an upgrade.
  std::vector<std::shared_ptr<const cluster::Policy>> outdated_policies{};
  api::BackupStatus backup{};
  std::vector<std::pair<std::shared_ptr<const cluster::Policy>, MirroringNote>> mirroring_notes{};
  std::vector<VhostUse> vhosts{};
  broker::LargestVhosts largest_vhosts{};
  std::vector<Recurrence> recurrences{};
  std::vector<HiddenPolicy> hidden_policies{};
  struct MissingTarget {
    Finding::Object object;
    std::string target;  // "exchange 'dead'"
  };
  std::vector<MissingTarget> missing_targets{};  // For dead letters and unroutable messages.
  std::vector<cluster::IntendedFinding> intended{};

  // Requires: `queues` is sorted by vhost and name.
  const ObservedQueue* FindQueue(const std::string& vhost, const std::string& name) const;
  // The reports of the nodes that have answered.
  std::vector<const reports::Recent*> Reports() const;
  // Returns whether this node reaches a majority of the nodes.
  bool HasMajority() const;
  // Returns whether the role of the site allows clients. Otherwise all messages wait.
  bool IsActiveSite() const { return !standby.has_epoch() || standby.role() == "active"; }
};

// Asks all nodes.
Observation Observe(const Context& context);

}  // namespace warren::operations
