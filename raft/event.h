// The events that a host passes to Core::Step().
#pragma once

#include <span>
#include <variant>

#include "raft/config_change.h"
#include "raft/message.h"
#include "raft/types.h"

namespace warren::raft {

// One unit of the group's time. The host may skip ticks while Core::WantsTick() is false.
struct Tick {};

// A message from another member, or from this member to itself. Borrowed for the call.
struct Received {
  const Message& message;
};

// Appends the payloads to the log, one entry each: either all or none. `clock` is the host's clock
// (see LogTime).
struct Propose {
  std::span<const base::Bytes> payloads;
  LogTime clock;
  std::span<const uint32_t> crcs = {};  // base::Crc32c() of each payload, or empty if not known.
};
struct ProposeConfigChange {
  const ConfigChange& change;
  LogTime clock;
};

// Identifies the write that an Output with must_store asked for. Stored{ticket} reports that this
// write and all earlier ones are durable.
struct WriteTicket {
  WriteEpoch epoch;
  Term term;     // The member's term when the ticket was made. For notes only.
  EntryId last;  // The last entry in the log when the ticket was made; index 0 if no entry is new.
  Index snapshot;  // Index of the snapshot that was written; 0 if none.
  friend bool operator==(const WriteTicket&, const WriteTicket&) = default;
};
struct Stored {
  WriteTicket ticket;
};

// The host has applied all entries up to `index`.
struct Applied {
  Index index;
};
// The host has reached the entry of type kConfig at `index` while applying. Step this before the
// Applied event that covers the entry, because later entries are decided by the new members.
// Refused if a snapshot installed in the meantime already covers `index`.
struct ApplyConfigChange {
  Index index;
  const ConfigChange& change;
};

// The host has taken and synced a snapshot. It must end at an applied, durable index. The leader
// sends it to members whose next entries are no longer in the log.
struct SnapshotTaken {
  SnapshotRef snapshot;
};
// Removes entries up to `index` from the log, except those that the latest snapshot lists as live.
// The core stops earlier if entries are not yet covered by the snapshot, applied and known to be
// durable. After a change of term, for example, the core may know less than the host.
struct Compact {
  Index index;
};
// Drops entries up to `index` from memory. They must be durable and applied. If a member needs them
// later, Output::loads requests them.
struct Evict {
  Index index;
};
// The answer to a LoadRequest: entries from `first` on, as many as the host chose to read. If
// empty, the entries no longer exist and the member gets a snapshot instead.
struct Loaded {
  NodeId peer;
  Index first;
  std::span<const Entry> entries;
};

// The result of sending a kSnapshot message.
struct SnapshotReport {
  NodeId peer;
  bool delivered = false;
};
// Recent messages to `peer` are probably lost.
struct PeerUnreachable {
  NodeId peer;
};

// Starts an election as if the election timeout had expired.
struct Campaign {};
// Forgets the leader as if it had been silent for an election timeout.
struct ForgetLeader {};
struct TransferLeadership {
  NodeId to;
};
struct ReadRequest {
  ReadId id;
};

// Liveness::kNode only. The failure detector suspects, or trusts again, the node of this group's
// leader. A suspicion lasts until LeaderTrusted or a change of leader. If Output::role names a new
// leader whose node is already suspected, the host must step LeaderSuspected at once.
struct LeaderSuspected {};
struct LeaderTrusted {};
// Liveness::kNode only. Whether this node holds a lease from a majority of the nodes.
struct QuorumReachable {
  bool reachable = true;
};

// An operator accepts that this amnesiac member may have forgotten votes and entries
// (raft/core/amnesia.h).
struct EndAmnesia {};
// An operator declares a majority of the voters permanently lost. This member treats its whole log
// as committed and continues as the only member; others can be added afterwards.
//
// The protocol cannot make this safe. Step it on one surviving member only, the one whose log would
// win an election among the survivors, and never bring the lost members back.
struct GoOnAlone {
  LogTime clock;
};

using Event = std::variant<Tick, Received, Propose, ProposeConfigChange, Stored, Applied,
                           ApplyConfigChange, SnapshotTaken, Compact, Evict, Loaded, SnapshotReport,
                           PeerUnreachable, Campaign, ForgetLeader, TransferLeadership, ReadRequest,
                           LeaderSuspected, LeaderTrusted, QuorumReachable, EndAmnesia, GoOnAlone>;

// The result of a Step(). Most events always return kDone.
enum class Outcome : uint8_t {
  kDone,
  kNotLeader,     // Proposals and transfers: try Core::leader().
  kNoLeader,      // No leader is known that could take the proposal or read.
  kBusy,          // Too many uncommitted bytes; retry after some have committed.
  kTooLarge,      // A payload is larger than Config::entry_bytes_max.
  kTransferring,  // A leadership transfer is in progress.
  kNotMember,     // This member was removed from the group.
  kUnknownPeer,   // The sender of a response, or the target of a transfer, is not a member.
  // The configuration change is not possible now. See Compatibility::replace_refused_changes.
  kInvalidChange,
  kRefused,  // Not possible in this state, or the request is outdated. Nothing has changed.
};

struct StepResult {
  Outcome outcome = Outcome::kDone;
  EntryId first;  // Propose, ProposeConfigChange: the first appended entry.
};

}  // namespace warren::raft
