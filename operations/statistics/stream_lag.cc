#include "operations/statistics/stream_lag.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "operations/messages/stream_access.h"

namespace warren::operations {
namespace {

struct SlowestConsumer {
  broker::QueuePointer queue;
  uint64_t next = UINT64_MAX;
};

bool HasStreams(const broker::Topology& topology) {
  bool found = false;
  topology.ForEachVhost([&found](const broker::VhostView& vhost) {
    vhost.ForEachQueue(
        [&found](const broker::QueuePointer& queue) { found |= queue->traits().has_offsets; });
  });
  return found;
}

std::map<cluster::GroupId, SlowestConsumer> FindSlowestConsumers(broker::Broker* broker) {
  std::map<cluster::GroupId, SlowestConsumer> slowest;
  const std::shared_ptr<const broker::Topology> topology = broker->topology();
  if (!HasStreams(*topology)) return slowest;
  for (const broker::ConsumerRow& row : broker->ListConsumers()) {
    const broker::VhostView* const view =
        row.next_offset ? topology->FindVhost(row.vhost) : nullptr;
    const broker::QueuePointer* const queue =
        view == nullptr ? nullptr : view->FindQueue(row.queue);
    if (queue == nullptr || !(*queue)->traits().has_offsets) continue;
    SlowestConsumer& known =
        slowest.try_emplace((*queue)->group, SlowestConsumer{*queue}).first->second;
    known.next = std::min(known.next, *row.next_offset);
  }
  return slowest;
}

}  // namespace

std::vector<StreamLag> OwnStreamLags(broker::Broker* broker) {
  std::vector<StreamLag> lags;
  std::map<cluster::GroupId, SlowestConsumer> slowest = FindSlowestConsumers(broker);
  if (slowest.empty()) return lags;
  const auto add = [&](cluster::GroupId group, const broker::StreamStatus& status) {
    const auto found = slowest.find(group);
    if (found == slowest.end()) return;
    lags.push_back({found->second.queue, OffsetLag(status.next.value(), found->second.next)});
    slowest.erase(found);
  };
  for (const broker::QueueRow& row : broker->ListQueues()) {
    if (row.stream) add(row.queue->group, *row.stream);
  }
  std::vector<broker::QueuePointer> remote;
  remote.reserve(slowest.size());
  for (const auto& [group, consumer] : slowest) remote.push_back(consumer.queue);
  const auto statuses = StreamAccess::GetStatuses(broker, remote, absl::Seconds(1));
  for (size_t i = 0; i < remote.size(); ++i) {
    if (statuses[i].ok()) add(remote[i]->group, *statuses[i]);
  }
  return lags;
}

}  // namespace warren::operations
