// Tests the API's effects on the broker, for each resource.
#include <atomic>
#include <boost/json/serialize.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/percent_encoding.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

using ::testing::HasSubstr;

// Three seconds pass between two calls of Now().
class SlowClock final : public base::Clock {
 public:
  base::MonotonicTime Now() const override {
    return base::MonotonicTime(absl::Seconds(3) * ++calls_);
  }
  absl::Time WallNow() const override { return absl::UnixEpoch(); }

 private:
  mutable std::atomic<int> calls_ = 0;
};

class ResourcesTest : public ApiTest {
 protected:
  void SetUp() override {
    ApiTest::SetUp();
    ASSERT_EQ(Put("/api/queues/orders/q", R"({"durable":true})").status, 201);
    ASSERT_EQ(Put("/api/exchanges/orders/x", R"({"type":"topic","durable":true})").status, 201);
  }
  Reply Publish(const std::string& key, const std::string& payload,
                const std::string& user = "admin") const {
    return Post("/api/exchanges/orders/amq.default/publish",
                json::serialize(json::object{{"properties", json::object()},
                                             {"routing_key", Text(key)},
                                             {"payload", Text(payload)},
                                             {"payload_encoding", "string"}}),
                user);
  }
  Reply GetMessages(const std::string& ackmode, int count = 10) const {
    return Post("/api/queues/orders/q/get",
                json::serialize(json::object{
                    {"count", count}, {"ackmode", Text(ackmode)}, {"encoding", "auto"}}));
  }
};

TEST_F(ResourcesTest, RepeatedQueueDeclarationsAreCompared) {
  constexpr char kBody[] = R"({"durable":true,"arguments":{"x-max-length":10}})";
  EXPECT_EQ(Put("/api/queues/orders/limited", kBody).status, 201);
  EXPECT_EQ(Put("/api/queues/orders/limited", kBody).status, 204);
  const Reply other = Put("/api/queues/orders/limited", R"({"durable":false})");
  EXPECT_EQ(other.status, 400);
  EXPECT_THAT(other.text, HasSubstr("inequivalent arg 'durable' for queue 'limited'"));
  EXPECT_EQ(Get("/api/queues/orders/limited").body.at("arguments").at("x-max-length"), 10);
  // Strings, as rabbitmqadmin sends them.
  EXPECT_EQ(Put("/api/queues/orders/limited",
                R"({"durable":"true","auto_delete":"false","arguments":{"x-max-length":10}})")
                .status,
            204);
}

TEST_F(ResourcesTest, BrokersPermissionsApply) {
  EXPECT_EQ(Put("/api/queues/orders/amq.mine", "{}").text,
            R"({"error":"not_authorised","reason":"Access refused."})");
  EXPECT_EQ(Put("/api/queues/orders/mine", "{}", "manager").status, 401);
  EXPECT_EQ(Put("/api/queues/orders/manager.mine", "{}", "manager").status, 201);
  EXPECT_EQ(Put("/api/queues/nosuch/q", "{}").text,
            R"({"error":"not_found","reason":"vhost_not_found"})");
  EXPECT_EQ(Delete("/api/exchanges/orders/amq.direct").status, 401);
  EXPECT_EQ(Delete("/api/exchanges/orders/amq.default").status, 401);
}

TEST_F(ResourcesTest, QueueDeletionSupportsConditions) {
  EXPECT_EQ(Publish("q", "x").text, R"({"routed":true})");
  const Reply refused = Delete("/api/queues/orders/q?if-empty=true");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.text, HasSubstr("not empty"));
  EXPECT_EQ(Delete("/api/queues/orders/q/contents").status, 204);
  EXPECT_EQ(Delete("/api/queues/orders/q?if-empty=true&if-unused=true").status, 204);
  EXPECT_EQ(Delete("/api/queues/orders/q").status, 404);
}

