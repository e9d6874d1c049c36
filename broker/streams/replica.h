// Replica: the state machine of a stream's group.

#pragma once

#include <memory>
#include <string>

#include "broker/streams/leader.h"
#include "broker/streams/loss_recorder.h"
#include "broker/streams/machine.h"
#include "broker/streams/read_service.h"
#include "replication/host/group/group.h"

namespace warren::broker::streams {

// One on each member. Applies the log's entries to a Machine, and passes calls to the ReadService
// or, if this member leads, to the Leader.
//
// Thread safety: owned by the group's shard.
class Replica final : public replication::StateMachine {
 public:
  // Both pointers must outlive it. The group calls Restore() first.
  Replica(replication::Group* group, const base::Clock* clock, ReadService::FindShareFn find_share,
          Leader::DroppedFn on_dropped, PlantedBug bug);

  // For GroupSpec::state. Requires: config.Validate().ok(), and config.stream is set.
  static std::string InitialState(const queue::QueueConfig& config);

  const Machine& machine() const { return machine_; }
  size_t waiting_bytes() const { return reads_.waiting_bytes(); }  // Of reads at the end.

  void Apply(const raft::Entry& entry) override;
  replication::StateMachine::Image TakeImage() override;
  bool IsLive(raft::Index index) const override;
  absl::Status Restore(std::string_view state) override;
  uint64_t Digest() const override;
  void StartLeading(raft::Term term) override;
  void StopLeading(NodeId leader) override;
  void OnMessage(NodeId from, NodeId leader, replication::SessionMessage message) override;
  void OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) override;
  void OnNode(NodeId node, replication::NodeNews news, Incarnation incarnation) override;
  std::optional<raft::LogTime> NextDeadline() const override;
  void OnDeadline() override;
  void Flush() override;

 private:
  // A call that needs the latest state. A replaced leader may not have noticed that yet, so the
  // call waits until a majority has confirmed the leadership.
  struct Query {
    raft::ReadId read;
    Asker asker;
    std::variant<TrackedCall, LocateCall> call;
  };

  void LogForgotten(const Machine::Outcome& outcome) const;
  void AnswerQueries();
  void OnCall(const Asker& asker, Call call);
  void OnQuestion(const Asker& asker, const replication::Question& question);

  replication::Group* const group_;
  const Leader::DroppedFn on_dropped_;
  const PlantedBug bug_;
  Machine machine_;
  ReadService reads_;
  std::unique_ptr<Leader> leader_;        // Null while another member leads.
  std::unique_ptr<LossRecorder> losses_;  // Null unless it leads, and knows of a loss.
  base::Ring<Query> queries_;
  raft::ReadId next_read_{1};
};

}  // namespace warren::broker::streams
