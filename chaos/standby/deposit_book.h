// DepositBook: which messages of the depots must still exist, and which a standby must have.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/seed_runs/tally.h"
#include "chaos/standby/setup.h"
#include "raft/types.h"

namespace warren::standby_sim {

using DepositId = size_t;
using Deposits = std::set<DepositId>;

// A *depot* is a queue or stream with a backlog, and a *deposit* is one of its messages. Each
// deposit is published once. After its confirm it is *owed*, until a consumer or the operator has
// it. Failovers excuse nothing, because a rejoin saves the messages of the old site. A loss of data
// excuses only the deposits that the other site did not have to have.
//
// Knows only what clients and operators see. Thread safety: a plain value.
class DepositBook {
 public:
  enum class Confirm : uint8_t {
    kBoth,
    kLocal,
    kProvisional,  // Local, in a queue that may exist only on a node without a majority.
  };
  DepositId Publish(Side side, Confirm confirm);
  static std::string BodyOf(DepositId id);
  static std::vector<DepositId> FindIn(std::string_view bytes);  // Finds all such bodies.
  void OnConfirmed(DepositId id, raft::LogTime now) { deposits_.at(id).confirmed = now; }
  // Call if the deposit was acknowledged, returned to its publisher, saved, or found in the end.
  void Release(DepositId id) { deposits_.at(id).is_released = true; }

  DepositId next() const { return deposits_.size(); }
  // Returns whether the deposit was confirmed before this time, and has not been released.
  bool IsWaitingSince(DepositId id, raft::LogTime time) const;

  // Returns whether a promotion must keep the deposit, if the site `active` has it and the standby
  // has a complete cut of this time.
  bool IsPromised(DepositId id, Side active, raft::LogTime cut) const;
  // Call when a site that has served clients loses data. `cut` is its standby's last complete one.
  // It excuses none of `copied`.
  void OnLoss(Side side, raft::LogTime cut, const Deposits& copied = {});
  // The operator has deleted a depot, which may have received the deposits from `first` on.
  void OnDeletion(DepositId first);
  void OnDiscard();  // The operator has discarded a copy that was set aside.

  std::vector<DepositId> Owed() const;
  void AddTo(seed_runs::Tally& tally) const;

 private:
  struct Deposit {
    Side side = 0;
    Confirm confirm = Confirm::kLocal;
    std::optional<raft::LogTime> confirmed{};
    bool is_released = false;
    bool is_excused = false;
  };
  static bool IsAtOtherSite(const Deposit& deposit, Side side, raft::LogTime cut);

  std::vector<Deposit> deposits_;
  size_t before_last_loss_ = 0;  // The number of deposits.
};

}  // namespace warren::standby_sim
