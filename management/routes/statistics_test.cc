#include "operations/statistics/statistics.h"

#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

class StatisticsTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    ASSERT_EQ(Put("/api/queues/orders/q", R"({"durable":true})").status, 201);
  }
  // Publishes one message to the queue, and waits for its confirm.
  void Publish() const {
    const Reply reply =
        Post("/api/exchanges/orders/amq.default/publish",
             R"({"properties":{},"routing_key":"q","payload":"x","payload_encoding":"string"})");
    EXPECT_EQ(reply.text, R"({"routed":true})");
  }

  base::ManualClock manual_clock_;
};

TEST_F(StatisticsTest, RatesComeFromTheLastTwoSamples) {
  reporter_->statistics().TakeSample();
  Publish();
  EXPECT_EQ(Get("/api/queues/orders/q?columns=messages,messages_details.rate").text,
            R"({"messages":1,"messages_details":{"rate":0E0}})");
}

TEST_F(StatisticsTest, FirstSampleIsAvailableImmediately) {
  Publish();  // A new queue has no numbers until it is served.
  reporter_->statistics().TakeSample();
  constexpr char kRanges[] =
      "?lengths_age=3600&lengths_incr=60&msg_rates_age=60&msg_rates_incr=5&node_stats_age=60"
      "&node_stats_incr=5";
  const auto samples = [](const json::value& object, const char* name) {
    return object.at(name).at("samples").get_array().size();
  };
  const Reply overview = Get(absl::StrCat("/api/overview", kRanges));
  EXPECT_EQ(samples(overview.body.at("queue_totals"), "messages_details"), 1u);
  EXPECT_EQ(samples(overview.body.at("message_stats"), "publish_details"), 1u);
  const Reply queue = Get(absl::StrCat("/api/queues/orders/q", kRanges));
  EXPECT_EQ(samples(queue.body, "messages_details"), 1u);
  const Reply node = Get(absl::StrCat("/api/nodes/rabbit@node1", kRanges));
  EXPECT_EQ(samples(node.body, "mem_used_details"), 1u);
}

TEST_F(StatisticsTest, ExchangesAndChannelsCountTheirMessages) {
  Publish();
  const Reply exchange = Get("/api/exchanges/orders/amq.default");
  EXPECT_EQ(exchange.body.at("message_stats").at("publish_in"), 1);
  EXPECT_EQ(exchange.body.at("message_stats").at("publish_out"), 1);
  EXPECT_FALSE(Get("/api/exchanges/orders/amq.topic").body.as_object().contains("message_stats"));
  const auto client = Connect();
  const Reply channels = Get("/api/channels");
  ASSERT_EQ(channels.body.as_array().size(), 1u);
  EXPECT_EQ(channels.body.at(0).at("message_stats").at("publish"), 0);
}

TEST_F(StatisticsTest, FewQueuesAreVisitedForEachRequest) {
  operations::Statistics statistics(broker_.get(), &manual_clock_);
  statistics.TakeSample();
  Publish();
  EXPECT_EQ(statistics.CurrentTotals().of_queues.ready, 1u);
}

TEST_F(StatisticsTest, SumsOfManyQueuesComeFromARecentSample) {
  operations::Statistics statistics(broker_.get(), &manual_clock_, /*replicas_visited_max=*/0);
  Publish();
  EXPECT_EQ(statistics.CurrentTotals().of_queues.ready, 1u);  // There is no sample yet.
  statistics.TakeSample();
  Publish();
  manual_clock_.Advance(operations::Statistics::kSumsAgeMax);
  EXPECT_EQ(statistics.CurrentTotals().of_queues.ready, 1u);
  EXPECT_EQ(statistics.CurrentTotals().counters.published, 2u);

  manual_clock_.StepWall(-absl::Hours(1));
  manual_clock_.Advance(absl::Milliseconds(1));
  EXPECT_EQ(statistics.CurrentTotals().of_queues.ready, 2u);
}

TEST_F(StatisticsTest, ExchangesCountConfirmedAndUnroutableMessages) {
  const auto client = Connect();
  client->Publish("", "nosuch", "dropped");
  client->Call<amqp::ConfirmSelectOk>(amqp::ConfirmSelect{});
  client->Publish("", "q", "confirmed");
  client->Expect<amqp::BasicAck>();
  // The API publishes with a confirm, and with the flag mandatory.
  Post("/api/exchanges/orders/amq.direct/publish",
       R"({"properties":{},"routing_key":"","payload":"returned","payload_encoding":"string"})");

  std::map<std::string, broker::ExchangeTraffic> traffic;
  for (const broker::ExchangeTrafficRow& row : broker_->ListExchangeTraffic()) {
    traffic[row.exchange->name] += row.traffic;
  }
  EXPECT_EQ(traffic[""].published, 2u);
  EXPECT_EQ(traffic[""].confirmed, 1u);
  EXPECT_EQ(traffic[""].unroutable_dropped, 1u);
  EXPECT_EQ(traffic[""].unroutable_returned, 0u);
  EXPECT_EQ(traffic["amq.direct"].confirmed, 1u);
  EXPECT_EQ(traffic["amq.direct"].unroutable_returned, 1u);
}

}  // namespace
}  // namespace warren::management::testing
