#include "bench/load/options/options.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "bench/load/plan.h"
#include "tests/support/status_matchers.h"

namespace warren::load {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;
using ::warren::testing::StatusIs;

absl::StatusOr<Options> Parse(std::vector<const char*> arguments) {
  arguments.insert(arguments.begin(), "warren-perf");
  return ParseOptions(static_cast<int>(arguments.size()), arguments.data());
}

TEST(LoadOptionsTest, DefaultsAreOneProducerAndOneConsumer) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options, Parse({}));
  EXPECT_EQ(options.producers, 1u);
  EXPECT_EQ(options.consumers, 1u);
  EXPECT_EQ(options.size, 16u);
  EXPECT_FALSE(options.IsDurable());
}

TEST(LoadOptionsTest, OptionsOfPerfTestAreAccepted) {
  WARREN_ASSERT_OK_AND_ASSIGN(
      const Options options,
      Parse({"-x", "3",          "-y", "2",   "-s", "1024",   "-c",          "256",
             "-f", "persistent", "-q", "200", "-A", "50",     "-r",          "100",
             "-R", "50",         "-z", "30",  "-u", "orders", "-h",          "amqp://u:p@h:1",
             "-C", "10",         "-D", "20",  "-d", "run1",   "--use-millis"}));
  EXPECT_EQ(options.producers, 3u);
  EXPECT_EQ(options.consumers, 2u);
  EXPECT_EQ(options.size, 1024u);
  EXPECT_EQ(options.confirm, 256u);
  EXPECT_TRUE(options.persistent);
  EXPECT_TRUE(options.IsDurable());
  EXPECT_EQ(options.prefetch, 200u);
  EXPECT_EQ(options.multi_ack_every, 50u);
  EXPECT_EQ(options.rate, 100);
  EXPECT_EQ(options.consumer_rate, 50);
  EXPECT_EQ(options.time, absl::Seconds(30));
  EXPECT_THAT(options.Queues(), ElementsAre("orders"));
  EXPECT_THAT(options.uris, ElementsAre("amqp://u:p@h:1"));
  EXPECT_EQ(options.producer_messages, 10u);
  EXPECT_EQ(options.consumer_messages, 20u);
  EXPECT_EQ(options.id, "run1");
}

TEST(LoadOptionsTest, ShortOptionsWithSeveralLettersAreAccepted) {
  WARREN_ASSERT_OK_AND_ASSIGN(
      const Options options,
      Parse({"-qp", "q-%d", "-qpf", "9", "-qpt", "11", "-ad", "false", "-qa",
             "x-max-length=5,x-mode=lazy,x-flag=true", "-X", "4", "-H", "amqp://a,amqp://b"}));
  EXPECT_THAT(options.Queues(), ElementsAre("q-9", "q-10", "q-11"));
  EXPECT_FALSE(options.auto_delete);
  EXPECT_EQ(options.producer_channels, 4u);
  EXPECT_THAT(options.uris, ElementsAre("amqp://a", "amqp://b"));
  EXPECT_THAT(options.queue_arguments,
              ElementsAre(Pair("x-max-length", ArgumentValue(int64_t{5})),
                          Pair("x-mode", ArgumentValue(std::string("lazy"))),
                          Pair("x-flag", ArgumentValue(true))));
}

TEST(LoadOptionsTest, QuorumQueuesAreDurableAndNotDeleted) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options, Parse({"-qq"}));
  EXPECT_TRUE(options.IsDurable());
  EXPECT_FALSE(options.auto_delete);
  EXPECT_THAT(options.queue_arguments,
              ElementsAre(Pair("x-queue-type", ArgumentValue(std::string("quorum")))));
}

TEST(LoadOptionsTest, ErrorsNameTheInvalidOption) {
  const auto refused = [](std::vector<const char*> arguments, const char* what) {
    EXPECT_THAT(Parse(std::move(arguments)),
                StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(what)));
  };
  refused({"-x", "0", "-y", "0"}, "nothing to do");
  refused({"-z", "soon"}, "'soon' is not a duration");
  refused({"-f", "fast"}, "persistent or mandatory");
  refused({"-qp", "q"}, "%d once");
  refused({"-qp", "q%d", "-qpf", "3", "-qpt", "2"}, "must not be higher");
  refused({"-q", "10", "-A", "20"}, "wait forever");
  refused({"--qeue", "a", "-x", "1"}, "unknown option --qeue");
  refused({"-x", "1", "orders"}, "'orders' is not an argument of any option");
  refused({"-qa", "x"}, "NAME=VALUE");
  refused({"--exit-when", "tired"}, "empty or idle");
  refused({"-x", "70000"}, "65,535");
}

