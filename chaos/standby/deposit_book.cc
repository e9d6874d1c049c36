#include "chaos/standby/deposit_book.h"

#include <charconv>

#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

constexpr std::string_view kDepositMark = "<deposit ";

}  // namespace

DepositId DepositBook::Publish(Side side, Confirm confirm) {
  deposits_.push_back(
      {.side = side, .confirm = confirm, .is_excused = confirm == Confirm::kProvisional});
  return deposits_.size() - 1;
}

std::string DepositBook::BodyOf(DepositId id) { return fmt::format("{}{}>", kDepositMark, id); }

std::vector<DepositId> DepositBook::FindIn(std::string_view bytes) {
  std::vector<DepositId> found;
  for (size_t at = 0; (at = bytes.find(kDepositMark, at)) != std::string_view::npos;) {
    at += kDepositMark.size();
    std::from_chars(bytes.data() + at, bytes.data() + bytes.size(), found.emplace_back());
  }
  return found;
}

// A deposit of the other site is from before the last promotion, or from after it if `side` is the
// old site. With `both`, a confirm that comes later also counts.
bool DepositBook::IsAtOtherSite(const Deposit& deposit, Side side, raft::LogTime cut) {
  if (deposit.confirm != Confirm::kLocal) return deposit.confirm == Confirm::kBoth;
  return deposit.side != side || deposit.confirmed.value_or(cut) < cut;
}

bool DepositBook::IsPromised(DepositId id, Side active, raft::LogTime cut) const {
  const Deposit& deposit = deposits_.at(id);
  return deposit.confirmed && !deposit.is_released && IsAtOtherSite(deposit, active, cut);
}

bool DepositBook::IsWaitingSince(DepositId id, raft::LogTime time) const {
  const Deposit& deposit = deposits_.at(id);
  return deposit.confirmed.value_or(time) < time && !deposit.is_released;
}

void DepositBook::OnLoss(Side side, raft::LogTime cut, const Deposits& copied) {
  for (DepositId id = 0; id < deposits_.size(); ++id)
    deposits_[id].is_excused |= !IsAtOtherSite(deposits_[id], side, cut) && !copied.contains(id);
  before_last_loss_ = deposits_.size();
}

void DepositBook::OnDeletion(DepositId first) {
  for (DepositId id = first; id < deposits_.size(); ++id) Release(id);
}

void DepositBook::OnDiscard() {
  for (DepositId id = 0; id < before_last_loss_; ++id) deposits_[id].is_excused = true;
}

std::vector<DepositId> DepositBook::Owed() const {
  std::vector<DepositId> owed;
  for (DepositId id = 0; id < deposits_.size(); ++id) {
    const Deposit& deposit = deposits_[id];
    if (deposit.confirmed && !deposit.is_released && !deposit.is_excused) owed.push_back(id);
  }
  return owed;
}

void DepositBook::AddTo(seed_runs::Tally& tally) const {
  for (const Deposit& deposit : deposits_) {
    if (!deposit.confirmed) continue;
    tally.Add(deposit.is_excused ? "deposits.excused" : "deposits.checked", 1, "messages");
  }
}

}  // namespace warren::standby_sim
