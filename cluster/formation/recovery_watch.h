// RecoveryWatch: stops the nodes that a cluster has left behind with recover_majority.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/monotonic_time.h"
#include "cluster/formation/node_report.h"
#include "cluster/formation/retried_call.h"
#include "cluster/formation/second_cluster.h"

namespace warren::cluster {

// Lost nodes that return know nothing of the recovery, and may have a majority of the old members.
// So the nodes exchange a RecoveryRecord. A record of a node's cluster *supersedes* the node if:
//
//   - It lacks the node as a member, and names the node or one of its members as lost. The members
//     count because a node may have joined the old side after the recovery.
//   - The node still has a member that the record has kept, and has declared none of the record's
//     members lost. Otherwise each side has continued without the other, and only an operator knows
//     which one is right. Both sides then report the other one.
//
// A superseded node passes on the record that has superseded it, and never its own. The state ends
// only if the node's list of members was old: its side had removed the record's members.
//
// A node with old data can be recovered in order to read that data. It supersedes itself if a node
// with a majority answers at that moment, and the former members prove that node's data newer.
//
// A node asks each member once when it starts, and then those that it does not reach. The recovered
// side also asks the addresses of lost nodes, unless members use them.
//
// Requires: all reports come from nodes that know the cluster's secret.
class RecoveryWatch {
 public:
  // The state that must be kept across a restart.
  struct Stored {
    std::optional<RecoveryRecord> own{};
    std::optional<RecoveryRecord> superseded_by{};
    friend bool operator==(const Stored&, const Stored&) = default;
  };
  // The members and lost nodes in the catalog of a node that has started.
  struct Catalog {
    std::vector<ReportedMember> members{};
    std::vector<raft::NodeId> members_up{};
    std::vector<ReportedMember> lost{};  // May include members whose removal has not happened.
    std::vector<raft::NodeId> former{};  // See State::former_members().
  };

  // Uses the id, the address, the cluster and the members of `own`.
  RecoveryWatch(NodeReport own, Stored stored);

  void SetCatalog(Catalog catalog);
  // Returns the calls that are due. The results go to OnAnswer().
  std::vector<SeedCall> Step(base::MonotonicTime now);
  void OnAnswer(const std::string& address, const absl::StatusOr<NodeReport>& report,
                base::MonotonicTime now);
  // For the report in a question, or in the answer to another call.
  void OnReport(const NodeReport& report, base::MonotonicTime now);

  void AddTo(NodeReport* report) const;
  // Returns whether the node has not started, or has not yet tried to ask each member.
  bool AwaitsFirstResults() const;
  bool IsSuperseded() const { return stored_.superseded_by.has_value(); }
  // Returns whether a superseded node has yet to tell the members that it reaches.
  bool IsPassingOn() const { return IsSuperseded() && !untried_.empty(); }
  SecondCluster Describe() const;
  const Stored& stored() const { return stored_; }

 private:
  struct Heard {
    NodeReport report;
    base::MonotonicTime at;
  };

  bool IsUp(raft::NodeId node) const;
  std::set<std::string> WantedAddresses() const;
  bool IsProof(const RecoveryRecord& record) const;
  bool IsRefuted(const RecoveryRecord& record) const;
  bool IsOfOtherSide(const NodeReport& report) const;
  void Judge();
  void YieldToSuccessor(const Catalog& catalog);
  void Supersede(RecoveryRecord record);

  NodeReport own_;
  Stored stored_;
  std::optional<std::vector<raft::NodeId>> members_up_;  // nullopt while the node is starting.
  std::map<std::string, RetriedCall> calls_;             // By address.
  std::set<std::string> untried_;       // Addresses of members that are due a call.
  std::map<std::string, Heard> heard_;  // By address. Recent reports with this cluster's id.
};

}  // namespace warren::cluster
