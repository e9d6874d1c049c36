#include "bench/load/worker.h"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/client/await.h"
#include "amqp/client/co.h"
#include "bench/load/amqp_clients.h"
#include "bench/load/clock.h"
#include "bench/load/topology.h"
#include "links/amqp10/translating_stream.h"
#include "protocols/amqp10/address.h"

namespace warren::load {
namespace {

namespace asio = boost::asio;
namespace co = amqp::client::co;
using amqp::client::ConnectionOptions;

// Returns the indexes of all entries of one thread, grouped by connection.
template <typename Planned>
std::vector<std::vector<size_t>> GroupsOf(const std::vector<Planned>& planned, uint32_t thread) {
  std::map<uint32_t, std::vector<size_t>> by_connection;
  for (size_t i = 0; i < planned.size(); ++i) {
    if (planned[i].thread == thread) by_connection[planned[i].connection].push_back(i);
  }
  std::vector<std::vector<size_t>> groups;
  for (auto& [connection, group] : by_connection) groups.push_back(std::move(group));
  return groups;
}

using OpenFn = std::function<asio::awaitable<absl::Status>(uint32_t)>;

struct Opening {
  uint32_t next = 0;
  absl::Status failed;
};

// Opens connections one after another. Several of these coroutines run at the same time.
asio::awaitable<void> OpenInTurn(std::shared_ptr<Opening> shared, uint32_t end, OpenFn open) {
  while (shared->next < end && shared->failed.ok()) {
    const absl::Status opened = co_await open(shared->next++);
    if (!opened.ok() && shared->failed.ok()) shared->failed = opened;
  }
}

asio::awaitable<absl::Status> CloseOne(co::ConnectionPtr connection) {
  co_await co::Close(std::move(connection));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CloseOne(std::shared_ptr<FramedSocket> socket) {
  co_await socket->Close();
  co_return absl::OkStatus();
}

}  // namespace

Worker::Worker(const Options* options, const Plan* plan,
               const std::vector<ConnectionOptions>* servers, uint32_t thread)
    : options_(options),
      plan_(plan),
      servers_(servers),
      thread_number_(thread),
      context_(1),
      guard_(asio::make_work_guard(context_)),
      checkers_(plan->consumers_of.size()),
      thread_([this] { context_.run(); }) {}

Worker::~Worker() { Join(); }

void Worker::Join() {
  if (!thread_.joinable()) return;
  context_.stop();
  thread_.join();
}

void Worker::Watch(const ConnectionPtr& connection, const std::string& name) {
  connections_.push_back(connection);
  connection->OnClosed([this, name](const absl::Status& why) {
    if (!closing_) failures_.push_back(absl::StrCat(name, ": ", why.message()));
  });
}

void Worker::Watch(const std::shared_ptr<FramedSocket>& socket, const std::string& name) {
  sockets_.push_back(socket);
  socket->WhenClosed([this, name](const absl::Status& why) {
    if (!closing_) failures_.push_back(absl::StrCat(name, ": ", why.message()));
  });
}

void Worker::WatchChannel(const ConnectionPtr& connection, amqp::client::Channel* channel,
                          const std::string& name) {
  channel->OnClosed([this, name, weak = std::weak_ptr(connection)](const absl::Status& why) {
    const ConnectionPtr open = weak.lock();
    // A closed connection is reported only once.
    if (closing_ || open == nullptr || !open->is_open()) return;
    failures_.push_back(absl::StrCat(name, ", its channel: ", why.message()));
  });
}

ConnectionOptions Worker::ServerOf(uint32_t number, const std::string& role) const {
  ConnectionOptions server = (*servers_)[number % servers_->size()];
  server.connection_name = absl::StrCat(options_->id, "-", role, "-", number);
  return server;
}

Producer::Place Worker::ProducerPlace(size_t planned) const {
  const Plan::PlannedProducer& plan = plan_->producers[planned];
  return {.number = plan.number,
          .run = plan_->run,
          .queue = plan.queue,
          .exchange = options_->exchange,
          .routing_key = plan.routing_key};
}

Consumer::Place Worker::ConsumerPlace(size_t planned) const {
  const Plan::PlannedConsumer& plan = plan_->consumers[planned];
  return {.checker = checkers_[plan.checker].get(), .number_in_checker = plan.number_in_checker};
}

asio::awaitable<absl::StatusOr<Worker::ConnectionPtr>> Worker::Connect(uint32_t number,
                                                                       std::string role) {
  ConnectionOptions server = ServerOf(number, role);
  if (role == "consumer" ? options_->has_amqp10_consumers : options_->has_amqp10_producers) {
    using Role = links::Translation::Role;
    const amqp::Uri uri = *amqp::ParseUri(options_->uris[number % options_->uris.size()]);
    // A destination attaches its link without a message.
    const links::Translation translation{.role = role == "idle" ? Role::kDestination
                                                                : Role::kRabbitMqClient};
    WARREN_CO_RETURN_IF_ERROR(links::UseAmqp10(uri, translation, &server));
  }
  absl::StatusOr<ConnectionPtr> connection = co_await co::Open(&context_, server);
  if (!connection.ok()) {
    co_return absl::Status(connection.status().code(), absl::StrCat(server.connection_name, ": ",
                                                                    connection.status().message()));
  }
  Watch(*connection, server.connection_name);
  co_return *std::move(connection);
}

asio::awaitable<absl::Status> Worker::OpenMany(
    uint32_t count, std::function<asio::awaitable<absl::Status>(uint32_t)> open) {
  const uint32_t lanes = std::min(count, options_->connecting_max);
  if (lanes == 0) co_return absl::OkStatus();
  auto state = std::make_shared<Opening>();
  uint32_t running = lanes;
  auto start = [&](absl::AnyInvocable<void(absl::Status)> done) {
    auto finished = std::make_shared<absl::AnyInvocable<void(absl::Status)>>(std::move(done));
    for (uint32_t i = 0; i < lanes; ++i) {
      asio::co_spawn(context_, OpenInTurn(state, count, open),
                     [finished, &running](const std::exception_ptr&) {
                       if (--running == 0) (*finished)(absl::OkStatus());
                     });
    }
  };
  (co_await amqp::client::Await<absl::Status>(std::move(start))).IgnoreError();  // Always OK
  co_return state->failed;
}

asio::awaitable<absl::Status> Worker::OpenIdleOne(uint32_t number) {
  if (options_->protocol == Protocol::kMqtt) co_return co_await OpenIdleMqtt(number);
  if (options_->protocol == Protocol::kStream) {
    co_return (co_await ConnectStream(number, "idle")).status();
  }
  WARREN_CO_ASSIGN_OR_RETURN(const ConnectionPtr connection, co_await Connect(number, "idle"));
  if (!options_->has_amqp10_producers) co_return absl::OkStatus();
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  amqp::client::QueueSpec queue(links::frames::Address::OfQueue(options_->IdleQueue()));
  queue.passive = true;
  WARREN_CO_RETURN_IF_ERROR((co_await co::DeclareQueue(channel, queue)).status());
  idle_channels_.push_back(channel);
  amqp::client::ConsumeSpec consumer(queue.name);
  co_return (
      co_await co::Consume(channel, std::move(consumer), [](const amqp::client::DeliveryView&) {}))
      .status();
}

asio::awaitable<absl::Status> Worker::OpenIdle(uint32_t count) {
  co_return co_await OpenMany(count, [this](uint32_t i) { return OpenIdleOne(i); });
}

asio::awaitable<absl::Status> Worker::OpenConsumers() {
  std::vector<Group> groups = GroupsOf(plan_->consumers, thread_number_);
  for (const Group& group : groups) {
    for (const size_t planned : group) {
      const uint32_t checker = plan_->consumers[planned].checker;
      if (checkers_[checker] != nullptr) continue;
      checkers_[checker] = std::make_unique<Checker>(
          plan_->run, plan_->consumers_of[checker],
          options_->producers > 0 ? Checker::Origins::kThisRun : Checker::Origins::kAny,
          NowNanos());
    }
  }
  const auto count = static_cast<uint32_t>(groups.size());
  co_return co_await OpenMany(count, [this, &groups](uint32_t i) {
    if (options_->protocol == Protocol::kMqtt) return OpenMqttConsumer(groups[i].front());
    return options_->protocol == Protocol::kStream ? OpenStreamConsumers(groups[i])
                                                   : OpenConsumerGroup(groups[i]);
  });
}

asio::awaitable<absl::Status> Worker::OpenConsumerGroup(Group group) {
  WARREN_CO_ASSIGN_OR_RETURN(
      const ConnectionPtr connection,
      co_await Connect(plan_->consumers[group.front()].connection, "consumer"));
  for (const size_t planned : group) {
    WARREN_CO_RETURN_IF_ERROR(co_await OpenConsumer(connection, planned));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> Worker::OpenConsumer(ConnectionPtr connection, size_t planned) {
  const Plan::PlannedConsumer& plan = plan_->consumers[planned];
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  WatchChannel(connection, channel.get(), absl::StrCat("consumer ", planned));
  channel->OnConsumerCancelled([this](std::string_view) {
    if (!closing_) failures_.push_back("the server cancelled a consumer");
  });
  if (options_->prefetch > 0) {
    const auto prefetch = static_cast<uint16_t>(options_->prefetch);
    WARREN_CO_RETURN_IF_ERROR((co_await co::SetPrefetch(channel, prefetch)).status());
  }
  auto owned = std::make_unique<AmqpConsumer>(options_, ConsumerPlace(planned), connection, channel,
                                              &stats_);
  AmqpConsumer* const consumer = owned.get();
  consumers_.push_back(std::move(owned));
  amqp::client::ConsumeSpec spec(plan_->queues[plan.queue], options_->auto_ack
                                                                ? amqp::client::AckMode::kAutomatic
                                                                : amqp::client::AckMode::kManual);
  spec.arguments = ConsumerArgumentsOf(*options_);
  if (stats_.consuming_nanos == 0) stats_.consuming_nanos = NowNanos();
  co_return (co_await co::Consume(channel, std::move(spec),
                                  [consumer](const amqp::client::DeliveryView& delivery) {
                                    consumer->OnDelivery(delivery);
                                  }))
      .status();
}

asio::awaitable<absl::Status> Worker::OpenProducers() {
  std::vector<Group> groups = GroupsOf(plan_->producers, thread_number_);
  const auto count = static_cast<uint32_t>(groups.size());
  co_return co_await OpenMany(count, [this, &groups](uint32_t i) {
    if (options_->protocol == Protocol::kMqtt) return OpenMqttProducer(groups[i].front());
    return options_->protocol == Protocol::kStream ? OpenStreamProducers(groups[i])
                                                   : OpenProducerGroup(groups[i]);
  });
}

asio::awaitable<absl::Status> Worker::OpenProducerGroup(Group group) {
  WARREN_CO_ASSIGN_OR_RETURN(
      const ConnectionPtr connection,
      co_await Connect(plan_->producers[group.front()].connection, "producer"));
  std::vector<Producer*> of_connection;
  for (const size_t planned : group) {
    WARREN_CO_ASSIGN_OR_RETURN(Producer* const producer,
                               co_await OpenProducer(connection, planned));
    of_connection.push_back(producer);
  }
  const auto pump = [of_connection] {
    for (Producer* producer : of_connection) producer->Pump();
  };
  connection->OnWritable(pump);
  connection->OnBlocked([pump](bool blocked, std::string_view) {
    if (!blocked) pump();
  });
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<Producer*>> Worker::OpenProducer(ConnectionPtr connection,
                                                                size_t planned) {
  WARREN_CO_ASSIGN_OR_RETURN(const co::ChannelPtr channel, co_await co::OpenChannel(connection));
  WatchChannel(connection, channel.get(), absl::StrCat("producer ", planned));
  if (options_->confirm > 0) {
    WARREN_CO_RETURN_IF_ERROR((co_await co::SelectConfirms(channel)).status());
  }
  producers_.push_back(std::make_unique<AmqpProducer>(options_, ProducerPlace(planned), connection,
                                                      channel, &stats_));
  co_return producers_.back().get();
}

asio::awaitable<void> Worker::StartProducers(int64_t now) {
  for (const auto& producer : producers_) producer->Start(now);
  co_return;
}

asio::awaitable<void> Worker::StopProducers() {
  for (const auto& producer : producers_) producer->Stop();
  co_return;
}

asio::awaitable<bool> Worker::IsProducing() {
  co_return std::any_of(producers_.begin(), producers_.end(),
                        [](const auto& producer) { return !producer->Done(); });
}

asio::awaitable<bool> Worker::IsConsuming() {
  co_return std::any_of(consumers_.begin(), consumers_.end(),
                        [](const auto& consumer) { return !consumer->Done(); });
}

asio::awaitable<uint64_t> Worker::CountReceived() { co_return stats_.total.received; }

asio::awaitable<Progress> Worker::Look() {
  Progress progress;
  const int64_t now = NowNanos();
  progress.sample.at_nanos = now;
  progress.sample.total = stats_.total;
  progress.sample.confirm = std::exchange(stats_.confirm, {});
  progress.sample.end_to_end = std::exchange(stats_.end_to_end, {});
  progress.sample.cpu_nanos = ThreadCpuNanos();
  progress.sample.active_nanos = stats_.active_nanos;
  progress.sample.consuming_nanos = stats_.consuming_nanos;
  for (const auto& producer : producers_) {
    progress.producers_done = progress.producers_done && producer->Done();
    progress.confirm_overdue = progress.confirm_overdue || producer->Overdue(now);
    progress.unconfirmed += producer->unconfirmed();
  }
  progress.consumers_done =
      std::all_of(consumers_.begin(), consumers_.end(), [](const auto& c) { return c->Done(); });
  progress.failures = failures_;
  co_return progress;
}

asio::awaitable<uint64_t> Worker::DistinctReceived() {
  uint64_t distinct = 0;
  for (const auto& checker : checkers_) distinct += checker == nullptr ? 0 : checker->Distinct();
  co_return distinct;
}

asio::awaitable<uint64_t> Worker::DistinctSent() {
  uint64_t sent = 0;
  for (const auto& producer : producers_) {
    const Plan::PlannedProducer& planned = plan_->producers[producer->place().number];
    sent += (producer->sent() - producer->refused().size()) * planned.reaches.size();
  }
  co_return sent;
}

asio::awaitable<void> Worker::Close() {
  closing_ = true;
  for (const auto& consumer : consumers_) consumer->AckRest();
  std::vector<ConnectionPtr> connections = connections_;
  const auto count = static_cast<uint32_t>(connections.size());
  const absl::Status closed =
      co_await OpenMany(count, [&connections](uint32_t i) { return CloseOne(connections[i]); });
  closed.IgnoreError();  // Always OK
  const auto close = [this](uint32_t i) { return CloseOne(sockets_[i]); };
  (co_await OpenMany(static_cast<uint32_t>(sockets_.size()), close)).IgnoreError();
}

}  // namespace warren::load
