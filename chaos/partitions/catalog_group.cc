#include "chaos/partitions/catalog_group.h"

#include <algorithm>

#include "chaos/partitions/world.h"
#include "fmt/format.h"

namespace warren::partition_sim {
namespace {

constexpr Duration kTick = Milliseconds(20);
constexpr uint64_t kTicksToElect = 5;  // On average.
constexpr uint64_t kTicksToTransfer = 10;
constexpr uint64_t kStragglersOneIn = 3;  // Proposals that are repeated later.
constexpr uint64_t kStragglerComesOneIn = 2;
constexpr Duration kAskEvery = Milliseconds(5);
constexpr uint64_t kEpoch = 1'000'000'000;  // The log time at the start of a run.

}  // namespace

CatalogGroup::CatalogGroup(World& world)
    : world_(world), rng_(world.timeline.MakeRng(RngUse::kCatalog)), truth_(world.setup.bug) {}

void CatalogGroup::Start() { Tick(); }

void CatalogGroup::Propose(size_t from, decltype(LogEntry::what) what) {
  if (const auto* const step = std::get_if<cluster::HealingEntry>(&what)) {
    if (rng_.OneIn(kStragglersOneIn)) stragglers_.push_back(what);
    if (std::holds_alternative<cluster::HandOverOverlay>(*step)) hand_overs_.push_back(what);
  }
  world_.timeline.In(DrawUpTo(rng_, world_.setup.delay_max), [this, from, what = std::move(what)] {
    const bool is_known = leader_.has_value() && world_.AreInContact(from, *leader_);
    if (is_known) Receive(*leader_, what);
  });
}

void CatalogGroup::Ask(size_t from, std::function<void(size_t entries)> answer) {
  const auto ask = [this, from, answer = std::move(answer)] {
    const bool is_heard =
        leader_.has_value() && CanLead(*leader_) && world_.AreInContact(from, *leader_);
    if (!is_heard) return Ask(from, answer);
    world_.timeline.In(DrawUpTo(rng_, world_.setup.delay_max),
                       [answer, entries = log_.size()] { answer(entries); });
  };
  world_.timeline.In(kAskEvery, ask);
}

bool CatalogGroup::CanLead(size_t node) const { return world_.IsMajority(world_.ContactsOf(node)); }

bool CatalogGroup::IsDeposed(size_t leader) const {
  size_t against = 0;
  for (const auto& node : world_.nodes) against += node->Suspects(leader) ? 1 : 0;
  return !world_.nodes[leader]->IsAlive() || world_.IsMajority(against);
}

void CatalogGroup::Tick() {
  if (leader_.has_value() && IsDeposed(*leader_)) leader_.reset();
  Elect();
  for (size_t node = 0; leader_.has_value() && node < world_.nodes.size(); ++node) {
    if (world_.AreInContact(node, *leader_)) world_.nodes[node]->FollowCatalog();
  }
  world_.timeline.In(kTick, [this] { Tick(); });
}

void CatalogGroup::Elect() {
  size_t best = leader_.value_or(0);
  for (size_t node = 0; node < world_.nodes.size(); ++node) {
    if (world_.ContactsOf(node) > world_.ContactsOf(best)) best = node;
  }
  if (best == leader_ || !CanLead(best)) return;
  // A leader transfers its leadership only to a node that it can reach.
  if (leader_.has_value() && !world_.AreInContact(best, *leader_)) return;
  if (!rng_.OneIn(leader_.has_value() ? kTicksToTransfer : kTicksToElect)) return;
  leader_ = best;
  world_.timeline.Trace([&] { return NameOf(best) + " leads the catalog"; });
}

void CatalogGroup::Receive(size_t leader, const decltype(LogEntry::what)& what) {
  world_.timeline.In(DrawUpTo(rng_, world_.setup.delay_max), [this, leader, what] {
    if (leader_ == leader && CanLead(leader)) Commit(what);
  });
}

void CatalogGroup::Commit(const decltype(LogEntry::what)& what) {
  const auto now = static_cast<uint64_t>(world_.timeline.now().time_since_epoch().count());
  log_.push_back({.what = what, .at = queue::Time(kEpoch + now)});
  world_.timeline.Mix(log_.size());
  const size_t decided = truth_.healing().history().size();
  std::vector<cluster::Change> changes;
  if (!truth_.Apply(log_.back(), &changes)) {
    world_.timeline.Violated("StepsAreAccepted", "the catalog has refused an adopted definition");
  }
  // Added after another entry, because most happens then.
  if (!stragglers_.empty() && rng_.OneIn(kStragglerComesOneIn)) {
    std::swap(stragglers_[rng_.Below(stragglers_.size())], stragglers_.back());
    Receive(*leader_, stragglers_.back());
    stragglers_.pop_back();
  }
  // Few stragglers wait until the next round, in which an old hand-over could do harm.
  const bool awaits_hand_overs =
      std::holds_alternative<cluster::Healing::Stopping>(truth_.healing().phase());
  if (awaits_hand_overs && !hand_overs_.empty() && rng_.OneIn(kStragglersOneIn)) {
    Receive(*leader_, hand_overs_[rng_.Below(hand_overs_.size())]);
  }
  if (truth_.healing().history().size() > decided) {
    world_.service.Decided(truth_.healing().history().back());
  }
}

}  // namespace warren::partition_sim
