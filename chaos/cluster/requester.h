// Requester: sends requests that change queues, and checks how often they are executed.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/rng.h"
#include "chaos/cluster/setup.h"
#include "queue/command.h"
#include "replication/protocol/message.h"

namespace warren::cluster_sim {

class World;

// Sends one request at a time to each queue, from any node. It sees executions in the applied
// entries, and knows nothing of tickets:
//
//   RequestsRunOnce        a command is applied at most as often as it was requested
//   RequestsAreExecuted    a command is applied at least as often as it was answered as done
//   ConfigurationsInOrder  a configuration is not applied after one that was requested later
//
// A copy that is executed after its answer is a second execution.
class Requester {
 public:
  explicit Requester(World* world);

  void Start();
  void Stop() { is_running_ = false; }
  // Call once for each entry, when the first member applies it.
  void OnApplied(GroupId group, const queue::Command& command);

 private:
  struct Counts {
    uint64_t requested = 0;
    uint64_t applied = 0;
    uint64_t done = 0;
  };
  struct Queue {
    std::map<std::string, Counts> commands;  // By their encoding.
    // The process that waits for an answer, if any.
    const Node* sender = nullptr;
    uint64_t sender_life = 0;
    uint64_t byte_limit = 0;  // Of the last configuration that was applied. Identifies it.
  };

  void SendForEver();
  void Send(GroupId group, Node& node);
  std::pair<replication::Question, queue::Command> Draw(const GroupPlan& plan);
  void OnReply(GroupId group, const std::string& command, const replication::Reply& reply);

  World* const world_;
  base::Rng rng_;
  bool is_running_ = false;
  uint64_t last_number_ = 0;
  std::map<GroupId, Queue> queues_;
};

}  // namespace warren::cluster_sim
