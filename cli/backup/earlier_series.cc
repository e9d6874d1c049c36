#include "cli/backup/earlier_series.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/status_macros.h"
#include "standby/source.h"

namespace warren::backup {

// After an upgrade, a node may know no branch until the next election. A log loses entries only
// with an election, so until then its length is proof enough. Afterwards there is no proof.
bool HasLostCatalog(const standby::SourceState& state, const standby::History& known) {
  if (known == standby::History()) return false;
  if (known.empty() && state.catalog.empty()) return state.catalog.last() < known.last();
  return !state.catalog.Contains(known);
}

absl::StatusOr<EarlierSeries> EarlierSeries::Before(const Manifest& current,
                                                    const Archive& archive) {
  WARREN_ASSIGN_OR_RETURN(std::vector<uint64_t> all, archive.ListSeries());
  std::ranges::reverse(all);
  EarlierSeries earlier;
  for (const uint64_t series : all) {
    if (series >= current.series) continue;
    absl::StatusOr<Manifest> old = archive.ReadManifest(series);
    // Without the comparison, the retention could delete the last series before a loss. The index
    // names the queues of an older series, but may lack the exact end of the last one.
    if (absl::IsUnavailable(old.status())) {
      absl::StatusOr<Manifest> indexed = archive.ReadIndex(series);
      if (earlier.last_ == 0 || !indexed.ok()) return old.status();
      old = std::move(indexed);
    }
    if (!old.ok() || old->cluster != current.cluster || !old->IsUsable() || old->is_being_deleted)
      continue;
    if (old->is_kept) break;
    if (earlier.last_ == 0) {
      earlier.last_ = series;
      if (current.catalog == standby::History()) earlier.catalog_ = old->catalog;
    }
    for (const auto& [queue, position] : old->positions) {
      if (!current.positions.contains(queue))
        earlier.ends_.try_emplace(queue, End{series, position});
    }
  }
  return earlier;
}

void EarlierSeries::Compare(const standby::SourceState& state) {
  if (HasLostCatalog(state, std::exchange(catalog_, {}))) lost_.insert(last_);
  for (const raft::GroupId queue : state.lost) {
    if (const auto end = ends_.extract(queue)) lost_.insert(end.mapped().series);
  }
}

void EarlierSeries::Compare(const standby::Piece& piece) {
  const auto end = ends_.extract(piece.queue);
  if (end.empty() || piece.history.empty()) return;
  if (standby::IsRewound({piece.history, piece.to.term, std::nullopt}, end.mapped().position))
    lost_.insert(end.mapped().series);
}

std::set<uint64_t> EarlierSeries::TakeLost() { return std::exchange(lost_, {}); }

}  // namespace warren::backup
