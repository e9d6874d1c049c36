#include "standby/index_map.h"

namespace warren::standby {

bool IndexMap::Add(Index in_source, Index in_own) {
  if (in_source.value() <= source.Last().value_or(0) || in_own.value() <= own.Last().value_or(0))
    return false;
  source.Insert(in_source.value());
  own.Insert(in_own.value());
  return true;
}

std::optional<Index> IndexMap::AtOrAfter(Index in_source) const {
  const std::optional<uint64_t> found = own.Select(source.Rank(in_source.value()));
  return found ? std::optional(Index(*found)) : std::nullopt;
}

std::optional<Index> IndexMap::AtOrBefore(Index in_source) const {
  const uint64_t count = source.Rank(in_source.value() + 1);
  return count == 0 ? std::nullopt : std::optional(Index(*own.Select(count - 1)));
}

// Each step removes all entries up to the next needed one, so a consumed backlog takes one step.
void IndexMap::KeepOnly(const base::IntervalSet& in_source) {
  base::IntervalSet unneeded = source;
  unneeded.Subtract(in_source);
  for (auto run = unneeded.NextRun(0); run.has_value();) {
    const auto needed = in_source.NextRun(run->first);
    const uint64_t last = needed ? needed->first - 1 : *source.Last();
    own.EraseRange(AtOrAfter(Index(run->first))->value(), AtOrBefore(Index(last))->value());
    source.EraseRange(run->first, last);
    run = unneeded.NextRun(last + 1);
  }
}

}  // namespace warren::standby
