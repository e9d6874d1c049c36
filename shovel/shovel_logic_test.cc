#include "shovel/shovel_logic.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "shovel/testing/shovel_test.h"

namespace warren::shovel {
namespace {

namespace client = amqp::client;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ShovelLogicTest : public testing::ShovelTest {};

TEST_F(ShovelLogicTest, DeclaresMissingQueuesAndMovesMessages) {
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out")");
  ASSERT_TRUE(run->is_running) << run->failure.value_or(absl::OkStatus()).ToString();
  Publish("", "in", 30);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 30);
  EXPECT_EQ(source_.Ready("in"), 0);
}

struct Mode {
  const char* queue_type;
  const char* ack_mode;
};

class ShovelModeTest : public ShovelLogicTest, public ::testing::WithParamInterface<Mode> {
 protected:
  std::string Keys() const {
    const std::string arguments =
        absl::StrCat(R"({"x-queue-type": ")", GetParam().queue_type, "\"}");
    return absl::StrCat(R"("src-queue": "in", "dest-queue": "out", "src-queue-args": )", arguments,
                        R"(, "dest-queue-args": )", arguments, R"(, "ack-mode": ")",
                        GetParam().ack_mode, "\"");
  }
};

TEST_P(ShovelModeTest, MovesAllMessages) {
  const auto run = Start(Keys());
  Publish("", "in", 30);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 30);
  run->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

TEST_P(ShovelModeTest, DeletesItselfAfterANumberOfMessages) {
  if (GetParam().ack_mode == std::string("no-ack")) GTEST_SKIP() << "not permitted";
  const auto run = Start(Keys() + R"(, "src-delete-after": 20)");
  Publish("", "in", 30);
  run->Run();
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 20);
  run->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 10);
}

INSTANTIATE_TEST_SUITE_P(AllModes, ShovelModeTest,
                         ::testing::Values(Mode{"classic", "on-confirm"},
                                           Mode{"classic", "on-publish"}, Mode{"classic", "no-ack"},
                                           Mode{"quorum", "on-confirm"},
                                           Mode{"quorum", "on-publish"}, Mode{"quorum", "no-ack"}));

TEST_F(ShovelLogicTest, PredeclaredQueuesMustExist) {
  for (const char* const end : {"src", "dest"}) {  // The shovel declares the other queue.
    const auto run = Start(absl::StrCat(R"("src-queue": "in", "dest-queue": "out", ")", end,
                                        R"(-predeclared": true)"));
    ASSERT_TRUE(run->failure.has_value());
    EXPECT_TRUE(absl::IsNotFound(*run->failure));
  }
  Declare(&source_, "in");
  Declare(&destination_, "out");
  EXPECT_TRUE(Start(R"("src-queue": "in", "src-predeclared": true, "dest-queue": "out",
                       "dest-predeclared": true)")
                  ->is_running);
}

TEST_F(ShovelLogicTest, QueueArgumentsAreUsedForTheDeclaration) {
  Start(R"("src-queue": "in", "dest-queue": "out", "dest-queue-args": {"x-max-length": 7})");
  const auto queue = destination_.directory.Find("/", "out");
  ASSERT_NE(queue, nullptr);
  EXPECT_EQ(queue->arguments.Unpack().Find("x-max-length")->AsInteger(), 7);
}

TEST_F(ShovelLogicTest, MovesMessagesFromAnExchange) {
  const auto run =
      Start(R"("src-exchange": "amq.topic", "src-exchange-key": "a.#", "dest-queue": "out")");
  ASSERT_TRUE(run->is_running);
  Publish("amq.topic", "a.b", 2);
  Publish("amq.topic", "b");
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 2);
}

TEST_F(ShovelLogicTest, PublishesToAnExchange) {
  Declare(&destination_, "out");
  OnChannel(&destination_, [](client::Channel& channel) {
    channel.Bind(client::BindingSpec("amq.direct", "out", "new"), nullptr);
  });
  const auto run = Start(R"("src-exchange": "amq.fanout", "dest-exchange": "amq.direct",
                            "dest-exchange-key": "new")");
  Publish("amq.fanout", "old", 2);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 2);
  EXPECT_EQ(Get("out").routing_key, "new");
}

