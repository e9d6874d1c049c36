#include "broker/publishing/message_router.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"

#include "amqp/wire.h"
#include "broker/limits/fan_out.h"
#include "broker/messages/mqtt_topic.h"
#include "cluster/catalog/records/mqtt_names.h"

namespace warren::broker {
namespace {

bool IsForHistory(const amqp::PropertiesView& properties) {
  const auto headers = properties.headers();
  if (!headers) return true;
  const auto opts_out = headers->Find("x-recent-history-no-store");
  return !opts_out || !opts_out->AsBool().value_or(false);
}

}  // namespace

// Routes one message through the exchanges of a vhost. The buffer contains the results.
class MessageRouter::Search {
 public:
  Search(const Topology& topology, const VhostView& vhost, const RouteInput& input,
         RouteBuffer* buffer)
      : topology_(topology), vhost_(vhost), input_(input), buffer_(buffer) {}

  // Follows the exchange's bindings. Returns false if the message has exceeded its steps.
  bool Follow(const ExchangeView& exchange) {
    topology_.Route(vhost_, exchange, input_, buffer_);
    steps_ += buffer_->steps();
    input_.steps_max -= std::min(input_.steps_max, buffer_->steps());
    return !buffer_->IsExhausted();
  }
  // Counts the results of the last Follow() as steps. Only the first search gets them for free.
  bool PayForResults() {
    constexpr uint64_t kStepsPerResult = 10;
    const uint64_t steps =
        kStepsPerResult * (buffer_->queues().size() + buffer_->with_history().size());
    steps_ += steps;
    const bool fits = steps <= input_.steps_max;
    input_.steps_max -= std::min(input_.steps_max, steps);
    return fits;
  }
  // From now on, x-delayed-message exchanges forward the message.
  void PassDelays() { input_.stops_at_delays = false; }

  const RouteBuffer& buffer() const { return *buffer_; }
  uint64_t steps() const { return steps_; }

