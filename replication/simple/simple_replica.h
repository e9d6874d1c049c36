// SimpleReplica: the StateMachine of a group that replicates a SimpleMachine.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/containers/ring.h"
#include "replication/host/group/group.h"
#include "replication/protocol/state_machine.h"
#include "replication/simple/client_table.h"
#include "replication/simple/simple_call.h"
#include "replication/simple/simple_machine.h"

namespace warren::replication {

// Applies each command once. On the leader it also answers the calls of GroupClients. It keeps no
// call that has to wait for anything but a majority: it answers "busy", and the client repeats it.
//
// Thread safety: owned by the group's shard.
class SimpleReplica final : public StateMachine {
 public:
  SimpleReplica(Group* group, MakeSimpleMachineFn make) : group_(group), make_(std::move(make)) {}

  void Apply(const raft::Entry& entry) override;
  Image TakeImage() override { return {.live = {}, .state = EncodeState()}; }
  // The initial state is empty.
  absl::Status Restore(std::string_view state) override;
  uint64_t Digest() const override;
  void StartLeading(raft::Term) override {}
  void StopLeading(NodeId leader) override;
  void OnMessage(NodeId from, NodeId leader, SessionMessage message) override;
  void OnNode(NodeId node, NodeNews news, Incarnation incarnation) override;
  void Flush() override;

  // The state refers to no entries and has no timers.
  bool IsLive(raft::Index) const override { return false; }
  void OnRead(uint64_t, absl::StatusOr<std::vector<raft::Entry>>) override {}
  std::optional<raft::LogTime> NextDeadline() const override { return std::nullopt; }
  void OnDeadline() override {}

 private:
  enum class Phase : uint8_t {
    kNew = 0,
    kEstablished = 1,  // All members have been able to vote.
    kDeleted = 2,
  };
  struct Asker {
    NodeId node;
    ShardNo shard = 0;
    RequestId request;
  };
  struct Proposal {
    raft::EntryId id;
    Asker asker;
  };
  struct PendingQuery {
    raft::ReadId read;
    Asker asker;
    std::string query;
  };

  std::string EncodeState() const;
  absl::StatusOr<std::string> Execute(const SimpleCall& call, raft::Index index);
  void OnCall(const Asker& asker, const SimpleCall& call, const base::Bytes& bytes);
  void Propose(const Asker& asker, const base::Bytes& call);
  bool AllCanVote() const;
  void AddMember(const Asker& asker, NodeId node);
  void RemoveMember(const Asker& asker, NodeId node);
  void TransferLeadership();
  void Answer(const Asker& asker, const absl::StatusOr<std::string>& answer);
  void Refuse(const Asker& asker, absl::StatusCode code, NodeId leader = NodeId());

  Group* const group_;
  const MakeSimpleMachineFn make_;

  // The replicated state.
  Phase phase_ = Phase::kNew;
  ClientTable clients_;
  std::unique_ptr<SimpleMachine> machine_;

  // Only while leading.
  base::Ring<Proposal> proposals_;
  base::Ring<PendingQuery> queries_;
  raft::ReadId next_read_{1};  // All queries of one pass share a read.
  raft::NodeSet suspected_;
};

}  // namespace warren::replication
