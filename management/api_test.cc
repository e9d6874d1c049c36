#include "management/api.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/utf8.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

using ::testing::HasSubstr;

std::string Reason(const Reply& reply) {
  return reply.body.is_object() ? json::serialize(reply.body.at("reason")) : "";
}

TEST_F(ApiTest, LoginsMatchRabbitMq) {
  constexpr char kChallenge[] = "Basic realm=\"RabbitMQ Management\"";
  const Reply nobody = Get("/api/whoami", "");
  EXPECT_EQ(nobody.status, 401);
  EXPECT_EQ(nobody.text, "");
  EXPECT_EQ(nobody.headers.Get("www-authenticate"), kChallenge);

  const Reply wrong = Ask({.path = "/api/whoami", .password = "wrong"});
  EXPECT_EQ(wrong.status, 401);
  EXPECT_EQ(wrong.text, R"({"error":"not_authorized","reason":"Login failed"})");
  EXPECT_EQ(wrong.headers.Get("www-authenticate"), kChallenge);
  EXPECT_EQ(Get("/api/whoami", "nosuch").text, wrong.text);

  const Reply no_tag = Get("/api/whoami", "app");
  EXPECT_EQ(no_tag.status, 401);
  EXPECT_EQ(no_tag.text, R"({"error":"not_authorised","reason":"Not management user"})");

  // The second one has no colon.
  for (const char* const malformed : {"Basic ***", "Basic YWRtaW4="}) {
    EXPECT_EQ(
        Ask({.path = "/api/whoami", .user = "", .headers = {{"authorization", malformed}}}).status,
        400);
  }
  EXPECT_EQ(
      Ask({.path = "/api/whoami", .user = "", .headers = {{"authorization", "Bearer x"}}}).status,
      401);
  EXPECT_EQ(Get("/api/whoami").body.at("name"), "admin");
}

TEST_F(ApiTest, MethodsAndPathsMatchRabbitMq) {
  const std::string queue = "/api/queues/orders/q";
  const Reply options = Ask({.method = "OPTIONS", .path = queue, .user = ""});
  EXPECT_EQ(options.status, 200);
  EXPECT_EQ(options.headers.Get("allow"), "HEAD, GET, PUT, DELETE, OPTIONS");
  const Reply patch = Ask({.method = "PATCH", .path = queue});
  EXPECT_EQ(patch.status, 405);
  EXPECT_EQ(patch.headers.Get("allow"), options.headers.Get("allow"));
  EXPECT_EQ(Ask({.method = "FOO", .path = "/api/whoami"}).status, 501);
  EXPECT_EQ(Get("/api/nosuch").text, R"({"error":"Object Not Found","reason":"Not Found"})");
  EXPECT_EQ(Get("/api//overview").status, 404);
  EXPECT_EQ(Get("/api/queues///q").status, 404);
  EXPECT_EQ(Get("/api/queues/%ZZ/q").status, 400);
  EXPECT_EQ(Get("/api/queues/%FF/q").status, 404);
  EXPECT_EQ(Get("/api/queues/?columns=name").status, 200);
  EXPECT_EQ(Get("/").status, 404);
  EXPECT_EQ(Ask({.method = "HEAD", .path = "/api/whoami"}).status, 200);
}

TEST_F(ApiTest, ClientsMustAcceptJson) {
  const auto status = [this](const char* accept) {
    return Ask({.path = "/api/whoami", .headers = {{"accept", accept}}}).status;
  };
  EXPECT_EQ(status("text/html"), 406);
  EXPECT_EQ(status("application/bigwig"), 406);
  EXPECT_EQ(status("*/*"), 200);
  EXPECT_EQ(status("text/plain, Application/JSON;q=0.9"), 200);
}