 private:
  const Topology& topology_;
  const VhostView& vhost_;
  RouteInput input_;
  RouteBuffer* const buffer_;
  uint64_t steps_ = 0;
};

size_t RoutingResult::queue_count() const {
  size_t count = 0;
  for (const RoutedMessage& copy : copies) count += copy.queues.size();
  return count;
}

// See mqtt::KeysOf().
RoutingResult MessageRouter::RouteByTopic(const Topology& topology, const VhostView& vhost,
                                          const ExchangeView& exchange,
                                          const Publication& publication) {
  const std::optional<mqtt::Envelope> envelope = mqtt::Envelope::Of(publication.head);
  const bool has_one_key = !envelope || (envelope->topic.size() <= amqp::kShortStringMax &&
                                         !envelope->topic.contains('.'));
  const bool names_a_queue = exchange.record().name.empty();  // As for a moved message.
  if (has_one_key || names_a_queue || !envelope->HasTopicOf(publication.head))
    return RouteByKeys(topology, vhost, exchange, publication);
  const std::vector<std::string> of_topic = mqtt::KeysOf(envelope->topic);
  std::vector<std::string_view> keys(publication.keys.begin(), publication.keys.end());
  keys.front() = of_topic.front();
  Publication whole = publication;
  whole.keys = keys;
  RoutingResult result = RouteByKeys(topology, vhost, exchange, whole);
  if (result.copies.size() != 1 || result.copies.front().message.delay > 0) return result;

  keys.assign(of_topic.begin() + 1, of_topic.end());
  Search search(topology, vhost, {.keys = keys, .properties = &publication.properties}, &buffer_);
  const bool is_found = search.Follow(exchange);
  result.steps += search.steps();
  if (!is_found) return {.copies = {}, .steps = result.steps};
  RoutedMessage::Queues& queues = result.copies.front().queues;
  const absl::flat_hash_set<const QueuePointer*> known(queues.begin(), queues.end());
  const std::vector<std::string>* const only = publication.only_queues;
  for (const QueuePointer* const queue : buffer_.queues()) {
    const bool is_wanted = only == nullptr || std::ranges::binary_search(*only, (*queue)->name);
    const bool is_mqtt =
        cluster::IsMqttQueue((*queue)->name) || cluster::IsMqttRelay((*queue)->name);
    if (is_wanted && is_mqtt && !known.contains(queue)) queues.push_back(queue);
  }
  return result;
}

RoutingResult MessageRouter::RouteByKeys(const Topology& topology, const VhostView& vhost,
                                         const ExchangeView& exchange,
                                         const Publication& publication) {
  RoutingResult result;
  Search search(topology, vhost,
                {.keys = publication.keys,
                 .properties = &publication.properties,
                 .random = ++messages_,
                 .local_node = node_,
                 .stops_at_delays = true},
                &buffer_);
  bool is_found = search.Follow(exchange);
  if (!buffer_.delaying().empty()) {
    search.PassDelays();
    if (DelayOf(publication.properties) > 0) {
      RouteWithDelays(publication, &search, &result);
      is_found = false;
    } else {
      is_found = search.Follow(exchange);
    }
  }
  if (is_found) AddCopy(publication, buffer_.queues(), buffer_.with_history(), &result);
  result.steps += search.steps();
  return result;
}

// Queues that are reached through a delaying exchange store the message immediately and make it
// available later. Their copy is marked as delayed, as in RabbitMQ.
void MessageRouter::RouteWithDelays(const Publication& publication, Search* search,
                                    RoutingResult* result) {
  struct Found {
    std::vector<const QueuePointer*> queues;
    std::vector<const ExchangeView*> with_history;
    void Add(const RouteBuffer& from) {
      queues.insert(queues.end(), from.queues().begin(), from.queues().end());
      with_history.insert(with_history.end(), from.with_history().begin(),
                          from.with_history().end());
    }
  };
  Found at_once;
  at_once.Add(search->buffer());
  const std::vector<const ExchangeView*> delaying(search->buffer().delaying().begin(),
                                                  search->buffer().delaying().end());
  Found later;
  for (const ExchangeView* exchange : delaying) {
    // Each of these exchanges can lead to the same queues again.
    if (!search->Follow(*exchange) || (exchange != delaying.front() && !search->PayForResults()))
      return;
    later.Add(search->buffer());
  }

  const bool is_for_now = !at_once.queues.empty() || !at_once.with_history.empty();
  if (is_for_now) AddCopy(publication, at_once.queues, at_once.with_history, result);
  queue::NewMessage message = publication.message;
  message.delay = DelayOf(publication.properties);
  amqp::Properties properties = amqp::Properties::DecodeValid(publication.head.properties);
  MarkAsDelayed(message.delay, &properties);
  const std::string marked = properties.Encode();
  MessageHead head = publication.head;
  head.properties = marked;
  AddCopy({.head = head,
           .keys = publication.keys,
           .properties = publication.properties,
           .body = publication.body,
           .message = message,
           .only_queues = publication.only_queues,
           .was_routed = publication.was_routed},
          later.queues, later.with_history, result);
}

void MessageRouter::AddCopy(const Publication& publication,
                            std::span<const QueuePointer* const> queues, Exchanges with_history,
                            RoutingResult* result) {
  RoutedMessage& copy = result->copies.emplace_back();
  copy.message = publication.message;
  AppendMessage(publication.head, publication.body, &copy.content);
  if (const std::vector<std::string>* const only = publication.only_queues) {
    for (const QueuePointer* queue : queues) {
      if (std::ranges::binary_search(*only, (*queue)->name)) copy.queues.push_back(queue);
    }
    return;
  }
  for (const QueuePointer* queue : queues) copy.queues.push_back(queue);
  if (with_history.empty() || recorder_ == nullptr || publication.was_routed ||
      !IsForHistory(publication.properties))
    return;
  // Copied, because slices would keep the whole read buffers in memory.
  const RecentMessage recent{.message = copy.message,
                             .content = base::BytesChain(copy.content.Flatten())};
  for (const ExchangeView* exchange : with_history)
    recorder_->Record(exchange->record_pointer(), recent);
  result->steps += kStepsPerHistory * with_history.size();
}

}  // namespace warren::broker
