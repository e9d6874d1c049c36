#pragma once

#include <string>
#include <vector>

namespace warren::cli {

struct LocalNode {
  std::string data_directory;
  std::string name;
  std::string cluster;  // The cluster's id.
  friend bool operator==(const LocalNode&, const LocalNode&) = default;
};

// Returns the nodes on this machine that run as the current user or root. A node that has not
// found its cluster yet has no name.
std::vector<LocalNode> FindLocalNodes();

// Reads the node's identity from its data directory (docs/formats/identity.md). The name is empty
// if the directory contains no node.
LocalNode ReadLocalNode(const std::string& data_directory);

// Returns whether a process uses the data directory, such as a node that is starting or does not
// answer. Returns true if this user is not allowed to find out.
bool HasProcess(const std::string& data_directory);

// Returns whether all of these nodes belong to the same cluster.
bool AreOneCluster(const std::vector<LocalNode>& nodes);

}  // namespace warren::cli
