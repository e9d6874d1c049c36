// Tests traces through the API.
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class TracesTest : public ApiTest {
 protected:
  void Publish(const std::string& payload) const {
    const Reply reply =
        Post("/api/exchanges/orders/amq.default/publish",
             R"({"properties":{},"routing_key":"q","payload_encoding":"string","payload":")" +
                 payload + "\"}");
    EXPECT_EQ(reply.text, R"({"routed":true})");
  }
};

TEST_F(TracesTest, MessagesAreWrittenToAFile) {
  ASSERT_EQ(Put("/api/queues/orders/q", R"({"durable":true})").status, 201);
  EXPECT_EQ(Get("/api/traces").text, "[]");
  EXPECT_EQ(Get("/api/trace-files/").text, "[]");
  ASSERT_EQ(Put("/api/traces/orders/t", R"({"format":"text","pattern":"#"})").status, 201);
  EXPECT_EQ(Get("/api/vhosts/orders").body.at("tracing"), true);
  Publish("first");
  Publish("second");
  const Reply trace = Get("/api/traces/orders/t");
  EXPECT_EQ(trace.body.at("format"), "text");
  EXPECT_EQ(trace.body.at("queue").at("vhost"), "orders");
  EXPECT_EQ(Get("/api/traces/orders/").body.get_array().size(), 1U);
  EXPECT_EQ(Get("/api/traces/%2F").text, "[]");
  EXPECT_EQ(Delete("/api/traces/orders/t").status, 204);
  EXPECT_EQ(Delete("/api/traces/orders/t").status, 404);
  EXPECT_EQ(Get("/api/vhosts/orders").body.at("tracing"), false);

  EXPECT_EQ(Get("/api/trace-files").body.at(0).at("name"), "t.log");
  const Reply file = Get("/api/trace-files/t.log");
  EXPECT_EQ(file.headers.Get("content-type"), "text/plain; charset=utf-8");
  EXPECT_THAT(file.text, HasSubstr("Payload: \nfirst\n"));
  EXPECT_THAT(file.text, HasSubstr("Payload: \nsecond\n"));
  const Reply part = Ask({.path = "/api/trace-files/t.log",
                          .headers = {{"range", "bytes=1-3"}, {"accept", "text/plain"}}});
  EXPECT_EQ(part.status, 206);
  EXPECT_EQ(part.text, "===");
  EXPECT_EQ(
      Ask({.path = "/api/trace-files/t.log", .headers = {{"range", "bytes=9999999-"}}}).status,
      416);
  EXPECT_EQ(Delete("/api/trace-files/t.log").status, 204);
  EXPECT_EQ(Get("/api/trace-files/t.log").status, 404);
}

TEST_F(TracesTest, OtherChangesOfAVhostDoNotEndTracing) {
  ASSERT_EQ(Put("/api/vhosts/orders", R"({"tracing":true})").status, 204);
  ASSERT_EQ(Put("/api/vhosts/orders", R"({"description":"x"})").status, 204);
  EXPECT_EQ(Get("/api/vhosts/orders").body.at("tracing"), true);
  ASSERT_EQ(Put("/api/vhosts/orders", R"({"tracing":false})").status, 204);
  EXPECT_EQ(Get("/api/vhosts/orders").body.at("tracing"), false);
}

TEST_F(TracesTest, InvalidTracesAreRefused) {
  const auto put = [this](const std::string& name, const std::string& body) {
    return Put("/api/traces/orders/" + name, body).status;
  };
  EXPECT_EQ(put("t", R"({"pattern":"#"})"), 400);
  EXPECT_EQ(put("t", R"({"format":"text"})"), 400);
  EXPECT_EQ(put("t", R"({"format":"ebcdic","pattern":"#"})"), 400);
  EXPECT_EQ(put("t", R"({"format":"text","pattern":"#","max_payload_bytes":"abc"})"), 400);
  for (const char* const name : {"%2Fetc%2Fpasswd", "..%2Ft", "a%2F..%2F..%2Ft", "a%5Cb"}) {
    EXPECT_EQ(put(name, R"({"format":"text","pattern":"#"})"), 400) << name;
  }
  EXPECT_EQ(put("t", R"({"format":"text","pattern":"#","tracer_connection_username":"app",)"
                     R"("tracer_connection_password":"wrong"})"),
            400);
  EXPECT_EQ(Get("/api/traces").text, "[]");
  EXPECT_EQ(
      Put("/api/traces/node/warren@nobody/orders/t", R"({"format":"text","pattern":"#"})").status,
      400);
  EXPECT_EQ(Get("/api/traces", "monitor").status, 401);
  EXPECT_EQ(Get("/api/trace-files", "policymaker").status, 401);
}

TEST_F(TracesTest, TracerHasItsOwnUser) {
  const std::string body =
      R"({"format":"json","pattern":"#","max_payload_bytes":3,)"
      R"("tracer_connection_username":"app","tracer_connection_password":"example"})";
  ASSERT_EQ(Put("/api/traces/node/warren@node1/orders/t", body).status, 201);
  EXPECT_EQ(Put("/api/traces/orders/t", body).status, 400);
  const Reply trace = Get("/api/traces/node/warren@node1/orders/t");
  EXPECT_EQ(trace.body.at("tracer_connection_username"), "app");
  EXPECT_EQ(trace.body.at("max_payload_bytes"), 3);
  EXPECT_THAT(trace.text, Not(HasSubstr("example")));
}

}  // namespace
}  // namespace warren::management::testing
