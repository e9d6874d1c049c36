// CopiedQueue: the CopiedMachine of a classic or quorum queue.
#pragma once

#include <optional>

#include "absl/functional/function_ref.h"

#include "queue/machine/machine.h"
#include "replication/session/queue_replica.h"
#include "standby/copied_machine.h"
#include "standby/flow.h"

namespace warren::standby {

struct KeptMessage {
  queue::Position position;
  std::optional<queue::Time> expires{};  // Unknown for a delayed message with its own TTL.
  std::optional<queue::Time> due{};      // Only if it was published with a delay.
  base::Bytes annotations{};
};
// Returns the message for another queue, with the delay and the TTL that are left at `now`.
queue::NewMessage ToPublishAgain(queue::NewMessage published, KeptMessage kept, queue::Time now,
                                 queue::Span ttl_extension = 0);

// Returns whether the command replaces a lost entry. A copy stores it as the contents of that
// entry. Otherwise the lost messages would get the contents of the next one.
bool IsStandIn(const queue::Command& command);
bool IsStandIn(const raft::Entry& entry);
// Returns when the queue has last lost entries, if the piece shows that.
std::optional<raft::LogTime> FindDamage(const Piece& piece);

class CopiedQueue final : public CopiedMachine {
 public:
  explicit CopiedQueue(PlantedBug bug = PlantedBug::kNone) : bug_(bug) {}

  const queue::Machine& machine() const { return replica_.machine(); }
  void ForEachMessage(absl::FunctionRef<void(const KeptMessage&)> visit) const;  // In any state.
  // Returns whether the entry may remove a message because it has moved on to another queue.
  bool MayPassOn(const raft::Entry& outline) const;

  absl::StatusOr<Outline> ExtractOutline(const raft::Entry& entry) const override;
  void Apply(const raft::Entry& outline) override { replica_.Apply(outline); }
  absl::Status Restore(std::string_view state) override { return replica_.Restore(state); }
  std::string State() const override { return machine().TakeSnapshot().Serialize(); }
  std::string ShiftedState(int64_t shift_us) const override {
    return machine().TakeShiftedSnapshot(shift_us).Serialize();
  }
  uint64_t Digest() const override { return machine().Digest(); }
  void Clear() override;
  base::IntervalSet Live(Index) const override { return machine().LiveEntries(); }
  const queue::QueueConfig& config() const override { return machine().config(); }
  queue::Counts GetCounts() const override { return machine().GetCounts(); }
  size_t MemoryBytes() const override { return machine().MemoryBytes(); }
  uint64_t LiveBytes() const override { return machine().LiveBytes(); }
  void TakeOver(std::span<const raft::Entry> held, const TakeOverOptions& options,
                const OtherLog& log) override;

 private:
  const PlantedBug bug_;
  replication::QueueReplica replica_{{}, /*group=*/nullptr, {}};
};

}  // namespace warren::standby