TEST_F(ResourcesTest, MessagesCanBeReadAndRequeued) {
  EXPECT_EQ(Publish("nosuch", "x").text, R"({"routed":false})");
  Publish("q", "one");
  Publish("q", "two");
  const Reply first = GetMessages("ack_requeue_true");
  ASSERT_EQ(first.body.get_array().size(), 2U);
  EXPECT_EQ(first.body.at(0).at("payload"), "one");
  EXPECT_EQ(first.body.at(0).at("message_count"), 1);
  EXPECT_EQ(first.body.at(0).at("redelivered"), false);
  const Reply second = GetMessages("reject_requeue_true", 1);
  EXPECT_EQ(second.body.at(0).at("payload"), "one");
  EXPECT_EQ(second.body.at(0).at("redelivered"), true);
  EXPECT_EQ(GetMessages("ack_requeue_false", 1).body.at(0).at("payload"), "one");
  EXPECT_EQ(GetMessages("reject_requeue_false", -1).body.get_array().size(), 1U);
  EXPECT_EQ(GetMessages("ack_requeue_false").text, "[]");
  EXPECT_EQ(GetMessages("nosuch").status, 400);
}

TEST_F(ResourcesTest, MessagesThatWaitForARetryAreCounted) {
  ASSERT_EQ(Put("/api/queues/orders/late", R"({"durable":true,"arguments":{"x-queue-type":"quorum",
                "x-delayed-retry-type":"all","x-delayed-retry-min":3600000}})")
                .status,
            201);
  Publish("late", "x");
  const Reply got = Post("/api/queues/orders/late/get",
                         R"({"count":1,"ackmode":"reject_requeue_true","encoding":"auto"})");
  EXPECT_EQ(got.body.get_array().size(), 1U);
  const Reply queue = Get("/api/queues/orders/late");
  EXPECT_EQ(queue.body.at("messages"), 1);
  EXPECT_EQ(queue.body.at("messages_ready"), 0);
}

TEST_F(ResourcesTest, SlowQueuesReturnFewerMessages) {
  static const SlowClock clock;  // Outlives the API.
  api_.reset();
  reporter_ = std::make_unique<operations::Reporter>(broker_.get(), &host_, &clock, base::Logger());
  api_ = std::make_unique<Api>(Api::Platform{.reporter = reporter_.get()});
  for (int i = 0; i < 5; ++i) Publish("q", "x");
  const size_t first = GetMessages("ack_requeue_false").body.get_array().size();
  EXPECT_GT(first, 0U);
  EXPECT_LT(first, 5U);
  const size_t second = GetMessages("ack_requeue_false").body.get_array().size();
  EXPECT_EQ(first + second, 5U);
}

TEST_F(ResourcesTest, DefaultExchangeMayHaveAnEmptyName) {
  const Reply reply = Post(
      "/api/exchanges/orders//publish",
      R"({"properties":{"headers":[]},"routing_key":"q","payload":"x","payload_encoding":"string"})");
  EXPECT_EQ(reply.text, R"({"routed":true})");
  EXPECT_EQ(Get("/api/exchanges/orders//bindings/source").body.get_array().size(), 1U);
  EXPECT_EQ(Get("/api/bindings/orders/e//q/q").body.get_array().size(), 1U);
}

TEST_F(ResourcesTest, IncompleteBase64IsRefused) {
  for (const auto& [payload, status] :
       {std::pair("YWJjZA==", 200), std::pair("YWJj\\nZA==", 200), std::pair("YWJjZA", 400),
        std::pair("flibble", 400), std::pair("****", 400)}) {
    const Reply reply = Post("/api/exchanges/orders/amq.default/publish",
                             absl::StrCat(R"({"routing_key":"q","payload_encoding":"base64",)",
                                          R"("properties":{},"payload":")", payload, "\"}"));
    EXPECT_EQ(reply.status, status) << payload;
  }
}

TEST_F(ResourcesTest, MessagesAreShownWithoutDelivery) {
  Publish("q", "one");
  Post("/api/exchanges/orders/amq.default/publish",
       R"({"routing_key":"q","payload":"/w==","payload_encoding":"base64","properties":{}})");
  const Reply peeked = Get("/api/queues/orders/q/messages");
  ASSERT_EQ(peeked.body.get_array().size(), 2U);
  EXPECT_EQ(peeked.body.at(0).at("payload"), "one");
  EXPECT_EQ(peeked.body.at(0).at("state"), "ready");
  EXPECT_EQ(peeked.body.at(0).at("routing_key"), "q");
  EXPECT_EQ(peeked.body.at(1).at("payload_encoding"), "base64");
  EXPECT_EQ(Get("/api/queues/orders/q/messages?first=2&count=1").body.at(0).at("position"), 2);
  EXPECT_EQ(Get("/api/queues/orders/q/messages?first=3").text, "[]");
  EXPECT_EQ(GetMessages("ack_requeue_true").body.at(0).at("redelivered"), false);
  EXPECT_EQ(Get("/api/queues/orders/nosuch/messages").status, 404);
}

