// Machine: a simulated node with a disk, a clock and a process. The process runs only a log.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/rng.h"
#include "chaos/crash/crash_points.h"
#include "chaos/crash/oracle.h"
#include "chaos/crash/setup.h"
#include "replication/log/disk/testing/simulated_disk.h"
#include "replication/log/log_engine.h"
#include "replication/log/wal/planted_bug.h"
#include "rocksdb/env.h"

namespace warren::crash {

// All events depend only on the seed. The driver controls the log's maintenance, and RocksDB does
// no work in the background.
//
// Thread safety: use it on one thread.
class Machine final : public log::LogListener {
 public:
  Machine(const CrashSetup& setup, log::PlantedBug bug, Oracle* oracle,
          std::unique_ptr<log::SimulatedDisk> disk);
  ~Machine() override;

  // Sets the failure that will end the process after the next Open().
  void Arm(const Ending& ending);
  absl::Status Open(log::Recovery* recovery);
  log::LogEngine& engine() { return *engine_; }
  bool is_open() const { return engine_ != nullptr; }

  // Ends the process, as if it was killed.
  void Kill() { engine_.reset(); }
  // Simulates a power failure, unless there already was one, and restores the power.
  void Crash();

  bool is_off() const { return disk_->is_off(); }
  bool has_failed() const { return failed_; }
  // Returns whether the power has failed at the configured point.
  bool met_its_point() const { return met_; }

  log::SimulatedDisk& disk() { return *disk_; }
  base::ManualClock& clock() { return clock_; }
  CrashPoints& points() { return points_; }
  // Sets a function that is called during the retirement of a segment while the maintenance holds
  // no lock. Simulates a concurrent writer thread.
  void set_meanwhile(std::function<void()> meanwhile) { meanwhile_ = std::move(meanwhile); }

  // The first error that OnCompleted() or OnFailed() has detected.
  const std::optional<std::string>& fault() const { return fault_; }

  void OnCompleted(std::span<const log::Completion> completions) override;
  void OnRetirementNear(std::span<const raft::GroupId> groups) override;
  void OnFailed(const absl::Status& why) override;
  void OnSpace(bool short_of_space) override;

 private:
  void At(log::LogStep step, log::Moment moment);

  const CrashSetup& setup_;
  const log::PlantedBug bug_;
  Oracle* const oracle_;
  const std::unique_ptr<log::SimulatedDisk> disk_;
  const std::unique_ptr<rocksdb::Env> env_;
  base::ManualClock clock_;
  base::Rng secrets_;  // The log's random numbers.
  std::unique_ptr<log::LogEngine> engine_;
  Ending ending_;
  uint64_t passed_ = 0;  // Number of times the configured point was reached.
  bool met_ = false;
  bool failed_ = false;
  CrashPoints points_;
  std::optional<std::string> fault_;
  std::function<void()> meanwhile_;
};

}  // namespace warren::crash
