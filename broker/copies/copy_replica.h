// CopyReplica: the state machine of the group that copies a queue or stream of another cluster.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/streams/asker.h"
#include "queue/machine.h"
#include "replication/host/group.h"
#include "standby/formats.h"

namespace warren::broker {

// Executes standby::CopyCalls. For each call, the leader appends the entries that have contents,
// unchanged and with their times, and then a *record* with everything else:
//
//     source   | 7 publish | 8 ack | 9 publish |
//     own log  | 3 publish | 4 publish | 5 record: outlines of 7, 8 and 9; 7 is in 3, 9 is in 4 |
//
// A take-over renames the entries in the machine's state. Then the group becomes an ordinary queue
// or stream, whose contents are already in its log.
//
// Contents without their record are *loose*. The next call uses them again, because readers of a
// stream would see a chunk that is in the log twice.
//
// Refuses sessions, which attach again until the take-over. Thread safety: its shard.
class CopyReplica final : public replication::StateMachine {
 public:
  // Requires: IsCopy(kind). `group` must outlive it.
  CopyReplica(replication::GroupKind kind, replication::Group* group, base::Logger logger,
              standby::PlantedBug bug);

  // `machine` is the initial state of the queue or stream.
  static std::string InitialState(std::string machine);
  // Records stay between the chunks of a stream after its take-over.
  static bool IsRecord(const raft::Entry& entry);

  const standby::CopiedMachine& machine() const { return *machine_; }
  const standby::Copy& copy() const { return copy_; }
  queue::Counts GetCounts() const;  // At the last cut that it has applied.

  void Apply(const raft::Entry& entry) override;
  Image TakeImage() override;
  bool IsLive(raft::Index index) const override;
  uint64_t LiveBytes() const override { return machine_->LiveBytes(); }
  absl::Status Restore(std::string_view state) override;
  uint64_t Digest() const override { return machine_->Digest(); }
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
  };

  // copy_replica.cc
  absl::Status Execute(const standby::CopyRecord& record, raft::Index index);
  absl::Status Check(const standby::CopyCall& call) const;
  bool HasStored(const standby::CopyCall& call) const;
  void TakeOver(const standby::CopyCall& call, raft::Index index);
  base::IntervalSet DropUnneeded();

  // copy_replica_leader.cc
  void OnQuestion(const Asker& asker, const replication::Question& question);
  void StartPeek(const Asker& asker, const queue::Machine& machine, uint64_t place);
  void Start(Waiting waiting);
  absl::Status Propose(standby::CopyCall call);
  absl::StatusOr<raft::Index> ProposeContents(const raft::Entry& entry, raft::Index after);
  absl::StatusOr<raft::Index> ProposeEntry(const replication::SealedPayload& payload,
                                           raft::LogTime time);
  void Answer(const Asker& asker, const absl::Status& status, bool wants_digest);

  // The first byte of its own entries. No entry of a queue or stream begins with one of them. A
  // record can have several entries.
  static constexpr uint8_t kRemove = 0xFB;
  static constexpr uint8_t kRecord = 0xFC;  // Plus the next two.
  static constexpr uint8_t kFirstPart = 1;
  static constexpr uint8_t kLastPart = 2;

  const bool is_stream_;
  replication::Group* const group_;
  const base::Logger logger_;
  const standby::PlantedBug bug_;
  const std::unique_ptr<standby::CopiedMachine> machine_;
  standby::Copy copy_;
  standby::IndexMap map_;
  std::vector<standby::LooseEntry> loose_;
  std::string unfinished_record_;
  base::IntervalSet live_;  // At imaged_at_.
  raft::Index imaged_at_;
  std::string fault_;  // For the next answer.

  // The leader executes one call at a time.
  bool leads_ = false;
  std::deque<Waiting> waiting_;
  struct Proposed {
    Asker asker;
    raft::Index index;
    bool wants_digest = false;
  };
  std::optional<Proposed> proposed_;
  std::vector<standby::LooseEntry> reusable_;  // Includes those that are not committed yet.
  std::map<uint64_t, Peek> peeks_;
  uint64_t last_tag_ = 0;
};

}  // namespace warren::broker
