// FlowGateway: sends the flow of the whole cluster to one reader.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "absl/container/btree_set.h"

#include "base/growing_timeout.h"
#include "broker/ports/lifetime.h"
#include "broker/standby/gateway/piece_reads.h"
#include "broker/standby/gateway/sent_batches.h"
#include "broker/standby/site_context.h"
#include "cluster/catalog/standby/copied_definitions.h"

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
  struct FullQueue {  // Its copy has no room. The times are those of polls.
    raft::LogTime lacked_nothing_at{};
    std::optional<standby::ReadAnswer> held{};
    raft::LogTime held_at{};
  };
  struct FullQueues {
    std::map<GroupId, FullQueue> queues;
    size_t held_bytes = 0;  // Of their held answers.
  };
  struct ReaderDefinitions {
    // The durable queues that the reader knows, or will know with `steps`; true: it is copied.
    std::map<std::pair<std::string, std::string>, bool> durable;
    std::vector<cluster::Step> steps;
    bool must_describe = true;  // Instead of `steps`, the reader needs all definitions.
    bool were_sent = false;
  };
  struct ReaderQueues {
    absl::btree_set<GroupId> skipped;  // At the reader's request. Never copied.
    absl::btree_set<GroupId> copied{};
    absl::btree_set<GroupId> untaken{};  // A promotion has not been able to take them over yet.
    absl::btree_set<GroupId> removed{};  // For the next poll.
    absl::btree_set<GroupId> awaited{};  // Their publishers or confirms depend on the standby.
  };
  struct Pace {  // Determines the pause before the next poll, and which rounds are sent.
    bool has_held_confirms = false;
    bool has_sent_snapshot = false;  // Since the last poll.
    int rounds_without_items = 0;    // Since the last item, as far as they were sent.
    base::MonotonicTime round_sent_at;
  };
  struct CoverageState {
    standby::Coverage confirmed;  // By the standby.
    base::MonotonicTime taken_at;
    bool is_due = false;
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
  uint64_t BytesBehind() const { return batches_.bytes() + reads_.UnreadBytes(); }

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
  void HoldRemovals(const PieceReads::Reading& reading, standby::ReadAnswer* answer);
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
  standby::Sender sender_;
  standby::HeadTable catalog_heads_;

  ReaderDefinitions definitions_;
  ReaderQueues queues_;

  std::map<NodeId, PolledNode> nodes_;
  std::optional<Polling> poll_;
  raft::LogTime polled_at_;
  base::MonotonicTime catalog_known_at_;
  base::GrowingTimeout poll_timeout_{std::chrono::seconds(1), std::chrono::seconds(30)};
  Pace pace_;

  uint64_t last_request_ = 0;
  PieceReads reads_;
  FullQueues full_;
  SentBatches batches_;
  std::optional<standby::Cut> cut_;

  const uint64_t id_;
  CoverageState coverage_;

  const uint64_t origin_;  // Of the site, when the flow began.
  const raft::LogTime began_at_;
  std::optional<cluster::SiteCut> standby_cut_;  // Of the poll that has set the round's targets.

  std::optional<SwitchoverRequest> switchover_request_;
  std::optional<Switchover> switchover_;
  Lifetime lifetime_;
};

}  // namespace warren::broker
