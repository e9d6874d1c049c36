// Which messages of a copy that was set aside an earlier return has published already.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "cluster/catalog/records/site.h"
#include "standby/site_calls.h"

namespace warren::broker {

// A return publishes new messages, so no history shows that they are the lost ones. There are two
// ways to get them twice:
//
// - After two rewinds, two copies can have the same lost entries.
// - A newer directory brings the lost entries back. The copy that is then set aside has the
//   published messages.
//
// Borrows the records. Thread safety: a plain value.
class EarlierReturns {
 public:
  // `history` is that of the copy's source, as far as the copy has it.
  EarlierReturns(std::span<const cluster::ReturnedLog> all, replication::GroupId copy,
                 const cluster::SetAside& record, standby::History history);

  static uint32_t KeyOf(const cluster::SetAside& record);  // See ReturnedLog::queue.

  // Returns cluster::SetAside::shared, raised beyond the entries that were returned already.
  std::optional<raft::Index> Skip(std::optional<raft::Index> shared) const;

  std::vector<standby::KnownLog> ReturnedLogs() const;
  // Takes a verdict of the active site for each of these. Returns whether one of them is back.
  bool IsAnyBack(std::span<const standby::LogVerdict> verdicts) const;

  // Returns the record for the return of the entries after `after`, without `last_copy`.
  cluster::ReturnedLog RecordOf(raft::Index after) const;

 private:
  raft::Index SharedWith(const cluster::ReturnedLog& log) const;

  cluster::ReturnedLog own_;
  standby::History history_;
  std::vector<const cluster::ReturnedLog*> logs_;  // Of other copies of the same queue.
};

}  // namespace warren::broker
