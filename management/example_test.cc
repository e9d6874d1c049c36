// Executes the examples of docs/http-api.md, and random changes of them.
#include "management/example.h"

#include <array>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "base/text/utf8.h"
#include "management/http/reply.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

class ExampleTest : public ApiTest {
 protected:
  Reply Run(const Route& route, const Example& example) const {
    return Ask({.method = std::string(route.method), .path = example.path, .body = example.body});
  }

  // Creates the objects that the examples use, by the examples that create objects.
  void CreateObjects() const {
    Put("/api/vhosts/orders", "{}");
    Delete("/api/vhosts/orders/deletion/protection");
    Put("/api/permissions/orders/admin", R"({"configure":".*","write":".*","read":".*"})");
    Put("/api/queues/orders/parked", R"({"durable":true})");
    for (const Route& route : table_.routes()) {
      if (route.method == "PUT") Run(route, ExampleOf(route));
    }
    Post("/api/bindings/orders/e/events/q/invoices", R"({"routing_key":"paid"})");
  }

  const RouteTable table_;
};

// The test has no clients, no links, no standby and no OAuth provider.
bool NeedsMoreThanTheTestHas(const Route& route) {
  for (const char* const part :
       {"/connections/{name}", "/connections/{vhost}/{name}", "/channels/{name}",
        "/{channel}/{name}", "/{node}/restart", "/auth/oauth/", "/set-aside/",
        "/sessions/{vhost}/{name}", "/retained/{vhost}/{name}"}) {
    if (route.path.find(part) != std::string_view::npos) return true;
  }
  return false;
}

TEST_F(ExampleTest, AllExamplesSucceed) {
  CreateObjects();
  for (const Route& route : table_.routes()) {
    const Example example = ExampleOf(route);
    EXPECT_EQ(example.path.find('{'), std::string::npos) << example.path;
    // A trace cannot be started twice.
    if (route.method == "PUT" && route.path.starts_with("/api/traces/")) Delete(example.path);
    if (route.path.starts_with("/api/stream/super-streams/")) {  // It cannot be created twice.
      Delete("/api/exchanges/orders/payments");
      for (const char* const key : {"0", "1", "2"})
        Delete(absl::StrCat("/api/queues/orders/payments-", key));
    }
    const Reply reply = Run(route, example);
    if (NeedsMoreThanTheTestHas(route)) {
      EXPECT_EQ(reply.status, 404) << route.method << " " << example.path << ": " << reply.text;
    } else if (route.path.ends_with("/shrink") || route.path.ends_with("/replicas/delete")) {
      EXPECT_NE(reply.text.find("has no other member"), std::string::npos) << reply.text;
    } else if (route.path.ends_with("/checks/standby")) {
      EXPECT_NE(reply.text.find("has no standby"), std::string::npos) << reply.text;
    } else {
      EXPECT_LT(reply.status, 400) << route.method << " " << example.path << ": " << reply.text;
    }
    // A trace creates its file when it starts.
    if (route.method == "DELETE" && route.path.starts_with("/api/trace-files/")) {
      Delete("/api/traces/orders/all");
    }
    if (route.method == "DELETE" || route.path.ends_with("bulk-delete") ||
        route.path.ends_with("protection")) {
      CreateObjects();
    }
  }
}

// Replaces a random part of the text, or inserts at a random place.
void Mutate(base::Rng& rng, std::string* text) {
  static const std::array<std::string, 22> kPieces = {"",
                                                      "/",
                                                      "%",
                                                      "%00",
                                                      "%2F",
                                                      "%FF",
                                                      "\xff",
                                                      "\"",
                                                      "\\u0000",
                                                      "\\ud800",
                                                      "{}",
                                                      "[]",
                                                      "null",
                                                      "-1",
                                                      "1e999",
                                                      "18446744073709551616",
                                                      "true",
                                                      ",",
                                                      ":",
                                                      "(",
                                                      std::string(300, 'x'),
                                                      std::string(200, '[')};
  const size_t at = rng.Below(text->size() + 1);
  text->replace(at, rng.OneIn(2) ? 0 : rng.Below(12), kPieces[rng.Below(kPieces.size())]);
}

// Replaces one value of a JSON text, so that the text stays valid and reaches the handler.
void MutateValue(base::Rng& rng, json::value* value) {
  if (json::object* const object = value->if_object(); object != nullptr && !object->empty()) {
    json::value& field = (object->begin() + rng.Below(object->size()))->value();
    if (field.is_structured() && rng.OneIn(2)) return MutateValue(rng, &field);
    const json::array values = {nullptr,
                                true,
                                -1,
                                1e300,
                                UINT64_MAX,
                                "",
                                "(",
                                json::object(),
                                json::array{json::array(), 1},
                                json::string(300, 'x')};
    field = values[rng.Below(values.size())];
  } else if (value->is_array() && !value->get_array().empty()) {
    MutateValue(rng, &value->get_array().front());
  }
}

TEST_F(ExampleTest, ChangedExamplesAreRefusedOrHarmless) {
  constexpr int kRequests = 3000;
  const std::array<std::string, 4> queries = {
      "page=1&page_size=10&name=in.*&use_regex=true",
      "sort=message_stats.publish&sort_reverse=true",
      "columns=name,arguments.x-queue-type&first=0&count=5",
      "lengths_age=60&lengths_incr=5&msg_rates_age=60&msg_rates_incr=5"};
  base::Rng rng(21);
  std::map<int, int> statuses;
  for (int i = 0; i < kRequests; ++i) {
    if (i % 500 == 0) CreateObjects();
    const Route& route = table_.routes()[rng.Below(table_.routes().size())];
    Example example = ExampleOf(route);
    std::string query = queries[rng.Below(queries.size())];
    boost::system::error_code error;
    json::value body = json::parse(example.body, error);
    if (!error && rng.OneIn(2)) {
      MutateValue(rng, &body);
      example.body = json::serialize(body);
    } else {
      Mutate(rng, std::array{&example.path, &query, &example.body}[rng.Below(3)]);
    }
    // Keeps the vhost, so that the other requests reach their handlers.
    if (route.method == "DELETE" && example.path == "/api/vhosts/orders") continue;
    absl::StrAppend(&example.path, "?", query);
    const Reply reply = Run(route, example);
    ++statuses[reply.status / 100];
    ASSERT_TRUE(reply.status < 500 || reply.status == 503)
        << route.method << " " << example.path << " " << example.body << ": " << reply.text;
    ASSERT_EQ(reply.text, base::ToValidUtf8(reply.text)) << example.path;
  }
  EXPECT_GT(statuses[2], kRequests / 5);
  EXPECT_GT(statuses[4], kRequests / 5);
  EXPECT_EQ(Get("/api/definitions").status, 200);
}

}  // namespace
}  // namespace warren::management::testing
