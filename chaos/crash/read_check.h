// ReadCheck: checks that a log returns its entries.
#pragma once

#include <optional>
#include <string>

#include "base/containers/interval_set.h"
#include "base/rng.h"
#include "chaos/crash/entry_book.h"
#include "chaos/crash/group_model.h"
#include "replication/log/log_store.h"

namespace warren::crash {

// Whether a read may find damaged entries that the recovery did not report.
enum class MayDecay : uint8_t { kNo, kYes };

// Reads one group in various ways and compares each entry with its expected content.
class ReadCheck {
 public:
  ReadCheck(log::LogStore& log, const EntryBook& book, raft::GroupId group, const GroupModel& model,
            MayDecay may_decay)
      : log_(log), book_(book), name_{group, model.life}, model_(model), may_decay_(may_decay) {}

  // Checks the description of the group, all needed entries and some others.
  std::optional<std::string> All(base::Rng& rng);
  // Checks some entries.
  std::optional<std::string> Some(base::Rng& rng);

  // Checks only the description of the group.
  std::optional<std::string> Description();

  // Entries that were found to be lost.
  const base::IntervalSet& decayed() const { return decayed_; }

 private:
  using Fault = std::optional<std::string>;

  Fault Range(raft::Index first, raft::Index last, base::Rng& rng);
  Fault Sparse(base::Rng& rng);
  Fault One(raft::Index index);
  Fault Beyond(base::Rng& rng);
  Fault JudgeEntry(const raft::Entry& entry, raft::EntryId expected) const;
  Fault JudgeError(raft::Index index, const absl::Status& status);
  std::string Where(raft::Index index) const;

  log::LogStore& log_;
  const EntryBook& book_;
  const GroupLife name_;
  const GroupModel& model_;
  const MayDecay may_decay_;
  base::IntervalSet decayed_;
};

}  // namespace warren::crash
