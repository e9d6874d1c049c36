#include "operations/statistics/queue_facts.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "broker/messages/message.h"
#include "operations/messages/queue_requests.h"

namespace warren::operations {

std::optional<double> ConsumerCapacity(const broker::QueueRow& row, const Samples& samples) {
  if (row.stream) return std::nullopt;
  if (row.counts.consumers == 0) return 0;
  double times = 1;
  double times_empty = row.counts.ready == 0 ? 1 : 0;
  for (auto sample = samples.rbegin(); sample != samples.rend(); ++sample) {
    const auto found = (*sample)->queues.find(row.queue->group);
    if (found == (*sample)->queues.end() || found->second.consumers == 0) break;
    if (samples.back()->time - (*sample)->time >= absl::Minutes(1)) break;
    times += 1;
    times_empty += found->second.ready == 0 ? 1 : 0;
  }
  return times_empty / times;
}

std::optional<HeadMessage> ReadHead(broker::Broker* broker, const cluster::Queue& queue,
                                    uint64_t ready, uint64_t ready_bytes) {
  constexpr uint64_t kMeanBytesMax = 1 << 20;
  if (ready == 0 || ready_bytes / ready > kMeanBytesMax || queue.traits().keeps_delivered)
    return std::nullopt;
  const auto peeked = PeekPlaces(*broker, queue, {0}).value_or(PeekedMessages(1)).front();
  if (!peeked || peeked->message.state != queue::MessageState::kReady) return std::nullopt;
  const absl::StatusOr<broker::Message> message = broker::Message::Parse(peeked->content);
  if (!message.ok()) return std::nullopt;
  return HeadMessage{.properties = message->DecodeProperties(),
                     .expires = peeked->message.expires.has_value()};
}

absl::flat_hash_map<cluster::GroupId, uint64_t> ReadHeadTimestamps(
    broker::Broker* broker, const base::Clock& clock, std::span<const broker::QueueRow> rows) {
  std::vector<const broker::QueueRow*> filled;
  for (const broker::QueueRow& row : rows) {
    if (row.serves && row.counts.ready > 0) filled.push_back(&row);
  }
  std::ranges::sort(filled, std::greater<>(), &broker::QueueRow::oldest_age);
  absl::flat_hash_map<cluster::GroupId, uint64_t> timestamps;
  const base::MonotonicTime deadline = clock.Now() + kHeadReadingTime;
  for (const broker::QueueRow* const row : filled) {
    const auto head = ReadHead(broker, *row->queue, row->counts.ready, row->counts.ready_bytes);
    if (head && head->properties.timestamp)
      timestamps[row->queue->group] = *head->properties.timestamp;
    if (clock.Now() >= deadline) break;
  }
  return timestamps;
}

}  // namespace warren::operations
