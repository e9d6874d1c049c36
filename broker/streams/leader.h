// Leader: the leader's side of a stream.

#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/containers/ring.h"
#include "broker/streams/asker.h"
#include "broker/streams/machine.h"

namespace warren::broker::streams {

// Exists from StartLeading() to StopLeading(). It removes duplicates from a batch and assigns its
// offsets before it proposes it, so that each entry of the log is a finished chunk. That is safe
// because a leader begins when all earlier entries are applied, and because its entries are
// committed in order or not at all.
//
// Thread safety: owned by the group's shard.
class Leader {
 public:
  // Gets the number of entries that were dropped for their publishing ids.
  using DroppedFn = std::function<void(uint64_t entries)>;

  // The pointers must outlive it.
  Leader(replication::GroupHandle* group, const Machine* machine, const DroppedFn* on_dropped,
         PlantedBug bug);

  void Append(const Asker& asker, AppendCall call);
  void Execute(const Asker& asker, Change change);  // For Configure and Remove.
  void FindTracked(const Asker& asker, TrackedCall call);
  void Watch(const Asker& asker, const WatchCall& call);
  // For Lost and Found. Returns false if it must be called again later.
  bool ProposeLoss(const Change& change);

  void OnApplied(raft::Index index);
  void OnNode(NodeId node, replication::NodeNews news, Incarnation incarnation);
  std::optional<raft::LogTime> NextDeadline() const;
  void OnDeadline();
  void Stop(NodeId leader);  // Tells all askers to ask again.

 private:
  struct Pending {
    raft::Index index;  // Answered when this entry is applied.
    Asker asker;
    std::variant<replication::Answer, TrackedCall> answer;
  };
  struct Node {
    Incarnation incarnation;
    std::optional<raft::LogTime> suspected_since;
  };

  Record RemoveDuplicates(AppendCall call, AppendResult* result, uint64_t* old_ids);
  bool Upgrade();  // Returns whether the next entry is applied with at least the second version.
  bool Propose(const Record& record, const Asker* asker);
  bool IsIdle() const {
    return proposed_ == raft::Index() || proposed_ < machine_.segments().end().index;
  }
  void AnswerInOrder(Pending pending);
  void Answer(Pending pending);
  bool SetClockFor(const AppendCall& call);
  raft::LogTime ExpulsionOf(const Attendant& attendant) const;
  std::optional<raft::LogTime> NextHousekeeping() const;

  replication::GroupHandle* const group_;
  const Machine& machine_;
  const DroppedFn& on_dropped_;
  const PlantedBug bug_;
  const raft::LogTime since_;
  ClockSetting clock_setting_ = machine_.chunk_times().setting();  // As last proposed.
  uint32_t version_;                                               // Includes the proposed entries.
  raft::Index proposed_;  // The last entry that this leader has proposed.
  stream::Offset next_;   // Includes the proposed entries, like duplicates_.
  // Null before the first batch, and after a failed proposal has made it wrong.
  std::unique_ptr<Duplicates> duplicates_;
  raft::LogTime admitted_at_;
  base::Ring<Pending> pending_;
  std::map<WriterId, Asker> watchers_;
  uint64_t watched_version_ = 0;
  std::map<NodeId, Node> nodes_;
  raft::Index housekeeping_;  // The last entry that OnDeadline() has proposed.
  raft::LogTime retry_at_;
};

}  // namespace warren::broker::streams
