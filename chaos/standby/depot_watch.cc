#include "chaos/standby/depot_watch.h"

#include <algorithm>
#include <span>

#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

constexpr Duration kAskStandbyEvery = Milliseconds(250);
constexpr Duration kCompareDepotsEvery = Seconds(3);

// For the entries from `first` to `last` that the replica still needs, or has not applied yet.
Deposits ReadDeposits(Node& node, const replication::Group& group, raft::Index first,
                      raft::Index last) {
  Deposits found;
  for (raft::Index index = first; index <= last; index = index + 1) {
    if (index <= group.last_applied().id.index && !group.machine()->IsLive(index)) continue;
    auto read = node.log().ReadSparse(group.group(), std::span(&index, 1));
    if (!read.ok() && !absl::IsNotFound(read.status()))  // A fault may let one read fail.
      read = node.log().ReadSparse(group.group(), std::span(&index, 1));
    if (!read.ok()) continue;
    for (const DepositId id : DepositBook::FindIn(read->front().payload.view())) found.insert(id);
  }
  return found;
}

}  // namespace

BrokerProcess* MostCurrentIn(World& world) {
  BrokerProcess* best = nullptr;
  for (const auto& node : world.nodes()) {
    BrokerProcess* const process = world.ProcessOn(node->id()).get();
    if (process == nullptr || !process->IsReady()) return nullptr;
    if (best == nullptr || process->core().catalog().applied() > best->core().catalog().applied())
      best = process;
  }
  return best;
}

std::optional<Deposits> DepositsIn(World& world, replication::GroupId queue, raft::Index after) {
  if (MostCurrentIn(world) == nullptr) return std::nullopt;
  Node* best = nullptr;
  raft::Index applied;
  for (const auto& node : world.nodes()) {
    const replication::Group* const group = node->Find(queue);
    if (group == nullptr || group->machine() == nullptr) continue;
    if (group->last_applied().id.index > applied) best = nullptr;
    applied = std::max(applied, group->last_applied().id.index);
    // A damaged node may be unable to read some of its entries.
    const bool is_whole = !node->IsDamaged() || group->Members().size() == 1;
    if (group->last_applied().id.index == applied && is_whole) best = node.get();
  }
  const auto leads = [queue](const auto& node) {
    return node->Find(queue) != nullptr && node->Find(queue)->leads();
  };
  if (best == nullptr || std::ranges::none_of(world.nodes(), leads)) return std::nullopt;
  const replication::Group& group = *best->Find(queue);
  Deposits found = ReadDeposits(*best, group, after + 1, applied);
  // After a change of the leader, a batch can be in the log twice.
  for (const DepositId id : ReadDeposits(*best, group, raft::Index(1), std::min(after, applied)))
    found.erase(id);
  return found;
}

void DepotWatch::Look(bool compares) {
  const Time now = worlds_[0]->timeline().now();
  if (now < look_at_) return;
  look_at_ = now + kAskStandbyEvery;
  std::optional<raft::LogTime> cut = PassingCut();
  if (!compares || now < compare_at_) return;
  if (!cut) cut = PassingCutAtActiveSite();
  if (!cut) return;
  compare_at_ = now + kCompareDepotsEvery;
  question_.reset();
  CompareAt(cut);
}

// Like operations::CheckStandby(), it waits for a cut from after the question. The answer says
// nothing about a loss that happens meanwhile.
std::optional<raft::LogTime> DepotWatch::PassingCutAtActiveSite() {
  BrokerProcess* const process = MostCurrentIn(*worlds_[book_.active()]);
  if (process == nullptr) return std::nullopt;
  const broker::SiteHost& host = SiteHostOf(*process);
  if (!question_ || question_->side != book_.active() || question_->losses != book_.losses())
    question_ = {host.context().Now(), book_.active(), book_.losses()};
  const broker::SiteStatus status = host.GetStatus();
  if (status.site.role != cluster::SiteRole::kActive || !status.IsFollowing()) return std::nullopt;
  const raft::LogTime cut = host.context().source->news()->cut.time;
  return cut > question_->time ? std::optional(cut) : std::nullopt;
}

std::optional<raft::LogTime> DepotWatch::PassingCut() {
  BrokerProcess* const process = MostCurrentIn(standby());
  if (process == nullptr) return std::nullopt;
  const broker::SiteStatus status = SiteHostOf(*process).GetStatus();
  if (status.site.role != cluster::SiteRole::kStandby || !status.IsFollowing()) return std::nullopt;
  return last_passing_cut_ = raft::LogTime(status.site.cut->time.value());
}

void DepotWatch::Compare() { CompareAt(PassingCut()); }

void DepotWatch::CompareAt(std::optional<raft::LogTime> cut) {
  if (MostCurrentIn(standby()) == nullptr) return;
  BrokerProcess* const active = MostCurrentIn(*worlds_[book_.active()]);
  if (!cut || active == nullptr || worlds_[0]->timeline().now() < suspended_until_) return;
  for (const auto& [name, queue] : SiteHostOf(*active).context().state().FindVhost("/")->queues) {
    if (name.starts_with(kDepotPrefix) && !queue->copy_of) CompareDepot(*queue, *cut);
  }
}

void DepotWatch::CompareDepot(const cluster::Queue& depot, raft::LogTime cut) {
  Deposits lacking =
      DepositsIn(*worlds_[book_.active()], depot.group, raft::Index()).value_or(Deposits());
  std::erase_if(lacking,
                [&](DepositId id) { return !deposits_.IsPromised(id, book_.active(), cut); });
  const size_t promised = lacking.size();
  const auto* const copy =
      SiteHostOf(*MostCurrentIn(standby())).context().state().FindQueue(depot.vhost, depot.name);
  for (const auto& node : standby().nodes()) {
    const replication::Group* const group = copy == nullptr ? nullptr : node->Find((*copy)->group);
    if (group == nullptr || lacking.empty()) continue;
    if (!group->IsComplete() || group->machine() == nullptr) return;  // It may have them.
    for (const DepositId id :
         ReadDeposits(*node, *group, raft::Index(1), group->core()->last().index))
      lacking.erase(id);
  }
  promises_checked_ += promised;
  if (lacking.empty()) return;
  worlds_[0]->timeline().Violated(
      "CheckKeepsItsPromise",
      fmt::format("the check passes, but the copy of {} lacks {} deposits, such as {}", depot.name,
                  lacking.size(), *lacking.begin()));
}

Deposits DepotWatch::Copied() const {
  Deposits all;
  BrokerProcess* const process = MostCurrentIn(standby());
  if (process == nullptr) return all;
  for (const auto& [name, copy] : standby().CatalogOf(process->node()).FindVhost("/")->queues) {
    if (name.starts_with(kDepotPrefix))
      all.merge(DepositsIn(standby(), copy->group, raft::Index()).value_or(Deposits()));
  }
  return all;
}

void DepotWatch::AddTo(seed_runs::Tally& tally) const {
  tally.Add("promises_checked", promises_checked_, "messages");
}

}  // namespace warren::standby_sim