TEST_F(ResourcesTest, ShowingMessagesNeedsReadPermission) {
  ASSERT_EQ(
      Put("/api/permissions/orders/manager", R"({"configure":".*","write":".*","read":"^manager"})")
          .status,
      204);
  EXPECT_EQ(Get("/api/queues/orders/q/messages", "manager").status, 401);
  EXPECT_EQ(Get("/api/queues/orders/q/messages", "monitor").status, 404);
}

TEST_F(ResourcesTest, MessagesAreMovedInOrder) {
  ASSERT_EQ(Put("/api/queues/orders/other", R"({"durable":true})").status, 201);
  for (const char* const payload : {"one", "two", "three"}) Publish("q", payload);
  const std::string path = "/api/queues/orders/q/move";
  EXPECT_EQ(Post(path, R"({"destination":"other","count":2})").text, R"({"moved":2,"left":1})");
  EXPECT_EQ(Get("/api/queues/orders/other/messages").body.at(1).at("payload"), "two");
  EXPECT_EQ(Post(path, R"({"destination":"other","count":9})").text, R"({"moved":1,"left":0})");
  EXPECT_EQ(Post(path, R"({"destination":"q","count":1})").status, 400);
  EXPECT_EQ(Post(path, R"({"destination":"nosuch","count":1})").status, 400);
  EXPECT_EQ(Post("/api/queues/orders/nosuch/move", R"({"destination":"q","count":1})").status, 404);
}

TEST_F(ResourcesTest, MovedMessageKeepsItsBlindKeysForItsDeadLetter) {
  ASSERT_EQ(Put("/api/queues/orders/other",
                R"({"durable":true,"arguments":{"x-dead-letter-exchange":"x"}})")
                .status,
            201);
  ASSERT_EQ(Post("/api/bindings/orders/e/x/q/q", R"({"routing_key":"blind"})").status, 201);
  EXPECT_EQ(Post("/api/exchanges/orders/x/publish",
                 R"({"routing_key":"open","payload":"one","payload_encoding":"string",
                     "properties":{"headers":{"BCC":["blind"]}}})")
                .status,
            200);
  EXPECT_EQ(Post("/api/queues/orders/q/move", R"({"destination":"other","count":1})").text,
            R"({"moved":1,"left":0})");
  EXPECT_EQ(Post("/api/queues/orders/other/get",
                 R"({"count":1,"ackmode":"reject_requeue_false","encoding":"auto"})")
                .status,
            200);
  for (int i = 0; i < 2'000 && GetMessages("ack_requeue_true").text == "[]"; ++i)
    absl::SleepFor(absl::Milliseconds(10));
  EXPECT_THAT(GetMessages("ack_requeue_false").text, HasSubstr(R"("payload":"one")"));
}

