#include "links/supervisor/link_set.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/routing/stable_hash.h"

namespace warren::links {
namespace {

// Only a user who can read the old source may get its messages, and the URIs include the
// credentials. The link of a migration has no user, and moves them to the queue of the same name.
bool MayInherit(const LinkSpec& next, const Endpoint& old_source) {
  if (!next.destination.moves_to.empty() && next.source.user.empty()) return true;
  return next.source.uris.hash() == old_source.uris.hash() && next.source.vhost == old_source.vhost;
}

const LinkSpec* FindSpec(const std::vector<LinkSpec>& sorted, const LinkId& link) {
  const auto found = std::lower_bound(sorted.begin(), sorted.end(), link,
                                      [](const LinkSpec& a, const LinkId& b) { return a.id < b; });
  return found != sorted.end() && found->id == link ? &*found : nullptr;
}

// Returns the retirements that become due when `spec` replaces `old`, which may be null.
std::vector<const LinkSpec*> NewRetirements(const LinkSpec* old, const LinkSpec& spec) {
  std::vector<const LinkSpec*> due;
  std::set<std::string> known = {spec.source_objects};
  const LinkSpec* each = old == nullptr ? nullptr : old->retirement.get();
  if (each != nullptr && each->source_objects != spec.source_objects &&
      (old->inherited_id.empty() || old->inherited_id == spec.inherited_id))
    due.push_back(each);
  for (; each != nullptr; each = each->retirement.get()) known.insert(each->source_objects);
  for (each = spec.retirement.get(); each != nullptr; each = each->retirement.get()) {
    if (!known.contains(each->source_objects)) due.push_back(each);
  }
  return due;
}

// Returns the retirements of former objects that `spec` no longer has: another node has done them.
std::vector<const LinkSpec*> EndedRetirements(const LinkSpec* old, const LinkSpec& spec) {
  if (old == nullptr || old->retirement == nullptr || spec.retirement == nullptr) return {};
  std::vector<const LinkSpec*> ended = NewRetirements(&spec, *old);
  std::erase(ended, spec.retirement.get());
  return ended;
}

}  // namespace

LinkSet::LinkSet(LinkPlatform platform, replication::NodeId self)
    : platform_(std::move(platform)),
      cleanup_platform_(platform_),
      self_(self),
      assignment_(self, absl::ZeroDuration()),
      positions_(self, platform_.seed) {
  cleanup_platform_.changed = nullptr;  // The old definition has no state any more.
}

void LinkSet::Define(std::vector<LinkSpec> specs, std::string cluster_id,
                     const StoredPositions::Catalog& positions) {
  if (is_stopped_) return;
  if (cluster_id != cluster_id_ && !may_run_) {
    // A standby that is split off must leave the objects of the active site alone.
    specs_.clear();
    cleanups_.clear();
  }
  const std::vector<LinkSpec> earlier = std::exchange(specs_, std::move(specs));
  cluster_id_ = std::move(cluster_id);
  std::sort(specs_.begin(), specs_.end(),
            [](const LinkSpec& a, const LinkSpec& b) { return a.id < b.id; });
  // Every node remembers the retirement, because the link may move before it runs again.
  for (const LinkSpec& spec : specs_) {
    if (spec.make_logic == nullptr) continue;
    const LinkSpec* const old = FindSpec(earlier, spec.id);
    const auto is_for = [&spec](const Cleanup& each, const LinkSpec& retirement) {
      return each.spec.id == spec.id && each.spec.source_objects == retirement.source_objects;
    };
    for (const LinkSpec* const due : NewRetirements(old, spec)) {
      if (std::ranges::any_of(cleanups_, [&](const Cleanup& each) { return is_for(each, *due); }))
        continue;
      cleanups_.push_back(
          {.spec = *due, .awaits_link_until = platform_.clock->Now() + due->retries_for});
    }
    // The record of a rename also ends after a day. The link's own node must wait longer.
    if (runners_.contains(spec.id)) continue;
    for (const LinkSpec* const done : EndedRetirements(old, spec)) {
      cleanups_.remove_if(
          [&](const Cleanup& each) { return each.runner == nullptr && is_for(each, *done); });
    }
  }
  shared_.clear();
  for (const LinkSpec& spec : specs_) {
    if (!spec.is_node_local && spec.make_logic != nullptr) shared_.push_back(spec.id);
  }
  has_news_ = true;
  positions_.OnCatalog(positions, specs_);
  ReviewLegacies();
}

void LinkSet::Update(const Lease& lease) {
  if (is_stopped_) return;
  assignment_.SetHandover(lease.handover);
  if (lease.nodes.empty()) positions_.OnLeaseLost();
  if (!lease.nodes.empty())
    has_peers_ =
        std::ranges::any_of(lease.nodes, [this](const auto node) { return node != self_; });
  const bool has_moved =
      assignment_.Update(shared_, lease.may_run ? lease.nodes : std::vector<replication::NodeId>(),
                         platform_.clock->Now());
  if (has_moved || has_news_ || lease.may_run != may_run_ ||
      lease.disabled_components != disabled_components_) {
    disabled_components_ = lease.disabled_components;
    has_news_ = false;
    may_run_ = lease.may_run;
    StopOutdated();
    StartMissing();
  } else if (!stopping_.empty()) {
    StartMissing();
  }
  UpdateCleanups();
  std::vector<LinkId> superseded;
  for (const auto& [id, runner] : runners_) {
    const StreamPosition::State state = runner->stream_position().state();
    positions_.Note(runner->spec(), state, StoredPositions::Moment::kRunning);
    if (positions_.IsSuperseded(runner->spec(), state)) superseded.push_back(id);
  }
  for (const LinkId& id : superseded) Stop(runners_.extract(id).mapped());
  WritePositions();
}

void LinkSet::WritePositions() {
  if (platform_.submit == nullptr) return;
  for (cluster::Command& command : positions_.TakeWrites(platform_.clock->Now()))
    platform_.submit(std::move(command));
}

const LinkSpec* LinkSet::Find(const LinkId& link) const { return FindSpec(specs_, link); }

bool LinkSet::MayRun(const LinkSpec& spec) const {
  if (disabled_components_.contains(spec.id.component)) return false;
  return spec.is_node_local ? may_run_ : assignment_.MayRun(spec.id);
}

void LinkSet::StopOutdated() {
  std::vector<std::shared_ptr<LinkRunner>> outdated;
  std::erase_if(runners_, [&](const auto& each) {
    const std::shared_ptr<LinkRunner>& runner = each.second;
    const LinkSpec* const spec = Find(each.first);
    const bool stays = spec != nullptr && MayRun(*spec) &&
                       spec->revision == runner->spec().revision &&
                       spec->birth <= runner->spec().birth &&
                       runner->spec().identity.starts_with(IdentityOf(*spec));
    if (stays && spec->data != runner->spec().data) runner->SetData(spec->data);
    if (!stays) outdated.push_back(runner);
    return !stays;
  });
  for (const std::shared_ptr<LinkRunner>& runner : outdated) {
    const LinkSpec& old = runner->spec();
    const LinkSpec* const spec = Find(old.id);
    if (spec == nullptr) {
      if (platform_.changed != nullptr) platform_.changed(runner->status(), LinkChange::kDeleted);
      if (old.removal != nullptr) cleanups_.push_back({.spec = *old.removal});
    }
    Stop(runner);
  }
}

void LinkSet::StartMissing() {
  std::set<LinkId> waiting;  // For their previous runs.
  for (const auto& [id, runner] : stopping_) {
    const LinkSpec* const spec = Find(id);
    const Successor successor{
        .data = spec == nullptr ? nullptr : spec->data.get(),
        .has_node = (may_run_ || has_peers_) && !disabled_components_.contains(id.component)};
    if (!runner->OnSuccessor(successor)) waiting.insert(id);
  }
  for (const LinkSpec& spec : specs_) {
    if (!MayRun(spec) || runners_.contains(spec.id) || waiting.contains(spec.id)) continue;
    auto legacy = legacies_.extract(spec.id);
    LinkMemory memory = legacy ? std::move(legacy.mapped().memory) : LinkMemory();
    memory.stream_position = positions_.Load(spec);
    positions_.Note(spec, {}, StoredPositions::Moment::kStarted);
    runners_[spec.id] = Start(&platform_, spec, std::move(memory));
  }
}

// The old bindings collect messages until the changed link has made its own.
void LinkSet::UpdateCleanups() {
  cleanups_.remove_if([this](Cleanup& cleanup) {
    const LinkId& id = cleanup.spec.id;
    const LinkSpec* const spec = Find(id);
    const bool is_used_again =
        spec != nullptr &&
        (spec->make_logic == nullptr || spec->source_objects == cleanup.spec.source_objects);
    // Without a majority, this node would not learn that the objects are used again.
    if (!may_run_ || is_used_again) {
      if (cleanup.runner != nullptr) Stop(std::exchange(cleanup.runner, nullptr));
      return is_used_again || !cleanup.awaits_link_until;
    }
    if (cleanup.runner != nullptr) return cleanup.runner->HasEnded();
    if (cleanup.awaits_link_until && spec != nullptr) {
      const auto successor = runners_.find(id);
      if (successor == runners_.end()) return platform_.clock->Now() > *cleanup.awaits_link_until;
      if (successor->second->status().state != LinkState::kRunning) return false;
    }
    if (!stopping_.contains(id)) cleanup.runner = Start(&cleanup_platform_, cleanup.spec);
    return false;
  });
}

std::string LinkSet::IdentityOf(const LinkSpec& spec) const {
  const LinkId& id = spec.id;
  const std::string names =
      absl::StrCat(cluster_id_, "\n", id.component, "\n", id.vhost, "\n", id.name, "\n", id.worker,
                   "\n", spec.is_node_local ? self_.value() : 0, spec.period);
  return absl::StrCat(absl::Hex(broker::StableHash(names), absl::kZeroPad16));
}

std::shared_ptr<LinkRunner> LinkSet::Start(const LinkPlatform* platform, LinkSpec spec,
                                           LinkMemory memory) {
  spec.identity = IdentityOf(spec);
  if (const uint64_t period = memory.stream_position.state().period;
      period != 0 && !spec.is_node_local)
    absl::StrAppend(&spec.identity, "-", period);
  return LinkRunner::Start(platform, std::move(spec), platform_.seed + ++started_,
                           std::move(memory));
}

void LinkSet::Stop(const std::shared_ptr<LinkRunner>& runner) {
  const auto entry = stopping_.emplace(runner->spec().id, runner);
  runner->Stop([this, runner, entry] {
    stopping_.erase(entry);
    positions_.Note(runner->spec(), runner->stream_position().state(),
                    StoredPositions::Moment::kStopped);
    WritePositions();
    Keep(runner->spec().id, {runner->spec().source, runner->TakeMemory()});
    if (!is_stopped_) return StartMissing();
    if (stopping_.empty()) std::exchange(all_stopped_, nullptr)();
  });
}

void LinkSet::Keep(LinkId link, Legacy legacy) {
  LinkMemory& memory = legacy.memory;
  if (memory.near_limit.empty() && !memory.has_failed) return;
  memory.last_gap.clear();
  const bool has_only_copies = memory.near_limit.dropped() > 0;
  if (has_only_copies && Find(link) == nullptr) link.worker = 0;  // It may have fewer workers now.
  const LinkSpec* const next = Find(link);
  if (next == nullptr || !MayInherit(*next, legacy.source)) {
    return memory.near_limit.Discard(
        platform_.log.With(
            {{"component", link.component}, {"vhost", link.vhost}, {"link", link.name}}),
        is_stopped_ ? "the node stops" : "the link was deleted, or has another source");
  }
  if (const auto earlier = legacies_.find(link); earlier != legacies_.end()) {
    earlier->second.memory.near_limit.Append(std::move(memory.near_limit));
  } else {
    legacies_.emplace(link, std::move(legacy));
  }
  // A link that runs already gets the copies with its next start.
  if (has_only_copies && runners_.contains(link)) Stop(runners_.extract(link).mapped());
}

void LinkSet::ReviewLegacies() {
  for (auto& [link, legacy] : std::exchange(legacies_, {})) Keep(link, std::move(legacy));
}

void LinkSet::StopAll(base::Callback<void()> stopped) {
  is_stopped_ = true;
  specs_.clear();
  ReviewLegacies();
  for (const Cleanup& cleanup : std::exchange(cleanups_, {})) {
    if (cleanup.runner != nullptr) Stop(cleanup.runner);
  }
  for (const auto& [id, runner] : std::exchange(runners_, {})) Stop(runner);
  if (stopping_.empty()) return stopped();
  for (const auto& [id, runner] : stopping_)
    runner->OnSuccessor(has_peers_ ? Successor{runner->spec().data.get(), true} : Successor());
  all_stopped_ = std::move(stopped);
}

std::vector<LinkStatus> LinkSet::ListLingering() const {
  std::vector<LinkStatus> list;
  for (const auto& [id, runner] : stopping_) {
    if (LinkStatus status = runner->status(); IsLingering(status))
      list.push_back(std::move(status));
  }
  return list;
}

void LinkSet::AbandonLingering() {
  for (const auto& [id, runner] : stopping_) runner->Abandon();
}

// The source is about to drop the last copies of a run that stops.
uint64_t LinkSet::CountLeftCopies(const LinkId& link) const {
  const auto legacy = legacies_.find(link);
  uint64_t copies = legacy == legacies_.end() ? 0 : legacy->second.memory.near_limit.dropped();
  for (auto [each, end] = stopping_.equal_range(link); each != end; ++each)
    copies += each->second->status().last_copies;
  return copies;
}

void LinkSet::AddStuckRetirements(LinkStatus* status) const {
  for (const Cleanup& cleanup : cleanups_) {
    if (cleanup.runner == nullptr || cleanup.spec.id != status->id) continue;
    const std::string why = cleanup.runner->status().last_error;
    if (why.empty()) continue;
    absl::StrAppend(&status->last_error, status->last_error.empty() ? "" : "; ",
                    "messages may be left at the source under the former name '",
                    cleanup.spec.source_objects, "': ", why);
  }
}

// A link that lingers is listed instead of its successor, and also if its definition was deleted.
std::vector<LinkStatus> LinkSet::List() const {
  std::vector<LinkStatus> list = ListLingering();
  std::set<LinkId> lingering;
  for (const LinkStatus& status : list) lingering.insert(status.id);
  for (const LinkSpec& spec : specs_) {
    if (lingering.contains(spec.id)) continue;
    const uint64_t copies = CountLeftCopies(spec.id);
    if (const auto runner = runners_.find(spec.id); runner != runners_.end()) {
      LinkStatus& status = list.emplace_back(runner->second->status());
      if (status.state == LinkState::kRunning && platform_.submit != nullptr &&
          positions_.LacksStart(spec, runner->second->stream_position().state()))
        status.state = LinkState::kStarting;
      AddStuckRetirements(&status);
    } else if (assignment_.Owns(spec.id) || copies > 0) {
      // The link waits for its handover or its previous run, or has left copies on this node.
      LinkStatus& status = list.emplace_back();
      status.id = spec.id;
      status.state = spec.is_paused ? LinkState::kPaused : LinkState::kStarting;
      if (disabled_components_.contains(spec.id.component)) {
        status.state = LinkState::kPaused;
        status.last_error = "the plugin is disabled on this node";
      }
      status.since = platform_.clock->WallNow();
      status.data = spec.data;
      status.last_copies = copies;
      AddOnlyCopies(copies, &status);
    }
  }
  if (!lingering.empty()) {
    std::sort(list.begin(), list.end(),
              [](const LinkStatus& a, const LinkStatus& b) { return a.id < b.id; });
  }
  return list;
}

absl::Status LinkSet::Restart(const LinkId& link) {
  absl::Status result =
      absl::NotFoundError(absl::StrCat("this node does not run the link '", link.name, "'"));
  std::vector<std::shared_ptr<LinkRunner>> lingering;
  for (const auto& [id, runner] : runners_) {
    if (id.component != link.component || id.vhost != link.vhost || id.name != link.name) continue;
    runner->Restart();
    if (IsLingering(runner->status())) lingering.push_back(runner);
    result = absl::OkStatus();
  }
  if (lingering.empty()) return result;
  for (const std::shared_ptr<LinkRunner>& runner : lingering) {  // They may need a second run.
    runners_.erase(runner->spec().id);
    Stop(runner);
  }
  StartMissing();
  return result;
}

std::vector<LinkId> LinkSet::Started() const {
  std::vector<LinkId> started;
  for (const auto& [id, runner] : runners_) started.push_back(id);
  return started;
}

}  // namespace warren::links
