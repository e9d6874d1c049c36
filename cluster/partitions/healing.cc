#include "cluster/partitions/healing.h"

#include <algorithm>
#include <utility>

namespace warren::cluster {
namespace {

queue::Time Before(queue::Time at, queue::Span ago) {
  return ago >= at.value() ? queue::Time(0) : at - ago;
}

template <typename Map>
std::vector<NodeId> KeysOf(const Map& map) {
  std::vector<NodeId> keys;
  for (const auto& entry : map) keys.push_back(entry.first);
  return keys;
}

}  // namespace

std::vector<Step> Healing::Apply(const HealingEntry& entry, queue::Time at, const State& catalog) {
  Steps steps;
  if (const auto* begin = std::get_if<BeginHealing>(&entry)) {
    steps = On(*begin, at);
  } else if (const auto* claim = std::get_if<ClaimSide>(&entry)) {
    steps = On(*claim, at);
  } else if (const auto* hand_over = std::get_if<HandOverOverlay>(&entry)) {
    steps = On(*hand_over);
  } else if (const auto* settle = std::get_if<SettleOverlay>(&entry)) {
    steps = On(*settle);
  } else {
    steps = On(std::get<GiveUpHealing>(entry));
  }
  Steps more = Advance(at, catalog);
  steps.insert(steps.end(), more.begin(), more.end());
  return steps;
}

std::vector<Step> Healing::Forget(NodeId node, queue::Time at, const State& catalog) {
  if (auto* gathering = std::get_if<Gathering>(&phase_)) {
    auto& members = gathering->members;
    members.erase(std::remove_if(members.begin(), members.end(),
                                 [node](const Member& member) { return member.node == node; }),
                  members.end());
    gathering->claims.erase(node);
  } else if (auto* stopping = std::get_if<Stopping>(&phase_)) {
    stopping->missing.erase(node);
    auto& overlays = stopping->overlays;
    overlays.erase(
        std::remove_if(overlays.begin(), overlays.end(),
                       [node](const HandedOver& handed) { return handed.home.node == node; }),
        overlays.end());
  } else if (auto* settling = std::get_if<Settling>(&phase_)) {
    settling->missing.erase(node);
  }
  return Advance(at, catalog);
}

std::vector<NodeId> Healing::Missing() const {
  if (const auto* gathering = std::get_if<Gathering>(&phase_)) {
    std::vector<NodeId> missing;
    for (const Member& member : gathering->members) {
      if (!gathering->claims.contains(member.node)) missing.push_back(member.node);
    }
    return missing;
  }
  if (const auto* stopping = std::get_if<Stopping>(&phase_)) return KeysOf(stopping->missing);
  if (const auto* settling = std::get_if<Settling>(&phase_)) {
    return {settling->missing.begin(), settling->missing.end()};
  }
  return {};
}

Healing::Steps Healing::On(const BeginHealing& begin, queue::Time at) {
  const bool is_next = begin.round == round_ + 1 && std::holds_alternative<Idle>(phase_);
  if (!is_next || begin.members.empty()) return {};
  round_ = begin.round;
  began_ = at;
  phase_ = Gathering{.members = begin.members, .claims = {}};
  return {};
}

Healing::Steps Healing::On(const ClaimSide& claim, queue::Time at) {
  auto* gathering = std::get_if<Gathering>(&phase_);
  if (gathering == nullptr || claim.round != round_) return {};
  const auto member = std::find_if(gathering->members.begin(), gathering->members.end(),
                                   [&](const Member& known) { return known.node == claim.node; });
  if (member == gathering->members.end()) return {};
  gathering->claims[claim.node] = {.member = *member,
                                   .connections = claim.connections,
                                   .outage_began = Before(at, claim.outage_began_ago),
                                   .outage_ended = Before(at, claim.outage_ended_ago),
                                   .together = claim.together,
                                   .has_overlay = claim.has_overlay};
  return {};
}

Healing::Steps Healing::On(const HandOverOverlay& hand_over) {
  auto* stopping = std::get_if<Stopping>(&phase_);
  const bool is_of_now =
      hand_over.round == round_ || base::IsPlanted<PartitionPlantedBug::kOldRoundAccepted>(bug_);
  if (stopping == nullptr || !is_of_now) return {};
  const auto member = stopping->missing.find(hand_over.node);
  if (member == stopping->missing.end()) return {};
  const auto& winners = stopping->winners;
  HandedOver handed{.home = member->second,
                    .has_won = std::binary_search(winners.begin(), winners.end(), hand_over.node),
                    .overlay = hand_over.overlay};
  const auto by_name = [](const HandedOver& a, const HandedOver& b) {
    return a.home.name < b.home.name;
  };
  auto& overlays = stopping->overlays;
  const auto place = std::upper_bound(overlays.begin(), overlays.end(), handed, by_name);
  overlays.insert(place, std::move(handed));
  stopping->missing.erase(member);
  return {};
}

Healing::Steps Healing::On(const SettleOverlay& settle) {
  auto* settling = std::get_if<Settling>(&phase_);
  if (settling == nullptr || settle.round != round_) return {};
  if (settling->missing.erase(settle.node) == 0) return {};
  // The node may have restarted after it handed over its overlay, and have reported the restart to
  // the catalog before the queues of its previous run were adopted.
  return {DropOwner{.node = settle.node, .incarnation = settle.life, .connection = std::nullopt}};
}

Healing::Steps Healing::On(const GiveUpHealing& give_up) {
  // Decisions cannot be undone.
  if (give_up.round == round_ && !std::holds_alternative<Settling>(phase_)) phase_ = Idle();
  return {};
}

Healing::Steps Healing::Advance(queue::Time at, const State& catalog) {
  Steps steps;
  if (!Missing().empty()) return steps;
  if (const auto* gathering = std::get_if<Gathering>(&phase_)) {
    ChooseWinners(Gathering(*gathering));
    if (!Missing().empty()) return steps;
  }
  if (auto* stopping = std::get_if<Stopping>(&phase_)) steps = Decide(*stopping, at, catalog);
  if (std::holds_alternative<Settling>(phase_) && Missing().empty()) phase_ = Idle();
  return steps;
}

void Healing::ChooseWinners(const Gathering& gathering) {
  std::vector<SideClaim> claims;
  Stopping stopping;
  for (const auto& [node, claim] : gathering.claims) {
    claims.push_back(claim);
    if (claim.has_overlay) stopping.missing.emplace(node, claim.member);
  }
  // The members that had an overlay have lost it in a restart or were removed.
  if (stopping.missing.empty()) {
    phase_ = Idle();
    return;
  }
  stopping.winners = WinningSide(claims);
  phase_ = std::move(stopping);
}

Healing::Steps Healing::Decide(Stopping& stopping, queue::Time at, const State& catalog) {
  HealingRecord record{.round = round_, .began = began_, .decided = at};
  record.winners = stopping.winners;
  Settling settling;
  for (const HandedOver& handed : stopping.overlays) {
    settling.missing.insert(handed.home.node);
    if (!handed.has_won) record.losers.push_back(handed.home.node);
  }
  std::sort(record.losers.begin(), record.losers.end());
  Adoption adoption = Adopt(stopping.overlays, catalog, bug_);
  record.fates = std::move(adoption.fates);
  phase_ = std::move(settling);
  AddToHistory(std::move(record));
  return std::move(adoption.steps);
}

bool Healing::RecordLostQueues(std::span<const Change> changes, queue::Time at) {
  HealingRecord record{.round = HealingRound(), .began = at, .decided = at};
  for (const Change& change : changes) {
    const auto* const gone = std::get_if<QueueGone>(&change);
    if (gone == nullptr || gone->cause != DeletionCause::kNodeCutOff) continue;
    record.fates.push_back({.home = gone->queue->members.front(),
                            .vhost = gone->queue->vhost,
                            .name = gone->queue->name,
                            .fate = AdoptionOutcome::kDiscarded,
                            .reason = AdoptionReason::kNodeCutOff});
  }
  if (record.fates.empty()) return false;
  AddToHistory(std::move(record));
  return true;
}

void Healing::AddToHistory(HealingRecord record) {
  size_t fates = 0;
  for (const HealingRecord& old : history_) fates += old.fates.size();
  while (!history_.empty() && (history_.size() >= kRecordsMax || fates > kFatesMax)) {
    fates -= history_.front().fates.size();
    history_.pop_front();
  }
  history_.push_back(std::move(record));
}

}  // namespace warren::cluster
