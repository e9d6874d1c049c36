#include "operations/membership/recovery_plan.h"

#include <tuple>
#include <utility>

#include "broker/catalog/catalog_host.h"

namespace warren::operations {

cluster::NodeId RecoveryPlan::Group::GoesOnAt() const {
  return best.is_stranded() && !has_leader ? best_at : cluster::NodeId();
}

void RecoveryPlan::Add(cluster::NodeId node, const admin::v1::StrandedGroup& seen) {
  Group& group = groups_[cluster::GroupId(seen.group())];
  group.is_gone = group.is_gone || seen.is_gone();
  group.lacks_replica = group.lacks_replica || seen.lacks_replica();
  if (group.row.type().empty()) {
    group.row.set_name(seen.name());
    group.row.set_vhost(seen.vhost());
    group.row.set_type(seen.type());
  }
  if (!seen.has_member()) return;
  group.has_leader = group.has_leader || seen.member().leads();
  // Of two equal logs, the one may have applied a change of the members that the other has not.
  const auto rank = [](const admin::v1::StrandedGroup::Member& of) {
    return std::tuple(of.is_whole(), of.last_term(), of.last_index(), of.is_stranded());
  };
  if (!group.best_at.IsNone() && rank(seen.member()) <= rank(group.best)) return;
  group.best_at = node;
  group.best = seen.member();
}

std::vector<cluster::GroupId> RecoveryPlan::Suspects() const {
  std::vector<cluster::GroupId> suspects;
  for (const auto& [id, group] : groups_) {
    if (!group.best_at.IsNone() || group.lacks_replica) suspects.push_back(id);
  }
  return suspects;
}

void RecoveryPlan::Select(const cluster::Pattern& names) {
  std::erase_if(groups_, [&names](const auto& each) {
    const auto& [id, group] = each;
    return id != broker::kCatalogGroup && !group.is_gone && !names.Matches(group.row.name());
  });
}

cluster::NodeId RecoveryPlan::CatalogAt() const {
  const auto found = groups_.find(broker::kCatalogGroup);
  return found == groups_.end() ? cluster::NodeId() : found->second.GoesOnAt();
}

std::map<cluster::NodeId, std::vector<cluster::GroupId>> RecoveryPlan::QueuesByNode() const {
  std::map<cluster::NodeId, std::vector<cluster::GroupId>> queues;
  for (const auto& [id, group] : groups_) {
    const cluster::NodeId node = group.GoesOnAt();
    if (id != broker::kCatalogGroup && !node.IsNone()) queues[node].push_back(id);
  }
  return queues;
}

void RecoveryPlan::Fail(cluster::GroupId id, std::string why) {
  groups_[id].fault = std::move(why);
}

std::vector<admin::v1::Recovered> RecoveryPlan::Rows(const broker::MemberList& member_list,
                                                     Stage stage) const {
  const bool is_done = stage == Stage::kDone;
  std::vector<admin::v1::Recovered> rows;
  for (const auto& [id, group] : groups_) {
    admin::v1::Recovered row = group.row;
    if (const cluster::NodeId node = group.GoesOnAt(); !node.IsNone()) {
      row.set_goes_on(member_list.NameOf(node));
      row.set_result(!group.fault.empty() ? group.fault : is_done ? "ok" : "would continue");
    } else if (group.is_gone) {
      row.set_result(is_done ? "lost" : "would be lost: all its members are on lost nodes");
    } else if (group.lacks_replica && group.best_at.IsNone()) {
      row.set_result("lost: no node has a replica; delete the queue and declare it again");
    } else {
      continue;  // The group has a majority without the lost nodes.
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace warren::operations
