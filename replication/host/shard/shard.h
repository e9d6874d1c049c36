// Shard: the groups and sessions of one event loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

#include "base/clock.h"
#include "base/histogram.h"
#include "base/logging/logger.h"
#include "replication/host/config.h"
#include "replication/host/group/group.h"
#include "replication/host/haste.h"
#include "replication/host/removed_groups.h"
#include "replication/host/shard/append_timer.h"
#include "replication/host/shard/election_rate_limiter.h"
#include "replication/host/shard/group_request_client.h"
#include "replication/host/shard/relay.h"
#include "replication/host/shard/retry_queue.h"
#include "replication/host/shard/shard_clock.h"
#include "replication/host/shard/shard_groups.h"
#include "replication/host/shard/shard_item.h"
#include "replication/host/shard/shard_sessions.h"
#include "replication/host/shard/work_list.h"
#include "replication/session/session.h"
#include "replication/session/session_host.h"
#include "replication/transport/transport.h"

namespace warren::replication {

// The services that a node provides to a shard. Borrowed; no function calls back before it returns.
class ShardPorts {
 public:
  virtual ~ShardPorts() = default;
  // Returns false if the message was dropped. It may wait for FlushPeers().
  virtual bool SendToPeer(NodeId to, StreamClass stream, base::BytesChain message) = 0;
  // The same for a message of Raft, which may wait longer.
  virtual bool SendRaft(NodeId to, StreamClass stream, base::BytesChain message, Haste /*haste*/) {
    return SendToPeer(to, stream, std::move(message));
  }
  virtual bool JoinRound(size_t /*members*/) { return false; }  // See GroupPorts.
  // The shard's owner calls this before it waits, so that the messages of a pass share one frame.
  // Returns when it must be called again, if anything still waits.
  virtual std::optional<base::MonotonicTime> FlushPeers() { return std::nullopt; }
  // Returns the size of the largest message that SendToPeer() can ever accept.
  virtual size_t message_bytes_max() const = 0;
  // `shard` is another shard of this node.
  virtual void SendToShard(ShardNo shard, ShardItem item) = 0;
  virtual void Read(ReadJob job) = 0;
  virtual void SetLogClock(absl::Time /*zero*/) {}  // See ClockChoice::SetLog().
};

struct ShardPlatform {
  ShardNo shard = 0;
  ShardNo shards = 1;
  NodeId self;
  Incarnation incarnation;
  const base::Clock* clock = nullptr;
  // The node's clocks at its start. Unset: no ClockChanged will arrive.
  std::optional<ClusterClocks> own_clocks = {};
  log::LogStore* log = nullptr;
  ShardPorts* ports = nullptr;
  RemovedGroups* removed_groups = nullptr;
  // The same for all shards of a node.
  std::shared_ptr<FetchBandwidth> fetch_bandwidth = std::make_shared<FetchBandwidth>();
  MachineKinds machines;
  base::Logger logger;
  HostBug bug = HostBug::kNone;
};

// Returns the shard that owns a group. All shards of a node agree on it.
ShardNo ShardOf(GroupId group, ShardNo shards);

// Owns groups and sessions. Items arrive, each changes some state, and a pass then executes the
// results of all of them. Everything that arrives during a pass is processed together in the next
// one. So entries are batched into writes and messages into frames:
//
//     Handle(item) ... Handle(item)  ->  Pass()  ->  ports
//
// An idle group costs no CPU and has no timer. Groups that need ticks, have a deadline or lost
// their leader are in separate lists.
//
// The shard has no thread. Its owner calls Pass() after items have arrived, and at the time that
// NextWakeup() returns. The simulator does the same. Thread safety: one thread.
class Shard final : public GroupPorts, public SessionHost {
 public:
  Shard(const HostConfig& config, ShardPlatform platform);
  ~Shard() override;

  // ---- For the event loop

  void Handle(ShardItem item);
  void Pass();
  // Returns when to call Pass(): MonotonicTime() for immediately, nullopt for when the next item
  // arrives.
  std::optional<base::MonotonicTime> NextWakeup() const;

  // ---- Groups

  absl::Status Recover(const log::RecoveredGroup& found);
  // Returns ALREADY_EXISTS, FAILED_PRECONDITION if the group was removed or exists with another
  // kind or durability, UNIMPLEMENTED for an unknown kind, RESOURCE_EXHAUSTED if the caller must
  // retry, and INVALID_ARGUMENT as Validate().
  absl::Status CreateGroup(const GroupSpec& spec);
  Group* Find(GroupId group) { return groups_.Find(group); }
  template <typename Fn>  // fn(const Group&)
  void ForEachGroup(Fn&& fn) const {
    groups_.ForEach([&fn](const Group& group) { fn(group); });
  }
  size_t groups() const { return groups_.size(); }
  // Deletes this node's replica of a group if the group's leader confirms that this node is not a
  // member any more. Otherwise does nothing: call it again later. `members` are the
  // nodes on which the leader may be. If a leader adds this node again later, it creates a new
  // replica here.
  void LeaveGroup(GroupId group, std::vector<NodeId> members);

