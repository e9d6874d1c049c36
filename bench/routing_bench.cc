#include "bench/routing_bench.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/properties.h"
#include "base/rng.h"
#include "bench/allocation_count.h"
#include "bench/report.h"
#include "broker/topology/testing/changes.h"
#include "broker/topology/topology.h"
#include "cluster/catalog/records/change.h"

namespace warren::bench {
namespace {

constexpr std::string_view kVhost = "/";
constexpr int kRounds = 9;
constexpr std::string_view kNoFlags("\0\0", 2);  // Encoded properties without any values.

using broker::Changes;
using TopologyPointer = std::shared_ptr<const broker::Topology>;

std::string QueueName(size_t number) { return "orders.queue-" + std::to_string(number); }

// Keys like region-2.service-5.object-7.event-1. The words have 8, 16, 32 and 8 different values,
// multiplied by `scale`.
class Words {
 public:
  explicit Words(uint64_t scale = 1) : scale_(scale) {}
  std::string Word(size_t place) {
    static constexpr std::array<const char*, 4> kNames = {"region-", "service-", "object-",
                                                          "event-"};
    static constexpr std::array<uint64_t, 4> kValues = {8, 16, 32, 8};
    return kNames[place] + std::to_string(rng_.Below(scale_ * kValues[place]));
  }
  std::string Key() { return Word(0) + '.' + Word(1) + '.' + Word(2) + '.' + Word(3); }
  // 10 % of the patterns end with '#', 10 % start with it, and 5 % contain it in the middle. In the
  // others, 25 % of the words are '*'.
  std::string Pattern() {
    const uint64_t shape = rng_.Below(20);
    if (shape < 2) return Word(0) + '.' + Word(1) + ".#";
    if (shape < 4) return "#." + Word(2) + '.' + Word(3);
    if (shape < 5) return Word(0) + ".#." + Word(3);
    std::string pattern;
    for (size_t place = 0; place < 4; ++place) {
      if (place > 0) pattern += '.';
      pattern += rng_.Below(4) == 0 ? "*" : Word(place);
    }
    return pattern;
  }

