// CopyReplica: the state machine of the group that copies a queue or stream of another cluster.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/ports/lifetime.h"
#include "broker/standby/copies/waiting_sessions.h"
#include "broker/streams/asker.h"
#include "queue/machine/machine.h"
#include "replication/host/group/group.h"
#include "standby/copy_log.h"
#include "standby/formats.h"

namespace warren::broker {

class Salvage;

// Executes standby::CopyCalls. standby::CopyLog describes the entries that the leader appends.
//
// A take-over renames the entries in the machine's state. Then the group becomes an ordinary queue
// or stream, whose contents are already in its log. Succeed() is the way back.
//
// The next call uses loose contents again, because readers of a stream would see a chunk that is in
// the log twice.
//
// Refuses sessions, which attach again until the take-over. Thread safety: its shard.
class CopyReplica final : public replication::StateMachine {
 public:
  // Requires: IsCopy(kind). `group` must outlive it. `disk_room` returns the number of bytes that
  // the node can store without an alarm.
  CopyReplica(replication::GroupKind kind, replication::Group* group, base::Logger logger,
              standby::PlantedBug bug, std::function<uint64_t()> disk_room);

  // `machine` is the initial state of the queue or stream.
  static std::string InitialState(std::string machine);

  const standby::CopiedMachine& machine() const { return log_.machine(); }
  const standby::Copy& copy() const { return log_.copy(); }
  queue::Counts GetCounts() const;  // At the last cut that it has applied.

  void Apply(const raft::Entry& entry) override;
  Image TakeImage() override;
  bool IsLive(raft::Index index) const override;
  uint64_t LiveBytes() const override { return machine().LiveBytes(); }
  absl::Status Restore(std::string_view state) override;
  absl::Status Succeed(std::string_view state, const base::Bytes& note, raft::Index index) override;
  uint64_t Digest() const override { return machine().Digest(); }
  void StartLeading(raft::Term term) override;
  void StopLeading(replication::NodeId leader) override;
  void OnMessage(replication::NodeId from, replication::NodeId leader,
                 replication::SessionMessage message) override;
  void OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) override;
  void OnNode(replication::NodeId, replication::NodeNews, replication::Incarnation) override {}
  std::optional<raft::LogTime> NextDeadline() const override { return std::nullopt; }
  void OnDeadline() override {}
  void Flush() override;

 private:
  using Asker = streams::Asker;
  struct Waiting {
    Asker asker;
    std::optional<standby::CopyCall> call;  // Without one, it deletes the copy.
  };
  struct Peek {
    Asker asker;
    queue::MessageView message;
    base::Bytes annotations;
  };
  struct Proposed {
    Asker asker;
    raft::Index index;
    bool wants_digest = false;
    bool wants_histories = false;
    bool lacks_kept = false;
  };
  struct SalvageRead;

  // copy_replica.cc
  std::unique_ptr<standby::CopiedMachine> NewMachine() const;
  absl::Status Execute(const standby::CopyRecord& record, raft::Index index);
  base::IntervalSet DropUnneeded();

  // copy_replica_leader.cc
  void OnQuestion(const Asker& asker, const replication::Question& question);
  void StartPeek(const Asker& asker, const queue::Machine& machine, uint64_t place);
  void Start(Waiting waiting);
  void KeepRemovals(standby::CopyCall* call);
  absl::Status Propose(standby::CopyCall call);
  absl::StatusOr<raft::Index> ProposeContents(const raft::Entry& entry, raft::Index after);
  absl::StatusOr<raft::Index> ProposeEntry(const replication::SealedPayload& payload,
                                           raft::LogTime time);
  void Answer(const Proposed& call, const absl::Status& status);
  void Send(const Asker& asker, const standby::CopyAnswer& answer);

  // copy_replica_salvage.cc
  void StartSalvage(const Asker& asker, const standby::SalvageRequest& request);
  void ScanSalvage(std::unique_ptr<SalvageRead> work);
  void ReadSalvage(std::unique_ptr<SalvageRead> work);

  const bool stores_chunks_;
  replication::Group* const group_;
  const base::Logger logger_;
  const standby::PlantedBug bug_;
  const std::function<uint64_t()> disk_room_;
  standby::CopyLog log_;
  base::IntervalSet live_;  // At imaged_at_.
  raft::Index imaged_at_;
  std::string fault_;  // For the next answer.

  // The leader executes one call at a time.
  bool leads_ = false;
  std::deque<Waiting> waiting_;
  WaitingSessions sessions_;
  std::optional<Proposed> proposed_;
  std::vector<standby::LooseEntry> reusable_;  // Includes those that are not committed yet.
  std::map<uint64_t, Peek> peeks_;
  uint64_t last_tag_ = 0;
  bool has_room_for_removals_ = false;
  std::optional<raft::LogTime> room_checked_at_;
  std::shared_ptr<Salvage> salvage_;  // Null after any change of the copy.
  Lifetime lifetime_;
};

}  // namespace warren::broker
