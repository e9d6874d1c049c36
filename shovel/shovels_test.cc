// Shovels in a real broker: definitions, the supervisor, connections within the process.
#include "shovel/shovels.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/notification.h"
#include "base/threads/poll.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/parameters/component.h"
#include "cluster/parameters/configured_shovel.h"
#include "cluster/parameters/shovel.h"
#include "links/supervisor/in_process_stream.h"
#include "protocols/amqp091/testing/node_client.h"
#include "replication/log/disk/testing/temp_dir.h"

namespace warren::shovel {
namespace {

using broker::testing::NodeClient;

class ShovelsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    broker::BrokerConfig config;
    config.first_users = {
        {.name = "guest", .password = base::Secret("guest"), .tags = {}, .vhost = "/"}};
    config.alarms.disk_free_absolute = 0;
    config.alarms.memory_relative = 0;
    replication::NodeConfig node;
    node.directory = directory_.File("node");
    node.cluster = "test";
    node.name = "node1";
    node.shards = 2;
    node.log.segment_bytes = 8 << 20;
    node.log.disk_free_min = 0;
    node.log.reserve_bytes = 1 << 20;
    auto opened = broker::Broker::Open(std::move(config), std::move(node), {});
    ASSERT_TRUE(opened.ok()) << opened.status().ToString();
    broker_ = *std::move(opened);
    Begin({});
  }
  void Begin(std::vector<StaticShovel> static_shovels) {
    links_.reset();
    shovels_ =
        std::make_unique<Shovels>(broker_.get(), "c", std::move(static_shovels), base::Logger());
    links_ =
        links::LinkSupervisor::Start({.broker = broker_.get(), .clock = &clock_}, {shovels_.get()});
    links_->SetServing(true);
  }

  void Define(const std::string& more) {
    const absl::Status put = broker_->Submit(cluster::PutParameter{
        {.vhost = "/",
         .component = kComponent,
         .name = "s",
         .value_json =
             absl::StrCat(R"({"src-uri": "amqp://", "src-queue": "in", "dest-uri": "amqp://", )",
                          R"("dest-queue": "out")", more, "}")}});
    ASSERT_TRUE(put.ok()) << put.ToString();
  }
  bool IsDefined() const {
    return broker_->topology()->FindVhost("/")->FindParameter(kComponent, "s") != nullptr;
  }
  static bool Await(absl::FunctionRef<bool()> condition) {
    return base::PollUntil({.within = absl::Seconds(30)}, condition);
  }
  static uint32_t Length(NodeClient* client, const std::string& queue) {
    return client->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = queue, .durable = true})
        .message_count;
  }

  log::TempDir directory_;
  base::SystemClock clock_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<Shovels> shovels_;
  std::unique_ptr<links::LinkSupervisor> links_;
};

// The cluster whose id this one has inherited may still use the queue.
TEST_F(ShovelsTest, APausedShovelWithAnInheritedIdLeavesItsRemoteQueue) {
  const auto deletes_its_queue = [this](const std::string& source) {
    const std::string value =
        absl::StrCat(R"({"src-uri": ")", source, R"(", "src-exchange": "x", )",
                     R"("dest-uri": "amqp://", "paused": true})");
    EXPECT_TRUE(broker_
                    ->Submit(cluster::PutParameter{
                        {.vhost = "/", .component = kComponent, .name = "s", .value_json = value}})
                    .ok());
    const links::LinkSpec spec = DynamicShovels(*broker_->topology(), "c", base::Logger()).at(0);
    return spec.removal != nullptr;
  };
  EXPECT_TRUE(deletes_its_queue("amqp://127.0.0.1:1"));
  ASSERT_TRUE(
      broker_->Submit(cluster::PutGlobalParameter{{cluster::kLinkIdParameter, R"("other")"}}).ok());
  EXPECT_FALSE(deletes_its_queue("amqp://127.0.0.1:1"));
  EXPECT_TRUE(deletes_its_queue("amqp://"));
}

// The node destroys the context of its links while its shards still run.
TEST_F(ShovelsTest, AClosedConnectionLeavesItsContextAlone) {
  base::Notification closed;
  for (replication::ShardNo shard = 0; shard < broker_->shards(); ++shard) {
    broker_->node().Post(
        shard, [&closed](replication::Shard&) { EXPECT_TRUE(closed.WaitFor(absl::Minutes(1))); });
  }
  boost::asio::io_context context;
  const auto stream = links::OpenInProcess(&context, broker_.get(), std::nullopt);
  stream->Write({"AMQP"}, [](const absl::StatusOr<size_t>&) {});
  stream->Close();
  context.run();
  closed.Notify();
  for (replication::ShardNo shard = 0; shard < broker_->shards(); ++shard)
    broker_->node().Do(shard, [](replication::Shard&) {});
  context.restart();
  EXPECT_EQ(context.poll(), 0u);
}

TEST_F(ShovelsTest, AShovelRunsAsLongAsItIsDefined) {
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  Define("");
  for (int i = 0; i < 100; ++i) client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 100; }));
  const auto running = links_->List().value();
  ASSERT_EQ(running.size(), 1);
  EXPECT_EQ(running[0].state, links::LinkState::kRunning) << running[0].last_error;
  EXPECT_TRUE(links_->Restart(running[0].id).ok());
  client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 101; }));
  ASSERT_TRUE(
      broker_->Submit(cluster::DeleteParameter{.vhost = "/", .component = kComponent, .name = "s"})
          .ok());
  EXPECT_TRUE(Await([&] { return links_->List().value().empty(); }));
}

