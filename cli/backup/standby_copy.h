// StandbyCopy: the machine for a backup that was taken from a standby.
#pragma once

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "standby/copied_machine.h"
#include "standby/copy_log.h"

namespace warren::backup {

// Such a backup has the own logs of the standby's copies, and a restore promotes them. The result
// is an ordinary queue or stream with the indexes of that log.
//
// Deterministic. Thread safety: one thread.
class StandbyCopy final : public standby::CopiedMachine {
 public:
  explicit StandbyCopy(std::unique_ptr<standby::CopiedMachine> machine)
      : log_(std::move(machine), standby::PlantedBug::kNone) {}

  // The latest cut that the standby had recorded, as far as this copy knows.
  standby::Round cut() const { return cut_; }
  void NoteCut(standby::Round cut) { cut_ = std::max(cut_, cut); }
  // Of `held`, it takes the pieces, but not their release: other copies may lack that cut.
  void TakeOver(std::span<const raft::Entry> held, const standby::TakeOverOptions& options,
                const OtherLog& log) override;
  bool HoldsSnapshot() const;  // That no known cut has released.
  std::unique_ptr<standby::CopiedMachine> ReleaseMachine() && {
    return std::move(log_).ReleaseMachine();
  }

  absl::StatusOr<Outline> ExtractOutline(const raft::Entry& entry) const override;
  void Apply(const raft::Entry& outline) override { Execute(outline, Release::kApply); }
  absl::Status Restore(std::string_view state) override { return log_.Restore(state).status(); }

  // These describe the queue or stream in the copy.
  std::string State() const override { return log_.machine().State(); }
  std::string ShiftedState(int64_t shift_us) const override {
    return log_.machine().ShiftedState(shift_us);
  }
  uint64_t Digest() const override { return log_.machine().Digest(); }
  void Clear() override {}  // A snapshot follows, and replaces everything.
  base::IntervalSet Live(raft::Index applied) const override {
    return log_.machine().Live(applied);
  }
  const queue::QueueConfig& config() const override { return log_.machine().config(); }
  queue::Counts GetCounts() const override { return log_.machine().GetCounts(); }
  size_t MemoryBytes() const override { return log_.machine().MemoryBytes(); }

 private:
  enum class Release : bool { kSkip, kApply };
  void Execute(const raft::Entry& outline, Release release);

  standby::CopyLog log_;
  standby::Round cut_{};
  uint64_t records_ = 0;
};

}  // namespace warren::backup
