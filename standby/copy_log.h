// CopyLog: the state that the log of a copy's group describes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "standby/formats.h"

namespace warren::standby {

// For each CopyCall, the log has the entries with contents, unchanged and with their times, and
// then a *record* with everything else:
//
//     source   | 7 publish | 8 ack | 9 publish |
//     own log  | 3 publish | 4 publish | 5 record: outlines of 7, 8 and 9; 7 is in 3, 9 is in 4 |
//
// Contents without their record are *loose*. The replicas of a copy apply this log, and so does the
// reader of a backup that was taken from a standby.
//
// After a switchover, the log begins as that of the site's own queue. The first piece says which of
// its entries the new source has. The machine keeps the queue's state until a snapshot is released.
//
// Deterministic. Thread safety: one thread.
class CopyLog {
 public:
  // The first byte of its own entries. No entry of a queue or stream begins with one of them. A
  // record can have several entries.
  static constexpr uint8_t kRemove = 0xFB;
  static constexpr uint8_t kRecord = 0xFC;  // Plus the next two.
  static constexpr uint8_t kFirstPart = 1;
  static constexpr uint8_t kLastPart = 2;
  // Records stay between the chunks of a stream after its take-over.
  static bool IsRecord(const raft::Entry& entry);

  CopyLog(std::unique_ptr<CopiedMachine> machine, PlantedBug bug);

  // Takes the next entry, which must not be empty. Returns the record that it completes, if any.
  std::optional<absl::StatusOr<CopyRecord>> Add(const raft::Entry& entry);
  absl::Status Check(const CopyCall& call) const;
  bool HasStored(const CopyCall& call) const;
  // Requires: Check() accepts the call. Does not take over. Returns the result of Copy::Release().
  absl::Status Execute(const CopyRecord& record);
  // Makes the machine that of a queue or stream in the own log, whose last entry is `last`.
  // Afterwards map() has the indexes that the machine had before.
  void TakeOver(Round cut, const TakeOverOptions& options, Index last);

  // Begins with the state that the own queue or stream has had at its entry `last`.
  absl::Status Succeed(std::string_view state, Index last, Succession succession);
  bool has_own_state() const { return copy_.own_through() != Index(); }
  IndexMap MapOfOwnState() const;  // For the machine, instead of map(). Requires: has_own_state().
  // Returns whether a kKept piece names entries that this log lacks. `history` is that of this log.
  bool LacksKept(const CopyCall& call, const History& history) const;
  const base::IntervalSet& dropped() const { return dropped_; }  // See CopyImage.

  // Removes consumed entries from map(). Returns the source's entries that the machine needs:
  // none while it has its own state.
  base::IntervalSet DropUnneeded();
  CopyImage TakeImage(Index applied) const;
  absl::StatusOr<Index> Restore(std::string_view image);  // Returns CopyImage::applied.

  const CopiedMachine& machine() const { return *machine_; }
  std::unique_ptr<CopiedMachine> ReleaseMachine() && { return std::move(machine_); }
  const Copy& copy() const { return copy_; }
  const IndexMap& map() const { return map_; }
  const std::vector<LooseEntry>& loose() const { return loose_; }

 private:
  const PlantedBug bug_;
  std::unique_ptr<CopiedMachine> machine_;
  Copy copy_;
  IndexMap map_;
  std::vector<LooseEntry> loose_;
  std::string unfinished_record_;
  History copied_;
  base::IntervalSet dropped_;
};

}  // namespace warren::standby
