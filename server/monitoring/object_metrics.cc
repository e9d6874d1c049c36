#include "server/monitoring/object_metrics.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"

#include "broker/clients/client_id.h"
#include "broker/ports/connection_name.h"
#include "cluster/catalog/records/records.h"
#include "operations/reporter.h"
#include "operations/statistics/queue_facts.h"
#include "server/monitoring/balance_metrics.h"
#include "server/monitoring/diagnosis_metrics.h"

namespace warren::server {
namespace {

using Type = MetricsText::Type;

// RabbitMQ's names of families of metrics.
constexpr std::string_view kQueueCoarse = "queue_coarse_metrics";
constexpr std::string_view kQueueConsumers = "queue_consumer_count";
constexpr std::string_view kQueueMetrics = "queue_metrics";
constexpr std::string_view kQueueDelivery = "queue_delivery_metrics";
constexpr std::string_view kRaft = "ra_metrics";
constexpr std::string_view kExchanges = "exchange_metrics";
constexpr std::string_view kChannels = "channel_metrics";
constexpr std::string_view kChannelPublishing = "channel_exchange_metrics";
constexpr std::string_view kChannelDelivery = "channel_queue_metrics";
constexpr std::string_view kConnectionCoarse = "connection_coarse_metrics";
constexpr std::string_view kConnections = "connection_metrics";
constexpr std::string_view kStreamConsumers = "stream_consumer_metrics";
constexpr std::string_view kVhostStatus = "vhost_status";
constexpr std::string_view kExchangeNames = "exchange_names";
constexpr std::string_view kExchangeBindings = "exchange_bindings";
constexpr std::string_view kConsumers = "consumer_metrics";  // Not in RabbitMQ.
constexpr std::array kFamilies = {
    kQueueCoarse, kQueueConsumers, kQueueMetrics,      kQueueDelivery,    kRaft,
    kExchanges,   kChannels,       kChannelPublishing, kChannelDelivery,  kConnectionCoarse,
    kConnections, kVhostStatus,    kExchangeNames,     kExchangeBindings, kStreamConsumers,
    kConsumers};

// Figure: a metric of an object, such as a queue.
template <typename Row>
struct Figure {
  std::string_view family;
  std::string_view name;
  Type type = Type::kGauge;
  std::string_view help;
  double (*read)(const Row&) = nullptr;
};

// `put` writes a value with the labels of its object: put(row, value).
template <typename Row, size_t size, typename Put>
void AddFigures(const ObjectSelection& selection, const std::array<Figure<Row>, size>& figures,
                const std::vector<Row>& rows, MetricsText* page, Put put) {
  if (rows.empty()) return;
  for (const Figure<Row>& figure : figures) {
    if (!selection.HasFamily(figure.family)) continue;
    page->Family(figure.name, figure.type, figure.help);
    for (const Row& row : rows) put(row, figure.read(row));
  }
}

// ---- Queues -------------------------------------------------------------------------------------

double Number(uint64_t number) { return static_cast<double>(number); }

using QueueRow = broker::QueueRow;
constexpr std::array<Figure<QueueRow>, 12> kQueueFigures = {{
    {kQueueCoarse, "queue_messages_ready", Type::kGauge, "Messages ready for delivery.",
     [](const QueueRow& row) { return Number(row.counts.ready); }},
    {kQueueCoarse, "queue_messages_unacked", Type::kGauge,
     "Messages delivered but not acknowledged.",
     [](const QueueRow& row) { return Number(row.counts.leased); }},
    {kQueueCoarse, "queue_messages", Type::kGauge,
     "Messages: ready, unacknowledged, or waiting for a retry or for dead-lettering.",
     [](const QueueRow& row) { return Number(row.counts.total()); }},
    {kQueueConsumers, "queue_consumers", Type::kGauge, "Consumers.",
     [](const QueueRow& row) { return Number(row.counts.consumers); }},
    {kQueueMetrics, "queue_messages_ready_bytes", Type::kGauge, "Bodies of ready messages.",
     [](const QueueRow& row) { return Number(row.counts.ready_bytes); }},
    {kQueueMetrics, "queue_messages_unacked_bytes", Type::kGauge,
     "Bodies of unacknowledged messages.",
     [](const QueueRow& row) { return Number(row.counts.leased_bytes); }},
    {kQueueMetrics, "queue_messages_bytes", Type::kGauge,
     "Bodies of the messages in queue_messages.",
     [](const QueueRow& row) { return Number(row.counts.total_bytes()); }},
    {kQueueMetrics, "queue_messages_persistent", Type::kGauge, "Persistent messages.",
     [](const QueueRow& row) { return Number(row.counts.persistent); }},
    {kQueueMetrics, "queue_messages_persistent_bytes", Type::kGauge,
     "Bodies of persistent messages.",
     [](const QueueRow& row) { return Number(row.counts.persistent_bytes); }},
    {kQueueMetrics, "warren_queue_messages_delayed", Type::kGauge,
     "Messages whose delay has not elapsed.",
     [](const QueueRow& row) { return Number(row.counts.delayed + row.counts.retrying); }},
    {kQueueMetrics, "warren_queue_oldest_message_age_seconds", Type::kGauge,
     "Age of the oldest ready message.",
     [](const QueueRow& row) { return absl::ToDoubleSeconds(row.oldest_age); }},
    {kQueueMetrics, "warren_queue_oldest_unacked_age_seconds", Type::kGauge,
     "Time since the delivery of the oldest unacknowledged message.",
     [](const QueueRow& row) { return absl::ToDoubleSeconds(row.oldest_unacknowledged_age); }},
}};

// The second name of each pair is the one from before RabbitMQ 4.2. Alerts use both.
constexpr std::array<Figure<QueueRow>, 10> kRaftFigures = {{
    {kRaft, "raft_term", Type::kGauge, "The current term.",
     [](const QueueRow& row) { return Number(row.log.term); }},
    {kRaft, "raft_term_total", Type::kGauge, "Same as the metric before, with an older name.",
     [](const QueueRow& row) { return Number(row.log.term); }},
    {kRaft, "raft_commit_index", Type::kCounter, "The last committed entry.",
     [](const QueueRow& row) { return Number(row.log.committed); }},
    {kRaft, "raft_log_commit_index", Type::kCounter,
     "Same as the metric before, with an older name.",
     [](const QueueRow& row) { return Number(row.log.committed); }},
    {kRaft, "raft_last_written_index", Type::kCounter, "The last entry on this node's disk.",
     [](const QueueRow& row) { return Number(row.log.written); }},
    {kRaft, "raft_log_last_written_index", Type::kCounter,
     "Same as the metric before, with an older name.",
     [](const QueueRow& row) { return Number(row.log.written); }},
    {kRaft, "raft_snapshot_index", Type::kCounter, "The last entry that a snapshot covers.",
     [](const QueueRow& row) { return Number(row.log.snapshot); }},
    {kRaft, "raft_log_snapshot_index", Type::kCounter,
     "Same as the metric before, with an older name.",
     [](const QueueRow& row) { return Number(row.log.snapshot); }},
    {kRaft, "raft_commit_latency_seconds", Type::kGauge, "Time to commit a recent entry.",
     [](const QueueRow& row) { return absl::ToDoubleSeconds(row.log.commit_time); }},
    {kRaft, "raft_entry_commit_latency_seconds", Type::kGauge,
     "Same as the metric before, with an older name.",
     [](const QueueRow& row) { return absl::ToDoubleSeconds(row.log.commit_time); }},
}};

constexpr std::array<Figure<QueueRow>, 6> kStreamFigures = {{
    {kQueueMetrics, "stream_segments", Type::kCounter, "Segments of the stream.",
     [](const QueueRow& row) { return Number(row.stream->segments); }},
    {kQueueCoarse, "warren_stream_messages", Type::kGauge, "Messages that the stream keeps.",
     [](const QueueRow& row) { return Number(row.stream->messages()); }},
    {kQueueMetrics, "warren_stream_lost_messages", Type::kGauge,
     "Messages of the stream that were damaged on all replicas.",
     [](const QueueRow& row) { return Number(row.stream->lost); }},
    {kQueueMetrics, "warren_stream_messages_removed_total", Type::kCounter,
     "Messages that retention has removed.",
     [](const QueueRow& row) { return Number(row.stream->first.value()); }},
    {kQueueMetrics, "warren_stream_forgotten_offsets", Type::kGauge,
     "Stored offsets that the stream has forgotten because it had too many.",
     [](const QueueRow& row) { return Number(row.stream->forgotten_offsets); }},
    {kQueueMetrics, "warren_stream_forgotten_publishers", Type::kGauge,
     "Named publishers that the stream has forgotten because it had too many.",
     [](const QueueRow& row) { return Number(row.stream->forgotten_publishers); }},
}};

using operations::StreamLag;
constexpr std::array<Figure<StreamLag>, 1> kLagFigures = {{
    {kStreamConsumers, "stream_consumer_max_offset_lag", Type::kGauge,
     "Most messages that a consumer on this node has not received yet.",
     [](const StreamLag& row) { return Number(row.messages); }},
}};

using TrafficRow = broker::QueueTrafficRow;
constexpr std::array<Figure<TrafficRow>, 8> kTrafficFigures = {{
    {kQueueDelivery, "queue_messages_published_total", Type::kCounter, "Messages received.",
     [](const TrafficRow& row) { return Number(row.traffic.published); }},
    {kQueueDelivery, "queue_messages_delivered_ack_total", Type::kCounter,
     "Messages delivered with manual acknowledgement.",
     [](const TrafficRow& row) { return Number(row.traffic.delivered); }},
    {kQueueDelivery, "queue_messages_delivered_total", Type::kCounter,
     "Messages delivered with automatic acknowledgement.",
     [](const TrafficRow& row) { return Number(row.traffic.delivered_auto); }},
    {kQueueDelivery, "queue_messages_redelivered_total", Type::kCounter, "Messages redelivered.",
     [](const TrafficRow& row) { return Number(row.traffic.redelivered); }},
    {kQueueDelivery, "queue_messages_acked_total", Type::kCounter, "Messages acknowledged.",
     [](const TrafficRow& row) { return Number(row.traffic.acknowledged); }},
    {kQueueDelivery, "queue_get_ack_total", Type::kCounter,
     "Messages delivered by basic.get with manual acknowledgement.",
     [](const TrafficRow& row) { return Number(row.traffic.got); }},
    {kQueueDelivery, "queue_get_total", Type::kCounter,
     "Messages delivered by basic.get with automatic acknowledgement.",
     [](const TrafficRow& row) { return Number(row.traffic.got_auto); }},
    {kQueueDelivery, "queue_get_empty_total", Type::kCounter,
     "basic.get requests for empty queues.",
     [](const TrafficRow& row) { return Number(row.traffic.get_empty); }},
}};

std::string_view MembershipOf(const QueueRow& row) {
  if (!row.queue->is_replicated()) return "undefined";
  return row.serves ? "leader" : "follower";
}

void AddQueues(const ObjectSelection& selection, const ObjectSnapshot& objects, MetricsText* page) {
  const auto put = [page](const auto& row, double value) {
    page->Value(value, {{"vhost", row.queue->vhost}, {"queue", row.queue->name}});
  };
  if (!objects.queues.empty()) {
    page->Family("queue_info", Type::kGauge, "Queues with a replica on this node.");
    for (const QueueRow& row : objects.queues) {
      page->Value(uint64_t{1}, {{"vhost", row.queue->vhost},
                                {"queue", row.queue->name},
                                {"queue_type", cluster::QueueTypeName(row.queue->type)},
                                {"membership", MembershipOf(row)}});
    }
  }
  std::vector<QueueRow> led;  // Other nodes report the remaining queues.
  std::copy_if(objects.queues.begin(), objects.queues.end(), std::back_inserter(led),
               [](const QueueRow& row) { return row.serves; });
  AddFigures(selection, kQueueFigures, led, page, put);
  if (!led.empty() && selection.HasFamily(kQueueMetrics)) AddQueueFactMetrics(objects, led, page);
  if (selection.HasFamily(kQueueMetrics)) AddBalanceMetrics(led, page);
  std::erase_if(led, [](const QueueRow& row) { return !row.stream; });
  AddFigures(selection, kStreamFigures, led, page, put);
  AddFigures(selection, kLagFigures, objects.stream_lags, page, put);
  AddFigures(selection, kTrafficFigures, objects.traffic, page, put);
  std::vector<QueueRow> replicated;
  std::copy_if(objects.queues.begin(), objects.queues.end(), std::back_inserter(replicated),
               [](const QueueRow& row) { return row.queue->is_replicated(); });
  AddFigures(selection, kRaftFigures, replicated, page, put);
}

// ---- Exchanges ----------------------------------------------------------------------------------

using ExchangeRow = broker::ExchangeTrafficRow;
constexpr std::array<Figure<ExchangeRow>, 5> kExchangeFigures = {{
    {kExchanges, "exchange_messages_published_total", Type::kCounter,
     "Messages published to the exchange.",
     [](const ExchangeRow& row) { return Number(row.traffic.published); }},
    {kExchanges, "exchange_messages_confirmed_total", Type::kCounter,
     "Messages published to the exchange and confirmed.",
     [](const ExchangeRow& row) { return Number(row.traffic.confirmed); }},
    {kExchanges, "exchange_messages_unroutable_returned_total", Type::kCounter,
     "Unroutable messages that were returned to their publisher.",
     [](const ExchangeRow& row) { return Number(row.traffic.unroutable_returned); }},
    {kExchanges, "exchange_messages_unroutable_dropped_total", Type::kCounter,
     "Unroutable messages that were dropped.",
     [](const ExchangeRow& row) { return Number(row.traffic.unroutable_dropped); }},
    {kExchanges, "warren_exchange_messages_routed_total", Type::kCounter,
     "Copies of messages routed to queues.",
     [](const ExchangeRow& row) { return Number(row.traffic.routed); }},
}};

// Adds the metrics of virtual hosts and exchanges, which all nodes report.
void AddCluster(const ObjectSelection& selection, const ObjectSnapshot& objects,
                MetricsText* page) {
  const broker::Topology& topology = *objects.topology;
  if (selection.HasFamily(kVhostStatus)) {
    page->Family("vhost_status", Type::kGauge, "1 if the virtual host is running on this node.");
    const uint64_t status = objects.serves_vhosts ? 1 : 0;
    topology.ForEachVhost([&](const broker::VhostView& vhost) {
      const std::string& name = vhost.record().name;
      if (selection.HasVhost(name)) page->Value(status, {{"vhost", name}});
    });
  }
  const auto add = [&](std::string_view family, std::string_view name, std::string_view help,
                       uint64_t (*read)(const broker::ExchangeView&)) {
    if (!selection.HasFamily(family)) return;
    page->Family(name, Type::kGauge, help);
    topology.ForEachVhost([&](const broker::VhostView& vhost) {
      if (!selection.HasVhost(vhost.record().name)) return;
      vhost.ForEachExchange([&](const broker::ExchangeView& exchange) {
        const cluster::Exchange& record = exchange.record();
        page->Value(read(exchange),
                    {{"vhost", record.vhost}, {"exchange", record.name}, {"type", record.type}});
      });
    });
  };
  add(kExchangeNames, "exchange_name", "Exchanges.",
      [](const broker::ExchangeView&) { return uint64_t{1}; });
  add(kExchangeBindings, "exchange_bindings", "The number of bindings from the exchange.",
      [](const broker::ExchangeView& exchange) { return uint64_t{exchange.binding_count()}; });
}

// ---- Clients ------------------------------------------------------------------------------------

using ChannelRow = broker::ChannelRow;
constexpr std::array<Figure<ChannelRow>, 7> kChannelFigures = {{
    {kChannels, "channel_consumers", Type::kGauge, "Consumers.",
     [](const ChannelRow& row) { return Number(row.consumers); }},
    {kChannels, "channel_messages_unacked", Type::kGauge,
     "Messages delivered but not acknowledged.",
     [](const ChannelRow& row) { return Number(row.unacknowledged); }},
    {kChannels, "channel_messages_unconfirmed", Type::kGauge,
     "Messages published but not confirmed.",
     [](const ChannelRow& row) { return Number(row.unconfirmed); }},
    {kChannels, "channel_messages_uncommitted", Type::kGauge, "Messages in an open transaction.",
     [](const ChannelRow& row) { return Number(row.uncommitted); }},
    {kChannels, "channel_acks_uncommitted", Type::kGauge,
     "Acknowledgements in an open transaction.",
     [](const ChannelRow& row) { return Number(row.acks_uncommitted); }},
    {kChannels, "consumer_prefetch", Type::kGauge, "Prefetch limit of new consumers.",
     [](const ChannelRow& row) { return Number(row.prefetch); }},
    {kChannels, "channel_prefetch", Type::kGauge, "Prefetch limit of the channel.",
     [](const ChannelRow& row) { return Number(row.channel_prefetch); }},
}};

using CountersRow = broker::ChannelCountersRow;
template <uint64_t broker::Counters::*counter>
double ReadCounter(const CountersRow& row) {
  return Number(row.counters.*counter);
}
using C = broker::Counters;
constexpr std::array<Figure<CountersRow>, 11> kCounterFigures = {{
    {kChannelPublishing, "channel_messages_published_total", Type::kCounter, "Messages published.",
     ReadCounter<&C::published>},
    {kChannelPublishing, "channel_messages_confirmed_total", Type::kCounter, "Messages confirmed.",
     ReadCounter<&C::confirmed>},
    {kChannelPublishing, "channel_messages_unroutable_returned_total", Type::kCounter,
     "Unroutable messages returned to their publishers.", ReadCounter<&C::unroutable_returned>},
    {kChannelPublishing, "channel_messages_unroutable_dropped_total", Type::kCounter,
     "Unroutable messages dropped.", ReadCounter<&C::unroutable_dropped>},
    {kChannelDelivery, "channel_messages_delivered_ack_total", Type::kCounter,
     "Messages delivered with manual acknowledgement.", ReadCounter<&C::delivered>},
    {kChannelDelivery, "channel_messages_delivered_total", Type::kCounter,
     "Messages delivered with automatic acknowledgement.", ReadCounter<&C::delivered_auto>},
    {kChannelDelivery, "channel_messages_redelivered_total", Type::kCounter,
     "Messages redelivered.", ReadCounter<&C::redelivered>},
    {kChannelDelivery, "channel_messages_acked_total", Type::kCounter, "Messages acknowledged.",
     ReadCounter<&C::acknowledged>},
    {kChannelDelivery, "channel_get_ack_total", Type::kCounter,
     "Messages delivered by basic.get with manual acknowledgement.", ReadCounter<&C::got>},
    {kChannelDelivery, "channel_get_total", Type::kCounter,
     "Messages delivered by basic.get with automatic acknowledgement.", ReadCounter<&C::got_auto>},
    {kChannelDelivery, "channel_get_empty_total", Type::kCounter,
     "basic.get requests for empty queues.", ReadCounter<&C::get_empty>},
}};

using ConnectionRow = broker::ConnectionRow;
constexpr std::array<Figure<ConnectionRow>, 3> kConnectionFigures = {{
    {kConnectionCoarse, "connection_incoming_bytes_total", Type::kCounter, "Bytes received.",
     [](const ConnectionRow& row) { return Number(row.received_bytes); }},
    {kConnectionCoarse, "connection_outgoing_bytes_total", Type::kCounter, "Bytes sent.",
     [](const ConnectionRow& row) { return Number(row.sent_bytes); }},
    {kConnections, "connection_channels", Type::kGauge, "Open channels.",
     [](const ConnectionRow& row) { return Number(row.channels); }},
}};

void AddClients(const ObjectSelection& selection, const ObjectSnapshot& objects,
                MetricsText* page) {
  const auto channel_name = [](const ChannelRow& row) {
    return broker::ChannelName(row.peer, row.connection, row.number);
  };
  AddFigures(selection, kChannelFigures, objects.channels, page,
             [&](const ChannelRow& row, double value) {
               page->Value(value, {{"channel", channel_name(row)}});
             });
  ChannelNames names;
  for (const ChannelRow& row : objects.channels) {
    names[{row.connection, row.number}] = channel_name(row);
  }
  AddFigures(selection, kCounterFigures, objects.channel_counters, page,
             [&](const CountersRow& row, double value) {
               const auto name = names.find({row.connection, row.channel});
               if (name != names.end()) page->Value(value, {{"channel", name->second}});
             });
  if (selection.HasFamily(kConsumers)) AddConsumerMetrics(objects.consumers, names, page);
  AddFigures(selection, kConnectionFigures, objects.connections, page,
             [&](const ConnectionRow& row, double value) {
               page->Value(value, {{"connection", broker::ConnectionName(row.peer, row.id)}});
             });
}

void AddExchanges(const ObjectSelection& selection, const ObjectSnapshot& objects,
                  MetricsText* page) {
  AddFigures(
      selection, kExchangeFigures, objects.exchanges, page,
      [page](const ExchangeRow& row, double value) {
        page->Value(value, {{"vhost", row.exchange->vhost}, {"exchange", row.exchange->name}});
      });
}

// Adds the rows of different shards. `object` returns the object of a row.
template <typename Row, typename Object, typename Add>
std::vector<Row> Combine(std::vector<Row> rows, Object object, Add add) {
  std::map<std::pair<std::string_view, std::string_view>, Row> sums;
  for (Row& row : rows) {
    const auto& record = *object(row);
    const auto [sum, is_new] = sums.try_emplace({record.vhost, record.name}, row);
    if (!is_new) add(&sum->second, row);
  }
  std::vector<Row> combined;
  for (auto& [name, row] : sums) combined.push_back(std::move(row));
  return combined;
}

}  // namespace

// ---- Selection --------------------------------------------------------------------------------

absl::StatusOr<ObjectSelection> ObjectSelection::Parse(const net::Query& query) {
  ObjectSelection selection(/*has_all_families=*/false);
  selection.families_ = query.FindAll("family");
  selection.vhosts_ = query.FindAll("vhost");
  const std::string* const pattern = query.Find("queue");
  if (pattern == nullptr) return selection;
  constexpr size_t kPatternBytesMax = 1024;  // The limit on memory does not bound the parser.
  if (pattern->size() > kPatternBytesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("queue has ", pattern->size(), " bytes; the maximum is ", kPatternBytesMax));
  }
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(1 << 20);
  selection.queues_ = std::make_shared<const RE2>(*pattern, options);
  if (!selection.queues_->ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat("queue is not a valid regular expression: ", selection.queues_->error()));
  }
  return selection;
}

