#include "tests/fuzz/exercise.h"

#include <string>
#include <string_view>
#include <vector>

#include "amqp/frame.h"
#include "amqp/methods.h"
#include "broker/events/system_event_publisher.h"
#include "tests/fuzz/session_client.h"

namespace warren::broker::fuzz {
namespace {

constexpr std::string_view kUser = "exerciser";
constexpr std::string_view kCopies = "exercise.copies";  // Receives traced messages and events.
constexpr size_t kVhostsMax = 4;
constexpr size_t kPublishedMax = 32;     // Per vhost, for bindings and queues together.
constexpr size_t kPropertiesMax = 3500;  // Fits into a frame of the minimum size.

struct Route {
  std::string exchange;
  std::string key;
  amqp::Table headers;
};

// The objects of a vhost to use. A copy, because the catalog changes in the meantime.
struct Plan {
  std::string vhost;
  std::vector<std::string> queues;
  std::vector<Route> routes;
};

Plan MakePlan(const cluster::VhostContent& content) {
  Plan plan{.vhost = content.vhost->name, .queues = {}, .routes = {}};
  content.bindings.ForEach([&plan](const auto& binding) {
    if (plan.routes.size() == kPublishedMax / 2) return;
    plan.routes.push_back({binding->source, binding->key, binding->arguments.Unpack()});
  });
  for (const auto& [name, queue] : content.queues) {
    if (plan.routes.size() == kPublishedMax) break;
    plan.queues.push_back(name);
    plan.routes.push_back({"", name, {}});
  }
  return plan;
}

class Exercise {
 public:
  Exercise(testing::InMemoryBroker* broker, const amqp::Properties& properties);
  ~Exercise() { broker_->Trace(nullptr); }
  Exercise(const Exercise&) = delete;
  Exercise& operator=(const Exercise&) = delete;

  void Run();

 private:
  void ListenTo(const std::string& vhost, std::string_view exchange);
  void PublishEvents();
  void Publish(const Plan& plan);
  void RejectOne(const Plan& plan);
  void ConsumeAll(const Plan& plan);
  void Settle(Client& client);

  testing::InMemoryBroker* const broker_;
  const amqp::Properties properties_;
  base::ManualClock clock_;
  SystemEventPublisher announcer_;
};

Exercise::Exercise(testing::InMemoryBroker* broker, const amqp::Properties& properties)
    : broker_(broker),
      properties_(properties),
      announcer_({.event_vhost = "/", .log_vhost = ""}, "node", &clock_) {
  announcer_.Begin({.topology = [this]() -> const std::shared_ptr<const Topology>& {
                      return broker_->directory.topology();
                    },
                    .handles = &broker_->handles,
                    .counters = &broker_->counters,
                    .router = &broker_->router,
                    .defer = [this](auto task) { broker_->Defer(std::move(task)); }});
  broker_->Trace(announcer_.tracer());
  broker_->AddUser(std::string(kUser), "guest");
}

void Exercise::Run() {
  std::vector<Plan> plans;
  for (const auto& [name, content] : broker_->directory.catalog().state().vhosts()) {
    if (plans.size() < kVhostsMax) plans.push_back(MakePlan(content));
  }
  for (const Plan& plan : plans) ListenTo(plan.vhost, kTraceExchange);
  ListenTo("/", kEventExchange);
  PublishEvents();
  for (const Plan& plan : plans) Publish(plan);
  for (const Plan& plan : plans) RejectOne(plan);
  // Longer than the maximum delay and the maximum time to live.
  for (const int days : {1, 60, 4000}) broker_->Pass(absl::Hours(24 * days));
  for (const Plan& plan : plans) Publish(plan);
  for (const Plan& plan : plans) ConsumeAll(plan);
}

// Ignores errors: the object may exist already, or the catalog may be full.
void Exercise::ListenTo(const std::string& vhost, std::string_view exchange) {
  cluster::PutVhost traced;
  traced.name = vhost;
  traced.tracing = true;
  broker_->directory.Apply(traced);
  broker_->directory.Apply(cluster::PutPermission{.permission = {.user = std::string(kUser),
                                                                 .vhost = vhost,
                                                                 .configure = ".*",
                                                                 .write = ".*",
                                                                 .read = ".*"}});
  cluster::DeclareExchange declare;
  declare.vhost = vhost;
  declare.name = std::string(exchange);
  declare.type = "topic";
  declare.if_exists = cluster::IfExists::kKeep;
  broker_->directory.Apply(declare);
  cluster::DeclareQueue copies;
  copies.vhost = vhost;
  copies.name = std::string(kCopies);
  copies.if_exists = cluster::IfExists::kKeep;
  broker_->directory.Apply(copies);
  cluster::Binding binding;
  binding.vhost = vhost;
  binding.source = std::string(exchange);
  binding.destination = std::string(kCopies);
  binding.key = "#";
  broker_->directory.Apply(cluster::AddBinding{binding});
}

// Publishes the events that report the creation of all objects in the catalog.
void Exercise::PublishEvents() {
  std::vector<cluster::Change> changes;
  broker_->directory.catalog().Describe(&changes);
  announcer_.OnChanges(Topology::Empty(), {}, /*leads=*/true);
  announcer_.OnChanges(broker_->directory.topology(), changes, /*leads=*/true);
  broker_->Run();
}

// Uses one channel for each message, so that a refused message does not prevent the others.
void Exercise::Publish(const Plan& plan) {
  Client client(broker_, SIZE_MAX);
  client.Say(Handshake(kUser, plan.vhost));
  for (const Route& route : plan.routes) {
    amqp::Properties properties = properties_;
    if (!properties.headers) properties.headers.emplace();
    for (const auto& [name, value] : route.headers) properties.headers->Set(name, value);
    std::string encoded = properties.Encode();
    if (encoded.size() > kPropertiesMax) encoded.assign(2, '\0');
    client.Say(1, amqp::ChannelOpen{});
    client.Publish(1, {.exchange = route.exchange, .routing_key = route.key}, encoded);
    client.Say(1, amqp::ChannelClose{.reply_code = 200});
  }
  Settle(client);
}

void Exercise::RejectOne(const Plan& plan) {
  Client client(broker_, SIZE_MAX);
  client.Say(Handshake(kUser, plan.vhost));
  for (const std::string& queue : plan.queues) {
    client.Say(1, amqp::ChannelOpen{});
    client.Say(1, amqp::BasicGet{.queue = queue});
    client.Say(1, amqp::BasicReject{.delivery_tag = 1, .requeue = false});
    client.Say(1, amqp::ChannelClose{.reply_code = 200});
  }
  Settle(client);
}

void Exercise::ConsumeAll(const Plan& plan) {
  std::vector<std::string> queues = plan.queues;
  queues.emplace_back(kCopies);
  for (const std::string& queue : queues) {
    Client client(broker_, SIZE_MAX);
    client.Say(Handshake(kUser, plan.vhost));
    client.Say(1, amqp::ChannelOpen{});
    client.Say(1, amqp::BasicConsume{.queue = queue, .consumer_tag = "c", .no_ack = true});
    Settle(client);
  }
}

void Exercise::Settle(Client& client) {
  bool did = true;
  while (did) {
    did = broker_->Answer();
    did = client.Turn() || did;
  }
}

}  // namespace

void ExerciseCatalog(testing::InMemoryBroker* broker, const amqp::Properties& properties) {
  Exercise(broker, properties).Run();
  broker->Run();
}

}  // namespace warren::broker::fuzz