TEST_F(ShovelsTest, APausedShovelMovesNothingUntilItIsResumed) {
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  Length(&client, "out");
  Define(R"(, "paused": true)");
  client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] {
    const auto links = links_->List().value();
    return links.size() == 1 && links[0].state == links::LinkState::kPaused;
  }));
  EXPECT_TRUE(links_->Restart(links_->List().value()[0].id).ok());  // It stays paused.
  EXPECT_EQ(links_->List().value()[0].state, links::LinkState::kPaused);
  EXPECT_EQ(Length(&client, "in"), 1);
  const auto resumed =
      cluster::ChangeKey(*broker_->topology()->FindVhost("/")->FindParameter(kComponent, "s"),
                         cluster::kPausedKey, nullptr);
  ASSERT_TRUE(resumed.ok());
  ASSERT_TRUE(broker_->Submit(cluster::PutParameter{*resumed}).ok());
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 1; }));
}

TEST_F(ShovelsTest, AStaticShovelNeedsNoDefinitionInTheCluster) {
  const auto keys = cluster::ReadConfiguredShovel("s", {{"src_uri", base::Secret("amqp://")},
                                                        {"src_queue", base::Secret("in")},
                                                        {"dest_uri", base::Secret("amqp://")},
                                                        {"dest_queue", base::Secret("out")}});
  ASSERT_TRUE(keys.ok()) << keys.status().ToString();
  Begin({{.name = "s", .keys = *keys}});
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 1; }));
  links_->SetServing(false);
  EXPECT_TRUE(Await([&] { return links_->List().value().empty(); }));
}

TEST_F(ShovelsTest, WorkersShareTheMessagesOfAQueue) {
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  Define(R"(, "workers": 3, "src-prefetch-count": 1)");
  EXPECT_TRUE(Await([&] {
    const auto links = links_->List().value();
    return links.size() == 3 && std::all_of(links.begin(), links.end(), [](const auto& link) {
             return link.state == links::LinkState::kRunning;
           });
  }));
  for (int i = 0; i < 100; ++i) client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 100; }));
  EXPECT_TRUE(links_->Restart({.component = kComponent, .vhost = "/", .name = "s"}).ok());
}

TEST_F(ShovelsTest, AFinishedShovelDeletesItsDefinition) {
  Define(R"(, "src-delete-after": "queue-length")");
  EXPECT_TRUE(Await([&] { return !IsDefined(); }));
}

// Fails to delete the first finished shovel, as while the catalog has no leader.
class FailingOnce final : public links::LinkProvider {
 public:
  explicit FailingOnce(links::LinkProvider* next) : next_(*next) {}
  std::vector<links::LinkSpec> List(
      const std::shared_ptr<const broker::Topology>& topology) override {
    return next_.List(topology);
  }
  bool OnFinished(const links::LinkSpec& link) override {
    return std::exchange(has_failed_, true) && next_.OnFinished(link);
  }

 private:
  links::LinkProvider& next_;
  bool has_failed_ = false;
};

TEST_F(ShovelsTest, TheDeletionOfAFinishedShovelIsRepeated) {
  links_.reset();
  FailingOnce provider(shovels_.get());
  links_ = links::LinkSupervisor::Start({.broker = broker_.get(), .clock = &clock_}, {&provider});
  links_->SetServing(true);
  Define(R"(, "src-delete-after": "queue-length")");
  EXPECT_TRUE(Await([&] { return !IsDefined(); }));
  links_.reset();  // It refers to `provider`.
}