TEST_F(ShovelLogicTest, MessagesKeepTheirExchangeAndKeyWithoutADestination) {
  Declare(&source_, "in");
  Declare(&destination_, "orders");
  OnChannel(&source_, [](client::Channel& channel) {
    channel.Bind(client::BindingSpec("amq.direct", "in", "orders"), nullptr);
  });
  OnChannel(&destination_, [](client::Channel& channel) {
    channel.Bind(client::BindingSpec("amq.direct", "orders", "orders"), nullptr);
  });
  Publish("amq.direct", "orders");
  const auto run = Start(R"("src-queue": "in")");
  EXPECT_EQ(Get("orders").exchange, "amq.direct");
}

TEST_F(ShovelLogicTest, AMissingExchangeIsAFailure) {
  const auto run = Start(R"("src-queue": "in", "dest-exchange": "none")");
  ASSERT_TRUE(run->failure.has_value());
  EXPECT_THAT(std::string(run->failure->message()), HasSubstr("none"));
}

TEST_F(ShovelLogicTest, ChangesPropertiesAndAddsHeaders) {
  Declare(&source_, "in");
  amqp::Properties properties;
  properties.message_id = "1";
  properties.app_id = "before";
  Publish("", "in", 1, properties);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "ack-mode": "on-publish",
    "dest-publish-properties": {"delivery_mode": 2, "app_id": "after"},
    "dest-add-forward-headers": true, "dest-add-timestamp-header": true)");
  const auto got = amqp::Properties::Decode(Get("out").properties);
  ASSERT_TRUE(got.ok());
  EXPECT_EQ(got->message_id, "1");
  EXPECT_EQ(got->app_id, "after");
  EXPECT_EQ(got->delivery_mode, amqp::kPersistent);
  ASSERT_TRUE(got->headers.has_value());
  EXPECT_NE(got->headers->Find("x-shovelled-timestamp"), nullptr);
  const amqp::Value* const shovelled = got->headers->Find("x-shovelled");
  ASSERT_NE(shovelled, nullptr);
  const amqp::Table& entry = *shovelled->AsArray()->at(0).AsTable();
  EXPECT_EQ(*entry.Find("shovelled-by")->AsString(), "c");
  EXPECT_EQ(*entry.Find("src-queue")->AsString(), "in");
  EXPECT_EQ(*entry.Find("dest-uri")->AsString(), "amqp://destination");
}

TEST_F(ShovelLogicTest, PropertiesAndHeadersAreKept) {
  Declare(&source_, "in");
  amqp::Properties properties;
  properties.content_type = "text/plain";
  properties.message_id = "1";
  properties.timestamp = 7;
  properties.headers = amqp::Table{{"a", 1}, {"b", amqp::Array{amqp::Value("c")}}};
  Publish("", "in", 1, properties);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out")");
  EXPECT_EQ(amqp::Properties::DecodeValid(Get("out").properties), properties);
}

TEST_F(ShovelLogicTest, TheConsumerHasTheGivenName) {
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "src-consumer-name": "me")");
  const std::vector<std::string>& parts = source_.registry.parts();
  EXPECT_TRUE(std::any_of(parts.begin(), parts.end(), [](const std::string& part) {
    return part.find("/me started") != std::string::npos;
  }));
}

TEST_F(ShovelLogicTest, TheUserOfAMessageIsKeptOnlyIfTheDestinationAcceptsIt) {
  Declare(&source_, "in");
  source_.AddUser("ann", "");
  amqp::Properties properties;
  properties.user_id = "guest";
  Publish("", "in", 1, properties);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out")");
  EXPECT_EQ(amqp::Properties::DecodeValid(Get("out").properties).user_id, "guest");
}

TEST_F(ShovelLogicTest, DeletesItselfAfterTheQueueLength) {
  Declare(&source_, "in");
  Publish("", "in", 12);
  const auto run = Start(
      R"("src-queue": "in", "dest-queue": "out", "src-delete-after": "queue-length",
         "src-prefetch-count": 5)");
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 12);
}

