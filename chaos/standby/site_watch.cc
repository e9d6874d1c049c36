#include "chaos/standby/site_watch.h"

#include <algorithm>
#include <utility>

#include "broker/ports/group_kinds.h"
#include "broker/standby/copies/copy_replica.h"
#include "fmt/format.h"

namespace warren::standby_sim {
namespace {

using cluster::SiteRole;

// Returns up to which entry a failover would keep the messages.
raft::Index KeptAt(const cluster::SiteCut& cut, const standby::Copy& copy) {
  const standby::Round round{standby::Generation(cut.generation), cut.round};
  raft::Index kept = copy.applied();
  for (const standby::Copy::Held& held : copy.TakeImage().held) {
    if (held.state && held.round > round) break;
    kept = held.through;
  }
  return kept;
}

}  // namespace

void SiteWatch::Violated(std::string rule, std::string details) const {
  worlds_[0]->timeline().Violated(std::move(rule), std::move(details));
}

void SiteWatch::OnLoss(Side side) {
  is_suspended_ = sites_[side].is_recovering = true;
  sites_[side].catalog_index = raft::Index();
}

void SiteWatch::AfterLoss(Side side) {
  if (!is_suspended_) return;  // The procedure has destroyed nothing.
  sites_[side].groups.clear();
  for (const auto& node : worlds_[side]->nodes()) {
    for (replication::ShardNo shard = 0; shard < node->shards(); ++shard)
      LookAtShard(side, node->shard(shard));
  }
}

void SiteWatch::Resume() {
  if (!std::exchange(is_suspended_, false)) return;
  for (Site& site : sites_) {
    for (auto& [group, replicas] : site.groups) {
      if (!replicas.steps.empty()) replicas.compared_after = replicas.steps.back().index;
    }
  }
}

void SiteWatch::LookAt(Side side, Node& node, replication::Shard& shard) {
  ++passes_;
  BrokerProcess& process = *worlds_[side]->ProcessOn(node.id());
  const broker::CatalogHost& catalog = process.core().catalog();
  const bool is_current = !sites_[side].is_recovering || process.IsReady();
  if (is_current && catalog.applied() > sites_[side].catalog_index) {
    sites_[side].catalog_index = catalog.applied();
    LookAtCatalog(side, catalog.catalog()->state());
  }
  LookAtShard(side, shard);
}

void SiteWatch::LookAtShard(Side side, replication::Shard& shard) {
  shard.ForEachGroup([&](const replication::Group& group) {
    if (group.group() >= cluster::kFirstQueueGroup && group.machine() != nullptr)
      LookAtGroup(side, group);
  });
}

void SiteWatch::LookAtCatalog(Side side, const cluster::State& state) {
  Site& site = sites_[side];
  site.queues.clear();
  site.sources.clear();
  for (const auto& [vhost, content] : state.vhosts()) {
    if (vhost == cluster::kSetAsideVhost) continue;
    for (const auto& [name, queue] : content.queues) {
      site.queues[name] = queue;
      site.names[queue->group] = name;
      if (queue->copy_of) site.sources[queue->group] = queue->copy_of->source;
    }
  }
  const cluster::Site& now = *state.site();
  if (now.role != site.record->role) {
    worlds_[side]->timeline().Trace(
        [&] { return fmt::format("== {} in epoch {} ==", SiteRoleName(now.role), now.epoch); });
  }
  const bool was_active =
      site.record->ServesClients() || site.record->role == SiteRole::kHandingOver;
  const bool has_gone_back = std::exchange(site.is_recovering, false);
  if (now.role == SiteRole::kActive && !was_active && !has_gone_back) OnPromoted(side, now);
  site.record = state.site();
  has_news_ = true;
}

void SiteWatch::OnPromoted(Side side, const cluster::Site& record) {
  if (side == book_.active()) return Violated("OneSiteServes", "a site was promoted twice");
  if (sites_[side].record->role == SiteRole::kReplaced) return book_.OnFalseAlarm();
  if (record.is_planned) return book_.OnSwitchover();
  const cluster::SiteCut cut = record.cut.value_or(sites_[side].record->cut.value());
  worlds_[side]->timeline().Trace([&] {
    return fmt::format("the cut is at {}; incomplete stages, last first: {}", cut.time.value(),
                       IncompleteIn(cut).to_string());
  });
  book_.OnFailover(raft::LogTime(cut.time.value()), IncompleteIn(cut));
}

void SiteWatch::LookAtGroup(Side side, const replication::Group& group) {
  Site& site = sites_[side];
  Replicas& replicas = site.groups[group.group()];
  const raft::Index index = group.last_applied().id.index;
  if (std::exchange(replicas.seen[group.self()], index) == index) return;
  const bool is_latest = replicas.steps.empty() || index > replicas.steps.back().index;
  if (is_latest) replicas.steps.push_back({index, passes_, book_.clock(side)});
  if (!broker::IsCopy(group.kind())) {
    if (!replicas.digests.contains(index)) replicas.digests[index] = group.machine()->Digest();
    return;
  }
  const auto& replica = static_cast<const broker::CopyReplica&>(*group.machine());
  if (is_latest) replicas.copy = replica.copy();
  has_news_ = true;
  if (is_suspended_ || index <= replicas.compared_after) return;
  // The state of a former queue is not that of its source.
  if (!site.sources.contains(group.group()) || replica.copy().own_through() != raft::Index())
    return;
  const auto& digests = sites_[OtherSide(side)].groups[site.sources.at(group.group())].digests;
  const auto expected = digests.find(replica.copy().applied());
  if (expected == digests.end()) return;
  ++digests_compared_;
  if (expected->second == replica.machine().Digest()) return;
  Violated("DigestsAreEqual", fmt::format("on n{} of site {}, the copy of {} differs at entry {}",
                                          group.self().value(), kSideNames[side],
                                          site.names[group.group()], expected->first.value()));
}

Stages SiteWatch::IncompleteIn(const cluster::SiteCut& cut) const {
  const std::map<GroupId, std::string>& names = sites_[book_.active()].names;
  Stages stages;
  for (size_t stage = 0; stage < kStages; ++stage) {
    stages[stage] = std::ranges::any_of(cut.incomplete, [&](GroupId group) {
      return names.contains(group) && names.at(group) == setup_.chain[stage];
    });
  }
  return stages;
}

const SiteWatch::Replicas& SiteWatch::SourceOf(const cluster::Queue& queue) const {
  static const Replicas none;
  const std::map<GroupId, Replicas>& groups = sites_[book_.active()].groups;
  return groups.contains(queue.group) ? groups.at(queue.group) : none;
}

const standby::Copy& SiteWatch::CopyOf(const cluster::Queue& queue) const {
  static const standby::Copy none;
  const Site& standby = sites_[OtherSide(book_.active())];
  const auto found = standby.queues.find(queue.name);
  const bool exists =
      found != standby.queues.end() && standby.groups.contains(found->second->group) &&
      found->second->copy_of == cluster::CopyOf{queue.group, standby.record->origin};
  return exists ? standby.groups.at(found->second->group).copy : none;
}

// Each complete copy must keep the entries from before the time of the cut, and from before the
// latest entry that any copy has applied.
void SiteWatch::CheckCut() {
  const cluster::Site& standby = record(OtherSide(book_.active()));
  if (!std::exchange(has_news_, false) || standby.role != SiteRole::kStandby || !standby.cut)
    return;
  const auto& queues = sites_[book_.active()].queues;
  const auto exists = [&queues](const std::string& name) { return queues.contains(name); };
  if (is_suspended_ || !std::ranges::all_of(setup_.chain, exists)) return;
  ++cuts_checked_;
  uint64_t applied_in_pass = 0;
  for (const std::string& name : setup_.chain) {
    const std::vector<Step>& steps = SourceOf(*queues.at(name)).steps;
    const raft::Index applied = CopyOf(*queues.at(name)).applied();
    const auto step = std::ranges::lower_bound(steps, applied, {}, &Step::index);
    if (applied != raft::Index() && step != steps.end())
      applied_in_pass = std::max(applied_in_pass, step->pass);
  }
  const Stages incomplete = IncompleteIn(*standby.cut);
  for (size_t stage = 0; stage < kStages; ++stage) {
    const cluster::Queue& queue = *queues.at(setup_.chain[stage]);
    const std::vector<Step>& steps = SourceOf(queue).steps;
    const raft::Index kept = KeptAt(*standby.cut, CopyOf(queue));
    const auto lost = std::ranges::upper_bound(steps, kept, {}, &Step::index);
    if (incomplete[stage] || lost == steps.end()) continue;
    const bool is_before_cut = lost->clock.value() < standby.cut->time.value();
    if (!is_before_cut && lost->pass >= applied_in_pass) continue;
    Violated(is_before_cut ? "LossIsAfterTheCut" : "CopiesStayAtTheCut",
             fmt::format("the copy of {} keeps the entries up to {}, but not {}, in round {} of {}",
                         queue.name, kept.value(), lost->index.value(), standby.cut->round,
                         standby.cut->generation));
  }
}

std::string SiteWatch::FindCopyBehind() const {
  for (const auto& [name, queue] : sites_[book_.active()].queues) {
    if (queue->standby_mode == cluster::StandbyMode::kExcluded) continue;
    const std::vector<Step>& steps = SourceOf(*queue).steps;
    const raft::Index applied = CopyOf(*queue).applied();
    if (steps.empty() || applied != steps.back().index)
      return fmt::format("the copy of {} is only at entry {}", name, applied.value());
  }
  return "";
}

void SiteWatch::AddTo(seed_runs::Tally& tally) const {
  tally.Add("digests_compared", digests_compared_, "times");
  tally.Add("cuts_checked", cuts_checked_, "times");
}

}  // namespace warren::standby_sim