// Its definitions can become unreadable, as if a newer version had changed them.
class Unreadable final : public links::LinkProvider {
 public:
  explicit Unreadable(links::LinkProvider* next) : next_(*next) {}
  std::vector<links::LinkSpec> List(
      const std::shared_ptr<const broker::Topology>& topology) override {
    std::vector<links::LinkSpec> specs = next_.List(topology);
    for (links::LinkSpec& spec : specs) {
      if (is_unreadable) spec.make_logic = nullptr;
    }
    return specs;
  }
  std::atomic<bool> is_unreadable = false;

 private:
  links::LinkProvider& next_;
};

TEST_F(ShovelsTest, ALinkStopsButIsNotDeletedIfItsDefinitionCannotBeRead) {
  links_.reset();
  Unreadable provider(shovels_.get());
  std::atomic<int> deleted = 0;
  links_ = links::LinkSupervisor::Start(
      {.broker = broker_.get(),
       .clock = &clock_,
       .changed =
           [&deleted](const links::LinkStatus&, links::LinkChange change) {
             if (change == links::LinkChange::kDeleted) ++deleted;
           }},
      {&provider});
  links_->SetServing(true);
  Define("");
  EXPECT_TRUE(Await([&] { return !links_->List().value().empty(); }));
  provider.is_unreadable = true;
  Define(R"(, "src-prefetch-count": 1)");
  EXPECT_TRUE(Await([&] { return links_->List().value().empty(); }));
  EXPECT_EQ(deleted, 0);
  links_.reset();  // It refers to `provider`.
}

TEST_F(ShovelsTest, AChangedDefinitionTakesEffect) {
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  Define("");
  client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "out") == 1; }));
  Define(R"(, "dest-queue": "other")");  // The last value of a key counts.
  EXPECT_EQ(links_->List().value().size(), 1);
  client.Publish("", "in", "message");
  EXPECT_TRUE(Await([&] { return Length(&client, "other") == 1; }));
  EXPECT_EQ(Length(&client, "out"), 1);
}

TEST_F(ShovelsTest, ADeletedShovelMovesNothingOnceItIsNotListed) {
  NodeClient client(broker_.get(), {});
  ASSERT_TRUE(client.Open());
  Length(&client, "in");
  for (uint32_t deleted = 1; deleted <= 10; ++deleted) {
    Define("");
    client.Publish("", "in", "moved");
    EXPECT_TRUE(Await([&] { return Length(&client, "out") == deleted; }));
    ASSERT_TRUE(
        broker_
            ->Submit(cluster::DeleteParameter{.vhost = "/", .component = kComponent, .name = "s"})
            .ok());
    EXPECT_TRUE(links_->List().value().empty());
    client.Publish("", "in", "stays");
    EXPECT_TRUE(Await([&] { return Length(&client, "in") == 1; }));
    client.Call<amqp::QueuePurgeOk>(amqp::QueuePurge{.queue = "in"});
  }
}

TEST_F(ShovelsTest, AShovelThatCannotStartCanBeDeleted) {
  Define(R"(, "src-uri": "amqp://127.0.0.1:1")");
  EXPECT_TRUE(Await([&] {
    const auto links = links_->List().value();
    return !links.empty() && !links[0].last_error.empty();
  }));
  ASSERT_TRUE(
      broker_->Submit(cluster::DeleteParameter{.vhost = "/", .component = kComponent, .name = "s"})
          .ok());
  EXPECT_TRUE(Await([&] { return links_->List().value().empty(); }));
}

// A newer version of Warren may have stored such a definition.
TEST_F(ShovelsTest, AnInvalidDefinitionDoesNotStopOtherShovels) {
  ASSERT_TRUE(broker_
                  ->Submit(cluster::PutParameter{{.vhost = "/",
                                                  .component = kComponent,
                                                  .name = "a",
                                                  .value_json = "{\"src-uri\": 5}"}})
                  .ok());
  Define("");
  EXPECT_TRUE(Await([&] { return links_->List().value().size() == 1; }));
  EXPECT_EQ(links_->List().value()[0].id.name, "s");
}

TEST_F(ShovelsTest, ANodeThatDoesNotServeRunsNoShovels) {
  Define("");
  EXPECT_TRUE(Await([&] { return !links_->List().value().empty(); }));
  links_->SetServing(false);
  EXPECT_TRUE(Await([&] { return links_->List().value().empty(); }));
  links_->SetServing(true);
  EXPECT_TRUE(Await([&] { return !links_->List().value().empty(); }));
}

}  // namespace
}  // namespace warren::shovel
