// PartitionPolicy: how the nodes behave when they cannot reach each other.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"

#include "cluster/catalog/records/records.h"

namespace warren::cluster {

enum class PartitionMode : uint8_t {
  kPauseMinority,   // Nodes without a majority serve no clients.
  kPauseIfAllDown,  // Nodes that reach none of the listed nodes serve no clients.
  // All nodes serve as much as possible; differences are merged automatically afterwards.
  kAutoheal,
  kIgnore,  // The same, but an operator starts the merge.
};
std::string_view PartitionModeName(PartitionMode mode);  // For example "pause_minority".
std::optional<PartitionMode> FindPartitionMode(std::string_view name);

// A node in the catalog.
struct Member {
  NodeId node;
  std::string name;
  friend bool operator==(const Member&, const Member&) = default;
};

// Must be the same on all nodes, except for `provisional_after`.
struct PartitionPolicy {
  PartitionMode mode = PartitionMode::kPauseMinority;

  // For kPauseIfAllDown: names of nodes. Names that are not members are ignored; if no name
  // remains, no node is fenced.
  std::vector<std::string> listed = {};
  // For kPauseIfAllDown, if both sides contained listed nodes: merge automatically, as with
  // kAutoheal.
  bool recovers_by_itself = false;

  // Time without a majority after which a node accepts provisional definitions: at most 10 s.
  // Should be at least LivenessConfig::suspect_after, so that the failure detector has reported all
  // unreachable nodes, and short network failures have no effect.
  absl::Duration provisional_after = absl::Seconds(1);

  bool Pauses() const {
    return mode == PartitionMode::kPauseMinority || mode == PartitionMode::kPauseIfAllDown;
  }
  bool Heals() const {
    return mode == PartitionMode::kAutoheal ||
           (mode == PartitionMode::kPauseIfAllDown && recovers_by_itself);
  }
  // Returns all errors, not only the first one.
  std::vector<std::string> Faults() const;
};

}  // namespace warren::cluster
