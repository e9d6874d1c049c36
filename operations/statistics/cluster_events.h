// ClusterEvents: the latest events of the cluster that this node has observed.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "broker/broker.h"
#include "broker/topology/topology.h"
#include "operations/statistics/statistics.h"

namespace warren::operations {

struct ClusterEvent {
  absl::Time time;
  // "started", "unreachable", "reachable", "memory_alarm", "memory_alarm_cleared", "disk_alarm",
  // "disk_alarm_cleared", "drained", "undrained", "elected", "policy_set", "policy_deleted".
  const char* kind = "";
  std::string subject{};  // The other node, or the policy.
  std::string vhost{};    // Of the policy.
  uint64_t count = 0;     // The number of queues for which this node was elected as leader.
};

// The state of the cluster as this node sees it. Events are the differences between two states.
struct ClusterState {
  std::shared_ptr<const Sample> sample;  // Contains the queues that this node leads, and alarms.
  std::shared_ptr<const broker::Topology> topology;
  std::map<std::string, bool> peers{};  // By name: whether this node can reach the other node.
  bool is_drained = false;
  // The id that the next new queue will get. Excludes new queues from "elected" events.
  cluster::GroupId next_group;
};
// Returns the events between two states. Their time is that of the second state.
std::vector<ClusterEvent> FindEvents(const ClusterState& before, const ClusterState& now);

// Compares the state of the cluster at each sample with the state at the previous sample. An alarm
// that starts and ends between two samples is not detected.
//
// Thread safety: any thread except a shard's.
class ClusterEvents {
 public:
  static constexpr size_t kEventsMax = 500;

  // Borrows both. `node_name`: the full name of this node.
  ClusterEvents(broker::Broker* broker, std::string node_name)
      : broker_(*broker), node_name_(std::move(node_name)) {}

  void Observe(std::shared_ptr<const Sample> sample);
  std::vector<ClusterEvent> List() const;  // Oldest first.
  // Returns since when the samples have shown the other node as reachable, or as unreachable.
  // Returns `now` if the last sample shows otherwise, and the infinite past if there is no sample.
  absl::Time Since(const std::string& node, bool is_reachable, absl::Time now) const;

 private:
  broker::Broker& broker_;
  const std::string node_name_;
  mutable absl::Mutex mutex_;
  std::optional<ClusterState> last_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, absl::Time> peers_since_ ABSL_GUARDED_BY(mutex_);  // For last_->peers.
  std::deque<ClusterEvent> events_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::operations
