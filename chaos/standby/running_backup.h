// RunningBackup: `backup --follow --keep 1` at one site, and the rules for its target.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/standby/deposit_book.h"
#include "chaos/standby/wan.h"
#include "cli/backup/recorder.h"

namespace warren::standby_sim {

// The recorder, the retention and the replay are real; the files are in memory. Series are short,
// so that the retention deletes many. Connections break, and the command is killed and repeated.
class RunningBackup {
 public:
  RunningBackup(World* world, const DepositBook* deposits);

  void Step();    // Call often.
  void OnLoss();  // Call before a site loses data. The target must keep all that it has now.
  // Returns an empty text if the target has a complete cut from after this time.
  std::string WhyNoCutAfter(raft::LogTime time);
  // Requires: WhyNoCutAfter(time) is empty.
  void Check(World& active, raft::LogTime time);
  void AddTo(seed_runs::Tally& tally) const;

 private:
  struct Connection;
  class Link;

  void Start();
  void Connect();
  void Disconnect();
  void Send(const std::string& frame);
  bool Succeeds(const absl::Status& status);
  std::vector<backup::Manifest> RestorableSeries();  // The oldest is first.
  struct Restored {
    Deposits deposits{};
    standby::Cut cut{};
  };
  Restored Restore(const backup::Manifest& series);
  Deposits RestoreAll();

  World& world_;
  const DepositBook& deposits_;
  base::Rng rng_;
  backup::Archive archive_;
  std::optional<backup::Recorder> recorder_;
  std::shared_ptr<Connection> connection_;
  Time next_change_;  // Of the connection.
  Deposits before_losses_;
  uint64_t checked_ = 0;
  uint64_t only_in_old_series_ = 0;
};

}  // namespace warren::standby_sim