TEST_F(ApiTest, HostileRequestsAreRefusedOrHarmless) {
  const std::vector<std::string> texts = {
      "",       "%00", "..", "%2e%2e%2f", "%",           std::string(5000, 'x'),
      "%FF%FE", "~",   "~~", "{vhost}",   "amq.default", "%F0%9F%90%87"};
  const std::vector<std::string> bodies = {
      "{",
      "[]",
      "null",
      "5",
      "\"{}\"",
      R"({"arguments":5})",
      R"({"a":{"b":[{}]}})",
      std::string(200, '['),
      "\xFF\xFE",
      R"({"count":1e999})",
      R"({"tags":[[]],"password":{}})",
      R"({"value":null})",
      R"({"pattern":"((((","definition":{"max-length":{}}})",
      R"({"routing_key":{},"properties":5,"payload":[],"payload_encoding":1})"};
  const std::string query =
      "?columns=.,..a&sort=a.b.c&page=%FF&page_size=9999999999999999999&name=(";
  const RouteTable table;
  size_t next = 0;
  for (const Route& route : table.routes()) {
    for (const std::string& text : texts) {
      std::string path;
      for (const std::string_view segment : SplitPath(route.path)) {
        absl::StrAppend(&path, "/", segment.starts_with('{') ? text : std::string(segment));
      }
      const Reply reply = Ask({.method = std::string(route.method),
                               .path = path + (next % 2 == 0 ? query : ""),
                               .body = bodies[next % bodies.size()]});
      ++next;
      EXPECT_TRUE(reply.status < 500 || reply.status == 503) << route.method << " " << path;
      EXPECT_EQ(reply.text, base::ToValidUtf8(reply.text)) << path;
      const bool is_json = reply.headers.Get("content-type") == "application/json";
      if (reply.status == 200 && is_json && !reply.text.empty()) {
        EXPECT_FALSE(reply.body.is_null() && reply.text != "null") << path << ": " << reply.text;
      }
    }
  }
  EXPECT_EQ(Get("/api/whoami").status, 200);
}

TEST_F(ApiTest, VhostsWithoutPermissionAreHidden) {
  for (const char* const path : {"/api/queues/%2F", "/api/exchanges/%2F/amq.direct",
                                 "/api/bindings/%2F", "/api/vhost-limits/%2F"}) {
    EXPECT_EQ(Get(path, "manager").status, 404) << path;
    EXPECT_EQ(Get(path, "monitor").status, 200) << path;
  }
  EXPECT_EQ(Put("/api/queues/%2F/q", "{}", "manager").status, 404);
  EXPECT_EQ(Put("/api/queues/orders/q", "{}", "monitor").status, 404);
  EXPECT_EQ(Get("/api/policies/%2F/p", "policymaker").status, 404);
  EXPECT_EQ(Get("/api/policies/%2F/p", "manager").status, 401);
  ASSERT_EQ(Delete("/api/permissions/%2F/admin").status, 204);
  EXPECT_EQ(Get("/api/queues/%2F").status, 200);
  EXPECT_EQ(Put("/api/queues/%2F/q", "{}").status, 401);
}

TEST_F(ApiTest, OverviewHasTheFieldsForMonitoringAgents) {
  const Reply reply = Get("/api/overview");
  for (const char* const field : {"message_stats", "queue_totals", "object_totals", "churn_rates",
                                  "rabbitmq_version", "cluster_name", "listeners", "node"}) {
    EXPECT_TRUE(reply.body.get_object().contains(field)) << field;
  }
  EXPECT_EQ(reply.body.at("object_totals").at("exchanges"), 14);
  const Reply other = Get("/api/overview", "manager");
  EXPECT_FALSE(other.body.get_object().contains("node"));
  EXPECT_EQ(other.body.at("object_totals").at("exchanges"), 7);
}

TEST_F(ApiTest, UnresponsiveNodesAreOmittedAndNamed) {
  host_.others = {{.node = "warren@node2", .status = absl::DeadlineExceededError("")},
                  {.node = "warren@node3", .messages = {"{broken"}}};
  host_.AddOther("warren@node4", "nodes { connections: 7 }");
  const Reply reply = Get("/api/overview");
  EXPECT_EQ(reply.status, 200);
  EXPECT_FALSE(reply.body.at("object_totals").get_object().contains("connections"));
  EXPECT_EQ(Get("/api/connections").headers.Get("x-warren-missing-nodes"),
            "warren@node2, warren@node3");
  host_.others = {};
  EXPECT_FALSE(Get("/api/connections").headers.Has("x-warren-missing-nodes"));
}

TEST_F(ApiTest, ASilentNodeFailsChecksAndChangesThatNeedIt) {
  host_.others = {{.node = "warren@node2", .status = absl::ResourceExhaustedError("")}};
  EXPECT_EQ(Get("/api/health/checks/alarms").status, 503);
  EXPECT_EQ(Get("/api/health/checks/local-alarms").status, 200);
  EXPECT_EQ(Get("/api/connections/other").status, 503);
  EXPECT_EQ(Delete("/api/connections/username/app").status, 503);
  EXPECT_EQ(Delete("/api/trace-files/other.log").status, 503);
  EXPECT_EQ(Get("/api/queues/orders/other").status, 404);  // The catalog knows all queues.
}

TEST_F(ApiTest, AStartingNodeHasNoClientsAndFailsNoCheck) {
  host_.others = {
      {.node = "warren@node2", .status = absl::UnavailableError(""), .is_starting = true}};
  host_.AddOther("warren@node3", "nodes { connections: 7 }");
  EXPECT_EQ(Get("/api/overview").body.at("object_totals").at("connections"), 7);
  EXPECT_EQ(Get("/api/health/checks/alarms").status, 200);
  EXPECT_EQ(Get("/api/connections/other").status, 404);
}

TEST_F(ApiTest, ASupersededNodeRefusesChanges) {
  host_.second_cluster.why_superseded = "the cluster has continued without this node";
  EXPECT_EQ(Put("/api/queues/orders/new", "{}").status, 503);
  EXPECT_EQ(Get("/api/queues").status, 200);
}

TEST_F(ApiTest, BrowsersLogInWithAForm) {
  const Reply reply = Post("/api/login", "username=admin&password=example", "");
  ASSERT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body.at("token").at("value"), "YWRtaW46ZXhhbXBsZQ==");
  EXPECT_EQ(Post("/api/login", "username=admin&password=x", "").status, 401);
  EXPECT_EQ(Post("/api/login", std::string(5000, '&'), "").status, 400);
}

TEST_F(ApiTest, OtherWebSitesCannotChangeAnything) {
  const auto post = [this](const char* origin) {
    return Ask({.method = "POST",
                .path = "/api/definitions",
                .body = R"({"vhosts":[{"name":"new"}]})",
                .headers = {{"origin", origin}, {"host", "broker"}}});
  };
  EXPECT_EQ(post("http://evil").status, 403);
  EXPECT_EQ(Get("/api/vhosts/new").status, 404);
  EXPECT_EQ(post("http://broker").status, 204);
}

TEST_F(ApiTest, TheConfigurationCanForbidChanges) {
  host_.node.locks_operator_policies = true;
  host_.node.locks_replicas = true;
  EXPECT_EQ(Put("/api/operator-policies/%2F/p", "{}").status, 405);
  EXPECT_EQ(Delete("/api/queues/quorum/replicas/on/warren@node1/shrink").status, 405);
  EXPECT_EQ(Get("/api/operator-policies/%2F").status, 200);
  EXPECT_EQ(Get("/api/overview").body.at("is_op_policy_updating_enabled"), false);
}

TEST_F(ApiTest, LoginsAreCounted) {
  const std::string before = Get("/api/auth/attempts/warren@node1").text;
  EXPECT_EQ(Ask({.path = "/api/whoami", .password = "wrong"}).status, 401);
  const Reply reply = Get("/api/auth/attempts/warren@node1");
  EXPECT_THAT(before, HasSubstr(R"("protocol":"amqp091","auth_attempts":0)"));
  EXPECT_THAT(before, HasSubstr(R"("protocol":"http","auth_attempts":1,)"));
  EXPECT_EQ(reply.body.at(1),
            json::parse(R"({"protocol":"http","auth_attempts":3,)"
                        R"("auth_attempts_succeeded":2,"auth_attempts_failed":1})"));
  EXPECT_EQ(Delete("/api/auth/attempts/warren@other").status, 404);
}

TEST_F(ApiTest, DeprecatedFeaturesArePermittedOrDenied) {
  const Reply features = Get("/api/deprecated-features");
  for (const json::value& feature : features.body.get_array()) {
    EXPECT_EQ(feature.at("state"), "permitted");
  }
}

TEST_F(ApiTest, FailedHealthChecksReturnTheReason) {
  EXPECT_EQ(Get("/api/health/checks/port-listener/5672").text, R"({"port":5672,"status":"ok"})");
  const Reply port = Get("/api/health/checks/port-listener/1");
  EXPECT_EQ(port.status, 503);
  EXPECT_EQ(port.body.at("missing"), 1);
  EXPECT_EQ(Get("/api/health/checks/port-listener/x").status, 400);
  EXPECT_EQ(Get("/api/health/checks/protocol-listener/amqp091,http").status, 200);
  EXPECT_EQ(Get("/api/health/checks/protocol-listener/AMQP0-9-1").text,
            R"({"protocols":["amqp","http"],"status":"ok"})");
  const Reply protocol = Get("/api/health/checks/protocol-listener/management,amqps");
  EXPECT_EQ(protocol.status, 503);
  EXPECT_EQ(protocol.body.at("missing"), json::value(json::array{"amqp/ssl"}));
  EXPECT_EQ(Get("/api/health/checks/certificate-expiration/1/lightyears").status, 400);
  EXPECT_EQ(Get("/api/health/checks/protocol-listener/amqp1.0").status, 200);
  EXPECT_EQ(Get("/api/health/checks/protocol-listener/mqtt").status, 503);
  host_.listeners[0].set_certificate("server.pem");
  host_.listeners[0].set_certificate_expires(absl::FormatTime(
      "%Y-%m-%d %H:%M:%S", clock_.WallNow() + absl::Hours(24 * 10), absl::UTCTimeZone()));
  EXPECT_EQ(Get("/api/health/checks/certificate-expiration/1/weeks").status, 200);
  EXPECT_EQ(Get("/api/health/checks/certificate-expiration/2/weeks").status, 503);
  const std::string leaders = "/api/health/checks/quorum-queues-without-elected-leaders/";
  EXPECT_EQ(Get(leaders + "all-vhosts/pattern/%5E(%3F!amq)").status, 200);
  EXPECT_EQ(Get(leaders + "all-vhosts/pattern/(").status, 400);
  host_.node.target_nodes = 3;
  EXPECT_EQ(Get("/api/health/checks/reached-target-cluster-size", "").text,
            R"({"online":1,"target":3,"status":"failed",)"
            R"("reason":"target cluster size not reached: 1 of 3 nodes are online"})");
  host_.why_not_ready = "the node is in maintenance";
  const Reply service = Get("/api/health/checks/is-in-service", "");
  EXPECT_EQ(service.status, 503);
  EXPECT_THAT(Reason(service), HasSubstr("maintenance"));

  broker_->ChangeAlarmLimits([](broker::AlarmConfig* limits) { limits->memory_absolute = 0; });
  const Reply alarms = Get("/api/health/checks/alarms");
  EXPECT_EQ(alarms.status, 503);
  EXPECT_EQ(alarms.body.at("alarms").at(0).at("resource"), "memory");
}

TEST_F(ApiTest, OldHealthCheckFailsWhileClientsAreRefused) {
  const auto statuses = [this] {
    return std::pair(Get("/api/healthchecks/node").status,
                     Get("/api/healthchecks/node/warren@node1").status);
  };
  EXPECT_EQ(statuses(), std::pair(200, 200));
  host_.why_not_ready = "the node is in a minority";
  EXPECT_EQ(statuses(), std::pair(503, 503));
  host_.why_not_ready.clear();
  broker_->ChangeAlarmLimits([](broker::AlarmConfig* limits) { limits->memory_absolute = 0; });
  EXPECT_EQ(statuses(), std::pair(503, 503));
}

}  // namespace
}  // namespace warren::management::testing
