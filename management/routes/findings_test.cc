#include <string>

#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

class FindingsTest : public ApiTest {
 protected:
  // Returns the kinds that the user sees, separated by spaces.
  std::string Kinds(const std::string& user, const std::string& query = "") const {
    std::string kinds;
    const Reply reply = Get("/api/findings" + query, user);
    for (const json::value& each : reply.body.at("findings").as_array())
      kinds += (kinds.empty() ? "" : " ") + TextAt(each.as_object(), "kind");
    return kinds;
  }
  void PublishWithTimestamp(const std::string& timestamp) const {
    const Reply reply = Post(
        "/api/exchanges/orders/amq.default/publish",
        R"({"routing_key":"q","payload":"x","payload_encoding":"string","properties":{"timestamp":)" +
            timestamp + "}}");
    EXPECT_EQ(reply.text, R"({"routed":true})");
  }
  // Lets another node report a requeue loop in the queue.
  void PlantLoop(const std::string& vhost, const std::string& name) {
    const auto group = (*broker_->topology()->FindVhost(vhost)->FindQueue(name))->group;
    host_.AddOther("warren@node2", "recent { traffic { looping { earlier: 9 later: 9 } group: " +
                                       std::to_string(group.value()) + "}}");
  }
};

TEST_F(FindingsTest, UsersSeeOnlyTheQueuesOfTheirVirtualHosts) {
  ASSERT_EQ(Put("/api/queues/orders/q", R"({"durable":true})").status, 201);
  ASSERT_EQ(Put("/api/queues/%2F/secret", R"({"durable":true})").status, 201);
  PlantLoop("orders", "q");
  PlantLoop("/", "secret");
  EXPECT_EQ(Kinds("monitor", "?vhost=%2F&queue=secret"), "requeue_loop");
  EXPECT_EQ(Kinds("manager", "?vhost=%2F&queue=secret"), "");
  EXPECT_EQ(Kinds("manager", "?vhost=orders"), "requeue_loop");
  EXPECT_EQ(Get("/api/findings", "manager").text.find("secret"), std::string::npos);
  EXPECT_EQ(Get("/api/findings", "monitor").body.at("queues").as_array().size(), 2u);
}

TEST_F(FindingsTest, NodeWithoutSamplesDoesNotClaimToBeHealthy) {
  EXPECT_EQ(Kinds("monitor"), "missing_data");
}

TEST_F(FindingsTest, TimestampOfTheNextMessageIsReadOnlyOnRequest) {
  ASSERT_EQ(Put("/api/queues/orders/q", R"({"durable":true})").status, 201);
  PublishWithTimestamp("1700000000");
  PublishWithTimestamp("1700000005");
  EXPECT_EQ(NumberAt(Get("/api/queues/orders/q").body.as_object(), "head_message_timestamp"),
            1700000000);
  EXPECT_EQ(Get("/api/queues/orders?columns=head_message_timestamp").text,
            R"([{"head_message_timestamp":1700000000}])");
  EXPECT_TRUE(Get("/api/queues/orders").body.at(0).at("head_message_timestamp").is_null());
}

}  // namespace
}  // namespace warren::management::testing
