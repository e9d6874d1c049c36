// World: a simulated cluster of brokers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/callback.h"
#include "base/rng.h"
#include "broker/ports/group_kinds.h"
#include "chaos/broker/binder.h"
#include "chaos/broker/broker_process.h"
#include "chaos/broker/exclusive_user.h"
#include "chaos/broker/message_ledger.h"
#include "chaos/broker/setup.h"
#include "chaos/broker/user.h"
#include "chaos/nodes/faults.h"
#include "chaos/nodes/network.h"
#include "chaos/nodes/node.h"
#include "chaos/nodes/node_owner.h"
#include "chaos/nodes/timeline.h"

namespace warren::broker_sim {

// Returns the queues that exist during the whole run, except kSmallQueue.
std::vector<std::string> LastingQueues();
// Returns the encoded arguments of queue.declare for a quorum queue.
std::string QuorumArguments();
cluster::MemberRecord RecordOf(NodeId node);

// Contains all parts of a run, which uses a single thread: timeline, nodes with their brokers,
// users and faults.
class World final : public node_sim::NodeOwner {
 public:
  World(const BrokerSetup& setup, node_sim::Timeline::TraceSink trace);
  World(const World&) = delete;
  World& operator=(const World&) = delete;
  ~World() override;

  const BrokerSetup& setup() const { return setup_; }
  node_sim::Timeline& timeline() { return timeline_; }
  MessageLedger& ledger() { return *ledger_; }
  // For messages that links move to `other`, whose users then consume from these queues.
  void ShareLedger(World* other, const std::vector<std::string>& queues) {
    ledger_ = other->ledger_;
    for (const std::string& queue : queues) consumers_[queue] = nullptr;
  }
  const node_sim::Faults& faults() const { return faults_; }
  node_sim::Network& network() { return network_; }

  const std::vector<std::unique_ptr<Node>>& nodes() const { return nodes_; }
  // Returns null if the node's process does not run.
  std::shared_ptr<BrokerProcess> ProcessOn(NodeId node) const;
  // Returns the catalog of this node. Requires: its broker is ready.
  const cluster::State& CatalogOf(const Node& node) const {
    return ProcessOn(node.id())->core().catalog().catalog()->state();
  }
  // Returns a random broker that accepts clients; null if there is none.
  std::shared_ptr<BrokerProcess> AnyReady(base::Rng& rng) const;
  // Submits a command like an operator, through this node. `done` is not called if the node's
  // process ends before.
  static void Submit(BrokerProcess& through, cluster::Command command,
                     base::Callback<void(bool)> done) {
    through.Submit(std::move(command), std::move(done));
  }

  // ---- The phases of a run

  // Starts the cluster, and declares the queues and exchanges of every run. Returns false if that
  // failed.
  bool Prepare();
  void StartUsers();
  void StartFaults();
  void CalmDown();  // Ends all faults: all nodes run and reach each other.
  void FinishUsers();

  const std::vector<std::unique_ptr<User>>& users() const { return users_; }
  const std::vector<const Binder*>& binders() const { return binders_; }
  const std::vector<const ExclusiveUser*>& exclusive_users() const { return exclusive_users_; }
  void AddConsumer(const std::string& queue);  // Has no effect if the queue has a consumer.

  // ---- For simulations that add their own users and definitions

  template <typename UserT>
  UserT* Add(std::unique_ptr<UserT> user) {
    UserT* const added = user.get();
    users_.push_back(std::move(user));
    added->Start();
    return added;
  }
  void AddConsumer(const std::string& queue, std::unique_ptr<User> consumer) {
    consumers_[queue] = Add(std::move(consumer));
  }
  using PassFn = std::function<void(Node&, Shard&)>;
  void AfterEachPass(PassFn look) { after_each_pass_ = std::move(look); }
  // Runs until the condition holds. If that takes too long, reports a violation and returns false.
  bool Await(std::string_view rule, const node_sim::Timeline::Condition& holds);
  // Executes a command through the first node. Returns false if it failed.
  bool Order(cluster::Command command);

  // ---- For procedures of operators

  void Merge();  // Merges the definitions of all nodes, like `warrenctl heal`.
  // In between, no fault strikes, and no process restarts by itself.
  void SuspendFaults();
  void ResumeFaults();
  // Destroys a machine with its disk. An empty one, which does not run and is no member yet, takes
  // its place in nodes().
  void ReplaceMachine(size_t position);
  // Stops a machine, and puts the one that it has replaced in its place. A repetition undoes that.
  void ExchangeMachine(size_t position);
  // Makes a cluster of nodes that are all empty. Returns false if that failed.
  bool Form();
  bool admits_users() const { return admits_users_; }
  void set_admits_users(bool admits) { admits_users_ = admits; }
  // Whether the catalog and the groups may have gone back to different times.
  bool has_lost_data() const { return has_lost_data_; }
  void SetLostData() { has_lost_data_ = true; }

  // ---- NodeOwner

  std::vector<NodeId> Peers() const override { return admitted_; }
  std::map<replication::GroupKind, replication::GroupTraits> OtherKinds() const override {
    return {broker::kGroupKinds.begin(), broker::kGroupKinds.end()};
  }
  std::unique_ptr<replication::StateMachine> MakeMachine(Node& node, replication::GroupKind kind,
                                                         replication::Group* group) override;
  void OnProcessBegins(Node& node) override;
  void OnStarted(Node& node) override;
  void OnPass(Node& node, Shard& shard) override;
  void OnProcessEnds(Node& node) override;
  void OnGone(Node& node) override;
  bool Explains(const Node& node, std::string_view event) const override;

 private:
  std::unique_ptr<Node> MakeNode(NodeId id);
  std::vector<NodeId> Ids() const;
  void ConnectNodes();
  cluster::Batch FirstDeclarations() const;
  void Schedule(node_sim::FaultKind kind);
  void EndFaults();
  void MoveQueues();
  void MergeForEver();

  const BrokerSetup setup_;
  node_sim::Timeline timeline_;
  base::Rng rng_;
  node_sim::Network network_;
  std::shared_ptr<MessageLedger> ledger_ = std::make_shared<MessageLedger>();
  NodeId founder_;
  std::vector<NodeId> admitted_;  // The members of the cluster.
  std::map<NodeId, std::shared_ptr<BrokerProcess>> processes_;
  std::vector<std::unique_ptr<Node>> nodes_;     // Destroyed before the objects that they call.
  std::vector<std::unique_ptr<Node>> replaced_;  // Pending events refer to them.
  node_sim::Faults faults_;
  bool is_disturbed_ = false;
  bool are_faults_suspended_ = false;
  bool admits_users_ = true;
  bool has_lost_data_ = false;
  PassFn after_each_pass_;
  std::map<std::string, const User*> consumers_;  // One consumer of each queue.
  std::vector<const Binder*> binders_;
  std::vector<const ExclusiveUser*> exclusive_users_;
  std::vector<std::unique_ptr<User>> users_;  // Destroyed first.
};

}  // namespace warren::broker_sim
