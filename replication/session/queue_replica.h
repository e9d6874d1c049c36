// QueueReplica: the state machine of a queue's group.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

#include "base/containers/interval_set.h"
#include "queue/command.h"
#include "queue/effect.h"
#include "queue/machine/machine.h"
#include "replication/protocol/state_machine.h"
#include "replication/session/dead_letter_sink.h"
#include "replication/session/planted_bug.h"
#include "replication/session/queue_events.h"

namespace warren::replication {

struct QueueReplicaConfig {
  // Cache for contents of one group that were read for deliveries, in bytes.
  size_t read_cache_bytes_max = 256 * 1024;
  // Maximum number of entries that are read ahead for one session.
  size_t read_ahead_entries_max = 64;
  // Beyond this size, no further entry is read ahead for dead letters.
  uint64_t dead_letter_read_bytes_max = uint64_t{4} << 20;
  // An outcome with this much content is sent; further content follows in another one.
  size_t outcome_bytes_max = 256 * 1024;
  // How long a session waits after the group was busy.
  absl::Duration busy_retry = absl::Milliseconds(10);
  // Maximum time between two offers of dead letters to a DeadLetterSink that has no room. The first
  // one is busy_retry, and it doubles with each offer.
  absl::Duration dead_letter_retry_max = absl::Milliseconds(160);
  // A new leader suspects sessions that do not attach to it within this time.
  absl::Duration unclaimed_timeout = absl::Seconds(10);
  SessionPlantedBug planted_bug = SessionPlantedBug::kNone;
};

// The receivers of a queue's events. Both may be null.
struct QueueEventSinks {
  DeadLetterSink* dead_letters = nullptr;
  QueueEvents* events = nullptr;
};

// Reusable memory for decoding and applying. Its content is needed only during a call of a replica,
// so all replicas of a shard can share it.
struct QueueScratch {
  queue::Command command;
  queue::Effects effects;
};

class QueueLeader;

// One on each member of the group. Applies the log's entries to a queue::Machine. On the leader it
// also serves the sessions (queue_leader.h).
//
// Thread safety: owned by the group's shard.
class QueueReplica final : public StateMachine {
 public:
  // `group` and the objects in `sinks` must outlive it. Without a sink, dead letters are dropped.
  // Starts as an empty queue with the default configuration; the host calls Restore() with the
  // initial state. Without `scratch`, the replica has its own. Without `group`, it can only
  // apply entries.
  QueueReplica(const QueueReplicaConfig& config, GroupHandle* group, QueueEventSinks sinks,
               std::shared_ptr<QueueScratch> scratch = nullptr);
  ~QueueReplica() override;

  // Returns the initial state for GroupSpec::state. Requires: config.Validate().ok().
  static std::string InitialState(const queue::QueueConfig& config);
  static base::Bytes StandIn();  // See MachineKind::stand_in.

  void Apply(const raft::Entry& entry) override;
  Reply LastResult() const override;
  Image TakeImage() override;
  bool HasClaims() const override;
  bool IsLive(raft::Index index) const override;
  uint64_t LiveBytes() const override { return machine_.LiveBytes(); }
  absl::Status Restore(std::string_view state) override;
  uint64_t Digest() const override { return machine_.Digest(); }
  void StartLeading(raft::Term term) override;
  void StopLeading(NodeId leader) override;
  void OnMessage(NodeId from, NodeId leader, SessionMessage message) override;
  void OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) override;
  void OnNode(NodeId node, NodeNews news, Incarnation incarnation) override;
  std::optional<raft::LogTime> NextDeadline() const override;
  void OnDeadline() override;
  void Flush() override;

  // Answers of the DeadLetterSink. Ignored while this member does not lead.
  void ConfirmDeadLetters(queue::ConfirmDeadLetters answers);

  base::IntervalSet NeededEntries() const;  // Image::live, without the cost of the state.
  size_t CountPendingLetters() const;       // At-most-once letters that the sink has yet to get.
  const queue::Machine& machine() const { return machine_; }
  queue::Machine& mutable_machine() { return machine_; }  // Requires: it has no group.
  // Number of entries that this version cannot decode. They have no effect.
  uint64_t entries_not_understood() const { return entries_not_understood_; }
  // The error of a read that delays deliveries, if any.
  absl::Status read_fault() const;

 private:
  // A session that sent a command while this member did not lead.
  struct Early {
    NodeId node;
    ShardNo shard = 0;
    SessionRefused refused;
  };

  void RefuseCommand(NodeId from, NodeId leader, const SessionCommand& command);
  void ForgetEarly(SessionId session);
  bool Knows(SessionId session, SessionEpoch known, queue::Time time) const;
  void RenewSettlement();

  const QueueReplicaConfig config_;
  GroupHandle* const group_;
  const QueueEventSinks sinks_;
  queue::Machine machine_;
  std::unique_ptr<QueueLeader> leader_;  // Null while another member leads.
  std::vector<Early> early_;             // Notified when this member becomes leader.
  uint64_t entries_not_understood_ = 0;
  // The last consumer that has ended was not that of a link. Snapshots do not contain this.
  bool has_lost_consumer_ = false;
  const std::shared_ptr<QueueScratch> scratch_;  // Used only during a call.
};

}  // namespace warren::replication
