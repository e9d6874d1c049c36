// The state and the counters of queues and exchanges.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"

#include "operations/context/context.h"
#include "operations/statistics/trends.h"

namespace warren::operations {

// The leader of a queue knows its length, and the nodes of its clients have the counters. Each kind
// is fetched from all nodes on first use, so a list of names asks no node. Borrows the context.
class QueueFigures {
 public:
  // `question` may have ranges, and limit the figures to a group or a vhost.
  explicit QueueFigures(const Context& context, Question question = {})
      : context_(context), question_(std::move(question)) {}
  QueueFigures(const QueueFigures&) = delete;
  QueueFigures& operator=(const QueueFigures&) = delete;

  // Null: the queue has no leader, or the leader's node did not answer.
  const reports::QueueState* StateOf(const cluster::Queue& queue) const;
  // Returns whether the queue has no state, and a member that may lead it did not answer or is
  // beyond a partition.
  bool IsUnknown(const cluster::Queue& queue) const;
  // Returns whether the queue has no state, and this node has no majority while the members that it
  // does not reach could run the queue.
  bool IsCutOff(const cluster::Queue& queue) const;
  const MissingNodes& missing() const { return missing_; }  // In the figures fetched so far.
  // These add to the sums. They add nothing for objects that were never used, or while a node is
  // silent, because its clients are unknown.
  void AddTraffic(const cluster::Queue& queue, Counters* sums) const;
  void AddTraffic(const cluster::Exchange& exchange, Counters* sums) const;
  void AddTraffic(const broker::VhostView& vhost, Counters* sums) const;
  std::optional<double> RedeliveryRate(const cluster::Queue& queue) const;  // Per second.

 private:
  const Report& Fetch(Question::Topic topic) const;
  void NoteAbsentLeaders(const MissingNodes& missing) const;

  const Context& context_;
  const Question question_;
  mutable std::map<Question::Topic, Report> reports_;
  mutable MissingNodes missing_;
  mutable std::vector<cluster::NodeId> unknown_leaders_;  // Nodes whose queues are unknown.
  mutable std::vector<cluster::NodeId> cut_off_;          // Nodes that may be a majority elsewhere.
  using Rows = absl::InlinedVector<const reports::Traffic*, 1>;
  mutable absl::flat_hash_map<uint64_t, const reports::QueueState*> states_;  // By group.
  mutable absl::flat_hash_map<uint64_t, Rows> queues_;
  mutable std::map<std::pair<std::string_view, std::string_view>, Rows> exchanges_;
};

// Returns the names of the members that run and follow the leader. `state` may be null.
std::vector<std::string> OnlineMembers(const cluster::Queue& queue,
                                       const reports::QueueState* state, const MemberList& nodes);

// Returns "running", "down" or "unknown". A stream is in "minority" if this node reaches too few of
// its members. A queue is "stalled" if it has a leader, but no majority without its stalled
// members. It is "restoring" until a restore has filled it.
std::string_view StateName(const cluster::Queue& queue, const QueueFigures& figures,
                           const MemberList& nodes);

// Sorted by name. A queue whose state is unknown is not online, and offline only if it is cut off.
absl::StatusOr<std::vector<api::Queue>> ListQueues(const Context& context,
                                                   const api::ListQueuesRequest& request);

}  // namespace warren::operations
