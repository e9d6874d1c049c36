#include "chaos/partitions/node.h"

#include <algorithm>
#include <utility>

#include "chaos/partitions/world.h"
#include "fmt/format.h"

namespace warren::partition_sim {
namespace {

using cluster::MonotonicTime;

constexpr int64_t kPaceOffMax = 2;  // Maximum difference of the clock's speed, per thousand.
constexpr Duration kRecoveryMax = Milliseconds(300);
constexpr uint64_t kLateOneIn = 40;
constexpr size_t kEntriesAtOnce = 5;

std::vector<cluster::NodeId> IdsOf(const World& world) {
  std::vector<cluster::NodeId> ids;
  for (const cluster::Member& member : world.members) ids.push_back(member.node);
  return ids;
}

}  // namespace

Node::Life::Life(const World& world, size_t index, uint64_t number)
    : liveness(world.setup.liveness, cluster::NodeId(index + 1), cluster::Incarnation(number)),
      guard(world.setup.policy, cluster::NodeId(index + 1), cluster::Incarnation(number),
            world.setup.bug),
      suspects(world.setup.nodes) {}

Node::Node(World& world, size_t index)
    : world_(world),
      index_(index),
      id_(index + 1),
      rng_(world.timeline.MakeRng(RngUse::kNode, index)),
      store_(id_),
      replica_(std::make_unique<Replica>(world.setup.bug)) {
  clock_zero_ = static_cast<int64_t>(rng_.Below(1'000'000'000'000));
  clock_pace_ += static_cast<int64_t>(rng_.Below(2 * kPaceOffMax + 1)) - kPaceOffMax;
}

void Node::Start() {
  if (IsAlive()) return;
  life_ = std::make_unique<Life>(world_, index_, ++lives_);
  // Its snapshot is older than the state before the restart.
  const size_t kept = rng_.Between(replica_->applied() / 2, replica_->applied());
  replica_ = std::make_unique<Replica>(world_.setup.bug);
  std::vector<cluster::Change> changes;
  while (replica_->applied() < kept) {
    replica_->Apply(world_.catalog.log()[replica_->applied()], &changes);
  }
  store_.Restart(replica_->catalog());
  life_->liveness.SetPeers(IdsOf(world_), IdsOf(world_), LocalNow());
  world_.timeline.Trace([&] { return NameOf(index_) + " starts"; });
  world_.network.Started(index_);
  Later(DrawUpTo(rng_, kRecoveryMax), [this] {
    life_->is_started = true;
    News();
  });
  StepSoon();
}

void Node::Kill() {
  if (!IsAlive()) return;
  world_.timeline.Trace([&] { return NameOf(index_) + " is killed"; });
  life_.reset();
  world_.book.Died(index_, store_.Contents());
  world_.network.Died(index_);
}

void Node::Pause() {
  if (!IsAwake()) return;
  world_.timeline.Trace([&] { return NameOf(index_) + " is paused"; });
  life_->is_paused = true;
}

// Queued input is processed before or after the process first reads its clock.
void Node::Resume() {
  if (!IsAlive() || !life_->is_paused) return;
  world_.timeline.Trace([&] { return NameOf(index_) + " continues"; });
  life_->is_paused = false;
  world_.FactsChanged();
  if (rng_.OneIn(2)) Step();
  for (const Evidence& evidence : std::exchange(life_->unheard, {})) {
    evidence(life_->liveness, LocalNow());
  }
  Step();
}

void Node::Hear(const Evidence& evidence) {
  if (!IsAlive()) return;
  if (life_->is_paused) {
    life_->unheard.push_back(evidence);
    return;
  }
  evidence(life_->liveness, LocalNow());
  StepSoon();
}

void Node::FollowCatalog() {
  const std::vector<LogEntry>& log = world_.catalog.log();
  if (replica_->applied() < log.size()) News();
  const size_t end = std::min(log.size(), replica_->applied() + kEntriesAtOnce);
  std::vector<cluster::Change> changes;
  while (replica_->applied() < end) replica_->Apply(log[replica_->applied()], &changes);
  store_.Follow(changes);
}

// Completes the order when the node has applied this number of entries.
void Node::CatchUp(cluster::CatchUpNumber number, size_t entries) {
  if (replica_->applied() < entries) {
    return Later(Milliseconds(10), [this, number, entries] { CatchUp(number, entries); });
  }
  life_->caught_up = std::max(life_->caught_up, number);
  News();
}

MonotonicTime Node::LocalNow() const {
  const int64_t us = world_.timeline.now().time_since_epoch().count();
  return MonotonicTime(absl::Nanoseconds(clock_zero_ + us * clock_pace_));
}

Duration Node::Until(MonotonicTime local) const {
  const int64_t left = absl::ToInt64Nanoseconds(local - LocalNow());
  return Duration(left <= 0 ? 0 : (left + clock_pace_ - 1) / clock_pace_);
}

Duration Node::Lateness() {
  return DrawUpTo(rng_, rng_.OneIn(kLateOneIn) ? world_.setup.late_max : Milliseconds(1));
}

void Node::Later(Duration delay, std::function<void()> action) {
  world_.timeline.In(delay, [this, life = lives_, action = std::move(action)] {
    if (!IsAlive() || lives_ != life) return;
    if (!life_->is_paused) return action();
    life_->unheard.push_back([action](replication::Liveness&, MonotonicTime) { action(); });
  });
}

void Node::StepSoon() {
  if (std::exchange(life_->is_stepping, true)) return;
  Later(Lateness(), [this] { Step(); });
}

void Node::News() {
  life_->has_news = true;
  StepSoon();
}

void Node::Step() {
  life_->is_stepping = false;
  const replication::Liveness::Changes changes = life_->liveness.Advance(LocalNow());
  for (const cluster::NodeId peer : changes.suspected) life_->suspects[peer.value() - 1] = true;
  for (const cluster::NodeId peer : changes.trusted) life_->suspects[peer.value() - 1] = false;
  life_->has_news |= changes.matrix || LocalNow() >= life_->guard.NextDeadline();
  if (std::exchange(life_->has_news, false)) Look();
  if (!changes.suspected.empty()) world_.service.Suspected();

  for (const auto& [peer, beat] : life_->liveness.TakeBeats(LocalNow(), {})) {
    world_.network.Send(index_, peer.value() - 1, beat);
  }
  const MonotonicTime next = std::min(life_->liveness.NextDeadline(), life_->guard.NextDeadline());
  if (next == cluster::kNever) return;
  const uint64_t wake = ++life_->wake;
  Later(Until(next) + Lateness(), [this, wake] {
    if (life_->wake == wake) Step();
  });
}

void Node::Look() {
  const replication::Matrix matrix = life_->liveness.view();
  const cluster::ServiceState before = service_state();
  const std::vector<cluster::Order> orders =
      life_->guard.Observe({.now = LocalNow(),
                            .matrix = matrix,
                            .holds_lease = life_->liveness.HoldsLease(LocalNow()),
                            .members = world_.members,
                            .healing = replica_->healing(),
                            .is_started = life_->is_started,
                            .caught_up = life_->caught_up,
                            .is_quiet = cluster::IsFenced(before) && life_->in_flight == 0,
                            .connections = 1 + index_ * 7 % 5,
                            .provisional = store_.provisional(),
                            .seal = store_.seal()});
  if (service_state() != before) {
    world_.timeline.Trace([&] {
      return fmt::format("{} is {}", NameOf(index_), cluster::ServiceStateName(service_state()));
    });
    world_.timeline.Mix(index_ << 8 | static_cast<uint64_t>(service_state()));
    world_.service.ServiceStateChanged(index_, before);
  }
  for (const cluster::Order& order : orders) Execute(order);
  if (!orders.empty()) News();  // The orders have changed the guard's input.
}

void Node::Execute(const cluster::Order& order) {
  if (const auto* propose = std::get_if<cluster::Propose>(&order)) {
    world_.catalog.Propose(index_, propose->entry);
  } else if (const auto* catch_up = std::get_if<cluster::CatchUp>(&order)) {
    world_.catalog.Ask(index_, [this, life = lives_, number = catch_up->number](size_t entries) {
      if (IsAlive() && lives_ == life) CatchUp(number, entries);
    });
  } else if (const auto* hand_over = std::get_if<cluster::HandOver>(&order)) {
    world_.timeline.Trace([&] {
      return fmt::format("{} hands over its definitions in round {}", NameOf(index_),
                         hand_over->round.value());
    });
    store_.SetSeal(cluster::Seal{.round = hand_over->round, .is_loser = hand_over->is_loser});
    world_.catalog.Propose(
        index_, cluster::HandOverOverlay{
                    .round = hand_over->round, .node = id_, .overlay = store_.Contents()});
  } else if (std::holds_alternative<cluster::Settle>(order)) {
    store_.Settle(replica_->catalog());
  } else if (std::holds_alternative<cluster::Unseal>(order)) {
    store_.SetSeal(std::nullopt);
  }
}

}  // namespace warren::partition_sim
