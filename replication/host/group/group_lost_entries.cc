// Group: entries that no member has any more. See GroupTraits::continues_after_lost_entries.
#include <utility>
#include <vector>

#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

constexpr uint64_t kReplacementsPerPassMax = 65'536;

}  // namespace

// New learners get their entries from the voters, so they cannot repair the only one.
bool Group::GivesUpAlone(GroupKind kind, const raft::Membership& members) const {
  const auto found = machines_.find(kind);
  return found != machines_.end() && members.AllVoters() == raft::NodeSet{self()} &&
         repair_.Survivors(members, ports_->clock().Now()).empty() &&
         (found->second.traits.continues_after_lost_entries || !found->second.stand_in.empty());
}

raft::NodeSet Group::OthersWithEntries() const {
  raft::NodeSet others = repair_.Survivors(core_->membership(), ports_->clock().Now());
  others.InsertAll(core_->membership().AllMembers());
  others.Erase(self());
  return others;
}

// May also hold for the first entry of a group's first leader.
bool Group::IsReplacement(const raft::Entry& entry) {
  return entry.payload.empty() && entry.time == raft::LogTime();
}

bool Group::MayReplaceLostEntries() const {
  if (repair_.incomplete_install() != nullptr)
    return TraitsOf(machines_, *repair_.incomplete_install()).continues_after_lost_entries;
  if (machine_ != nullptr) return traits_.continues_after_lost_entries;
  const auto found = ports_->log().Describe(id_);
  return found.ok() && found->snapshot != nullptr &&
         TraitsOf(machines_, *found->snapshot).continues_after_lost_entries;
}

// Needs an answer of each member, however long that takes: a silent one may have the only copy.
// Earlier versions give the same answer if they have no replica, or if a read fails only once.
void Group::MaybeSkipLostEntries() {
  if (repair_.fetcher() == nullptr || !fault_.ok() || writes_.IsStuck() ||
      repair_.IsStoringInstall())
    return;
  if (repair_.fetcher()->under_way() > 0 || protocol() < kProtocolUpgradingMachines) return;
  // A running queue has a leader, so no recovery would end the wait of its consumers.
  const bool is_running_queue =
      IsRunning() && !repair_.IsInstalling() && protocol() >= kProtocolDamageCounts && CanSalvage();
  if (!is_running_queue && !MayReplaceLostEntries()) return;
  raft::NodeSet others = repair_.incomplete_install() != nullptr
                             ? repair_.incomplete_install()->membership.AllMembers()
                         : core_.has_value() ? OthersWithEntries()
                                             : Members();
  others.Erase(self());
  repair_.fetcher()->AddSources(others);
  base::IntervalSet lost = repair_.fetcher()->LackedBy(others);
  if (lost.empty()) return;
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return Fail(found.status());
  // A restart would apply the entries above the snapshot again.
  const uint64_t above = found->base.id.index.value() + 1;
  if (lost.EraseRange(above, base::IntervalSet::kPositionMax) > 0) snapshots_.Want();
  if (const auto later = lost.Select(kReplacementsPerPassMax)) lost.EraseRange(*later, above);
  repair_.fetcher()->GiveUp(lost);
  base::IntervalSet needed = lost;
  needed.IntersectWith(found->missing);
  needed.IntersectWith(found->live);
  lost.Subtract(needed);
  repair_.fetcher()->OnStored(lost);
  if (is_running_queue && repair_.fetcher()->applied_by_others())
    repair_.given_up() += needed.size();
  ReplaceLostEntries(needed, found->terms);
}

void Group::ReplaceLostEntries(const base::IntervalSet& indexes, const raft::TermRuns& terms) {
  if (indexes.empty()) return;
  Log().Error(
      "group.entries_lost",
      {{"entries", indexes.size()}, {"first", *indexes.First()}, {"last", *indexes.Last()}});
  repair_.GiveUp(indexes);
  std::vector<raft::Entry> entries;
  for (const base::IntervalSet::Run& run : indexes.Runs()) {
    for (raft::Index at(run.first); at.value() <= run.last; at = at + 1) {
      entries.push_back({.id = {.index = at, .term = *terms.TermAt(at)},
                         .time = {},
                         .type = raft::EntryType::kNormal,
                         .payload = {}});
    }
  }
  for (std::vector<raft::Entry>& piece : CutToSize(std::move(entries))) {
    PendingWrite pending;
    pending.write.group = id_;
    for (const raft::Entry& entry : piece) pending.fetched.Insert(entry.id.index.value());
    pending.write.bodies = std::move(piece);
    writes_.Push(std::move(pending));
  }
  Submit();
}

base::IntervalSet Group::ReturnedEntries() const {
  auto found = ports_->log().Describe(id_);
  return found.ok() ? std::move(found->returned) : base::IntervalSet();
}

// The leader counts a loss, and may not be the replica that has given the entry up. A new member
// only copies old losses.
void Group::NoteReplacements(std::span<const raft::Entry> entries) {
  base::IntervalSet replaced;
  for (const raft::Entry& entry : entries) {
    if (IsReplacement(entry)) replaced.Insert(entry.id.index.value());
  }
  if (replaced.empty()) return;
  if (MayReplaceLostEntries()) return repair_.lost().UnionWith(replaced);
  const auto found = ports_->log().Describe(id_);
  if (!found.ok() || repair_.incomplete_install() != nullptr) return;
  replaced.IntersectWith(found->live);
  repair_.GiveUp(replaced);
}

}  // namespace warren::replication
