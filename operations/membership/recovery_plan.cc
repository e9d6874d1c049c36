#include "operations/membership/recovery_plan.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/catalog/catalog_host.h"

namespace warren::operations {

bool RecoveryPlan::CompleteMajority(const Group& group,
                                    const google::protobuf::RepeatedField<uint64_t>& voters,
                                    std::vector<cluster::NodeId>* amnesiacs) {
  int missing = voters.empty() ? 0 : voters.size() / 2 + 1;
  std::vector<std::pair<std::pair<uint64_t, uint64_t>, cluster::NodeId>> waiting;
  for (const auto& [node, replica] : group.replicas) {
    if (!replica.is_whole || std::ranges::count(voters, node.value()) == 0) continue;
    if (!replica.is_amnesiac || std::ranges::count(*amnesiacs, node) > 0) {
      --missing;
    } else {
      waiting.emplace_back(replica.last, node);
    }
  }
  for (std::ranges::sort(waiting); missing > 0 && !waiting.empty(); --missing, waiting.pop_back())
    amnesiacs->push_back(waiting.back().second);
  return missing <= 0;
}

// The longest log is first, so that the others can fetch from it. A failed replica answers no
// fetch.
cluster::NodeId RecoveryPlan::FindAwaited(const Group& group, Awaited awaited) {
  cluster::NodeId found;
  for (const auto& [node, replica] : group.replicas) {
    if (replica.is_whole || group.has_leader) continue;
    const bool is_needed = !group.best.is_whole() ||
                           replica.last > group.replicas.at(group.best_at).last ||
                           (awaited == Awaited::kAnyFetch && !replica.has_failed);
    if (is_needed && (found.IsNone() || replica.last > group.replicas.at(found).last)) found = node;
  }
  for (const auto& [node, replica] : group.replicas) {
    if (replica.has_failed && !found.IsNone()) return node;
  }
  return found;
}

RecoveryPlan::Remedy RecoveryPlan::RemedyFor(const Group& group) const {
  if (!group.best.is_whole()) return {.waits_for = FindAwaited(group, Awaited::kAnyFetch)};
  if (group.best.is_stranded() && !group.has_leader) {
    const cluster::NodeId awaited = FindAwaited(group, Awaited::kLongerLog);
    return awaited.IsNone() ? Remedy{.goes_on_alone = group.best_at} : Remedy{.waits_for = awaited};
  }
  const auto is_voter = [&group](cluster::NodeId node) {
    return std::ranges::count(group.view.voters(), node.value()) +
               std::ranges::count(group.view.outgoing_voters(), node.value()) >
           0;
  };
  const auto is_lost = [this](uint64_t voter) {
    return std::ranges::count(remaining_, cluster::NodeId(voter)) == 0;
  };
  const bool has_lost_voter = std::ranges::any_of(group.view.voters(), is_lost) ||
                              std::ranges::any_of(group.view.outgoing_voters(), is_lost);
  if (group.view.has_unnamed_voter()) return {};  // It may return with more.
  // Such a leader ends the amnesia by itself.
  if (group.has_leader && !has_lost_voter) return {};
  std::vector<cluster::NodeId> needed;
  const bool can_elect = CompleteMajority(group, group.view.voters(), &needed) &&
                         CompleteMajority(group, group.view.outgoing_voters(), &needed);
  if (can_elect ? needed.empty() : group.has_leader || group.is_gone) return {};
  if (const cluster::NodeId awaited = FindAwaited(group, Awaited::kAnyFetch); !awaited.IsNone())
    return {.waits_for = awaited};
  if (!can_elect && !has_lost_voter) return {};
  if (!can_elect) return {.goes_on_alone = group.best_at};  // A voter has no replica.
  if (!has_lost_voter && !has_lost_nodes_) return {.needs_operator = true};
  // A learner cannot win the election, but may have entries that the voters have lost.
  const auto is_as_long = [&](const auto& each) {
    return is_voter(each.first) && each.second.is_whole &&
           each.second.last >= group.replicas.at(group.best_at).last;
  };
  if (!group.has_leader && std::ranges::none_of(group.replicas, is_as_long))
    return {.goes_on_alone = group.best_at};
  return {.votes_again = std::move(needed)};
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
  if (seen.has_member() || seen.is_amnesiac()) {
    const admin::v1::StrandedGroup::Member& member = seen.member();
    group.replicas[node] = {.last = {member.last_term(), member.last_index()},
                            .is_whole = member.is_whole() || !seen.has_member(),
                            .is_amnesiac = seen.is_amnesiac(),
                            .has_failed = member.has_failed(),
                            .applied_max = member.applied_max() > 0 || !member.is_whole()
                                               ? member.applied_max()
                                               : member.last_index(),
                            .given_up = member.given_up(),
                            .has_older_version = member.is_whole() && member.voters().empty()};
  }
  if (!seen.has_member()) return;
  group.has_leader = group.has_leader || seen.member().leads();
  // Of two equal logs, the one may have applied a change of the members that the other has not.
  const auto rank = [](const admin::v1::StrandedGroup::Member& of) {
    return std::tuple(of.is_whole(), of.last_term(), of.last_index(), of.is_stranded());
  };
  if (!seen.member().voters().empty() && rank(seen.member()) > rank(group.view))
    group.view = seen.member();
  if (!group.best_at.IsNone() && rank(seen.member()) <= rank(group.best)) return;
  group.best_at = node;
  group.best = seen.member();
}

std::vector<cluster::GroupId> RecoveryPlan::Suspects() const {
  std::vector<cluster::GroupId> suspects;
  for (const auto& [id, group] : groups_) {
    if (!group.replicas.empty() || group.lacks_replica) suspects.push_back(id);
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
  return found == groups_.end() ? cluster::NodeId() : RemedyFor(found->second).goes_on_alone;
}

std::optional<std::string> RecoveryPlan::WhyCatalogWaits(
    const broker::MemberList& member_list) const {
  const auto found = groups_.find(broker::kCatalogGroup);
  if (found == groups_.end()) return std::nullopt;
  const cluster::NodeId node = RemedyFor(found->second).waits_for;
  if (node.IsNone()) return std::nullopt;
  return WhyWaiting(found->second, node, member_list.NameOf(node), Stage::kDone);
}

std::string RecoveryPlan::WhyWaiting(const Group& group, cluster::NodeId node,
                                     const std::string& name, Stage stage) {
  if (group.replicas.at(node).has_failed) {
    return absl::StrCat("it needs its log on ", name,
                        ", whose replica has stopped. Correct the cause that group.failed names "
                        "there, restart that node, and repeat the command without a node. Or stop "
                        "it and name it as lost; that gives up all its data");
  }
  if (stage == Stage::kPlanned)
    return absl::StrCat(
        "would continue after ", name,
        " has fetched what the other nodes have; damaged entries that none has would be lost");
  return absl::StrCat("it waits while ", name,
                      " fetches damaged entries; repeat the command later, and name only nodes "
                      "that are still members");
}

RecoveryPlan::GroupsByNode RecoveryPlan::AwaitedFetches() const {
  GroupsByNode fetches;
  for (const auto& [id, group] : groups_) {
    const cluster::NodeId node = RemedyFor(group).waits_for;
    if (!node.IsNone() && !group.replicas.at(node).has_failed) fetches[node].push_back(id);
  }
  return fetches;
}

RecoveryPlan::GroupsByNode RecoveryPlan::SourcesOf(const GroupsByNode& fetches) const {
  GroupsByNode sources;
  for (const auto& [fetcher, ids] : fetches) {
    for (const cluster::GroupId id : ids) {
      for (const auto& [node, replica] : groups_.at(id).replicas) {
        if (replica.is_whole) sources[node].push_back(id);
      }
    }
  }
  return sources;
}

uint64_t RecoveryPlan::AppliedByOthers(cluster::GroupId id, cluster::NodeId node) const {
  uint64_t applied = 0;
  for (const auto& [other, replica] : groups_.at(id).replicas)
    applied = std::max(applied, other == node || replica.given_up > 0 ? 0 : replica.applied_max);
  return applied;
}

void RecoveryPlan::KeepAwaited(const RecoveryPlan& earlier) {
  for (const auto& [id, before] : earlier.groups_) {
    if (!before.was_awaited && earlier.RemedyFor(before).waits_for.IsNone()) continue;
    Group& group = groups_[id];
    group.was_awaited = true;
    if (group.row.type().empty()) group.row = before.row;
  }
}

RecoveryPlan::GroupsByNode RecoveryPlan::QueuesByNode() const {
  GroupsByNode queues;
  for (const auto& [id, group] : groups_) {
    const cluster::NodeId node = RemedyFor(group).goes_on_alone;
    if (id != broker::kCatalogGroup && !node.IsNone()) queues[node].push_back(id);
  }
  return queues;
}

RecoveryPlan::Voters RecoveryPlan::VotersToResume() const {
  Voters voters;
  for (const auto& [id, group] : groups_) {
    if (Remedy remedy = RemedyFor(group); !remedy.votes_again.empty())
      voters[id] = std::move(remedy.votes_again);
  }
  return voters;
}

bool RecoveryPlan::HasLeader(cluster::GroupId id) const {
  const auto found = groups_.find(id);
  return found != groups_.end() && found->second.has_leader;
}

void RecoveryPlan::Fail(cluster::GroupId id, std::string why) {
  groups_[id].fault = std::move(why);
}

std::vector<admin::v1::Recovered> RecoveryPlan::Rows(const broker::MemberList& member_list,
                                                     Stage stage) const {
  const bool is_done = stage == Stage::kDone;
  const auto is_on_older_node = [](const auto& each) { return each.second.has_older_version; };
  std::vector<admin::v1::Recovered> rows;
  for (const auto& [id, group] : groups_) {
    admin::v1::Recovered row = group.row;
    const Remedy remedy = RemedyFor(group);
    if (!remedy.goes_on_alone.IsNone() || !remedy.votes_again.empty()) {
      std::string planned = "would continue";
      for (const cluster::NodeId node : remedy.votes_again)
        absl::StrAppend(&planned, "; ", member_list.NameOf(node),
                        " would vote although it may have lost data");
      row.set_goes_on(member_list.NameOf(group.best_at));
      row.set_result(!group.fault.empty() ? group.fault : is_done ? "ok" : planned);
    } else if (group.is_gone) {
      row.set_result(is_done ? "lost" : "would be lost: all its members are on lost nodes");
    } else if (group.lacks_replica && group.best_at.IsNone()) {
      row.set_result("lost: no node has a replica; delete the queue and declare it again");
    } else if (!remedy.waits_for.IsNone()) {
      row.set_result(
          WhyWaiting(group, remedy.waits_for, member_list.NameOf(remedy.waits_for), stage));
    } else if (remedy.needs_operator) {
      row.set_result("it has no leader, and no member is lost; see resume_voting");
    } else if (!group.has_leader && std::ranges::any_of(group.replicas, is_on_older_node)) {
      row.set_result(
          "it has no leader, and a node with an older version does not report whether its replica "
          "can vote; if this lasts, upgrade that node and repeat the command");
    } else if (group.was_awaited) {
      row.set_result("ok");
    } else {
      continue;  // The group has a majority without the lost nodes.
    }
    row.set_is_unfinished(is_done && row.result() != "ok" && !row.result().starts_with("lost"));
    if (row.type().empty()) {  // Without a majority, the catalog may lack its latest entries.
      row.set_name(absl::StrCat("group ", id.value()));
      row.set_type("unknown");
    }
    for (const auto& [node, replica] : group.replicas) {
      if (replica.given_up == 0) continue;
      absl::StrAppend(
          row.mutable_result(), "; after damage, ", member_list.NameOf(node), " has lost ",
          replica.given_up,
          " entries of its log with their messages; recently acknowledged or refused messages may "
          "be delivered again");
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace warren::operations
