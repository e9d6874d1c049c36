// FlowGateway: sends the flow of the whole cluster to one reader.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "base/growing_timeout.h"
#include "broker/ports/lifetime.h"
#include "broker/standby/site_context.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "standby/send_window.h"

namespace warren::broker {

// The host of a standby::Sender, on any node. For a standby it also tells the nodes which confirms
// are safe, and hands the role over in a switchover.
//
//   flow_gateway.cc             definitions, reads and batches
//   flow_gateway_polls.cc       polls
//   flow_gateway_copies.cc      the cuts of a backup that is taken from a standby
//   flow_gateway_full.cc        when copies without room may shrink
//   flow_gateway_switchover.cc
//
// Thread safety: the catalog's shard only.
class FlowGateway {
 public:
  FlowGateway(const SiteContext* context, Conversation reader, cluster::CopiedQueues which,
              const standby::Start& start);

  void OnMessage(const standby::Message& message);
  void OnAnswer(replication::NodeId from, standby::Note note);
  void OnChanges(std::span<const cluster::Change> changes);
  void Tick();
  void Abandon();  // Call if the connection has ended. Lets the site serve its clients again.

 private:
  using GroupId = replication::GroupId;
  using NodeId = replication::NodeId;
  struct PolledNode {
    std::vector<standby::Cursor> cursors;  // With the marks that are safe.
    // The marks of the polls in which the node held confirms, by shard.
    std::deque<std::pair<raft::LogTime, std::vector<uint64_t>>> marks;
    std::vector<uint64_t> new_marks;  // The latest ones, until the next poll has returned them.
  };
  struct Polling {
    uint64_t request = 0;
    raft::LogTime time;
    base::MonotonicTime began;
    bool wants_digests = false;
    raft::NodeSet awaited{};
    std::vector<standby::NodeReport> reports{};
    std::vector<standby::NodeReport> of_catalog{};
    std::vector<standby::QueueDigest> digests{};
    bool is_complete = true;   // All nodes that run have answered.
    bool has_clients = false;  // Or dead letters on their way.
    bool is_quiet = true;
    std::optional<raft::Index> catalog_head{};      // Set when all answers are here.
    std::optional<cluster::SiteCut> standby_cut{};  // When it began. Only for the flow of copies.
  };
  struct Reading {
    GroupId queue;
    NodeId node;
    base::MonotonicTime began;
    standby::Lane lane = standby::Lane::kOrdinary;
    raft::LogTime polled_at{};  // The last poll that began before it.
  };
  struct FullQueue {  // Its copy has no room. The times are those of polls.
    raft::LogTime lacked_nothing_at{};
    std::optional<standby::ReadAnswer> held{};
    raft::LogTime held_at{};
  };
  struct LaneLoad {
    size_t readings = 0;
    size_t piece_bytes = 0;  // Of the largest recent piece. Each reading may bring as much.
  };
  struct SentBatch {
    size_t bytes = 0;
    size_t urgent_bytes = 0;
    size_t bytes_ahead = 0;
    base::MonotonicTime at{};
    std::optional<standby::Coverage> coverage{};  // Holds when the batch is stored.
    bool has_definitions = false;
  };
  struct SwitchoverRequest {  // Waits for a complete cut.
    absl::Duration timeout;
    base::MonotonicTime at;
  };
  struct Switchover {
    enum class Phase : uint8_t { kClosing, kDraining, kComparing, kAwaitingReady, kHandingOver };
    uint64_t site_version = 0;  // Of the record with the role kHandingOver.
    base::MonotonicTime had_clients_at;
    Phase phase = Phase::kClosing;
    raft::LogTime quiet_at{};
    int safe_rounds = 0;  // That began later.
    raft::LogTime final_cut{};
    std::map<GroupId, raft::Index> sent{};  // For cluster::Site::handed_over.
  };

  bool MustRecordStandby() const;  // It is complete for the first time since a failover.
  bool has_coverage() const {
    return is_for_standby() &&
           context_.shard->protocol() >= replication::kProtocolUpgradingMachines;
  }
  bool is_for_standby() const { return which_ == cluster::CopiedQueues::kForStandby; }
  bool is_of_copies() const { return which_ == cluster::CopiedQueues::kCopies; }
  LaneLoad& LoadOf(standby::Lane lane) { return loads_.at(static_cast<size_t>(lane)); }