TEST(LoadOptionsTest, LossIsAllowedIfTheQueueDropsMessages) {
  EXPECT_FALSE(Parse({"-qa", "x-max-priority=5"})->allow_loss);
  EXPECT_TRUE(Parse({"-qa", "x-max-length=5"})->allow_loss);
  EXPECT_TRUE(Parse({"-qa", "x-message-ttl=5"})->allow_loss);
  // The queue refuses messages instead, and informs the publisher.
  EXPECT_FALSE(Parse({"-qa", "x-max-length=5,x-overflow=reject-publish", "-c", "9"})->allow_loss);
  EXPECT_TRUE(Parse({"-qa", "x-max-length=5,x-overflow=reject-publish"})->allow_loss);
}

TEST(LoadOptionsTest, PrometheusHasADefaultPort) {
  EXPECT_EQ(Parse({"--metrics-prometheus", "-x", "2"})->metrics_prometheus, "8080");
  EXPECT_EQ(Parse({"--metrics-prometheus", "9419"})->metrics_prometheus, "9419");
  EXPECT_EQ(Parse({})->metrics_prometheus, "");
}

TEST(LoadOptionsTest, HelpReturnsACancelledStatus) {
  EXPECT_THAT(Parse({"--help"}), StatusIs(absl::StatusCode::kCancelled, HasSubstr("Examples:")));
}

TEST(LoadOptionsTest, DurationsHaveUnits) {
  EXPECT_EQ(*ParseDuration("2.5"), absl::Milliseconds(2500));
  EXPECT_EQ(*ParseDuration("500ms"), absl::Milliseconds(500));
  EXPECT_EQ(*ParseDuration("2m"), absl::Minutes(2));
  EXPECT_FALSE(ParseDuration("-1").ok());
  // The units are the same as in PerfTest.
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options, Parse({"-L", "1500", "-ct", "5"}));
  EXPECT_EQ(options.consumer_latency, absl::Microseconds(1500));
  EXPECT_EQ(options.confirm_timeout, absl::Seconds(5));
}

TEST(LoadPlanTest, LossIsNotCheckedWithoutStamps) {
  Options options;
  options.id = "p";
  options.size = 7;
  EXPECT_FALSE(MakePlan(options).loss_checked);
  options.size = 8;
  EXPECT_TRUE(MakePlan(options).loss_checked);
}

TEST(LoadPlanTest, ClientsAreDistributedOverTheQueues) {
  Options options;
  options.id = "p";
  options.producers = 3;
  options.consumers = 4;
  options.queue_pattern = "q%d";
  options.queue_to = 2;
  options.threads = 2;
  const Plan plan = MakePlan(options);
  EXPECT_THAT(plan.queues, ElementsAre("q1", "q2"));
  EXPECT_EQ(plan.producers[2].queue, "q1");
  EXPECT_THAT(plan.producers[2].reaches, ElementsAre(0u));
  EXPECT_THAT(plan.consumers_of, ElementsAre(2u, 2u));
  // Each queue has one checker.
  EXPECT_EQ(plan.consumers[0].thread, plan.consumers[2].thread);
  EXPECT_NE(plan.consumers[0].thread, plan.consumers[1].thread);
}

TEST(LoadPlanTest, FanoutReachesAllQueuesAndTopicIsNotChecked) {
  Options options;
  options.id = "p";
  options.queue_pattern = "q%d";
  options.queue_to = 3;
  options.exchange = "x";
  options.exchange_type = "fanout";
  EXPECT_THAT(MakePlan(options).producers[0].reaches, ElementsAre(0u, 1u, 2u));
  options.exchange_type = "topic";
  EXPECT_FALSE(MakePlan(options).loss_checked);
  options.exchange_type = "direct";
  options.routing_key = "k";
  EXPECT_THAT(MakePlan(options).producers[0].reaches, ElementsAre(0u, 1u, 2u));
}

TEST(LoadOptionsTest, AStreamIsDurableAndKeptAndHasAPrefetch) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options, Parse({"-sq", "-sco", "42"}));
  EXPECT_EQ(options.protocol, Protocol::kAmqp);
  EXPECT_THAT(options.queue_arguments,
              ElementsAre(Pair("x-queue-type", ArgumentValue(std::string("stream")))));
  EXPECT_TRUE(options.IsDurable());
  EXPECT_FALSE(options.auto_delete);
  EXPECT_EQ(options.prefetch, 200u);
  EXPECT_TRUE(options.stream_offset == stream::OffsetSpec(stream::Offset(42)));
}

