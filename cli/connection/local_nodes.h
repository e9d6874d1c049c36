#pragma once

#include <string>
#include <vector>

namespace warren::cli {

struct LocalNode {
  std::string data_directory;  // Empty if this user is not allowed to find out.
  std::string name;
  std::string cluster;  // The cluster's id.
  // The process belongs to the current user or to root. Another user could run any program as
  // warrend, and would receive the passwords of new users.
  bool is_trusted = true;
  friend bool operator==(const LocalNode&, const LocalNode&) = default;
};

// Returns the nodes on this machine that this user can see. A node has no name if it is not
// trusted, or has not found its cluster yet.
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
