// Peers: the replication state of all members, as seen by their leader.
#pragma once

#include <cstdint>
#include <vector>

#include "raft/config.h"
#include "raft/membership.h"
#include "raft/progress.h"
#include "raft/quorum.h"

namespace warren::raft {

// Which appends may be sent to a peer: none, only those with entries, or also empty ones.
enum class SendMode : uint8_t { kNone, kEntries, kEvenIfEmpty };

struct Peer {
  NodeId id;
  Progress progress;
  SendMode pending_append = SendMode::kNone;
};

// One Peer for each member of the group, including the leader, sorted by id.
class Peers {
 public:
  // The state at the start of a term, when only the leader's own log is known.
  Peers(const Config& config, const Membership& membership, Index last);

  // Adjusts the list to a new membership. Remaining members keep their progress. New members are
  // probed from `last` and count as active until the next quorum check.
  void Follow(const Membership& membership, Index last);

  Peer* Find(NodeId id);
  const Peer* Find(NodeId id) const;

  // Returns the largest index that a majority has stored durably; while joint, a majority of both
  // voter sets.
  Index CommittedIndex(const Membership& membership) const;
  bool QuorumIsActive(const Membership& membership) const;

  size_t size() const { return peers_.size(); }
  Peer& operator[](size_t i) { return peers_[i]; }
  std::vector<Peer>::iterator begin() { return peers_.begin(); }
  std::vector<Peer>::iterator end() { return peers_.end(); }
  std::vector<Peer>::const_iterator begin() const { return peers_.begin(); }
  std::vector<Peer>::const_iterator end() const { return peers_.end(); }

 private:
  Peer Make(NodeId id, Index match, Index next) const;

  // Copied from the config.
  size_t inflight_messages_max_;
  size_t inflight_bytes_max_;
  PlantedBug planted_bug_;
  std::vector<Peer> peers_;
};

}  // namespace warren::raft
