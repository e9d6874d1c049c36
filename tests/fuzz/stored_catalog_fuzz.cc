// Fuzz target: stored catalogs and messages with values that were never validated. A node must
// start with any stored data and remain usable.
//
// An input is a list of choices (class Choices), so that mutations create catalogs that can be
// loaded but contain unusual values: every argument and policy key with values of every type, and
// texts and numbers at their limits. The broker starts with a snapshot of this catalog, and
// ExerciseCatalog() uses it.
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "tests/fuzz/exercise.h"

namespace warren::broker {
namespace {

using cluster::State;

constexpr auto kArguments = std::to_array<std::string_view>({
    "x-dead-letter-exchange",
    "x-dead-letter-routing-key",
    "x-message-ttl",
    "x-dead-letter-strategy",
    "x-overflow",
    "x-expires",
    "x-max-length",
    "x-max-length-bytes",
    "x-max-priority",
    "x-single-active-consumer",
    "x-queue-type",
    "x-delivery-limit",
    "x-consumer-timeout",
    "x-consumer-disconnected-timeout",
    "x-delayed-retry-type",
    "x-delayed-retry-min",
    "x-delayed-retry-max",
    "x-message-deduplication",
    "x-cache-size",
    "x-cache-ttl",
    "x-match",
    "x-delayed-type",
    "x-recent-history-length",
    "alternate-exchange",
    "hash-header",
    "hash-property",
    "dead-letter-exchange",  // From here on, names as in policies.
    "dead-letter-routing-key",
    "message-ttl",
    "dead-letter-strategy",
    "overflow",
    "max-length",
    "consumer-timeout",
});
constexpr auto kHeaders = std::to_array<std::string_view>({
    "CC",
    "BCC",
    "x-delay",
    "x-death",
    "x-first-death-queue",
    "x-first-death-reason",
    "x-first-death-exchange",
    "x-warren-producer-id",
    "x-warren-producer-sequence",
    "x-warren-producer-epoch",
    "x-warren-producer-floor",
    "x-deduplication-header",
    "x-recent-history-no-store",
    "h",
});
constexpr auto kTexts = std::to_array<std::string_view>({
    "",       "q0",
    "q1",     "q2",
    "x0",     "x1",
    "x2",     "amq.fanout",
    "#",      "*",
    "1",      "-1",
    "1000",   "at-least-once",
    "any",    "reject-publish",
    "h",      "reject-publish-dlx",
    "direct", "all",
    "failed", "message_id",
});
constexpr auto kTextSizes = std::to_array<size_t>({1, 254, 255, 256, 300, 70'000});
constexpr auto kNumbers = std::to_array<int64_t>(
    {0, 1, -1, 2, 1000, 255, 256, 100'000, INT32_MAX, 315'360'000'001,
     std::numeric_limits<int64_t>::max(), std::numeric_limits<int64_t>::min()});
constexpr auto kExchangeTypes = std::to_array<std::string_view>(
    {"fanout", "direct", "topic", "headers", "x-delayed-message", "x-random", "x-modulus-hash",
     "x-local-random", "x-recent-history", "x-consistent-hash", "x-federation-upstream"});

// Reads the input as choices. After its end, every choice is the first one.
class Choices {
 public:
  explicit Choices(std::string_view bytes) : bytes_(bytes) {}

  uint8_t Byte() {
    if (bytes_.empty()) return 0;
    const auto byte = static_cast<uint8_t>(bytes_.front());
    bytes_.remove_prefix(1);
    return byte;
  }
  template <typename Array>
  auto One(const Array& of) {
    return of[Byte() % of.size()];
  }
  // A known text, or a text of a certain length.
  std::string Text() {
    const uint8_t choice = Byte();
    if (choice < 192) return std::string(kTexts[choice % kTexts.size()]);
    return std::string(kTextSizes[choice % kTextSizes.size()], 'n');
  }
  amqp::Value Value(int depth = 0) {
    switch (Byte() % 10) {
      case 0:
      case 1:
      case 2:
        return Text();
      case 3:
      case 4:
        return One(kNumbers);
      case 5:
        return true;
      case 6:
        return 1.5;
      case 7:
        return {};
      case 8:
        return depth > 40 ? amqp::Value() : amqp::Array{Value(depth + 1), Value(depth + 1)};
      default:
        return depth > 40 ? amqp::Value() : amqp::Table{{Text(), Value(depth + 1)}};
    }
  }
  template <typename Array>
  amqp::Table Table(const Array& names) {
    amqp::Table table;
    for (int left = Byte() % 8; left > 0; --left) {
      const std::string_view name = One(names);
      table.Set(name, Value());
    }
    return table;
  }

 private:
  std::string_view bytes_;
};

template <typename Record>
std::shared_ptr<const Record> Share(Record record) {
  return std::make_shared<const Record>(std::move(record));
}

void PutExchanges(Choices& choices, State& state) {
  for (const char* name : {"x0", "x1", "x2"}) {
    cluster::Exchange exchange;
    exchange.vhost = "/";
    exchange.name = name;
    exchange.type = std::string(choices.One(kExchangeTypes));
    exchange.arguments = choices.Table(kArguments);
    state.PutExchange(Share(std::move(exchange)));
  }
}

void PutQueues(Choices& choices, State& state) {
  for (const char* name : {"q0", "q1", "q2"}) {
    cluster::Queue queue;
    queue.vhost = "/";
    queue.name = name;
    queue.group = state.TakeGroup();
    queue.type =
        choices.Byte() % 2 == 0 ? cluster::QueueType::kClassic : cluster::QueueType::kQuorum;
    queue.arguments = choices.Table(kArguments);
    queue.members = {cluster::NodeId(1)};
    state.PutQueue(Share(std::move(queue)));
  }
}

void PutBindings(Choices& choices, State& state) {
  for (const char* exchange : {"amq.fanout", "x0", "x1", "x2"}) {
    cluster::Binding binding;
    binding.vhost = "/";
    binding.source = exchange;
    binding.destination = "q" + std::to_string(choices.Byte() % 3);
    binding.key = choices.Text();
    binding.arguments = amqp::PackedTable(choices.Table(kArguments)).Sorted();
    state.AddBinding(Share(std::move(binding)));
  }
}

void PutPolicies(Choices& choices, State& state) {
  for (const auto kind : {cluster::PolicyKind::kUser, cluster::PolicyKind::kOperator}) {
    cluster::Policy policy;
    policy.vhost = "/";
    policy.name = "p";
    policy.pattern = choices.Byte() % 2 == 0 ? "none" : ".*";
    policy.definition = choices.Table(kArguments);
    state.PutPolicy(kind, Share(std::move(policy)));
  }
}

amqp::Properties PropertiesOf(Choices& choices) {
  amqp::Properties properties;
  if (choices.Byte() % 2 == 1) properties.expiration = choices.Text();
  if (choices.Byte() % 2 == 1) properties.reply_to = choices.Text();
  if (choices.Byte() % 2 == 1) properties.priority = choices.Byte();
  if (choices.Byte() % 2 == 1) properties.headers = choices.Table(kHeaders);
  return properties;
}

}  // namespace

void FuzzStoredCatalog(std::string_view input) {
  Choices choices(input);
  const std::string empty = cluster::EncodeSnapshot(cluster::Catalog().state());
  const std::unique_ptr<State> state = *cluster::DecodeSnapshot(empty);
  cluster::ClusterSettings settings;
  settings.consumer_timeout = static_cast<queue::Span>(choices.One(kNumbers));
  state->SetSettings(settings);
  PutExchanges(choices, *state);
  PutQueues(choices, *state);
  PutBindings(choices, *state);
  PutPolicies(choices, *state);

  auto stored = cluster::DecodeSnapshot(cluster::EncodeSnapshot(*state));
  WARREN_CHECK(stored.ok());
  (*stored)->CheckInvariants();
  testing::InMemoryBroker broker;
  broker.Restore(cluster::Catalog(*std::move(stored)));
  fuzz::ExerciseCatalog(&broker, PropertiesOf(choices));
}

}  // namespace warren::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::broker::FuzzStoredCatalog({reinterpret_cast<const char*>(data), size});
  return 0;
}
