// ShovelTest: a test fixture that runs the logic of a shovel between two brokers in memory.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "links/testing/test_run.h"
#include "shovel/shovel_logic.h"

namespace warren::shovel::testing {

class ShovelTest : public ::testing::Test {
 protected:
  using InMemoryBroker = broker::testing::InMemoryBroker;
  using MemoryClient = links::testing::MemoryClient;
  using TestRun = links::testing::TestRun;

  // Starts a shovel with these keys, in addition to the URIs. With the `identity` of another run,
  // it is the same shovel on another node.
  std::unique_ptr<TestRun> Start(const std::string& keys,
                                 ShovelLogic::Purpose purpose = ShovelLogic::Purpose::kRun,
                                 const std::string& identity = "") {
    cluster::Parameter parameter;
    parameter.name = "s";
    parameter.value_json = R"({"src-uri": "amqp://", "dest-uri": "amqp://", )" + keys + "}";
    auto parsed = cluster::ParseShovel(parameter);
    EXPECT_TRUE(parsed.ok()) << parsed.status().ToString();
    if (!parsed.ok()) return nullptr;
    auto data = std::make_shared<ShovelData>();
    data->vhost = "/";
    data->name = "s";
    data->cluster_name = "c";
    data->keys = *std::move(parsed);
    auto run = std::make_unique<TestRun>(&source_, &destination_);
    if (!identity.empty()) run->identity = identity;
    run->is_http = data->keys.destination.protocol == cluster::kHttpProtocol;
    run->Begin(std::make_unique<ShovelLogic>(std::move(data), purpose));
    return run;
  }

  void OnChannel(InMemoryBroker* broker, const std::function<void(amqp::client::Channel&)>& task) {
    MemoryClient client(broker);
    const auto channel = client.session().OpenChannel(nullptr);
    ASSERT_TRUE(channel.ok());
    task(**channel);
    while (client.Pump()) {
    }
  }
  void Declare(InMemoryBroker* broker, const std::string& queue) {
    OnChannel(broker, [&](amqp::client::Channel& channel) {
      channel.DeclareQueue(amqp::client::QueueSpec(queue), nullptr);
    });
  }
  void Publish(const std::string& exchange, const std::string& key, int count = 1,
               const amqp::Properties& properties = {}) {
    const std::string encoded = properties.Encode();
    OnChannel(&source_, [&](amqp::client::Channel& channel) {
      for (int i = 0; i < count; ++i) {
        (void)channel.Publish({.exchange = exchange, .routing_key = key, .properties = encoded},
                              base::Bytes::Copy("body"));
      }
    });
  }
  // Takes the first message from a queue at the destination.
  amqp::client::Delivery Get(const std::string& queue) {
    amqp::client::Delivery found;
    OnChannel(&destination_, [&](amqp::client::Channel& channel) {
      channel.Get(queue, amqp::client::AckMode::kAutomatic, [&found](auto got) {
        if (got.ok() && got->has_value()) found = **got;
      });
    });
    return found;
  }

  InMemoryBroker source_;
  InMemoryBroker destination_;
};

}  // namespace warren::shovel::testing
