// ClusterFinder: decides whether a node without data joins a cluster or creates one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/monotonic_time.h"
#include "cluster/formation/node_report.h"
#include "cluster/formation/retried_call.h"

namespace warren::cluster {

// Asks all seeds for their reports, and asks a member among them for admission. Retries for ever,
// whatever a seed answers.
//
// If the expected nodes are known, a cluster is created only under two conditions:
//
// 1. There was a moment at which all expected nodes were empty. One answer from each node does not
//    prove that: C answers "empty" and then joins B; B loses its disk and answers "empty". So each
//    node must answer twice with the same id, before and after a common moment. An id lasts for one
//    process, and a process never returns from kMember to kEmpty.
//
//        B    empty ------------------ empty
//        C              empty ------------------ empty
//                             ^ all were empty
//
// 2. This node is a seed and ranks before all others: first seeds before other seeds, then by name.
//    The rank survives restarts, so the same host always creates the cluster.
//
// If they are unknown, the first seed creates a cluster after a few attempts have found none.
//
// With a registry, these rules only decide which node asks for the lock. The node that gets it
// creates the cluster, whatever its rank is by then, because no other node can.
class ClusterFinder {
 public:
  enum class Decision : uint8_t { kNone, kCreate, kJoined };
  struct Calls {
    std::vector<SeedCall> questions;  // The results go to OnReport().
    std::optional<SeedCall> join;     // The result goes to OnJoinResult().
    bool wants_lock = false;          // The result goes to SetSeeds().
  };

  ClusterFinder(ReportedMember self, base::MonotonicTime now,
                FormationPlantedBug bug = FormationPlantedBug::kNone);

  // Call before the first Step(), and whenever DNS may have changed.
  void SetSeeds(Seeds seeds);
  // Decides if that is possible; otherwise returns the calls that are due. Call after each result,
  // and several times a second.
  Calls Step(base::MonotonicTime now);
  // Errors: NOT_FOUND if the host has no address, UNAVAILABLE if no node listens there, UNKNOWN if
  // DNS did not answer, DEADLINE_EXCEEDED. Any other error means that a node has refused the call.
  void OnReport(const std::string& address, const absl::StatusOr<NodeReport>& report,
                base::MonotonicTime now);
  void OnJoinResult(const absl::Status& result, base::MonotonicTime now);

  // Decides to create a cluster, on an operator's command. Returns FAILED_PRECONDITION if a seed
  // has shown that one exists, and UNAVAILABLE until each seed has been tried.
  absl::Status CreateWithoutMissing();

  Decision decision() const { return decision_; }
  NodeReport Report() const;       // The answer to the questions of other nodes.
  std::string WhyWaiting() const;  // For operators.

 private:
  struct Seed {
    RetriedCall call;
    bool is_listed = true;
    std::optional<NodeReport> report{};  // The last answer.
    bool may_admit = false;              // An answer since the last refusal says so.
    uint64_t refusals = 0;
    // Moments are counted in `moment_`. The process was empty from `empty_from` to `empty_until`;
    // both are 0 if the last answer was not "empty".
    uint64_t asked_at = 0;
    uint64_t empty_from = 0;
    uint64_t empty_until = 0;

    bool Answers() const { return report.has_value() && call.last_result().ok(); }
  };

  bool MayCreate(base::MonotonicTime now) const;
  bool HasFoundNothing(base::MonotonicTime now) const;
  // Returns the moment since which all expected nodes have reported "empty".
  std::optional<uint64_t> AllEmptyFrom() const;
  size_t CountEmptyNodes() const;
  bool IsSeed() const;
  // Returns the empty seed with the best rank, if it ranks before this node.
  const Seed* FindCreator() const;
  std::optional<SeedCall> BeginJoin(base::MonotonicTime now);
  std::vector<SeedCall> BeginQuestions(base::MonotonicTime now);
  std::string WhyNotAdmitted() const;
  // Returns a text for operators if a seed has reported a cluster and no longer answers.
  std::string DescribeSilentMember() const;
  std::string ListMissing() const;

  const ReportedMember self_;
  const base::MonotonicTime began_;
  const FormationPlantedBug bug_;
  Seeds listed_;
  std::map<std::string, Seed> seeds_;  // By address; without the address of this node.
  uint64_t moment_ = 0;
  RetriedCall join_;
  std::string join_address_;
  Decision decision_ = Decision::kNone;
};

}  // namespace warren::cluster