TEST(LoadOptionsTest, TheSchemeSelectsTheStreamProtocol) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options, Parse({"-h", "rabbitmq-stream+tls://u:p@h",
                                                            "-sco", "1970-01-01T00:00:02.5Z"}));
  EXPECT_EQ(options.protocol, Protocol::kStream);
  EXPECT_TRUE(options.stream_queue);
  EXPECT_EQ(options.confirm, 10'000u);
  EXPECT_TRUE(options.stream_offset == stream::OffsetSpec(stream::Timestamp{2500}));
  EXPECT_EQ(AsAmqpUri(options.uris.front()), "amqps://u:p@h");
}

TEST(LoadOptionsTest, EachSubscriberOfMqttReceivesAllMessages) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options options,
                              Parse({"-h", "mqtts://h", "--mqtt-qos", "1", "-y", "2"}));
  EXPECT_EQ(options.protocol, Protocol::kMqtt);
  EXPECT_EQ(options.confirm, 10u);
  EXPECT_TRUE(options.auto_delete);
  EXPECT_THAT(MakePlan(options).producers[0].reaches, ElementsAre(0u, 1u));
  EXPECT_FALSE(Parse({"-h", "mqtt://h", "-qq"}).ok());
  EXPECT_FALSE(Parse({"-h", "mqtt://h", "-c", "5"}).ok());
  EXPECT_FALSE(Parse({"--mqtt-qos", "1"}).ok());
}

TEST(LoadOptionsTest, ConsumersMayUseAnotherProtocolThanProducers) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Options both, Parse({"--protocol", "amqp10"}));
  EXPECT_TRUE(both.has_amqp10_producers && both.has_amqp10_consumers);
  WARREN_ASSERT_OK_AND_ASSIGN(const Options mixed,
                              Parse({"--protocol", "amqp10", "--consumer-protocol", "amqp091"}));
  EXPECT_TRUE(mixed.has_amqp10_producers && !mixed.has_amqp10_consumers);
  EXPECT_FALSE(Parse({"--protocol", "mqtt"}).ok());
  EXPECT_FALSE(Parse({"--protocol", "amqp10", "--sink"}).ok());
  EXPECT_FALSE(Parse({"--protocol", "amqp10", "-h", "rabbitmq-stream://a"}).ok());
}

TEST(LoadOptionsTest, OptionsThatDoNotFitStreamsAreRefused) {
  const auto refusal = [](const char* text) {
    return StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr(text));
  };
  EXPECT_THAT(Parse({"-H", "rabbitmq-stream://a,amqp://b"}), refusal("same protocol"));
  EXPECT_THAT(Parse({"-h", "rabbitmq-stream://a", "-q", "10"}), refusal("--qos"));
  EXPECT_THAT(Parse({"-sq", "-qq"}), refusal("--quorum-queue"));
  EXPECT_THAT(Parse({"-sq", "-ew", "empty"}), refusal("--exit-when idle"));
  EXPECT_THAT(Parse({"-sco", "yesterday"}), refusal("'yesterday'"));
}

TEST(LoadPlanTest, EachConsumerOfAStreamIsCheckedSeparately) {
  Options options;
  options.id = "p";
  options.stream_queue = true;
  options.producers = 2;
  options.consumers = 3;
  options.queue_pattern = "q%d";
  options.queue_to = 2;
  const Plan plan = MakePlan(options);
  EXPECT_THAT(plan.consumers_of, ElementsAre(1u, 1u, 1u));
  EXPECT_THAT(plan.producers[0].reaches, ElementsAre(0u, 2u));
  EXPECT_THAT(plan.producers[1].reaches, ElementsAre(1u));
  options.consumers = 1;
  EXPECT_THAT(MakePlan(options).producers[1].reaches, ElementsAre());
}

TEST(LoadPlanTest, EachChannelHasItsOwnProducer) {
  Options options;
  options.id = "p";
  options.producers = 2;
  options.producer_channels = 2;
  const Plan plan = MakePlan(options);
  ASSERT_EQ(plan.producers.size(), 4u);
  EXPECT_EQ(plan.producers[0].connection, plan.producers[1].connection);
  EXPECT_EQ(plan.producers[3].number, 3);
}

}  // namespace
}  // namespace warren::load