TEST_F(ShovelLogicTest, FinishesImmediatelyIfTheQueueIsEmpty) {
  const auto run =
      Start(R"("src-queue": "in", "dest-queue": "out", "delete-after": "queue-length")");
  EXPECT_TRUE(run->is_finished);
}

TEST_F(ShovelLogicTest, MovesNothingIfItEndsAfterZeroMessages) {
  Declare(&source_, "in");
  Publish("", "in", 3);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "delete-after": 0)");
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(source_.Ready("in"), 3);
}

TEST_F(ShovelLogicTest, KeepsRunningWithoutMessages) {
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "delete-after": "never")");
  for (int i = 0; i < 10; ++i) run->Pass(absl::Seconds(3));
  Publish("", "in");
  run->Run();
  EXPECT_FALSE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 1);
}

TEST_F(ShovelLogicTest, DeletesItselfOnlyAfterTheDestinationHasAcceptedAllMessages) {
  Declare(&source_, "in");
  Publish("", "in", 5);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out",
    "dest-queue-args": {"x-max-length": 3, "x-overflow": "reject-publish"},
    "src-delete-after": "queue-length")");
  EXPECT_FALSE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 3);
  for (int i = 0; i < 2; ++i) Get("out");
  for (int i = 0; i < 2; ++i) run->Pass(absl::Seconds(1));
  EXPECT_TRUE(run->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 3);
}

TEST_F(ShovelLogicTest, DeletesItselfAfterADuration) {
  const auto run =
      Start(R"("src-queue": "in", "dest-queue": "out", "src-delete-after-duration": 90)");
  run->Pass(absl::Seconds(89));
  EXPECT_FALSE(run->is_finished);
  run->Pass(absl::Seconds(1));
  EXPECT_TRUE(run->is_finished);
}

TEST_F(ShovelLogicTest, FailsWhenTheSourceQueueIsDeleted) {
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out")");
  OnChannel(&source_, [](client::Channel& channel) { channel.DeleteQueue("in", {}, nullptr); });
  run->Run();
  EXPECT_TRUE(run->failure.has_value());
}

TEST_F(ShovelLogicTest, KeepsMessagesWhenTheDestinationQueueIsDeleted) {
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out")");
  OnChannel(&destination_,
            [](client::Channel& channel) { channel.DeleteQueue("out", {}, nullptr); });
  Publish("", "in", 3);
  run->Run();
  EXPECT_TRUE(run->failure.has_value());
  run->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 3);
}

TEST_F(ShovelLogicTest, FailsWithoutMessagesWhenTheDestinationIsDeleted) {
  const auto to_queue = Start(R"("src-queue": "in", "dest-queue": "out")");
  OnChannel(&destination_, [](client::Channel& channel) {
    channel.DeclareExchange(client::ExchangeSpec("x", "fanout"), nullptr);
  });
  const auto to_exchange = Start(R"("src-queue": "in", "dest-exchange": "x")");
  for (TestRun* const run : {to_queue.get(), to_exchange.get()}) {
    run->Pass(absl::Seconds(6));
    EXPECT_FALSE(run->failure.has_value());
  }
  OnChannel(&destination_, [](client::Channel& channel) {
    channel.DeleteQueue("out", {}, nullptr);
    channel.DeleteExchange("x", {}, nullptr);
  });
  for (TestRun* const run : {to_queue.get(), to_exchange.get()}) {
    run->Pass(absl::Seconds(6));
    EXPECT_TRUE(run->failure.has_value());
  }
}

