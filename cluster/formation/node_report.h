// The inputs of cluster formation: the seeds, and what each node reports about itself.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "raft/types.h"

namespace warren::cluster {

struct Seeds {
  std::vector<std::string> addresses;  // host:port; may include this node.
  // This node is preferred as the creator of the cluster. If `expected` is not 0, the value must be
  // the same at each start of the node.
  bool is_first = false;
  size_t expected = 0;  // The number of nodes that form the cluster; 0 if it is unknown.

  // With a registry, such as Consul, only the node that holds its lock creates the cluster.
  enum class Lock : uint8_t { kNotNeeded, kMissing, kHeld };
  Lock lock = Lock::kNotNeeded;
  std::string obstacle{};  // Why the lock cannot be taken, for operators. Empty if it can.
};

struct ReportedMember {
  raft::NodeId node;
  std::string name;
  std::string address;
  friend bool operator==(const ReportedMember&, const ReportedMember&) = default;
};

// A state of a cluster's catalog after recover_majority. Ids are never used again, so it remains
// true that the cluster has continued without the lost nodes, however old the record is.
struct RecoveryRecord {
  std::string cluster{};
  std::vector<ReportedMember> members{};
  std::vector<ReportedMember> lost{};  // Of all recoveries. None of them is in `members`.
  std::vector<raft::NodeId> kept{};  // The present and former members that were not declared lost.
  friend bool operator==(const RecoveryRecord&, const RecoveryRecord&) = default;
};

struct NodeReport {
  enum class Stage : uint8_t {
    kEmpty,    // The node has no data.
    kJoining,  // The node has no data, but a cluster may be admitting it.
    kMember,
  };
  Stage stage = Stage::kEmpty;
  raft::NodeId node{};  // A node without data has a new id after each start.
  std::string name{};
  std::string address{};
  bool is_first = false;  // See Seeds.

  // The remaining fields are set only for kMember.
  std::string cluster{};
  std::vector<ReportedMember> members{};
  bool has_majority = false;  // The node has started, and reaches a majority of its cluster.
  bool has_queues = false;
  bool is_split_off = false;  // See SplitDetector::FindSplit().
  // See RecoveryWatch. A superseded node reports the record that has superseded it.
  std::optional<RecoveryRecord> recovery{};
  bool is_superseded = false;
  // The members that its cluster has removed. May lack some; empty until the node has started.
  std::vector<raft::NodeId> former{};
  // The cluster has noted its latest start from the data directories alone.
  bool has_noted_start = false;
};

}  // namespace warren::cluster
