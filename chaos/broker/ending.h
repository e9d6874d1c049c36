// Ending: ends the faults of a run, and checks that the cluster recovers.
#pragma once

#include <string>
#include <string_view>

#include "chaos/broker/setup.h"

namespace warren::broker_sim {

class World;

// After the last fault, all nodes run and reach each other, and users start no new requests. Within
// time limits, these conditions must be true:
//
// - The definitions that nodes have created alone are merged.
// - All requests of users have an answer, and all confirmed messages were delivered.
// - Exclusive and auto-delete queues of disconnected clients are deleted.
// - All nodes have the same catalog, with all confirmed bindings.
// - Each queue has one leader, and the members that the catalog lists.
//
// A condition that is not met is reported as a violation of its rule.
class Ending {
 public:
  explicit Ending(World* world) : world_(world) {}
  void Run();
  // Call after Run(): the balance of each queue must agree with the history of its clients.
  // Requires: the queues have counted since before the users started.
  void CheckBalances() { Await("BalancesMatchHistory", &Ending::WrongBalance); }
  void ResumeVoting();  // Acts like an operator. Run() does this while it waits.

 private:
  // These functions return a description of the first unmet condition, or an empty text.
  std::string AbsentNode() const;
  std::string UnmergedNode() const;
  std::string WaitingUser() const;
  std::string OwedMessage() const;
  std::string LeftQueue() const;
  std::string DifferentCatalog() const;
  std::string LostBinding() const;
  std::string UnsettledQueue() const;
  std::string StrayGroup() const;
  std::string WrongBalance() const;

  bool Await(std::string_view rule, std::string (Ending::*what_is_missing)() const);

  World* const world_;
  bool are_users_finished_ = false;
};

}  // namespace warren::broker_sim