bool ObjectSelection::HasFamily(std::string_view name) const {
  return has_all_families_ ||
         std::find(families_.begin(), families_.end(), name) != families_.end();
}

bool ObjectSelection::HasVhost(std::string_view name) const {
  return vhosts_.empty() || std::find(vhosts_.begin(), vhosts_.end(), name) != vhosts_.end();
}

bool ObjectSelection::HasQueue(const cluster::Queue& queue) const {
  return HasVhost(queue.vhost) && (queues_ == nullptr || RE2::PartialMatch(queue.name, *queues_));
}

// ---- Pages ------------------------------------------------------------------------------------

ObjectSnapshot CollectObjects(const ObjectSelection& selection,
                              const operations::Context& context) {
  broker::Broker* const broker = &context.broker;
  const auto wants = [&selection](auto... families) {
    return (selection.HasFamily(families) || ...);
  };
  ObjectSnapshot objects;
  objects.topology = broker->topology();
  if (wants(kVhostStatus)) objects.serves_vhosts = context.host.WhyNotOperable().empty();
  if (wants(kQueueCoarse, kQueueConsumers, kQueueMetrics, kRaft)) {
    objects.queues = broker->ListQueues();
    std::erase_if(objects.queues,
                  [&](const QueueRow& row) { return !selection.HasQueue(*row.queue); });
  }
  if (wants(kQueueMetrics)) {
    objects.samples = context.statistics.object_samples();
    objects.head_timestamps = operations::ReadHeadTimestamps(broker, context.clock, objects.queues);
  }
  if (wants(kConsumers)) objects.consumers = broker->ListConsumers();
  if (wants(kQueueDelivery)) {
    objects.traffic = Combine(
        broker->ListQueueTraffic(), [](const TrafficRow& row) { return row.queue.get(); },
        [](TrafficRow* sum, const TrafficRow& row) { sum->traffic += row.traffic; });
    std::erase_if(objects.traffic,
                  [&](const TrafficRow& row) { return !selection.HasQueue(*row.queue); });
  }
  if (wants(kStreamConsumers)) {
    objects.stream_lags = operations::OwnStreamLags(broker);
    std::erase_if(objects.stream_lags,
                  [&](const StreamLag& row) { return !selection.HasQueue(*row.queue); });
  }
  if (wants(kExchanges)) {
    objects.exchanges = Combine(
        broker->ListExchangeTraffic(), [](const ExchangeRow& row) { return row.exchange.get(); },
        [](ExchangeRow* sum, const ExchangeRow& row) { sum->traffic += row.traffic; });
    std::erase_if(objects.exchanges,
                  [&](const ExchangeRow& row) { return !selection.HasVhost(row.exchange->vhost); });
  }
  if (wants(kChannels, kChannelPublishing, kChannelDelivery, kConsumers)) {
    objects.channels = broker->ListChannels();
    std::erase_if(objects.channels,
                  [&](const ChannelRow& row) { return !selection.HasVhost(row.vhost); });
    objects.channel_counters = broker->ListChannelCounters();
  }
  if (wants(kConnectionCoarse, kConnections)) {
    objects.connections = broker->ListConnections();
    std::erase_if(objects.connections, [&](const ConnectionRow& row) {
      return row.user.empty() || !selection.HasVhost(row.vhost);
    });
  }
  return objects;
}

std::string PerObjectMetrics(const NodeSnapshot& node, const ObjectSnapshot& objects) {
  const ObjectSelection all = ObjectSelection::All();
  MetricsText page;
  AddNodeMetrics(node, &page);
  AddQueues(all, objects, &page);
  AddExchanges(all, objects, &page);
  AddClients(all, objects, &page);
  return page.Take();
}

std::string DetailedMetrics(const NodeSnapshot& node, const ObjectSelection& selection,
                            const ObjectSnapshot& objects) {
  MetricsText identity;
  AddIdentityMetrics(node, &identity);
  for (const std::string& family : selection.families()) {
    if (std::find(kFamilies.begin(), kFamilies.end(), family) == kFamilies.end()) {
      identity.Comment(absl::StrCat("unknown family of metrics '", family, "'."));
    }
  }
  MetricsText page("rabbitmq_detailed_");
  AddQueues(selection, objects, &page);
  AddExchanges(selection, objects, &page);
  AddClients(selection, objects, &page);
  MetricsText of_cluster("rabbitmq_cluster_");
  AddCluster(selection, objects, &of_cluster);
  return identity.Take() + page.Take() + of_cluster.Take();
}

}  // namespace warren::server