TEST_F(ShovelLogicTest, NothingIsDuplicatedWhenAcknowledgementsAreLost) {
  const auto first = Start(R"("src-queue": "in", "dest-queue": "out")");
  Publish("", "in", 10);
  first->Step(links::End::kSource);
  first->Step(links::End::kDestination);
  EXPECT_EQ(destination_.Ready("out"), 10);
  first->Cut(links::End::kSource);  // Before the acknowledgements arrive.
  EXPECT_EQ(source_.Ready("in"), 10);
  const auto second = Start(R"("src-queue": "in", "dest-queue": "out")");
  EXPECT_EQ(destination_.Ready("out"), 10);
  second->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

// Connections are lost at any time, brokers answer late, the destination is often full, and another
// node takes the shovel over.
TEST_F(ShovelLogicTest, EachMessageArrivesOnceWhateverFails) {
  constexpr int kSteps = 5000;
  Declare(&source_, "in");
  OnChannel(&destination_, [](client::Channel& channel) {
    client::QueueSpec queue("out");
    queue.arguments = {{"x-max-length", 20}, {"x-overflow", "reject-publish"}};
    channel.DeclareQueue(queue, nullptr);
  });
  std::vector<std::string> sent;
  std::vector<std::string> arrived;
  const auto publish = [&] {
    amqp::Properties properties;
    properties.message_id = sent.emplace_back(absl::StrCat(sent.size()));
    Publish("", "in", 1, properties);
  };
  const auto take = [&] {
    while (destination_.Ready("out") > 0) {
      arrived.push_back(*amqp::Properties::DecodeValid(Get("out").properties).message_id);
    }
  };
  base::Rng random(1);
  std::unique_ptr<TestRun> run;
  for (int step = 0; step < kSteps || (arrived.size() < sent.size() && step < 2 * kSteps); ++step) {
    if (run == nullptr || run->IsOver()) {
      run = Start(absl::StrCat(R"("src-queue": "in", "dest-queue": "out", "src-prefetch-count": )",
                               1 + random.Below(30)));
    }
    const links::End end = random.Below(2) == 0 ? links::End::kSource : links::End::kDestination;
    const uint64_t choice = step < kSteps ? random.Below(10) : 0;  // No more faults in the end.
    if (choice <= 1) {
      run->Pass(absl::Seconds(1));
      take();
    } else if (choice == 2) {
      run->Cut(end);
    } else if (choice == 3) {
      run = nullptr;
    } else if (choice <= 6) {
      publish();
    } else {
      run->Step(end);
    }
  }
  EXPECT_GT(sent.size(), 1000);
  std::sort(sent.begin(), sent.end());
  std::sort(arrived.begin(), arrived.end());
  EXPECT_EQ(arrived, sent);
}

constexpr char kFromExchange[] = R"("src-exchange": "x", "dest-queue": "out")";

class ExchangeShovelTest : public ShovelLogicTest {
 protected:
  ExchangeShovelTest() { DeclareExchange(); }
  void DeclareExchange() {
    OnChannel(&source_, [](client::Channel& channel) {
      channel.DeleteExchange("x", {}, nullptr);
      channel.DeclareExchange(client::ExchangeSpec("x", "fanout"), nullptr);
    });
  }
  static std::string QueueOf(TestRun& run) {
    return run.status().details.at("src_exchange_queue").as_string().c_str();
  }
};

TEST_F(ExchangeShovelTest, MessagesWaitWhileTheShovelIsDown) {
  const std::string queue = QueueOf(*Start(kFromExchange));
  EXPECT_EQ(source_.directory.Find("/", queue)->type, cluster::QueueType::kQuorum);
  EXPECT_EQ(source_.directory.Find("/", queue)->config.delivery_limit, std::nullopt);
  Publish("x", "", 5);
  Start(kFromExchange);
  EXPECT_EQ(destination_.Ready("out"), 5);
  EXPECT_TRUE(Start(kFromExchange, ShovelLogic::Purpose::kRemove)->is_finished);
  EXPECT_EQ(source_.directory.Find("/", queue), nullptr);
}

TEST_F(ExchangeShovelTest, TheQueueOfAChangedShovelIsEmptiedAndDeleted) {
  const std::string queue = QueueOf(*Start(kFromExchange));
  Publish("x", "", 5);
  const auto retirement = Start(kFromExchange, ShovelLogic::Purpose::kRetire);
  Publish("x", "", 2);
  for (int i = 0; i < 3; ++i) retirement->Pass(absl::Seconds(1));
  EXPECT_TRUE(retirement->is_finished);
  EXPECT_EQ(destination_.Ready("out"), 5);
  EXPECT_EQ(source_.directory.Find("/", queue), nullptr);
}

TEST_F(ExchangeShovelTest, UsesATemporaryQueueWithoutThePermissionAndSaysSo) {
  const std::string queue = QueueOf(*Start(kFromExchange));
  Start(kFromExchange, ShovelLogic::Purpose::kRemove);
  source_.backend.Forbid(broker::Right::kConfigure, queue);
  const auto run = Start(kFromExchange);
  Publish("x", "", 2);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 2);
  EXPECT_THAT(run->status().details.at("warning").as_string().c_str(),
              HasSubstr("temporary queue"));
}