  // flow_gateway.cc
  void AddChange(const cluster::Change& change);
  void SetCopied(GroupId queue, bool is_copied);
  void ReviewDeletion(GroupId queue, std::span<const NodeId> members);
  void Describe();
  void SendDefinitions();
  void FollowPolicies(const cluster::Queue& queue);
  void SendSourceState(bool is_whole);
  void Pump();
  void StartReads(standby::Lane lane);
  void TakeItems();
  void Flush();
  void SendBatch();
  void OnRead(standby::ReadAnswer answer);
  void OnProgress(const standby::Progress& progress);
  uint64_t BytesBehind() const;

  // flow_gateway_polls.cc
  void BeginPoll();
  void OnReport(NodeId from, standby::PollAnswer answer);
  void WatchPoll(uint64_t request);
  void CheckPoll();
  void EndPoll(bool knows_catalog);
  absl::Duration PauseAfterDefinitions() const;

  // flow_gateway_copies.cc
  bool HasSameCopies() const;
  std::optional<standby::Round> UseStandbyCut(standby::RoundEnd* end);

  // flow_gateway_full.cc
  void HoldRemovals(const Reading& reading, standby::ReadAnswer* answer);
  void ForgetFull(GroupId queue);

  // flow_gateway_switchover.cc
  void OnHandOver(const standby::HandOver& request);
  void TryBeginSwitchover();
  void AdvanceSwitchover(const Polling& poll);
  void CountSafeRound(const standby::RoundEnd& end);
  void OnReady();

  const SiteContext& context_;
  const Conversation reader_;
  const cluster::CopiedQueues which_;
  const bool is_upgraded_;   // The cluster had kProtocolUpgradingMachines when the flow began.
  const bool has_branches_;  // And the reader understands them.
  const absl::btree_set<GroupId> skipped_;
  standby::Sender sender_;
  standby::HeadTable catalog_heads_;

  // The durable queues that the reader knows, or will know with `steps_`; true: it is copied.
  std::map<std::pair<std::string, std::string>, bool> durable_;
  std::vector<cluster::Step> steps_;
  bool must_describe_ = true;  // Instead of `steps_`, the reader needs all definitions.
  bool has_sent_definitions_ = false;
  absl::btree_set<GroupId> copied_;
  absl::btree_set<GroupId> untaken_;  // A promotion has not been able to take them over yet.
  absl::btree_set<GroupId> removed_;  // For the next poll.
  absl::btree_set<GroupId> awaited_;  // Their publishers or confirms depend on the standby.

  std::map<NodeId, PolledNode> nodes_;
  std::optional<Polling> poll_;
  raft::LogTime polled_at_;
  base::MonotonicTime catalog_known_at_;
  base::GrowingTimeout poll_timeout_{std::chrono::seconds(1), std::chrono::seconds(30)};
  bool has_held_confirms_ = false;
  bool has_sent_snapshot_ = false;  // Since the last poll.

  uint64_t last_request_ = 0;
  std::map<uint64_t, Reading> readings_;
  base::GrowingTimeout read_timeout_{std::chrono::seconds(3)};
  absl::btree_map<GroupId, uint64_t> unread_bytes_;
  std::array<LaneLoad, 2> loads_;
  standby::SendWindow window_;
  std::map<GroupId, FullQueue> full_;
  size_t held_bytes_ = 0;

  standby::Batch batch_;
  size_t batch_bytes_ = 0;
  size_t urgent_batch_bytes_ = 0;
  int rounds_without_items_ = 0;  // Since the last item, as far as they were sent.
  base::MonotonicTime round_sent_at_;
  uint64_t batches_stored_ = 0;
  std::deque<SentBatch> unstored_;  // The later batches.
  size_t unstored_bytes_ = 0;
  size_t urgent_unstored_bytes_ = 0;
  std::optional<standby::Cut> cut_;

  const uint64_t id_;
  bool is_coverage_due_ = false;
  base::MonotonicTime coverage_taken_at_;
  standby::Coverage coverage_;  // That the standby has confirmed.

  const uint64_t origin_;  // Of the site, when the flow began.
  const raft::LogTime began_at_;
  std::optional<cluster::SiteCut> standby_cut_;  // Of the poll that has set the round's targets.

  std::optional<SwitchoverRequest> switchover_request_;
  std::optional<Switchover> switchover_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