  // Deletes the replica of a removed group if it was created by a leader's message and has received
  // nothing since. Optional: otherwise the shard asks the other nodes after a while.
  void DeleteEmptyReplica(GroupId group);

  // Call when a group was removed from all its members, which may be other nodes. Optional; see
  // RemovedGroups.
  void AddRemoved(GroupId group) { platform_.removed_groups->Add(group); }
  // Returns whether the group was removed, or has ended with an earlier process of this node.
  bool WasRemoved(GroupId group) const { return platform_.removed_groups->Holds(group); }
  // Declares that groups numbered `first` or higher did not exist when the node started. Call after
  // each start; see RemovedGroups. Before this call, a node that has lost its log creates replicas
  // as amnesiacs: they cannot vote until their group has a leader.
  void SetFirstNewGroup(GroupId first) { platform_.removed_groups->SetFirstNew(first); }
  std::vector<GroupId> GroupsWithoutLeader() const;  // In ascending order.
  // Calls Group::ResumeVoting() for all groups. Returns how many replicas vote again.
  size_t ResumeVoting();

  // ---- Sessions and requests

  // Opens a session to a queue. The session is destroyed after it has ended and the listener was
  // told.
  Session* OpenSession(const SessionConfig& config, GroupId group, std::vector<NodeId> members,
                       SessionListener* listener);
  // Ends the sessions to these groups as if their queues had been deleted. Visits all sessions.
  void EndSessionsTo(absl::FunctionRef<bool(GroupId)> is_gone);
  // Sends a request. `answer` is called once, in a later pass, unless GiveUp() cancels it. The
  // commands of queues, except Touch, are sent as by AskOnce(). Other questions may be executed
  // repeatedly.
  RequestId Ask(GroupId group, std::vector<NodeId> members, Question question,
                absl::Duration timeout, GroupRequestClient::AnswerFn answer);
  // The same for a request that changes the group. It takes effect at most once, and never after
  // its answer. After DEADLINE_EXCEEDED its outcome is unknown. Below kProtocolUpgradingMachines, a
  // delayed copy can still be executed. A machine that does not log the ticket may get the request
  // again after a change of leader, but only before the answer.
  RequestId AskOnce(GroupId group, std::vector<NodeId> members, Question question,
                    absl::Duration timeout, GroupRequestClient::AnswerFn answer);
  // The same for a configuration. The group refuses it if it has one with a higher version.
  struct VersionedConfig {
    queue::QueueConfig config;
    uint64_t version = 0;
  };
  RequestId Configure(GroupId group, std::vector<NodeId> members, const VersionedConfig& wanted,
                      absl::Duration timeout, GroupRequestClient::AnswerFn answer);
  // Returns whether the request may have changed its group, or may still do so.
  bool GiveUp(RequestId id) { return request_client_.GiveUp(id); }
  // Creates a group on its members; see GroupRequestClient::CreateOnAll().
  void CreateOnAll(GroupSpec spec, absl::Duration timeout, GroupRequestClient::DoneFn done,
                   GroupRequestClient::Sends sends = GroupRequestClient::Sends::kUntilAnswered);

  // Sends a message of the application to its counterpart on another node: at most once, in order
  // between two shards. Returns false if `to` is this node or is suspected, or if the message was
  // dropped. An accepted message can still be lost.
  bool SendNote(NodeId to, ShardNo shard, base::BytesChain note);
  // Sets the receiver of notes for this shard. Without a receiver they are dropped.
  using TakeNoteFn = absl::AnyInvocable<void(NodeId from, const base::Bytes& note)>;
  void SetNoteTaker(TakeNoteFn take) { take_note_ = std::move(take); }
  // Sets a function that adds the fields that identify a group to a logger. By default, the group's
  // number.
  using LabelFn = std::function<base::Logger(const base::Logger& logger, GroupId group)>;
  void SetLabels(LabelFn label) { label_ = std::move(label); }

  void SetWatcher(GroupWatcher* watcher) {
    groups_.set_watcher(watcher);
  }  // Borrows it. May be null.

  // From now on, the shard collects the groups that may have changed in any way, or are gone.
  void CollectChanges() { groups_.CollectChanges(); }
  std::vector<GroupId> TakeChanges() { return groups_.TakeChanges(); }