TEST_F(ResourcesTest, RouteIsFoundWithoutPublishing) {
  ASSERT_EQ(Post("/api/bindings/orders/e/x/q/q", R"({"routing_key":"order.#"})").status, 201);
  const std::string path = "/api/exchanges/orders/x/route";
  EXPECT_EQ(Post(path, R"({"routing_key":"order.new"})").text,
            R"({"queues":["q"],"delaying_in":[]})");
  EXPECT_EQ(Post(path, R"({"routing_key":"x","headers":{"CC":["order.old"]}})").text,
            R"({"queues":["q"],"delaying_in":[]})");
  EXPECT_EQ(Post(path, R"({"routing_key":"invoice"})").text, R"({"queues":[],"delaying_in":[]})");
  EXPECT_EQ(Post("/api/exchanges/orders/nosuch/route", "{}").status, 404);
  EXPECT_EQ(GetMessages("ack_requeue_true").text, "[]");
}

TEST_F(ResourcesTest, StopCheckListsQueuesWithoutOtherReplicas) {
  const Reply check = Get("/api/nodes/node1/stop-check");
  EXPECT_EQ(check.body.at("safe"), false);
  EXPECT_THAT(check.text, HasSubstr("queue 'q' in vhost 'orders'"));
  EXPECT_EQ(Get("/api/nodes/nosuch/stop-check").status, 404);
  EXPECT_EQ(Get("/api/nodes/node1/stop-check", "manager").status, 401);
}

TEST_F(ResourcesTest, StopCheckSeparatesSilentNodesFromQueues) {
  host_.others = {{.node = "warren@node2", .status = absl::DeadlineExceededError("")}};
  host_.AddOther("warren@node3", "critical { type: 'catalog' why: 'has no leader' }");
  const Reply check = Get("/api/nodes/node1/stop-check");
  EXPECT_EQ(check.body.at("queues").at(0).at("readable_name"), "the catalog");
  EXPECT_THAT(check.text, HasSubstr(R"("nodes_without_answer":["warren@node2"])"));
}

TEST_F(ResourcesTest, MessagePropertiesAreKept) {
  constexpr char kProperties[] =
      R"({"content_type":"text/plain","headers":{"n":1,"s":"x","b":true,"l":[1,2],"t":{"k":"v"}},)"
      R"("delivery_mode":2,"priority":3,"correlation_id":"c","reply_to":"r","expiration":"60000",)"
      R"("message_id":"id-1","timestamp":1700000000,"type":"t","user_id":"admin","app_id":"a"})";
  const Reply published =
      Post("/api/exchanges/orders/amq.default/publish",
           absl::StrCat(R"({"routing_key":"q","payload":"/w==","payload_encoding":"base64",)",
                        R"("properties":)", kProperties, "}"));
  EXPECT_EQ(published.text, R"({"routed":true})");
  const Reply got = GetMessages("ack_requeue_false");
  ASSERT_EQ(got.body.get_array().size(), 1U);
  EXPECT_EQ(json::serialize(got.body.at(0).at("properties")), kProperties);
  EXPECT_EQ(got.body.at(0).at("payload"), "/w==");
  EXPECT_EQ(got.body.at(0).at("payload_encoding"), "base64");
}

TEST_F(ResourcesTest, LargeMessagesAreSupported) {
  const std::string payload(1 << 20, 'x');
  EXPECT_EQ(Publish("q", payload).text, R"({"routed":true})");
  const Reply got = GetMessages("ack_requeue_false");
  EXPECT_EQ(got.body.at(0).at("payload_bytes"), 1 << 20);
  EXPECT_EQ(got.body.at(0).at("payload"), json::value(Text(payload)));
}

TEST_F(ResourcesTest, OnlyAdministratorsCanPublishDuringAlarms) {
  ASSERT_EQ(
      Put("/api/permissions/orders/manager", R"({"configure":"","write":".*","read":""})").status,
      204);
  EXPECT_EQ(Publish("q", "x", "manager").text, R"({"routed":true})");
  broker_->ChangeAlarmLimits([](broker::AlarmConfig* limits) { limits->memory_absolute = 0; });
  // The alarm starts when the broker next checks its resources.
  const base::MonotonicTime until = clock_.Now() + absl::Seconds(20);
  Reply refused;
  do {
    refused = Publish("q", "x", "manager");
  } while (refused.status == 200 && clock_.Now() < until);
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.text, HasSubstr("publishers are blocked: low on memory"));
  EXPECT_EQ(Publish("q", "x").text, R"({"routed":true})");
}

// Uses shared/data/management/binding-keys.json: the properties keys of bindings, and the ways to
// write each one in a path.
TEST_F(ResourcesTest, BindingKeysMayBeEncodedDifferently) {
  struct Row {
    const char* key;
    const char* properties_key;
    const char* location;
  };
  for (const Row& row : {Row{"order.#", "order.%23", "q/order.%2523"}, Row{"a b", "a+b", "q/a%2Bb"},
                         Row{"a+c", "a%2Bc", "q/a%252Bc"}, Row{"100%", "100%25", "q/100%2525"},
                         Row{"x~y", "x%7Ey", "q/x%257Ey"}, Row{"a/b", "a%2Fb", "q/a%252Fb"},
                         Row{"\xC3\xBC", "%C3%BC", "q/%25C3%25BC"}, Row{"", "~", "q/~"}}) {
    const std::string base = "/api/bindings/orders/e/x/q/";
    const Reply made = Post(base + "q", json::serialize(json::object{{"routing_key", row.key}}));
    EXPECT_EQ(made.status, 201);
    EXPECT_EQ(made.headers.Get("location"), row.location);
    const Reply found = Get(base + row.location);
    ASSERT_EQ(found.status, 200) << row.location;
    EXPECT_EQ(found.body.at("routing_key"), row.key);
    EXPECT_EQ(found.body.at("properties_key"), row.properties_key);
    const bool has_tilde = std::string_view(row.key).find('~') != std::string_view::npos;
    if (*row.key != '\0') {
      EXPECT_EQ(Get(base + "q/" + base::EncodePercent(row.key)).status, has_tilde ? 404 : 200)
          << row.key;
    }
    EXPECT_EQ(Delete(base + row.location).status, 204);
    EXPECT_EQ(Delete(base + row.location).status, 404);
  }
}

TEST_F(ResourcesTest, BindingsAreNotDeletedWithoutTheirKey) {
  const std::string path = "/api/bindings/orders/e/x/q/q";
  ASSERT_EQ(Post(path, "{}").status, 201);  // The routing key is empty.
  EXPECT_EQ(Delete(path + "/").status, 405);
  EXPECT_EQ(Delete(path + "//").status, 404);
  EXPECT_EQ(Get(path).body.get_array().size(), 1U);
}

TEST_F(ResourcesTest, BindingsWithArgumentsHaveUniqueKeys) {
  const std::string path = "/api/bindings/orders/e/x/q/q";
  const Reply one = Post(path, R"({"routing_key":"k","arguments":{"a":1,"b":"2"}})");
  const Reply other = Post(path, R"({"routing_key":"k","arguments":{"a":"1"}})");
  const Reply again = Post(path, R"({"routing_key":"k","arguments":{"b":"2","a":1}})");
  EXPECT_EQ(one.headers.Get("location"), again.headers.Get("location"));
  EXPECT_NE(one.headers.Get("location"), other.headers.Get("location"));
  EXPECT_EQ(Delete("/api/bindings/orders/e/x/q/" + std::string(one.headers.Get("location"))).status,
            204);
  ASSERT_EQ(Get(path).body.get_array().size(), 1U);
  EXPECT_EQ(Get(path).body.at(0).at("arguments").at("a"), "1");
  EXPECT_EQ(Post(path, R"({"routing_key":"k","arguments":{"foo":"bar"}})").headers.Get("location"),
            "q/k~lwiNYA");  // As in RabbitMQ.
}

TEST_F(ResourcesTest, QueuesShowTheirPolicy) {
  EXPECT_EQ(
      Put("/api/policies/orders/p",
          R"({"pattern":"^q$","definition":{"max-length":10},"apply-to":"queues"})", "policymaker")
          .status,
      201);
  EXPECT_EQ(Put("/api/operator-policies/orders/o",
                R"({"pattern":"^q$","definition":{"max-length":5},"apply-to":"queues"})")
                .status,
            201);
  const Reply queue = Get("/api/queues/orders/q");
  EXPECT_EQ(queue.body.at("policy"), "p");
  EXPECT_EQ(queue.body.at("operator_policy"), "o");
  EXPECT_EQ(queue.body.at("effective_policy_definition").at("max-length"), 5);
  EXPECT_EQ(
      Put("/api/policies/orders/p", R"({"pattern":"a","definition":{"federation-upstream":"u",)"
                                    R"("federation-upstream-set":"s"}})")
          .status,
      400);
  EXPECT_EQ(Delete("/api/policies/orders/p").status, 204);
  EXPECT_TRUE(Get("/api/queues/orders/q").body.at("policy").is_null());
}

TEST_F(ResourcesTest, UpstreamsAreCheckedAndStored) {
  const std::string path = "/api/parameters/federation-upstream/orders/up";
  const Reply refused = Put(path, R"({"value":{"uri":"amqp://a","max-hops":"2"}})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_EQ(refused.body.at("reason").as_string(),
            "Validation failed\n\nmax-hops should be a number, actually was <<\"2\">>\n");
  EXPECT_EQ(Put(path, R"({"value":{"uri":"amqp://a"}})").status, 201);
  EXPECT_EQ(Put(path, R"({"value":{"uri":"amqp://a"}})").status, 204);
  EXPECT_EQ(Get(path).body.at("value").at("uri"), "amqp://a");
  EXPECT_EQ(Delete(path).status, 204);
  EXPECT_EQ(Put("/api/parameters/nosuch/orders/x", R"({"value":1})").status, 400);
}

TEST_F(ResourcesTest, FederationLinksAreListed) {
  for (const char* const path : {"", "/orders", "/state/down", "/orders/state/running"}) {
    EXPECT_EQ(Get(absl::StrCat("/api/federation-links", path)).text, "[]") << path;
  }
  EXPECT_EQ(Delete("/api/federation-links/vhost/orders/nosuch/n/restart").status, 404);
  // Another node's report without a name.
  host_.AddOther("warren@node2", "links { federation { vhost: 'orders' id: 'x' } }");
  EXPECT_EQ(Delete("/api/federation-links/vhost/orders/x/n/restart").status, 204);
}

TEST_F(ResourcesTest, ExportedDefinitionsCanBeImported) {
  const Reply before = Get("/api/definitions");
  ASSERT_EQ(before.status, 200);
  ASSERT_EQ(Delete("/api/vhosts/orders").status, 204);
  EXPECT_EQ(Post("/api/definitions", before.text).status, 204);
  EXPECT_EQ(Get("/api/definitions").text, before.text);

  const Reply vhost = Get("/api/definitions/orders");
  ASSERT_EQ(Put("/api/vhosts/copy", "{}").status, 201);
  EXPECT_EQ(Post("/api/definitions/copy", vhost.text).status, 204);
  EXPECT_EQ(Get("/api/queues/copy/q").status, 200);
  EXPECT_EQ(Post("/api/definitions", "[]").text,
            R"({"error":"bad_request","reason":"failed_to_parse_json"})");
  const Reply form = Ask({.method = "POST",
                          .path = "/api/definitions",
                          .body = "--b\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\n"
                                  "{\"vhosts\":[{\"name\":\"uploaded\"}]}\r\n--b--\r\n",
                          .headers = {{"content-type", "multipart/form-data; boundary=b"}}});
  EXPECT_EQ(form.status, 204) << form.text;
  EXPECT_EQ(Get("/api/vhosts/uploaded").status, 200);
  EXPECT_EQ(Post("/api/definitions/copy",
                 R"({"queues":[{"name":"listed","type":"","messages":0,"arguments":{}}]})")
                .status,
            204);
  EXPECT_EQ(Get("/api/definitions?download=a%0D%0Ab.json").headers.Get("content-disposition"),
            "attachment; filename=ab.json");
}

TEST_F(ResourcesTest, UnchangedDefinitionsAreNotSentAgain) {
  const auto get = [this](const char* path, std::string tag) {
    return Ask({.path = path, .headers = {{"if-none-match", std::move(tag)}}});
  };
  const std::string tag(Get("/api/definitions").headers.Get("etag"));
  ASSERT_NE(tag, "");
  EXPECT_EQ(get("/api/definitions", tag).status, 304);
  EXPECT_EQ(get("/api/definitions", tag).text, "");
  EXPECT_EQ(get("/api/definitions/orders", tag).status, 200);
  ASSERT_EQ(Put("/api/queues/orders/new", "{}").status, 201);
  EXPECT_EQ(get("/api/definitions", tag).status, 200);
}

TEST_F(ResourcesTest, ConnectionsCanBeListedAndClosed) {
  const auto client = Connect();
  client->Call<amqp::BasicConsumeOk>(amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
  const Reply connections = Get("/api/connections");
  ASSERT_EQ(connections.body.get_array().size(), 1U);
  EXPECT_EQ(connections.body.at(0).at("user"), "app");
  EXPECT_EQ(Get("/api/connections", "manager").text, "[]");
  const std::string name = base::EncodePercent(TextAt(connections.body.at(0).get_object(), "name"));
  EXPECT_EQ(Get("/api/connections/" + name, "manager").status, 401);
  EXPECT_EQ(Get(absl::StrCat("/api/connections/", name, "/channels")).body.get_array().size(), 1U);
  EXPECT_EQ(Get(absl::StrCat("/api/channels/", name, "%20%281%29"))
                .body.at("consumer_details")
                .at(0)
                .at("consumer_tag"),
            "c");
  EXPECT_EQ(Get("/api/consumers/orders").body.at(0).at("queue").at("name"), "q");
  EXPECT_EQ(Get("/api/consumers", "monitor").body.get_array().size(), 1U);
  EXPECT_EQ(Get("/api/consumers", "manager").text, "[]");  // The consumer belongs to app.
  EXPECT_EQ(Get("/api/queues/orders/q").body.at("consumer_details").get_array().size(), 1U);
  EXPECT_EQ(Delete("/api/connections/nosuch").status, 404);
  EXPECT_EQ(Ask({.method = "DELETE",
                 .path = "/api/connections/" + name,
                 .headers = {{"X-Reason", "maintenance window"}}})
                .status,
            204);
  EXPECT_THAT(std::string(client->Expect<amqp::ConnectionClose>().reply_text),
              HasSubstr("maintenance window"));
}

TEST_F(ResourcesTest, QueuesOfAUserAreListed) {
  EXPECT_EQ(Get("/api/users/app/queues").text, "[]");
  const auto client = Connect();
  client->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = "of-app"});
  const Reply queues = Get("/api/users/app/queues", "manager");
  ASSERT_EQ(queues.body.get_array().size(), 1u);
  EXPECT_EQ(queues.body.at(0).at("name"), "of-app");
}

TEST_F(ResourcesTest, DeprecatedFeaturesInUseAreListed) {
  EXPECT_EQ(Get("/api/deprecated-features").body.get_array().size(), 2u);
  EXPECT_EQ(Get("/api/deprecated-features/used").text, "[]");
  const auto client = Connect();
  client->Call<amqp::QueueDeclareOk>(amqp::QueueDeclare{.queue = "transient"});
  const Reply used = Get("/api/deprecated-features/used");
  ASSERT_EQ(used.body.get_array().size(), 1u);
  EXPECT_EQ(used.body.at(0).at("name"), "transient_nonexcl_queues");
}

TEST_F(ResourcesTest, ClusterAlwaysHasANameAndAnIdentifier) {
  EXPECT_EQ(Get("/api/global-parameters/cluster_name").body.at("value"), "test");
  const Reply id = Get("/api/global-parameters/internal_cluster_id");
  EXPECT_THAT(id.text, HasSubstr("rabbitmq-cluster-id-"));
  const Reply definitions = Get("/api/definitions");
  EXPECT_EQ(definitions.body.at("global_parameters"),
            (json::array{json::object{{"name", "cluster_name"}, {"value", "test"}}}));
  EXPECT_EQ(Put("/api/global-parameters/cluster_tags", R"({"value":{"region":"x"}})").status, 201);
  EXPECT_EQ(Get("/api/overview").body.at("cluster_tags").at("region"), "x");
}

TEST_F(ResourcesTest, ConfigurationIsText) {
  const Reply reply = Get("/api/config/effective");
  EXPECT_EQ(reply.text, "heartbeat = 60  # default\n");
  EXPECT_EQ(reply.headers.Get("content-type"), "text/plain; charset=utf-8");
}

TEST_F(ResourcesTest, ReplicasAreListedAddedAndDeleted) {
  ASSERT_EQ(Put("/api/queues/orders/quorum", R"({"arguments":{"x-queue-type":"quorum"}})").status,
            201);
  ASSERT_EQ(Delete("/api/queues/orders/quorum/contents").status, 204);  // Needs a leader.
  const Reply status = Get("/api/queues/quorum/orders/quorum/status");
  ASSERT_EQ(status.status, 200);
  EXPECT_EQ(status.body.at(0).at("Raft State"), "leader");
  EXPECT_GT(status.body.at(0).at("Commit Index").as_int64(), 0);
  EXPECT_EQ(Get("/api/queues/quorum/orders/nosuch/status").status, 404);
  const Reply classic = Get("/api/queues/quorum/orders/q/status");
  EXPECT_EQ(classic.status, 503);
  EXPECT_EQ(classic.body.at("reason"), "classic_queue_not_supported");
  const std::string replicas = "/api/queues/quorum/orders/quorum/replicas/";
  EXPECT_EQ(Post(replicas + "add", R"({"node":"warren@node1"})").status, 204);
  EXPECT_EQ(Post(replicas + "add", R"({"node":"warren@other"})").status, 404);
  EXPECT_EQ(Post(replicas + "add", "{}").status, 400);
  const std::string all = "/api/queues/quorum/replicas/on/warren@node1/";
  EXPECT_EQ(Post(all + "grow", R"({"strategy":"all"})").status, 204);
  EXPECT_EQ(Post(all + "grow", R"({"strategy":"odd"})").status, 400);
  EXPECT_THAT(Delete(all + "shrink").text, HasSubstr("has no other member"));
  EXPECT_EQ(Delete(all + "shrink", "monitor").status, 401);
}

}  // namespace
}  // namespace warren::management::testing
