// Clusters in memory that federate exchanges and queues, in one thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/testing/in_memory_broker.h"
#include "federation/exchange_link.h"
#include "federation/queue_link.h"
#include "federation/upstream_objects.h"
#include "links/testing/test_run.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::federation::testing {

// Answers immediately. As with a real queue, latest() changes only after a call of Refresh().
class MemoryDemand final : public QueueDemand {
 public:
  MemoryDemand(broker::testing::InMemoryBroker* broker, cluster::GroupId group)
      : broker_(*broker), group_(group) {}

  void Refresh() override {
    const queue::Machine* const machine = broker_.handles.Find(group_);
    exists_ = machine != nullptr && HasDemand(machine->GetCounts().ready, machine->ListConsumers());
  }
  bool latest() const override { return exists_; }

 private:
  broker::testing::InMemoryBroker& broker_;
  const cluster::GroupId group_;
  bool exists_ = false;
};

// A cluster with a client. Messages come from other clusters through its links.
//
//   TestCluster east("east"), west("west");
//   west.LinkExchange(&east, "x", {});
//   TestCluster::Run({&east, &west});
class TestCluster {
 public:
  explicit TestCluster(const std::string& name)
      : server(name), cluster_name(name), cluster_id(name) {
    server.config.server_properties.Set("cluster_name", name);
    amqp::Table capabilities = *server.config.server_properties.Find("capabilities")->AsTable();
    capabilities.Set("consumer_priorities", true);
    server.config.server_properties.Set("capabilities", std::move(capabilities));
    client = std::make_unique<broker::testing::TestClient>(&server);
    client->Open();
    client->OpenChannel(1);
  }

  void DeclareExchange(const std::string& name) {
    client->Call<amqp::ExchangeDeclareOk>(
        1, amqp::ExchangeDeclare{.exchange = name, .type = "topic", .durable = true});
  }
  void DeclareQueue(const std::string& name) {
    client->Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = name, .durable = true});
  }
  void Bind(const std::string& exchange, const std::string& queue, const std::string& key) {
    client->Call<amqp::QueueBindOk>(
        1, amqp::QueueBind{.queue = queue, .exchange = exchange, .routing_key = key});
  }
  std::vector<std::shared_ptr<const cluster::Binding>> BindingsFrom(const std::string& exchange) {
    return server.directory.catalog().state().FindVhost("/")->bindings.FromSource(exchange);
  }
  std::optional<broker::testing::HeardMessage> Get(const std::string& queue) {
    if (server.Ready(queue) == 0) return std::nullopt;
    client->Send(1, amqp::BasicGet{.queue = queue, .no_ack = true});
    return client->NextMessage();
  }

  // A running link, and the exchange whose bindings it follows.
  struct Link {
    std::shared_ptr<const ExchangeLinkData> data;  // Null for a queue link.
    std::unique_ptr<links::testing::TestRun> run;
  };

  Link& LinkExchange(TestCluster* from, const std::string& exchange, Upstream upstream,
                     std::shared_ptr<UpstreamFeatures> features = nullptr) {
    auto data = std::make_shared<ExchangeLinkData>();
    Fill(data.get(), Kind::kExchange, exchange, std::move(upstream));
    data->exchange = *server.directory.catalog().state().FindExchange("/", exchange);
    data->bindings = BindingsFrom(exchange);
    data->renames = renames;
    if (features == nullptr) features = std::make_shared<UpstreamFeatures>();
    return Start(from, data, std::make_unique<ExchangeLink>(data, std::move(features)));
  }
  Link& LinkQueue(TestCluster* from, const std::string& queue, Upstream upstream) {
    auto data = std::make_shared<QueueLinkData>();
    Fill(data.get(), Kind::kQueue, queue, std::move(upstream));
    data->queue = server.directory.Find("/", queue);
    data->observe_demand = [this](const cluster::Queue& observed) {
      return std::make_unique<MemoryDemand>(&server, observed.group);
    };
    return Start(from, nullptr, std::make_unique<QueueLink>(data));
  }

  // Runs the removal of the objects that an exchange link has declared upstream.
  Link& RemoveExchangeLink(TestCluster* from, const std::string& exchange) {
    auto data = std::make_shared<ExchangeLinkData>();
    Fill(data.get(), Kind::kExchange, exchange, {});
    return Start(from, nullptr, std::make_unique<UpstreamRemoval>(std::move(data)));
  }

  Link& RetireExchangeLink(TestCluster* from, const std::string& exchange,
                           const std::string& new_name = "") {
    auto data = std::make_shared<ExchangeLinkData>();
    Fill(data.get(), Kind::kExchange, exchange, {});
    return Start(from, nullptr,
                 std::make_unique<ExchangeLink>(data, ExchangeLink::Retirement{new_name}));
  }

  // Passes changed bindings to the links, and moves messages until nothing is left to do.
  static void Run(const std::vector<TestCluster*>& clusters) {
    for (int round = 0; round < 8; ++round) {
      for (TestCluster* const cluster : clusters) cluster->RunLinks();
    }
  }
  static void Pass(const std::vector<TestCluster*>& clusters, absl::Duration span) {
    for (TestCluster* const cluster : clusters) {
      for (Link& link : cluster->incoming) link.run->Pass(span);
    }
    Run(clusters);
  }

  broker::testing::InMemoryBroker server;
  std::unique_ptr<broker::testing::TestClient> client;
  std::vector<Link> incoming;  // Links that bring messages to this cluster.
  absl::Duration latency;      // Of the links that are started after it was set.
  std::string cluster_name;    // The same.
  std::string cluster_id;      // The same.
  Renames renames;

 private:
  void Fill(FederationLink* data, Kind kind, const std::string& object, Upstream upstream) const {
    data->kind = kind;
    data->vhost = "/";
    data->object = object;
    data->cluster = data->federation_name = cluster_name;
    data->cluster_id = cluster_id;
    data->upstream = std::move(upstream);
    if (data->upstream.object.empty()) data->upstream.object = object;
    if (data->upstream.consumer_tag.empty()) data->upstream.consumer_tag = "federation-link-up";
  }
  Link& Start(TestCluster* from, std::shared_ptr<const ExchangeLinkData> data,
              std::unique_ptr<links::LinkLogic> logic) {
    incoming.push_back({.data = std::move(data),
                        .run = std::make_unique<links::testing::TestRun>(&from->server, &server)});
    incoming.back().run->latency = latency;
    incoming.back().run->Begin(std::move(logic));
    return incoming.back();
  }
  void RunLinks() {
    for (Link& link : incoming) {
      if (link.data != nullptr && !link.run->IsOver()) {
        auto data = std::make_shared<ExchangeLinkData>(*link.data);
        data->bindings = BindingsFrom(data->object);
        data->renames = renames;
        if (data->bindings != link.data->bindings || renames != link.data->renames) {
          link.data = data;
          link.run->logic().OnData(std::move(data));
        }
      }
      link.run->Run();
    }
  }
};

}  // namespace warren::federation::testing
