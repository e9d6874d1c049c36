// IndexMap: in which entries of its own log a copy has the contents of its source's entries.
#pragma once

#include <optional>

#include "base/containers/interval_set.h"
#include "standby/flow.h"

namespace warren::standby {

// Both logs have the contents in the same order, so two sets are enough: the n-th entry of one is
// the n-th of the other. Thread safety: a plain value.
struct IndexMap {
  base::IntervalSet source{};
  base::IntervalSet own{};

  // Returns false, and changes nothing, unless both indexes are higher than all earlier ones.
  bool Add(Index in_source, Index in_own);
  // Return the own index of the first entry at or after `in_source`, or of the last one up to it.
  std::optional<Index> AtOrAfter(Index in_source) const;
  std::optional<Index> AtOrBefore(Index in_source) const;
  void KeepOnly(const base::IntervalSet& in_source);
};

}  // namespace warren::standby
