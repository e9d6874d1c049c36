#include "cluster/partitions/healing_participant.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "cluster/partitions/reach.h"

namespace warren::cluster {
namespace {

constexpr absl::Duration kRepeatAfter = absl::Milliseconds(300);
// A member that has been missing for this long may have failed; the stopped members then continue.
constexpr absl::Duration kMissingMax = absl::Seconds(2);

bool Has(const std::vector<NodeId>& nodes, NodeId node) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

queue::Span TimeSince(MonotonicTime now, MonotonicTime at) {
  return static_cast<queue::Span>(std::max<int64_t>(0, absl::ToInt64Microseconds(now - at)));
}

bool CanGiveUp(const Healing& healing) {
  return std::holds_alternative<Healing::Gathering>(healing.phase()) ||
         std::holds_alternative<Healing::Stopping>(healing.phase());
}

// The details of a claim change constantly; it still counts as the same order.
bool IsSameKind(const Order& a, const Order& b) {
  const auto* one = std::get_if<Propose>(&a);
  const auto* other = std::get_if<Propose>(&b);
  if (one == nullptr || other == nullptr) return a == b;
  const auto round = [](const auto& entry) { return entry.round; };
  return one->entry.index() == other->entry.index() &&
         std::visit(round, one->entry) == std::visit(round, other->entry);
}

}  // namespace

bool HealingParticipant::MustStopServing(const Observation& seen) const {
  if (seen.seal.has_value()) {
    if (base::IsPlanted<PartitionPlantedBug::kResumesAlone>(bug_)) return false;
    if (base::IsPlanted<PartitionPlantedBug::kSealForgotten>(bug_) &&
        handed_over_ != seen.seal->round) {
      return false;
    }
    return seen.seal->is_loser;
  }
  // Without a majority, this node cannot hand over its overlay, and the other members may have
  // given up.
  const auto* stopping = std::get_if<Healing::Stopping>(&seen.healing.phase());
  return seen.holds_lease && stopping != nullptr && stopping->missing.contains(self_) &&
         !Has(stopping->winners, self_);
}

void HealingParticipant::Observe(const Observation& seen, const Outage& outage, bool heals,
                                 std::vector<Order>* orders) {
  if (seen.healing.round() != round_) {
    round_ = seen.healing.round();
    round_seen_at_ = seen.now;
    if (std::exchange(is_round_late_, false)) round_timeout_.OnTimeout();
  }
  if (CanGiveUp(seen.healing)) {
    is_round_late_ = seen.now - round_seen_at_ >= absl::FromChrono(round_timeout_.limit());
  }
  std::optional<Order> owed = NextOrder(seen, outage, heals);
  if (!owed.has_value()) {
    ordered_.reset();
    // Another member may have been missing for too long.
    const bool is_idle = std::holds_alternative<Healing::Idle>(seen.healing.phase());
    next_ = is_idle ? kNever : seen.now + kRepeatAfter;
    return;
  }
  const bool is_repeated = ordered_.has_value() && IsSameKind(*ordered_, *owed);
  if (is_repeated && seen.now < next_) return;
  if (const auto* hand_over = std::get_if<HandOver>(&*owed)) handed_over_ = hand_over->round;
  next_ = seen.now + kRepeatAfter;
  ordered_ = owed;
  orders->push_back(*std::move(owed));
}

std::optional<Order> HealingParticipant::NextOrder(const Observation& seen, const Outage& outage,
                                                   bool heals) const {
  if (seen.seal.has_value()) {
    if (auto owed = NextOrderForSeal(seen)) return owed;
  }
  if (!seen.holds_lease) return std::nullopt;
  const Healing& healing = seen.healing;
  const HealingRound round = healing.round();
  if (ShouldGiveUp(seen)) return Propose{GiveUpHealing{round}};
  if (std::holds_alternative<Healing::Idle>(healing.phase())) {
    const bool is_wanted = heals && seen.provisional > 0;
    if (!is_wanted || !Reach(seen.matrix, self_).IsFullyConnected(seen.members))
      return std::nullopt;
    return Propose{
        BeginHealing{.round = round + 1, .members = {seen.members.begin(), seen.members.end()}}};
  }
  if (seen.seal.has_value() || !Has(healing.Missing(), self_)) return std::nullopt;
  if (healing.In<Healing::Gathering>(round) != nullptr) return Propose{Claim(seen, outage)};
  if (const auto* stopping = healing.In<Healing::Stopping>(round)) {
    const bool is_loser = !Has(stopping->winners, self_);
    const bool may_change = is_loser && !seen.is_quiet;
    if (may_change && !base::IsPlanted<PartitionPlantedBug::kContentsBeforeStop>(bug_))
      return std::nullopt;
    return HandOver{.round = round, .is_loser = is_loser};
  }
  return Propose{SettleOverlay{.round = round, .node = self_, .life = life_}};
}

std::optional<Order> HealingParticipant::NextOrderForSeal(const Observation& seen) const {
  const Seal& seal = *seen.seal;
  // The definitions were sealed after the members had gathered. If this node sees an earlier state,
  // it has restarted and not applied the latest entries yet.
  const bool is_behind = seen.healing.round() < seal.round ||
                         seen.healing.In<Healing::Gathering>(seal.round) != nullptr;
  if (is_behind) return std::nullopt;
  if (seen.healing.In<Healing::Stopping>(seal.round) != nullptr) {
    if (!seen.holds_lease || !Has(seen.healing.Missing(), self_)) return std::nullopt;
    return HandOver{.round = seal.round, .is_loser = seal.is_loser};
  }
  const bool is_decided = seen.healing.In<Healing::Settling>(seal.round) != nullptr;
  if (is_decided && Has(seen.healing.Missing(), self_)) return Settle{seal.round};
  return Unseal{seal.round};
}

ClaimSide HealingParticipant::Claim(const Observation& seen, const Outage& outage) const {
  ClaimSide claim;
  claim.round = seen.healing.round();
  claim.node = self_;
  claim.connections = seen.connections;
  if (outage.began().has_value()) claim.outage_began_ago = TimeSince(seen.now, *outage.began());
  if (outage.ended().has_value()) claim.outage_ended_ago = TimeSince(seen.now, *outage.ended());
  claim.together = outage.together();
  claim.has_overlay = seen.provisional > 0;
  return claim;
}

bool HealingParticipant::ShouldGiveUp(const Observation& seen) const {
  if (!CanGiveUp(seen.healing)) return false;
  if (is_round_late_) return true;
  const std::vector<NodeId> missing = seen.healing.Missing();
  const auto own = std::find_if(seen.matrix.begin(), seen.matrix.end(),
                                [this](const auto& row) { return row.observer == self_; });
  return own != seen.matrix.end() &&
         std::any_of(own->sees.begin(), own->sees.end(), [&](const auto& view) {
           return !view.reachable && view.since >= kMissingMax && Has(missing, view.node);
         });
}

}  // namespace warren::cluster
