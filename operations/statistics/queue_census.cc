#include "operations/statistics/queue_census.h"

#include <algorithm>

namespace warren::operations {

ExpectedQueues::ExpectedQueues(broker::Broker* broker, cluster::GroupId newest) {
  if (std::ranges::all_of(broker->ListMembers(), &broker::Broker::MemberView::is_up))
    newest_ = newest;
}

QueueCensus TakeCensus(const std::vector<broker::QueueRow>& rows, const broker::Topology& topology,
                       const ExpectedQueues& expected) {
  QueueCensus census;
  for (const broker::QueueRow& row : rows) {
    if (row.serves && expected.Has(*row.queue)) ++census.counted;
  }
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
      census.expected += expected.Has(*queue) ? 1 : 0;
    });
  });
  return census;
}

cluster::GroupId NewestQueue(const broker::Topology& topology, cluster::GroupId before) {
  cluster::GroupId newest =
      std::max(before, cluster::GroupId(cluster::kFirstQueueGroup.value() - 1));
  topology.ForEachVhost([&](const broker::VhostView& vhost) {
    vhost.ForEachQueue([&](const broker::QueuePointer& queue) {
      if (queue->group < cluster::kFirstProvisionalGroup) newest = std::max(newest, queue->group);
    });
  });
  return newest;
}

}  // namespace warren::operations
