// EarlierSeries: finds the series whose ends the cluster has lost since.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "absl/status/statusor.h"

#include "cli/backup/archive.h"
#include "standby/flow.h"

namespace warren::backup {

// Returns whether the cluster, with this first state of a connection, lacks the catalog `known`.
bool HasLostCatalog(const standby::SourceState& state, const standby::History& known);

// A new series begins with nothing, so the cluster cannot tell it that it has gone backwards. Its
// first pieces have the histories of the queues, and these must contain the earlier positions.
//
// Thread safety: one thread.
class EarlierSeries {
 public:
  // Reads those of the same cluster, back to the last one that is kept already.
  static absl::StatusOr<EarlierSeries> Before(const Manifest& current, const Archive& archive);

  // Call for the items of the current series.
  void Compare(const standby::SourceState& state);
  void Compare(const standby::Piece& piece);
  std::set<uint64_t> TakeLost();  // The numbers of series that must be kept.

 private:
  struct End {
    uint64_t series = 0;
    standby::Position position{};
  };

  std::map<raft::GroupId, End> ends_;  // From the last series that has the queue.
  uint64_t last_ = 0;
  standby::History catalog_;  // Of `last_`, until it is compared.
  std::set<uint64_t> lost_;
};

}  // namespace warren::backup
