// Catalogs: the members of all clusters of a run. Each cluster has one list, which changes at once.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "cluster/formation/node_report.h"

namespace warren::formation_sim {

class World;

class Catalogs {
 public:
  explicit Catalogs(World* world) : world_(*world) {}

  std::string Create(const cluster::ReportedMember& founder);  // Returns the cluster's id.
  // Like server::JoinService, on the host `by`. The new member does not vote before Promote().
  absl::Status Admit(size_t by, const cluster::ReportedMember& joiner);
  void Promote(const std::string& cluster, raft::NodeId node);
  void Remove(const std::string& cluster, raft::NodeId node);
  // Removes the members that have lost their disks, like recover_majority and forget_cluster_node.
  void RemoveLost(const std::string& cluster);

  std::vector<cluster::ReportedMember> MembersOf(const std::string& cluster) const;
  bool IsMember(const std::string& cluster, raft::NodeId node) const;
  // Returns the running members that the host reaches, including itself.
  std::vector<raft::NodeId> MembersUp(size_t host) const;
  bool HasMajority(size_t host) const;

 private:
  struct Member {
    cluster::ReportedMember record;
    bool votes = false;
  };
  bool IsUp(size_t from, const Member& member) const;

  World& world_;
  std::map<std::string, std::vector<Member>> clusters_;
};

}  // namespace warren::formation_sim