  // Calls the task at the start of a pass, not before `at`.
  void CallAt(base::MonotonicTime at, absl::AnyInvocable<void()> task) {
    timers_.emplace(at, std::move(task));
  }

  // Sets the version of formats that this shard writes: all nodes must support it.
  void UseProtocol(uint32_t version) { protocol_ = version; }

  // Moves the log clock of all nodes, soon. Messages expire accordingly.
  void MoveClusterTime(absl::Duration by) {
    platform_.ports->SetLogClock(cluster_clock_.clocks().log + by);
  }
  raft::LogTime LogNow() const { return cluster_clock_.EstimatedTime(); }
  // Returns the time that the cluster's wall clock, as it is set now, gives to a log time.
  absl::Time WallTimeOf(raft::LogTime time) const {
    return absl::UnixEpoch() + absl::Microseconds(time.value()) + ClockCorrection();
  }

  // Returns whether the node's own heartbeats arrive. Trusts() also holds for nodes that are
  // reached through another node.
  bool Hears(NodeId node) const;
  // Returns the factor for timeouts that the cluster uses; see LivenessConfig::timeout_factor.
  uint32_t timeout_factor() const { return connectivity_.timeout_factor; }

  // Returns how often a group was added, or has begun or ceased to lead.
  uint64_t role_changes() const { return groups_.role_changes(); }

  const HostConfig& config() const { return config_; }
  // Returns how long other nodes take to store entries of this shard, in nanoseconds.
  const base::Histogram& append_times() const { return append_timer_.times(); }
  uint64_t elections() const { return elections_; }  // See GroupPorts::OnElected().

  // ---- SessionHost, GroupPorts

  NodeId self() const override { return platform_.self; }
  Incarnation incarnation() const override { return platform_.incarnation; }
  ShardNo shard() const override { return platform_.shard; }
  base::MonotonicTime Now() const override { return platform_.clock->Now(); }
  bool Trusts(NodeId node) const override;
  // Counts how often this shard has lost contact with the node. Each restart of it counts, also one
  // from a restored directory, which repeats an incarnation.
  uint64_t InterruptionsOf(NodeId node) const;
  bool IsRemoved(NodeId node) const override;
  bool IsStalled(NodeId node) const override { return connectivity_.IsStalled(node); }
  void Send(NodeId to, GroupId group, SessionMessage message) override;
  void WantsFlush(SessionId session) override { sessions_.WantFlush(session); }

  const Connectivity& connectivity() const override { return connectivity_; }
  const raft::NodeSet& reached() const override { return reached_; }
  const base::Clock& clock() const override { return *platform_.clock; }
  std::optional<raft::LogTime> ClusterTime() const override { return cluster_clock_.ClusterTime(); }
  raft::LogTime EstimatedTime() const override { return cluster_clock_.EstimatedTime(); }
  bool AwaitsClock() override { return cluster_clock_.AwaitsChoice(); }
  absl::Duration ClockCorrection() const override {
    return cluster_clock_.clocks().wall - cluster_clock_.clocks().log;
  }
  log::LogStore& log() override { return *platform_.log; }
  base::Logger LoggerOf(GroupId group) const override { return label_(platform_.logger, group); }
  bool SendRaft(GroupId group, raft::Message& message, Haste haste) override;
  bool JoinRound(size_t members) override { return platform_.ports->JoinRound(members); }
  void SendFetch(NodeId to, GroupId group, const FetchRequest& request) override;
  void SendFetched(NodeId to, GroupId group, const FetchAnswer& answer) override;
  void SendToSession(NodeId to, ShardNo shard, GroupId group, SessionMessage message) override;
  void Read(GroupId group, ReadTag tag, raft::Index first, raft::Index last,
            size_t bytes_max) override;
  void ReadSparse(GroupId group, ReadTag tag, std::vector<raft::Index> indexes) override;
  void ForEachNode(NodeFn tell) const override;
  FetchRateLimiter& fetch_budget() override { return fetch_budget_; }
  bool HasRoom() const override { return groups_.waiting_bytes() < config_.unwritten_bytes_max; }
  bool HasRefusedWrites() const override { return groups_.waiting_bytes() > 0; }
  uint32_t protocol() const override { return protocol_; }
  bool TakesMessages() const override;
  raft::Output& output() override { return output_; }
  GroupWatcher* watcher() const override { return groups_.watcher(); }
  void Touch(GroupId group) override { groups_.Touch(group); }
  void OnRemoved(GroupId group) override { removed_.push_back(group); }
  absl::Status KeepAtRestart(GroupId group) override {
    return platform_.removed_groups->KeepAtRestart(group);
  }
  void OnElected() override { ++elections_; }

