#include "replication/host/group/fetcher.h"

#include <algorithm>
#include <utility>

namespace warren::replication {
namespace {

// Maximum number of entries in a request. The receiver limits the size of the answer.
constexpr uint64_t kIndexesPerRequest = 512;

base::IntervalSet FirstIndexes(const base::IntervalSet& all) {
  base::IntervalSet first;
  for (auto run = all.NextRun(0); run.has_value() && first.size() < kIndexesPerRequest;
       run = all.NextRun(run->last + 1)) {
    first.InsertRange(run->first,
                      std::min(run->last, run->first + (kIndexesPerRequest - first.size()) - 1));
  }
  return first;
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): only the simulator passes the last parameter.
Fetcher::Fetcher(const GroupConfig& config, base::IntervalSet missing, raft::Index base,
                 raft::TermRuns terms, const raft::NodeSet& sources, HostBug bug)
    : config_(config),
      base_(base),
      terms_(std::move(terms)),
      bug_(bug),
      timeout_(absl::ToChronoNanoseconds(config.fetch_timeout)),
      lacking_(std::move(missing)) {
  AddSources(sources);
}

void Fetcher::AddMissing(base::IntervalSet missing, raft::Index base, raft::TermRuns terms) {
  missing.Subtract(storing_);
  lacking_.UnionWith(missing);
  base_ = base;
  terms_ = std::move(terms);
}

void Fetcher::AddSources(const raft::NodeSet& nodes) {
  for (const NodeId node : nodes) {
    if (std::ranges::count(sources_, node, &Source::node) > 0) continue;
    sources_.push_back({.node = node, .refused = {}, .damaged = {}, .busy_until = {}});
  }
}

bool Fetcher::Poll(base::MonotonicTime now, TrustsFn trusts) {
  EndLateRequests(now);
  if (idle_since_.has_value() && now - *idle_since_ >= config_.fetch_timeout) {
    // All sources have refused or are unreachable: ask all of them again.
    for (Source& each : sources_) each.refused.Clear();
    idle_since_.reset();
  }
  base::IntervalSet open;
  const bool can_ask = PickSource(now, trusts, &open).has_value();
  if (can_ask || !asked_.empty() || lacking_.empty()) {
    idle_since_.reset();
  } else if (!idle_since_.has_value()) {
    idle_since_ = now;
  }
  return can_ask;
}

void Fetcher::Ask(base::MonotonicTime now, uint64_t number, TrustsFn trusts, SendFn send) {
  base::IntervalSet open;
  const std::optional<size_t> position = PickSource(now, trusts, &open);
  if (!position.has_value()) return;
  next_source_ = *position + 1;
  const NodeId node = sources_[*position].node;
  const FetchRequest request = {.number = number,
                                .indexes = FirstIndexes(open),
                                .bytes_max = config_.fetch_bytes,
                                .needed_above = base_};
  asked_.emplace(request.number, Asked{.node = node,
                                       .indexes = request.indexes,
                                       .since = now,
                                       .until = now + absl::FromChrono(timeout_.limit())});
  send(node, request);
}

// The sources take turns, to distribute the load.
std::optional<size_t> Fetcher::PickSource(base::MonotonicTime now, TrustsFn trusts,
                                          base::IntervalSet* open) const {
  if (asked_.size() >= config_.fetches_max) return std::nullopt;
  for (size_t i = 0; i < sources_.size(); ++i) {
    const size_t position = (next_source_ + i) % sources_.size();
    const Source& source = sources_[position];
    if (!trusts(source.node) || source.busy_until > now) continue;
    *open = lacking_;
    open->Subtract(source.refused);
    for (const auto& [number, asked] : asked_) open->Subtract(asked.indexes);
    if (!open->empty()) return position;
  }
  return std::nullopt;
}

void Fetcher::EndLateRequests(base::MonotonicTime now) {
  std::erase_if(asked_, [this, now](const auto& request) {
    const Asked& asked = request.second;
    if (now < asked.until) return false;
    // Requests that were sent with the same timeout double it only once.
    const bool is_current = asked.until - asked.since >= absl::FromChrono(timeout_.limit());
    if (is_current && !base::IsPlanted<HostBug::kLateFetchDiscarded>(bug_)) timeout_.OnTimeout();
    for (Source& source : sources_) {
      if (source.node == asked.node) source.busy_until = now + config_.fetch_timeout;
    }
    return true;
  });
}

std::optional<base::MonotonicTime> Fetcher::NextDeadline() const {
  std::optional<base::MonotonicTime> first;
  const auto consider = [&first](base::MonotonicTime at) {
    if (!first.has_value() || at < *first) first = at;
  };
  for (const auto& [number, asked] : asked_) consider(asked.until);
  if (idle_since_.has_value()) consider(*idle_since_ + config_.fetch_timeout);
  return first;
}

std::vector<raft::Entry> Fetcher::OnAnswer(base::MonotonicTime now, NodeId from,
                                           FetchAnswer answer) {
  const auto request = asked_.find(answer.number);
  const bool is_awaited = request != asked_.end() && request->second.node == from;
  if (!is_awaited && base::IsPlanted<HostBug::kLateFetchDiscarded>(bug_)) return {};

  std::vector<raft::Entry> taken;
  for (raft::Entry& entry : answer.entries) {
    const uint64_t index = entry.id.index.value();
    if (!lacking_.Contains(index) || terms_.TermAt(entry.id.index) != entry.id.term) continue;
    lacking_.EraseRange(index, index);
    storing_.InsertRange(index, index);
    taken.push_back(std::move(entry));
  }
  fetched_ += taken.size();
  answer.dead.IntersectWith(lacking_);
  if (!answer.dead.empty()) {
    reports_.has_dropped |=
        answer.dead.EraseRange(base_.value() + 1, base::IntervalSet::kPositionMax) > 0;
  }
  if (answer.snapshot != nullptr && answer.snapshot->last.id.index > base_)
    reports_.has_later_snapshot |=
        terms_.TermAt(answer.snapshot->last.id.index) != answer.snapshot->last.id.term;
  dead_ += answer.dead.size();
  lacking_.Subtract(answer.dead);
  if (is_awaited) EndRequest(now, answer);
  return taken;
}

void Fetcher::EndRequest(base::MonotonicTime now, const FetchAnswer& answer) {
  Asked asked = std::move(asked_.extract(answer.number).mapped());
  if (!base::IsPlanted<HostBug::kLateFetchDiscarded>(bug_)) {
    timeout_.OnSuccess(absl::ToChronoNanoseconds(now - asked.since));
  }
  // Entries that the source has considered but not sent are not available there.
  base::IntervalSet& refused = asked.indexes;
  refused.IntersectWith(lacking_);
  if (answer.last_considered.value() < base::IntervalSet::kPositionMax) {
    refused.EraseRange(answer.last_considered.value() + 1, base::IntervalSet::kPositionMax);
  }
  for (Source& source : sources_) {
    if (source.node != asked.node) continue;
    source.refused.UnionWith(refused);
    if (answer.has_damaged) source.damaged.UnionWith(refused);
    if (!answer.has_damaged) source.damaged.Subtract(refused);
    source.has_replica = answer.last_considered != kNoReplica;
    source.has_details = answer.has_details || !source.has_replica;
  }
}

void Fetcher::OnStored(const base::IntervalSet& indexes) { storing_.Subtract(indexes); }

void Fetcher::OnNodeLost(NodeId node) {
  std::erase_if(asked_, [node](const auto& request) { return request.second.node == node; });
}

base::IntervalSet Fetcher::Unobtainable() const {
  if (!asked_.empty() || !storing_.empty()) return {};
  for (const Source& source : sources_) {
    base::IntervalSet open = lacking_;
    open.Subtract(source.refused);
    if (!open.empty() && !source.is_lost) return {};
  }
  return lacking_;
}

Fetcher::Reports Fetcher::GetReports() const {
  Reports reports = reports_;
  for (const Source& source : sources_) {
    base::IntervalSet damaged = source.damaged;
    damaged.IntersectWith(lacking_);
    reports.has_damaged |= !damaged.empty();
    reports.has_replica |= source.has_replica;
    reports.has_details &= source.has_details || source.is_lost;
  }
  return reports;
}

void Fetcher::RelyOnlyOn(const raft::NodeSet& nodes, raft::Index applied) {
  applied_by_others_ = applied;
  for (Source& source : sources_) source.is_lost = !nodes.Contains(source.node);
}

base::IntervalSet Fetcher::LackedBy(const raft::NodeSet& nodes) const {
  base::IntervalSet lacked = lacking_;
  for (const NodeId node : nodes) {
    const auto source = std::ranges::find(sources_, node, &Source::node);
    if (source != sources_.end() && source->is_lost) continue;
    if (source == sources_.end() || !source->has_replica) return {};
    lacked.IntersectWith(source->refused);
  }
  return lacked;
}

void Fetcher::GiveUp(const base::IntervalSet& indexes) {
  lacking_.Subtract(indexes);
  storing_.UnionWith(indexes);
}

}  // namespace warren::replication
