// RaftCluster: a whole group in one thread, with a network that the test controls.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/core/core.h"
#include "raft/testing/member.h"

namespace warren::raft::testing {

// Members have the ids 1, 2, ... After each event the member's host does all its work (see
// RaftMember::Run()); messages stay in the network until Deliver().
class RaftCluster {
 public:
  // Returns true if the message is lost.
  using Loss = std::function<bool(const Message&)>;

  // `config` applies to all members, except for id and seed.
  RaftCluster(std::initializer_list<uint64_t> voters, const Config& config = GroupConfig());
  RaftCluster(const Membership& membership, const Config& config);

  // Starts a member that is not in the group yet. By default its log is empty. Ignores
  // `start.membership`: the member starts with the initial membership of the cluster.
  void Start(uint64_t id, RaftStart start = {});

  RaftMember& operator[](uint64_t id) { return *members_.at(id); }
  Core& core(uint64_t id) { return members_.at(id)->core(); }

  StepResult Step(uint64_t id, const Event& event);
  StepResult Propose(uint64_t id, std::string_view payload, uint64_t clock = 0);
  StepResult ProposeChange(uint64_t id, const ConfigChange& change);
  void Tick(uint64_t id, uint32_t ticks = 1);
  void TickAll(uint32_t ticks = 1);  // Delivers messages after each tick.
  // Ticks only the members for which WantsTick() is true, like a host with many groups.
  void TickWhereWanted(std::initializer_list<uint64_t> ids, uint32_t ticks = 1);
  void Restart(uint64_t id);
  // Runs the host of member `id` after the test has stepped its core directly.
  void Run(uint64_t id);

  // Makes the member campaign and delivers all messages. Requires: it wins.
  void Elect(uint64_t id);
  // Returns the leader of the highest term, or 0 if there is none.
  uint64_t Leader();

  // Delivers messages until none are in flight.
  void Deliver();
  // Messages in flight, oldest first. Tests may remove, change and reorder them.
  std::deque<Message>& network() { return network_; }

  // From now on, drops messages for which `loss` returns true when they are delivered.
  void Lose(Loss loss) { losses_.push_back(std::move(loss)); }
  void LoseType(MessageType type);
  void Cut(uint64_t a, uint64_t b);
  void Isolate(uint64_t id);
  void Heal() { losses_.clear(); }

  // Stops the process if two members have applied different entries at the same index.
  void CheckSameApplied();

 private:
  bool IsLost(const Message& message) const;

  Membership membership_;
  Config config_;
  std::map<uint64_t, std::unique_ptr<RaftMember>> members_;
  std::deque<Message> network_;
  std::vector<Loss> losses_;
};

}  // namespace warren::raft::testing
