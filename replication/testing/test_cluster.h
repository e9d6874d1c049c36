// TestCluster: real nodes with real disks in one process, connected without a network.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "replication/log/disk/testing/temp_dir.h"
#include "replication/node.h"
#include "replication/testing/load.h"
#include "replication/transport/in_process.h"

namespace warren::replication {

struct TestClusterOptions {
  // Changes the configuration of each node before it starts. May be empty.
  std::function<void(NodeConfig&)> configure;
  std::function<void(NodePlatform&)> platform;  // Changes the platform in the same way.
  // Receives the logs of all nodes; must outlive them. Null: the standard error stream if
  // WARREN_TEST_LOG is set, otherwise nothing.
  base::LogSink* sink = nullptr;
};

// Nodes 1 to n, each with two shards, its own directory and its own threads. Functions that wait
// stop after a minute. Thread safety: one thread, which is not a shard.
class TestCluster {
 public:
  explicit TestCluster(uint64_t nodes, TestClusterOptions options = {});
  ~TestCluster();

  // Checks the condition repeatedly, with pauses, until it is true or a minute has passed.
  static bool Await(const std::function<bool()>& holds);

  void Start(uint64_t node);  // Requires: the node is stopped and able to start.
  // Returns the result of Node::Open(). Requires: the node is stopped.
  absl::Status TryStart(uint64_t node);
  void Stop(uint64_t node);
  void Wipe(uint64_t node);     // Deletes the node's data. Requires: the node is stopped.
  void LoseLog(uint64_t node);  // Like Wipe(), but keeps the node's identity.
  bool IsUp(uint64_t node) const { return nodes_[node - 1] != nullptr; }
  Node& operator[](uint64_t node) { return *nodes_[node - 1]; }
  std::string DirectoryOf(uint64_t node) const;
  InProcessHub& hub() { return hub_; }
  std::vector<NodeId> All() const;

  // Creates a queue on all nodes, or on `members`.
  absl::Status Declare(uint64_t group, const queue::QueueConfig& config = {},
                       std::vector<NodeId> members = {},
                       Durability durability = Durability::kOnDisk);
  // Publishes numbered messages on `node`, and waits for their outcomes.
  LoadResult Publish(uint64_t node, uint64_t group, uint64_t messages, size_t bytes = 100,
                     uint32_t window = 200);
  // The same with other options. Sets `members` and `numbered` itself.
  LoadResult Publish(uint64_t node, LoadOptions load);
  // Consumes on `node` until the expected number of different messages has arrived.
  Drainer::Result Drain(uint64_t node, uint64_t group, uint64_t expected);
  // Returns the number of ready messages according to the leader.
  absl::StatusOr<uint64_t> Ready(uint64_t node, uint64_t group);
  // Returns the leader, or 0 if there is none within a minute.
  uint64_t LeaderOf(uint64_t group);
  // Transfers the leadership to `node`.
  bool MakeLeader(uint64_t node, uint64_t group);
  // Waits until all running nodes have applied the same entries and have the same state.
  bool WaitUntilAlike(uint64_t group);
  // Describes the group's state on each node, for failure messages.
  std::string Describe(uint64_t group);

 private:
  const TestClusterOptions options_;
  base::SystemClock clock_;
  std::unique_ptr<base::LogSink> sink_;
  std::unique_ptr<base::LogPipeline> pipeline_;
  log::TempDir directory_;
  InProcessHub hub_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::set<uint64_t> declared_;
};

}  // namespace warren::replication
