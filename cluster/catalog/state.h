// State: the records of the catalog and their indexes.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"

#include "cluster/catalog/binding_index.h"
#include "cluster/catalog/definition_use.h"
#include "cluster/catalog/pattern.h"
#include "cluster/catalog/policy_matches.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

template <typename T>
using Shared = std::shared_ptr<const T>;

template <typename T>
using ByName = absl::btree_map<std::string, Shared<T>, std::less<>>;
template <typename T>
using ByTwoNames = absl::btree_map<std::pair<std::string, std::string>, Shared<T>, std::less<>>;

using PolicyMap = absl::btree_map<std::string, CompiledPolicy, std::less<>>;

// The objects of a vhost.
struct VhostContent {
  Shared<Vhost> vhost;
  ByName<Queue> queues;
  ByName<Exchange> exchanges;
  BindingIndex bindings;
  ByName<Permission> permissions;      // By user.
  ByTwoNames<TopicPermission> topics;  // By user and exchange.
  std::array<PolicyMap, 2> policies;   // By PolicyKind, see Policies().
  ByTwoNames<Parameter> parameters;    // By component and name.
  DefinitionUse use;
  PolicyMatches matches;

  uint64_t DefinitionBytes() const { return use.Bytes(*this); }
  PatternBudget BudgetForAllNames() const {
    return PatternBudget::ForNames(queues.size() + exchanges.size());
  }
  const PolicyMap& Policies(PolicyKind kind) const {
    return policies[static_cast<size_t>(kind) - 1];
  }
};

// Stores the records of the catalog and maintains its indexes. It makes no decisions.
//
// All changes go through the functions below. Between Begin() and Commit() or Rollback(), each of
// them records how to undo its change.
//
// Invariants (CheckInvariants()): each vhost has the default exchange; both ends of a binding are
// in its vhost; group ids are unique, assigned, and not those of tombstones; permissions refer to
// existing users.
//
// Thread safety: a plain value.
class State {
 public:
  State();
  ~State();
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  // --- Lookups. They return null if there is no such object. Pointers are valid until the next
  // change.
  const VhostContent* FindVhost(std::string_view name) const;
  const Shared<Queue>* FindQueue(std::string_view vhost, std::string_view name) const;
  const Shared<Queue>* FindQueue(GroupId group) const;
  const Shared<Exchange>* FindExchange(std::string_view vhost, std::string_view name) const;
  const Shared<User>* FindUser(std::string_view name) const;

  const absl::btree_map<std::string, VhostContent, std::less<>>& vhosts() const { return vhosts_; }
  const ByName<User>& users() const { return users_; }
  const ByName<GlobalParameter>& global_parameters() const { return global_parameters_; }
  const absl::btree_map<GroupId, Tombstone>& groups_to_delete() const { return tombstones_; }
  const absl::btree_map<NodeId, Shared<MemberRecord>>& members() const { return members_; }
  // The latest members that were removed, oldest first. Recorded from protocol version 8 on.
  const std::vector<Shared<MemberRecord>>& former_members() const { return former_members_; }
  const ClusterSettings& settings() const { return settings_; }
  const Shared<Site>& site() const { return site_; }  // Never null.
  // The durable queues that were lost with their nodes, or deleted while they were unavailable. A
  // standby or a backup may have their only copy.
  const absl::btree_set<GroupId>& lost_groups() const { return lost_groups_; }
  // The encoded ends of the logs of the latest deleted queues, oldest first. They prove to a
  // standby that a queue had lost nothing before its deletion.
  using LastHistories = std::deque<std::pair<GroupId, std::string>>;
  const LastHistories& last_histories() const { return last_histories_; }
  std::string_view LastHistoryOf(GroupId group) const;  // Empty if it is unknown.
  GroupId next_group() const { return next_group_; }
  // True if the catalog has assigned this id, or if it is in the range of ProvisionalGroup().
  bool IsGiven(GroupId group) const {
    return group >= kFirstProvisionalGroup || (group >= kFirstQueueGroup && group < next_group_);
  }
  // True if no queue has this id, and none was deleted with its messages on purpose.
  bool IsLost(GroupId group) const {
    return !IsGiven(group) || (lost_groups_.contains(group) && !groups_.contains(group));
  }
  size_t queues() const { return groups_.size(); }
  size_t exchanges() const { return exchanges_; }  // Without those that every vhost has by default.
  // The queues that are exclusive to `owner`, in the order of their groups.
  std::vector<GroupId> OwnedBy(const ExclusiveOwner& owner) const;