TEST_F(ExchangeShovelTest, WarrenReportsTheDeletionOfTheExchangeAtOnce) {
  const auto run = Start(kFromExchange);
  DeclareExchange();
  run->Run();
  EXPECT_TRUE(run->IsOver());
}

TEST_F(ExchangeShovelTest, ARemovedBindingIsRestoredWithinASecond) {
  const auto run = Start(kFromExchange);
  for (int i = 0; i < 10; ++i) run->Pass(absl::Seconds(1));
  OnChannel(&source_, [&](client::Channel& channel) {
    channel.Unbind({"x", QueueOf(*run), ""}, nullptr);
  });
  run->Run();
  run->Pass(absl::Seconds(1));
  Publish("x", "", 2);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 2);
}

TEST_F(ExchangeShovelTest, BindsAgainWithinSecondsAtOtherBrokers) {
  links::testing::ImitateRabbitMq(&source_);
  const auto run = Start(kFromExchange);
  DeclareExchange();
  for (int i = 0; i < 4; ++i) run->Pass(absl::Seconds(1));
  Publish("x", "", 2);
  run->Run();
  EXPECT_EQ(destination_.Ready("out"), 2);
}

TEST_F(ShovelLogicTest, TheHeaderCcReachesNoOtherQueue) {
  Declare(&source_, "in");
  Declare(&destination_, "other");
  amqp::Properties properties;
  properties.headers = amqp::Table{{"CC", amqp::Array{"other"}}};
  Publish("", "in", 1, properties);
  Start(R"("src-queue": "in", "dest-queue": "out")");
  EXPECT_EQ(destination_.Ready("other"), 0);
  EXPECT_EQ(amqp::Properties::DecodeValid(Get("out").properties), properties);
  links::testing::ImitateRabbitMq(&destination_);
  Publish("", "in", 1, properties);
  Start(R"("src-queue": "in", "dest-queue": "out")");
  EXPECT_EQ(destination_.Ready("other"), 0);
  EXPECT_EQ(destination_.Ready("out"), 1);
}

TEST_F(ShovelLogicTest, AForwardHeaderThatIsNoArrayIsKept) {
  Declare(&source_, "in");
  amqp::Properties properties;
  properties.headers = amqp::Table{{"x-shovelled", "earlier"}};
  Publish("", "in", 1, properties);
  Start(R"("src-queue": "in", "dest-queue": "out", "dest-add-forward-headers": true)");
  const amqp::Table headers = *amqp::Properties::DecodeValid(Get("out").properties).headers;
  EXPECT_EQ(headers.Find("x-shovelled")->AsArray()->at(1), amqp::Value("earlier"));
}

TEST_F(ShovelLogicTest, TheRateIsLimited) {
  Declare(&source_, "in");
  Publish("", "in", 100);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "rate-limit": 20)");
  EXPECT_LE(destination_.Ready("out"), 3);
  for (int i = 0; i < 200; ++i) run->Pass(absl::Milliseconds(10));
  EXPECT_GE(destination_.Ready("out"), 38);
  EXPECT_LE(destination_.Ready("out"), 44);
  // Only a second's worth of messages is on the way.
  EXPECT_LE(run->counters().forwarded + source_.Ready("in"), 100);
  EXPECT_GE(run->counters().forwarded + source_.Ready("in"), 80);
}

TEST_F(ShovelLogicTest, ReportsTheLengthOfTheSourceQueue) {
  Declare(&source_, "in");
  Publish("", "in", 30);
  const auto run = Start(R"("src-queue": "in", "dest-queue": "out", "src-prefetch-count": 1)");
  run->Pass(absl::Seconds(6));
  EXPECT_EQ(run->backlog(), 0);
}

}  // namespace
}  // namespace warren::shovel
