// SplitDetector: finds out whether the seeds of a member belong to different clusters.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/monotonic_time.h"
#include "cluster/formation/node_report.h"
#include "cluster/formation/retried_call.h"

namespace warren::cluster {

// Asks the seeds for their reports while fewer nodes are running in this node's cluster than are
// expected, or while a seed belongs to another cluster. A complete cluster makes no calls.
//
// A question to a seed contains the report of the asking node. So a node that knows nothing of the
// other nodes still learns that their cluster has a member with its name.
//
// A seed that stops answering still belongs to the cluster that it reported last.
class SplitDetector {
 public:
  struct Question {
    SeedCall call;
    bool has_report = false;  // The question contains this node's report.
  };

  explicit SplitDetector(FormationPlantedBug bug = FormationPlantedBug::kNone) : bug_(bug) {}

  // Call whenever DNS may have changed. Ignores seeds without addresses.
  void SetSeeds(Seeds seeds);
  // `members_up`: the members that this node reaches, including itself. They are not asked. It is
  // nullopt while the node is starting; then all members are asked, in addition to the seeds.
  void SetOwn(NodeReport own, std::optional<std::vector<raft::NodeId>> members_up);
  bool IsAsking() const;
  // Returns the calls that are due. The results go to OnReport().
  std::vector<Question> Step(base::MonotonicTime now);
  void OnReport(const std::string& address, const absl::StatusOr<NodeReport>& report,
                base::MonotonicTime now);
  void OnQuestion(const NodeReport& from);

  // Returns whether a split is possible, and a seed has not been found or tried yet.
  bool AwaitsFirstResults() const;
  // Returns the nodes of other clusters, for operators; empty if there are none.
  std::string ListForeignNodes() const;
  // Returns why the node must not serve clients, and what to do: a seed belongs to another cluster,
  // and this node's cluster has no majority of the expected nodes. Otherwise returns an empty text.
  //
  // A cluster with queues does not yield to a cluster that has neither queues nor a majority. So
  // the reset of one of two seeds does not stop the other.
  std::string FindSplit() const;
  // Returns the name of a node with a majority whose cluster has removed this starting node; empty
  // if there is none.
  std::string FindRemover() const;
  // Returns why a starting node cannot continue; empty if the answers show no reason.
  std::string WhyNotStarted() const;

 private:
  struct Peer {
    RetriedCall call;
    std::optional<NodeReport> report{};  // The last one.
  };

  Peer& PeerAt(const std::string& address);
  bool IsSeed(const std::string& address) const;
  bool IsUp(raft::NodeId node) const;
  bool IsAddressOfUpMember(const std::string& address) const;
  bool IsForeign(const NodeReport& report) const;
  bool Claims(const NodeReport& report) const;  // Its cluster has a member with this node's name.
  bool IsWanted(const std::string& address, const Peer& peer) const;
  std::map<std::string, const NodeReport*> ForeignNodes() const;  // By name.

  const FormationPlantedBug bug_;
  Seeds seeds_;
  NodeReport own_;
  std::optional<std::vector<raft::NodeId>> members_up_;
  std::map<std::string, Peer> peers_;  // By address.
};

}  // namespace warren::cluster