  // --- Changes. Requires: the vhost exists, and so does an object that is to be removed.
  GroupId TakeGroup();
  // Adds a queue, or replaces the one with the same group.
  void PutQueue(const Shared<Queue>& queue);
  void RemoveQueue(const Queue& queue);
  void PutExchange(const Shared<Exchange>& exchange);
  void RemoveExchange(const Exchange& exchange);
  bool AddBinding(const Shared<Binding>& binding);  // Returns false if the binding already exists.
  void RemoveBinding(const Shared<Binding>& binding);
  void PutVhost(const Shared<Vhost>& vhost);
  void RemoveVhost(const std::string& name);  // Requires: the vhost is empty.
  void PutUser(const Shared<User>& user);
  void RemoveUser(const std::string& name);
  void PutPermission(const Shared<Permission>& permission);
  void RemovePermission(const std::string& vhost, const std::string& user);
  void PutTopic(const Shared<TopicPermission>& permission);
  void RemoveTopic(const TopicPermission& permission);
  void PutPolicy(PolicyKind kind, const Shared<Policy>& policy);
  void RemovePolicy(PolicyKind kind, const Policy& policy);
  void PutParameter(const Shared<Parameter>& parameter);
  void RemoveParameter(const Parameter& parameter);
  void PutGlobalParameter(const Shared<GlobalParameter>& parameter);
  void RemoveGlobalParameter(const std::string& name);
  void PutTombstone(Tombstone tombstone);
  void RemoveTombstone(GroupId group);
  void PutMember(const Shared<MemberRecord>& member);
  void RemoveMember(NodeId node);
  void AddFormerMember(const Shared<MemberRecord>& member);  // Forgets the oldest one beyond 256.
  void SetSettings(ClusterSettings settings);
  void SetSite(const Shared<Site>& site);
  void SetNextGroup(GroupId group);
  void AddLostGroup(GroupId group);
  void AddLastHistory(GroupId group, std::string history);  // Forgets the oldest one beyond 4,096.

  // --- These only make later commands faster; see PolicyMatches.
  // Compares the names of the policy's vhost with all patterns, including this one, within the
  // budget. Keep the result until the policy is stored. Requires: the vhost exists.
  CompiledPolicy LearnPolicy(const Shared<Policy>& policy, PatternBudget budget);
  void LearnName(std::string_view vhost, std::string_view name);  // If an object has this name.
  void LearnAll();

  // --- Transactions. They may be nested. Pointers into the state become invalid with a rollback.
  void Begin();
  void Commit();
  void Rollback();  // Restores the state at Begin(), except for the capacity of containers.

  // Stops the process if an invariant is violated.
  void CheckInvariants() const;

 private:
  VhostContent& Content(std::string_view vhost);
  template <typename Undo>
  void OnRollback(Undo undo);

  absl::btree_map<std::string, VhostContent, std::less<>> vhosts_;
  ByName<User> users_;
  ByName<GlobalParameter> global_parameters_;
  absl::btree_map<GroupId, Tombstone> tombstones_;
  absl::btree_map<NodeId, Shared<MemberRecord>> members_;
  std::vector<Shared<MemberRecord>> former_members_;
  ClusterSettings settings_;
  Shared<Site> site_ = std::make_shared<const Site>();
  GroupId next_group_ = kFirstQueueGroup;
  absl::btree_set<GroupId> lost_groups_;
  LastHistories last_histories_;

  absl::btree_map<GroupId, Shared<Queue>> groups_;
  absl::btree_set<std::pair<ExclusiveOwner, GroupId>> owned_;
  size_t exchanges_ = 0;

  std::vector<size_t> marks_;  // For each open transaction: the size of undo_ at its beginning.
  std::vector<std::function<void()>> undo_;  // Functions that undo the changes, newest last.
};

std::vector<Shared<Queue>> SetAsideIn(const State& state);  // The queues with Queue::set_aside.

}  // namespace warren::cluster
