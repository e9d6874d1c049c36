// History: identifies the entries of a log, so that two logs can prove how far they are equal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/identity.h"
#include "raft/types.h"

namespace warren::replication {

using BranchId = base::Identity<struct BranchIdTag>;

// The time of a command that replaces a lost entry. A history treats it as an empty entry.
inline constexpr raft::LogTime kStandInTime{1};

// An index and a term identify an entry only as long as no committed entry is lost. A log that was
// restored or recovered uses both again. So a history divides a log into *branches*. One begins
// with each term, and where empty entries and others alternate. Its id is a hash of its first
// entry, which includes the time in microseconds. A log can lose entries only with a change of its
// leader:
//
//     before   | a | b b b b b b | c | d d d d |
//     after    | a | b b b | e | f f f f f f f f f f |
//                        ^ LastShared()
//
// All replicas compute the same branches. A replica may lack the oldest ones: there is a limit, and
// snapshots before kProtocolUpgradingMachines have none.
//
// Thread safety: a plain value.
class History {
 public:
  static constexpr size_t kBranchesMax = 256;

  History() = default;
  explicit History(raft::Index last) : last_(last) {}  // Knows nothing about these entries.

  // Call for each committed entry.
  void Append(const raft::Entry& entry, bool begins_term) {
    const bool alternates =
        !empty() && IsEmpty(entry) != ((branches_.back().id.value() & kOfEmptyEntries) != 0);
    if (begins_term || alternates) BeginBranch(entry, begins_term);
    last_ = entry.id.index;
  }

  bool empty() const { return branches_.empty(); }
  raft::Index last() const { return last_; }
  bool MayHaveForgotten() const { return branches_.size() == kBranchesMax; }
  BranchId BranchAt(raft::Index index) const;  // None if it is unknown, or after last().
  History Tail(size_t branches_max) const;

  // For the reader of another log. Continue() adds a later history of that log. SetLast() drops the
  // entries after `last`, or extends the last branch.
  void Continue(const History& later);
  void SetLast(raft::Index last);

  // Returns the last entry that both logs have; nullopt if the known branches do not tell.
  friend std::optional<raft::Index> LastShared(const History& a, const History& b);
  bool Contains(const History& other) const { return LastShared(*this, other) == other.last_; }

  // Format: docs/formats/standby.md. Decode() accepts any bytes.
  std::string Encode() const;
  static std::optional<History> Decode(std::string_view bytes);

  friend bool operator==(const History&, const History&) = default;

 private:
  // The lowest bits of an id.
  static constexpr uint64_t kOfEmptyEntries = 1;
  static constexpr uint64_t kAfterDamage = 2;
  static constexpr uint64_t kNeverNone = 4;

  struct Branch {
    raft::Index first;
    BranchId id;
    friend bool operator==(const Branch&, const Branch&) = default;
  };

  static bool IsEmpty(const raft::Entry& entry) {
    return entry.payload.empty() || entry.time == kStandInTime;
  }
  void BeginBranch(const raft::Entry& entry, bool begins_term);
  raft::Index EndOf(size_t branch) const;

  std::vector<Branch> branches_;  // Ascending. The last one ends at last_.
  raft::Index last_;
};

}  // namespace warren::replication
