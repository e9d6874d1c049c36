// RecoveryPlan: decides which replica of each group continues after the loss of a majority.
#pragma once

#include <map>
#include <string>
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
// Thread safety: a plain value.
class RecoveryPlan {
 public:
  void Add(cluster::NodeId node, const admin::v1::StrandedGroup& seen);
  // Returns the groups that some node has reported as stranded or as lacking a replica. The plan is
  // valid only after all nodes have reported their replicas of these groups.
  std::vector<cluster::GroupId> Suspects() const;
  // Leaves out the queues with other names, except those that are deleted with the lost nodes.
  void Select(const cluster::Pattern& names);

  // Returns no node if the catalog has a majority.
  cluster::NodeId CatalogAt() const;
  std::map<cluster::NodeId, std::vector<cluster::GroupId>> QueuesByNode() const;

  void Fail(cluster::GroupId id, std::string why);
  enum class Stage : uint8_t { kPlanned, kDone };
  std::vector<admin::v1::Recovered> Rows(const broker::MemberList& member_list, Stage stage) const;

 private:
  struct Group {
    // Returns no node if no replica needs to continue alone.
    cluster::NodeId GoesOnAt() const;

    admin::v1::Recovered row;
    cluster::NodeId best_at;  // Not set if no node has a replica.
    admin::v1::StrandedGroup::Member best;
    bool has_leader = false;
    bool is_gone = false;
    bool lacks_replica = false;
    std::string fault;
  };
  std::map<cluster::GroupId, Group> groups_;  // The catalog comes first.
};

}  // namespace warren::operations