 private:
  // shard_items.cc: one function for each kind of item.
  void On(const FromPeer& item);
  void On(FromShard item);
  void On(const WritesCompleted& item);
  void On(const RetirementNear& item);
  void On(const SpaceChanged& item);
  void On(EntriesRead item);
  void On(const NodeChanged& item);
  void On(const ReachChanged& item);
  void On(const ClockChanged& item);
  void On(ShardTask task) { task(*this); }
  void OnEnvelope(NodeId from, const Envelope& envelope);
  void OnRelay(const Envelope& envelope);
  void OnNewRoute(const Route& route, bool was_trusted);
  void Announce(NodeId node, NodeNews news, Incarnation incarnation);
  void OnRaft(NodeId from, const Envelope& envelope);
  bool SupportsKind(GroupId group, const raft::Snapshot& snapshot) const;
  void OnForUnknownGroup(NodeId from, GroupId group, raft::MessageType type);
  void OnToLeader(NodeId from, GroupId group, SessionMessage message);
  void OnToSession(NodeId from, GroupId group, SessionMessage message);
  void OnGroupGone(NodeId from, GroupId group);
  void DeleteReplica(GroupId group, const GroupMembers& members);
  void WatchEmptyReplica(GroupId group, absl::Duration pause);
  void SendRemovalNotices(NodeId node);
  void OnCreateGroup(NodeId from, const Envelope& envelope);

  // shard.cc
  void MeetDeadlines();
  void HoldElections();
  void GiveFetchTurns();
  bool Round();
  void DestroyRemovedGroups();
  void Add(std::unique_ptr<Group> group);
  GroupRequestClient::Effect EffectOfChanges() const;

  // shard_send.cc
  // Returns false if the message was dropped immediately. Messages that are not repeated by their
  // protocol are queued instead, up to a limit.
  bool SendEnvelope(NodeId to, EnvelopeKind kind, GroupId group, ShardNo shard,
                    base::BytesChain body);
  bool Transmit(NodeId to, StreamClass stream, base::BytesChain message);
  bool Fits(NodeId to, GroupId group, const base::BytesChain& message) const;
  void SendHeldBack();
  void ReattachSessions(NodeId node);

  const HostConfig config_;
  uint32_t protocol_ = config_.protocol;
  ShardPlatform platform_;
  ShardGroups groups_;
  std::vector<GroupId> removed_;
  // Replicas of groups that this node has left, while the log deletes them. The last completion of
  // such a deletion must not be mistaken for that of a new replica's write.
  absl::btree_set<GroupId> left_;
  std::multimap<base::MonotonicTime, absl::AnyInvocable<void()>> timers_;
  ElectionRateLimiter election_limiter_;
  TakeNoteFn take_note_;
  LabelFn label_ = [](const base::Logger& logger, GroupId group) {
    return logger.With({{"group", group.value()}});
  };
  raft::Message received_;  // Reused for decoding.
  raft::Output output_;     // Reused for the outputs of cores.
  AppendTimer append_timer_;
  uint64_t elections_ = 0;

  SessionIds session_ids_;
  ShardSessions sessions_;
  GroupRequestClient request_client_;
  RetryQueue retry_queue_;  // Messages of sessions and queue leaders.
  RetryQueue held_repair_;  // Requests for missing entries, and their answers.
  struct RemoteSession {
    ShardNo shard = 0;
    GroupId group;
    SessionEpoch epoch;
  };
  // By node: sessions that must attach again, because retry_queue_ had no room for their messages.
  std::map<NodeId, absl::btree_map<SessionId, RemoteSession>> interrupted_;
  // Nodes that must still be told that a group was removed: they were not reachable.
  absl::btree_set<std::pair<NodeId, GroupId>> unsent_removals_;
  WorkList<FromShard> local_;  // Messages of this shard to itself.

  struct Peer {
    bool heard = false;
    bool removed = false;  // From the cluster.
    Incarnation incarnation;
    Incarnation restarted_as;  // The incarnation of the last restart that was announced.
    uint64_t interruptions = 0;
  };
  std::map<NodeId, Peer> peers_;
  Connectivity connectivity_;
  raft::NodeSet reached_;  // Directly or through another node.
  Relay relay_;
  ShardClock cluster_clock_{platform_.clock, platform_.own_clocks};
  FetchRateLimiter fetch_budget_;
  // Set when the disk becomes short of space.
  std::optional<base::MonotonicTime> publishers_wait_until_;
  bool unfinished_ = false;  // The last pass left work.
};

}  // namespace warren::replication
