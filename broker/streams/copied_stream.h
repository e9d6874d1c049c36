// CopiedStream: the CopiedMachine of a stream.
#pragma once

#include "broker/streams/machine.h"
#include "standby/copied_machine.h"

namespace warren::broker::streams {

// A take-over adds the held chunks, but not the offsets that consumers have stored after the cut.
class CopiedStream final : public standby::CopiedMachine {
 public:
  CopiedStream();

  const Machine& machine() const { return machine_; }

  absl::StatusOr<Outline> ExtractOutline(const raft::Entry& entry) const override;
  void Apply(const raft::Entry& outline) override;
  absl::Status Restore(std::string_view state) override;
  std::string State() const override { return std::string(machine_.TakeSnapshot().view()); }
  uint64_t Digest() const override { return machine_.Digest(); }
  void Clear() override { machine_ = Machine(machine_.config()); }
  base::IntervalSet Live(raft::Index applied) const override;
  const queue::QueueConfig& config() const override { return machine_.config(); }
  queue::Counts GetCounts() const override { return machine_.GetCounts(); }
  size_t MemoryBytes() const override { return machine_.MemoryBytes(); }
  void TakeOver(std::span<const raft::Entry> held, const standby::TakeOverOptions& options,
                const OtherLog& log) override;

  std::string ShiftedState(int64_t shift_us) const override;

 private:
  Machine machine_;
};

}  // namespace warren::broker::streams