 private:
  base::Rng rng_{1};
  uint64_t scale_;
};

struct Message {
  std::string exchange;
  std::string key;
  std::string properties{kNoFlags};
};

struct Routed {
  double routes_per_second = 0;
  double queues_per_route = 0;
  double allocations_per_route = 0;
};

Routed Measure(const Options& options, const TopologyPointer& topology,
               const std::vector<Message>& messages) {
  const broker::VhostView& vhost = *topology->FindVhost(kVhost);
  const size_t routes = options.tiny ? messages.size() : 200'000;
  broker::RouteBuffer buffer;
  std::vector<amqp::PropertiesView> parsed;  // A channel has parsed the properties already.
  for (const Message& message : messages) {
    parsed.push_back(*amqp::PropertiesView::Parse(message.properties));
  }
  uint64_t queues = 0;
  uint64_t allocations = 0;
  size_t next = 0;
  const auto route = [&](const Message& message) {
    const std::array<std::string_view, 1> keys = {message.key};
    const broker::RouteInput input{.keys = keys,
                                   .properties = &parsed[next % parsed.size()],
                                   .random = next,
                                   .local_node = {}};
    topology->Route(vhost, *vhost.FindExchange(message.exchange), input, &buffer);
    queues += buffer.queues().size();
  };
  for (const Message& message : messages) route(message);
  queues = 0;
  const auto time = MedianRound(kRounds, [&] {
    const uint64_t before = AllocationCount();
    for (size_t i = 0; i < routes; ++i, ++next) route(messages[next % messages.size()]);
    allocations += AllocationCount() - before;
  });
  const auto all = static_cast<double>(routes * kRounds);
  return {.routes_per_second = static_cast<double>(routes) / time.count(),
          .queues_per_route = static_cast<double>(queues) / all,
          .allocations_per_route = static_cast<double>(allocations) / all};
}

// The exchange of one figure, with its bindings and messages.
struct Case {
  std::string_view figure;
  Changes changes;
  std::vector<Message> messages;
};

Case TopicCase(std::string_view figure, size_t bindings, uint64_t scale, size_t messages) {
  Case topic{.figure = figure, .changes = {}, .messages = {}};
  Words words(scale);
  topic.changes.Exchange("events", "topic");
  for (size_t i = 0; i < bindings; ++i) {
    topic.changes.Queue(QueueName(i));
    topic.changes.Bind("events", QueueName(i), words.Pattern());
  }
  for (size_t i = 0; i < messages; ++i) {
    topic.messages.push_back({.exchange = "events", .key = words.Key()});
  }
  return topic;
}

Case ByNameCase(std::string_view figure, const std::string& exchange, const std::string& type,
                size_t queues) {
  Case direct{.figure = figure, .changes = {}, .messages = {}};
  if (!exchange.empty()) direct.changes.Exchange(exchange, type);
  for (size_t i = 0; i < queues; ++i) {
    direct.changes.Queue(QueueName(i));
    if (!exchange.empty()) direct.changes.Bind(exchange, QueueName(i), QueueName(i));
    direct.messages.push_back({.exchange = exchange, .key = QueueName(i)});
  }
  return direct;
}

Case FanoutCase(size_t queues) {
  Case fanout{.figure = "broker.routes_fanout_10", .changes = {}, .messages = {}};
  fanout.changes.Exchange("all", "fanout");
  for (size_t i = 0; i < queues; ++i) {
    fanout.changes.Queue(QueueName(i));
    fanout.changes.Bind("all", QueueName(i), "");
  }
  fanout.messages.push_back({.exchange = "all", .key = "key"});
  return fanout;
}

Case HeadersCase(size_t bindings, size_t messages) {
  Case headers{.figure = "broker.routes_headers", .changes = {}, .messages = {}};
  Words words;
  headers.changes.Exchange("by-headers", "headers");
  for (size_t i = 0; i < bindings; ++i) {
    headers.changes.Queue(QueueName(i));
    headers.changes.Bind(
        "by-headers", QueueName(i), "",
        {{"object", words.Word(2)}, {"region", words.Word(0)}, {"service", words.Word(1)}});
  }
  for (size_t i = 0; i < messages; ++i) {
    amqp::Properties properties;
    properties.headers = amqp::Table{{"event", words.Word(3)},
                                     {"object", words.Word(2)},
                                     {"region", words.Word(0)},
                                     {"service", words.Word(1)},
                                     {"attempt", 1}};
    headers.messages.push_back(
        {.exchange = "by-headers", .key = "", .properties = properties.Encode()});
  }
  return headers;
}

Case HashCase(size_t messages) {
  Case hash = ByNameCase("broker.routes_consistent_hash", "", "", 0);
  hash.changes.Exchange("shards", "x-consistent-hash");
  for (size_t i = 0; i < 16; ++i) {
    hash.changes.Queue(QueueName(i));
    hash.changes.Bind("shards", QueueName(i), "10");
  }
  Words words;
  for (size_t i = 0; i < messages; ++i) {
    hash.messages.push_back({.exchange = "shards", .key = words.Key()});
  }
  return hash;
}

double SecondsSince(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

// Measures the creation of a large topology, and small changes to it: a policy for one queue, and
// one binding of an exchange with as many bindings as queues.
bool MeasureChanges(const Options& options) {
  const size_t queues = options.tiny ? 1'000 : 100'000;
  const Case large = ByNameCase("", "by-name", "direct", queues);
  auto start = std::chrono::steady_clock::now();
  TopologyPointer topology = large.changes.ToTopology();
  PrintFigure("broker.topology_100k.s", SecondsSince(start), "s");

  const size_t changes = queues / 10;
  Changes more = Changes::Without();
  start = std::chrono::steady_clock::now();
  for (size_t i = 0; i < changes; ++i) {
    const broker::QueuePointer queue = *topology->FindVhost(kVhost)->FindQueue(QueueName(i * 10));
    const std::array<cluster::Change, 1> change = {
        cluster::QueuePut{.queue = queue, .config_changed = true}};
    topology = topology->With(change);
  }
  PrintFigure("broker.topology_queue_change.us",
              SecondsSince(start) * 1e6 / static_cast<double>(changes), "us");

  for (size_t i = 0; i < changes; ++i) {
    more.Bind("by-name", QueueName(i), "more." + std::to_string(i));
  }
  start = std::chrono::steady_clock::now();
  for (size_t i = 0; i < changes; ++i) topology = topology->With(more.all().subspan(i, 1));
  PrintFigure("broker.topology_binding_change.us",
              SecondsSince(start) * 1e6 / static_cast<double>(changes), "us");
  return topology->FindVhost(kVhost)->FindExchange("by-name")->binding_count() == queues + changes;
}

}  // namespace

bool RunRoutingBench(const Options& options) {
  const size_t messages = options.tiny ? 64 : 4'096;
  const size_t many = options.tiny ? 1'000 : 100'000;
  std::vector<Case> cases;
  cases.push_back(TopicCase("broker.routes_topic", 1'000, 1, messages));
  cases.push_back(TopicCase("broker.routes_topic_100k", many, 8, messages));
  cases.push_back(ByNameCase("broker.routes_direct", "by-name", "direct", 1'000));
  cases.push_back(ByNameCase("broker.routes_direct_100k", "by-name", "direct", many));
  cases.push_back(ByNameCase("broker.routes_default", "", "", 1'000));
  cases.push_back(FanoutCase(10));
  cases.push_back(HeadersCase(1'000, messages));
  cases.push_back(HashCase(messages));
  double allocations = 0;
  bool routed = true;
  for (const Case& each : cases) {
    const Routed measured = Measure(options, each.changes.ToTopology(), each.messages);
    PrintFigure(each.figure, measured.routes_per_second, "routes/s");
    if (each.figure.starts_with("broker.routes_topic")) {
      PrintFigure(std::string(each.figure) + ".queues", measured.queues_per_route, "queues/route");
    }
    allocations = std::max(allocations, measured.allocations_per_route);
    routed = routed && measured.queues_per_route > 0;
  }
  PrintFigure("broker.routes.allocations", allocations, "allocations/route");
  if (MeasureChanges(options) && routed) return true;
  std::fprintf(stderr, "routing: the number of routes or bindings is wrong\n");
  return false;
}

}  // namespace warren::bench
