// Tests of ?dry_run. tests/interfaces/preview.py compares previews with real changes in a cluster.
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/example.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

class PreviewTest : public ApiTest {
 protected:
  std::string Definitions() const { return Get("/api/definitions").text; }

  static constexpr char kPolicy[] = R"({"pattern":"^q$","definition":{"max-length":1}})";
};

TEST_F(PreviewTest, NoRouteChangesDefinitionsInADryRun) {
  ASSERT_EQ(Put("/api/policies/orders/short", kPolicy).status, 201);
  ASSERT_EQ(Put("/api/operator-policies/orders/short", kPolicy).status, 201);
  const std::string quorum = R"({"durable":true,"arguments":{"x-queue-type":"quorum"}})";
  ASSERT_LT(Put("/api/queues/orders/invoices", quorum).status, 300);
  const std::string before = Definitions();
  const RouteTable table;
  for (const Route& route : table.routes()) {
    const Example example = ExampleOf(route);
    const bool has_query = example.path.find('?') != std::string::npos;
    const Reply reply =
        Ask({.method = std::string(route.method),
             .path = absl::StrCat(example.path, has_query ? "&" : "?", "dry_run=true"),
             .body = std::string(example.body)});
    EXPECT_EQ(reply.status, route.has_dry_run ? 200 : 400) << route.method << " " << route.path;
  }
  EXPECT_EQ(Definitions(), before);
}

TEST_F(PreviewTest, UnclearRequestForADryRunIsRefused) {
  for (const char* const query : {"dry_run", "dry_run=1", "dry_run=TRUE", "dry-run=true",
                                  "dryRun=true", "dry_run=false&dry_run=true"}) {
    EXPECT_EQ(Put(absl::StrCat("/api/policies/orders/p?", query), kPolicy).status, 400) << query;
  }
  EXPECT_EQ(Get("/api/policies/orders/p").status, 404);
  EXPECT_EQ(Put("/api/policies/orders/p?dry_run=false", kPolicy).status, 201);
}

TEST_F(PreviewTest, DryRunIsRefusedLikeTheRealRequest) {
  const std::vector<Call> calls = {
      {.method = "PUT", .path = "/api/policies/orders/p", .user = "manager", .body = kPolicy},
      {.method = "PUT", .path = "/api/policies/%2F/p", .user = "policymaker", .body = kPolicy},
      {.method = "PUT",
       .path = "/api/operator-policies/orders/p",
       .user = "policymaker",
       .body = kPolicy},
      {.method = "PUT",
       .path = "/api/policies/orders/p",
       .body = R"({"pattern":"(","definition":{"max-length":1}})"},
      {.method = "PUT",
       .path = "/api/policies/orders/p",
       .body = R"({"pattern":"q","definition":{"max-length":"long"}})"},
      {.method = "DELETE", .path = "/api/policies/orders/missing"},
      {.method = "POST", .path = "/api/definitions", .user = "policymaker", .body = "{}"},
      {.method = "POST", .path = "/api/definitions", .body = "{"},
      {.method = "POST", .path = "/api/definitions/missing", .body = "{}"},
      {.method = "POST",
       .path = "/api/definitions/orders",
       .body = R"({"bindings":[{"source":"x","destination":"y","destination_type":"queue",)"
               R"("routing_key":""}]})"}};
  for (Call call : calls) {
    const Reply real = Ask(call);
    call.path += "?dry_run=true";
    const Reply dry = Ask(call);
    EXPECT_GE(real.status, 400) << call.path;
    EXPECT_EQ(dry.status, real.status) << call.path;
    EXPECT_EQ(dry.text, real.text) << call.path;
  }
}

TEST_F(PreviewTest, SecretsAreNotShown) {
  const auto definitions = [](const char* secret) {
    return absl::StrCat(R"({"users":[{"name":"u","tags":[],"password":")", secret, R"("}],)",
                        R"("global_parameters":[{"name":"g","value":")", secret, R"("}],)",
                        R"("parameters":[{"vhost":"/","component":"federation-upstream",)",
                        R"("name":"up","value":{"uri":"amqp://u:)", secret, R"(@host"}}]})");
  };
  const Reply created = Post("/api/definitions?dry_run=true", definitions("hidden-1"));
  ASSERT_EQ(Post("/api/definitions", definitions("hidden-1")).status, 204);
  const Reply changed = Post("/api/definitions?dry_run=true", definitions("hidden-2"));
  EXPECT_EQ(created.body.at("changes").as_array().size(), 3U);
  EXPECT_THAT(created.text + changed.text, ::testing::Not(::testing::HasSubstr("hidden")));
  EXPECT_EQ(changed.body.at("changes").at(0).at("detail"), "the password changes");
}

TEST_F(PreviewTest, LongListIsCutButCounted) {
  constexpr size_t kUsers = 5000;
  std::string users;
  for (size_t i = 0; i < kUsers; ++i) {
    absl::StrAppend(&users, i == 0 ? "" : ",", R"({"name":")", std::string(200, 'u'), i,
                    R"(","password_hash":"","tags":[]})");
  }
  const Reply reply = Post("/api/definitions?dry_run=true", R"({"users":[)" + users + "]}");
  ASSERT_EQ(reply.status, 200) << reply.text;
  const size_t listed = reply.body.at("changes").as_array().size();
  EXPECT_LT(listed, kUsers);
  EXPECT_EQ(reply.body.at("changes_omitted").to_number<size_t>(), kUsers - listed);
}

}  // namespace
}  // namespace warren::management::testing
