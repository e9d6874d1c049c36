// RecoveryPlan: decides which replica of each group continues after the loss of a majority.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/member_list.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/records/records.h"
#include "proto/admin.pb.h"

namespace warren::operations {

// Collects the reports of all remaining nodes. In each group, the replica decides whose log would
// win an election among the remaining ones: it contains everything that any of them knows to be
// committed, including changes of the members. The group continues with this replica if the replica
// is stranded and no replica leads. So an outdated replica never takes over a working group.
//
// A replica that may have lost data, an amnesiac, does not vote until all other voters have
// answered it, which a lost one never does. If the group needs such replicas, the fewest that
// suffice vote again. If a voter that it needs has no replica, it continues like a stranded one.
//
// A replica that fetches entries or has failed may have the longest log. The group waits for it.
//
// Thread safety: a plain value.
class RecoveryPlan {
 public:
  RecoveryPlan() = default;  // Only for Suspects() and HasLeader().
  RecoveryPlan(std::vector<cluster::NodeId> remaining, size_t lost_nodes)
      : remaining_(std::move(remaining)), has_lost_nodes_(lost_nodes > 0) {}

  void Add(cluster::NodeId node, const admin::v1::StrandedGroup& seen);
  // Returns the groups that some node has reported as stranded, leaderless, unable to vote or
  // lacking a replica. The plan is valid only after all nodes have reported their replicas of these
  // groups.
  std::vector<cluster::GroupId> Suspects() const;
  // Leaves out the queues with other names, except those that are deleted with the lost nodes.
  void Select(const cluster::Pattern& names);

  // Returns no node if the catalog has a majority.
  cluster::NodeId CatalogAt() const;
  // Returns nothing unless a replica prevents the recovery of the catalog.
  std::optional<std::string> WhyCatalogWaits(const broker::MemberList& member_list) const;
  using GroupsByNode = std::map<cluster::NodeId, std::vector<cluster::GroupId>>;
  GroupsByNode QueuesByNode() const;
  GroupsByNode AwaitedFetches() const;
  // The running replicas of these groups. They may wait for a lost node to repair the same entries.
  GroupsByNode SourcesOf(const GroupsByNode& fetches) const;
  uint64_t AppliedByOthers(cluster::GroupId id, cluster::NodeId node) const;
  // Groups that have waited in the earlier plan get a row, even if they need nothing more.
  void KeepAwaited(const RecoveryPlan& earlier);

  using Voters = std::map<cluster::GroupId, std::vector<cluster::NodeId>>;
  Voters VotersToResume() const;
  bool HasLeader(cluster::GroupId id) const;

  void Fail(cluster::GroupId id, std::string why);
  enum class Stage : uint8_t { kPlanned, kDone };
  std::vector<admin::v1::Recovered> Rows(const broker::MemberList& member_list, Stage stage) const;

 private:
  struct Replica {
    std::pair<uint64_t, uint64_t> last = {};  // The term and the index of its last entry.
    bool is_whole = false;
    bool is_amnesiac = false;
    bool has_failed = false;
    uint64_t applied_max = 0;
    uint64_t given_up = 0;
    bool has_older_version = false;  // It does not report whether it is an amnesiac.
  };
  struct Group {
    admin::v1::Recovered row;
    cluster::NodeId best_at;  // Not set if no node has a replica.
    admin::v1::StrandedGroup::Member best;
    admin::v1::StrandedGroup::Member view;  // The best one that names the voters.
    std::map<cluster::NodeId, Replica> replicas;
    bool has_leader = false;
    bool was_awaited = false;
    bool is_gone = false;
    bool lacks_replica = false;
    std::string fault;
  };
  struct Remedy {  // At most one field is set.
    cluster::NodeId goes_on_alone = {};
    std::vector<cluster::NodeId> votes_again = {};
    cluster::NodeId waits_for = {};  // It fetches damaged entries, or has failed.
    bool needs_operator = false;
  };

  Remedy RemedyFor(const Group& group) const;
  enum class Awaited : uint8_t { kLongerLog, kAnyFetch };
  static cluster::NodeId FindAwaited(const Group& group, Awaited awaited);
  static std::string WhyWaiting(const Group& group, cluster::NodeId node, const std::string& name,
                                Stage stage);
  // Adds the amnesiacs that a majority of `voters` needs, those with the longest logs. Returns
  // false if even all of them are too few.
  static bool CompleteMajority(const Group& group,
                               const google::protobuf::RepeatedField<uint64_t>& voters,
                               std::vector<cluster::NodeId>* amnesiacs);

  std::vector<cluster::NodeId> remaining_;
  bool has_lost_nodes_ = false;
  std::map<cluster::GroupId, Group> groups_;  // The catalog comes first.
};

}  // namespace warren::operations
