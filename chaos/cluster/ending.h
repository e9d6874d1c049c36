// Ending: ends the faults of a run, and checks that the cluster recovers.
#pragma once

#include <set>
#include <string>

#include "chaos/cluster/setup.h"

namespace warren::cluster_sim {

class World;

// After the last fault, all nodes run and can reach each other. Within time limits, the following
// must hold; otherwise a violation is reported:
//
//   every group has a leader and its intended members, and removed groups are deleted everywhere
//   in runs with hung disks: while one more disk hangs, its groups of three or more go on elsewhere
//   all sessions end, every publish has an outcome, and all messages can be consumed
//   all members are equal, logs are short, and no message is lost
class Ending {
 public:
  explicit Ending(World* world) : world_(world) {}

  void Prepare();  // At the start of the run: waits until all groups exist.
  void Run();

 private:
  bool Await(const std::string& rule, Duration most,
             std::string (Ending::*what_is_missing)() const);
  void ResumeVoting();  // Acts like an operator.
  std::string UnmadeGroup() const;
  std::string Leftover(GroupId id) const;  // For a removed group.
  std::string UnsettledGroup() const;
  bool SurvivesHungDisk();
  std::string GroupLedByHungNode() const;
  std::string SilentGroup() const;
  std::string OpenSession() const;
  std::string UndrainedGroup() const;
  std::string UnequalMember() const;
  std::string LongLog() const;
  void CheckMembers();

  World* const world_;
  Node* hung_ = nullptr;
  std::set<GroupId> silent_;  // The groups that must go on without `hung_`, until they answer.
};

}  // namespace warren::cluster_sim
