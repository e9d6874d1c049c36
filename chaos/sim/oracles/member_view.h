// MemberView: the information about a member that oracles may use.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chaos/sim/disk_image.h"
#include "fmt/format.h"
#include "raft/core/core.h"
#include "raft/membership.h"
#include "raft/output.h"
#include "raft/types.h"

namespace warren::sim {

// Shows the state of the core while the node is up, and the state on the disk while it is down.
// Oracles use only this and the messages between members. They have no access to the internals or
// the configuration of a core.
class MemberView {
 public:
  virtual ~MemberView() = default;

  virtual raft::NodeId id() const = 0;
  virtual uint64_t life() const = 0;  // Counts the starts of the node.
  virtual raft::RoleState role() const = 0;
  virtual raft::Term term() const = 0;
  virtual raft::Index commit() const = 0;
  virtual raft::Index applied() const = 0;
  virtual raft::EntryId last() const = 0;
  virtual std::optional<raft::Term> TermAt(raft::Index index) const = 0;
  virtual const raft::Membership& membership() const = 0;  // As of applied().
  virtual const DiskImage& disk() const = 0;

  bool Leads() const { return role().role == raft::Role::kLeader; }

  // True if the entry `id` is in the log or was compacted.
  bool Holds(raft::EntryId id) const {
    const std::optional<raft::Term> term = TermAt(id.index);
    return term.has_value() ? term == id.term : id.index < last().index;
  }

  // True if the entry survives a crash. Entries that an amnesiac member has lost count as present:
  // the member takes no part in decisions until it has recovered, so the loss has no effect.
  bool HoldsDurably(raft::EntryId id) const {
    if (disk().Holds(id)) return true;
    return disk().hard_state().amnesiac && id.index <= disk().forgotten().index;
  }
};

inline std::string Describe(raft::EntryId id) {
  return fmt::format("{}@{}", id.index.value(), id.term.value());
}
inline std::string Describe(raft::NodeId node) { return fmt::format("n{}", node.value()); }

// Returns, for example, "n2 (follower of n1, term 4, last 17@4, commit 15)".
std::string Describe(const MemberView& member);
// Returns, for example, "{1 2 3} leaving {1 2} learners {4}".
std::string Describe(const raft::Membership& membership);

}  // namespace warren::sim
