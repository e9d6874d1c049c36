// Tests users, virtual hosts and their limits.
#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

using ::testing::HasSubstr;

class AccountsTest : public ApiTest {};

TEST_F(AccountsTest, PutReplacesTheWholeUser) {
  EXPECT_EQ(Put("/api/users/new", R"({"password":"p","tags":"monitoring, custom"})").status, 201);
  const auto login = [this] {
    return Ask({.path = "/api/whoami", .user = "new", .password = "p"});
  };
  EXPECT_EQ(login().body.at("tags").at(1), "custom");
  const json::value hash = Get("/api/users/new").body.at("password_hash");
  EXPECT_EQ(Put("/api/users/new", R"({"tags":["monitoring"]})").status, 204);
  EXPECT_EQ(login().status, 401);
  EXPECT_EQ(Put("/api/users/new",
                json::serialize(json::object{{"password_hash", hash}, {"tags", "monitoring"}}))
                .status,
            204);
  EXPECT_EQ(login().status, 200);
  EXPECT_EQ(Put("/api/users/new", R"({"password":"p"})").text,
            R"({"error":"bad_request","reason":"tags_not_present"})");
  EXPECT_EQ(Post("/api/users/bulk-delete", R"({"users":["new","nosuch"]})").status, 400);
  EXPECT_EQ(Get("/api/users/new").status, 200);
  EXPECT_EQ(Post("/api/users/bulk-delete", R"({"users":["new"]})").status, 204);
  EXPECT_EQ(Get("/api/users/new").status, 404);
}

TEST_F(AccountsTest, UsersOfOldClients) {
  EXPECT_EQ(Put("/api/users/new", R"({"administrator":"true","password":"p"})").status, 201);
  EXPECT_EQ(Get("/api/users/new").body.at("tags"), json::value(json::array{"administrator"}));
  // Too short for the default algorithm: the user could never log in.
  EXPECT_EQ(
      Put("/api/users/new", R"({"tags":"","password_hash":"IECV6PZI/Invh0DL187KFpkO5Jc="})").status,
      400);
  EXPECT_EQ(Put("/api/users/new",
                R"({"administrator":false,"password_hash":"IECV6PZI/Invh0DL187KFpkO5Jc=",)"
                R"("hashing_algorithm":"rabbit_password_hashing_md5"})")
                .status,
            204);
  const Reply user = Get("/api/users/new");
  EXPECT_EQ(user.body.at("tags"), json::value(json::array()));
  EXPECT_EQ(user.body.at("password_hash"), "IECV6PZI/Invh0DL187KFpkO5Jc=");
  EXPECT_EQ(user.body.at("hashing_algorithm"), "rabbit_password_hashing_md5");
  EXPECT_EQ(Put("/api/users/new", R"({"tags":"","password_hash":"a!"})").status, 400);
}

TEST_F(AccountsTest, ProtectedUsersAreNotChanged) {
  ASSERT_EQ(Put("/api/users/new", R"({"tags":"protected"})").status, 201);
  constexpr char kRefusal[] =
      R"({"error":"bad_request","reason":"Protected users cannot be modified via the HTTP API"})";
  EXPECT_EQ(Put("/api/users/new", R"({"tags":""})").text, kRefusal);
  EXPECT_EQ(Delete("/api/users/new").text, kRefusal);
  EXPECT_EQ(Post("/api/users/bulk-delete", R"({"users":["new"]})").status, 204);
  EXPECT_EQ(Get("/api/users/new").status, 200);
}

TEST_F(AccountsTest, CreatorOfAVhostGetsPermissions) {
  EXPECT_EQ(Put("/api/vhosts/new", R"({"description":"d","tags":"a,b"})").status, 201);
  EXPECT_EQ(Put("/api/queues/new/q", R"({"durable":true})").status, 201);
  EXPECT_EQ(Get("/api/vhosts/new").body.at("tags").at(1), "b");
  EXPECT_EQ(Get("/api/vhosts/new").body.at("metadata"),
            json::parse(R"({"description":"d","tags":["a","b"],"default_queue_type":"classic"})"));
  EXPECT_EQ(Put("/api/vhosts/new", "").status, 204);
  EXPECT_EQ(Get("/api/vhosts/new").body.at("description"), "");
  EXPECT_EQ(Post("/api/vhosts/new/deletion/protection", "").status, 204);
  EXPECT_EQ(Delete("/api/vhosts/new").status, 412);
  EXPECT_EQ(Delete("/api/vhosts/new/deletion/protection").status, 204);
  EXPECT_EQ(Delete("/api/vhosts/new").status, 204);
  EXPECT_EQ(Get("/api/queues/new").status, 404);
}

TEST_F(AccountsTest, VhostsHaveADefaultQueueType) {
  const auto type = [this] { return Get("/api/vhosts/new").body.at("default_queue_type"); };
  EXPECT_EQ(Put("/api/vhosts/new", R"({"defaultqueuetype":"quorum"})").status, 201);
  EXPECT_EQ(type(), "quorum");
  EXPECT_EQ(Put("/api/vhosts/new", R"({"default_queue_type":""})").status, 400);
  EXPECT_EQ(Put("/api/vhosts/new", R"({"default_queue_type":"unknown"})").status, 400);
  EXPECT_EQ(type(), "quorum");
}

TEST_F(AccountsTest, LimitsCanBeSetAndRemoved) {
  EXPECT_EQ(Put("/api/vhost-limits/orders/max-queues", R"({"value":1})").status, 204);
  EXPECT_EQ(Get("/api/vhost-limits/orders").text,
            R"([{"vhost":"orders","value":{"max-queues":1}}])");
  EXPECT_EQ(Put("/api/queues/orders/one", "{}").status, 201);
  const Reply over = Put("/api/queues/orders/over", "{}");
  EXPECT_EQ(over.status, 400);
  EXPECT_THAT(over.text, HasSubstr("queue limit in vhost 'orders' (1) is reached"));
  EXPECT_EQ(Put("/api/vhost-limits/orders/max-queues", R"({"value":"5"})").status, 400);
  EXPECT_EQ(Delete("/api/vhost-limits/orders/max-queues").status, 204);
  EXPECT_EQ(Get("/api/vhost-limits").text, "[]");
  EXPECT_EQ(Put("/api/user-limits/app/max-channels", R"({"value":7})").status, 204);
  EXPECT_EQ(Get("/api/user-limits/app").body.at(0).at("value").at("max-channels"), 7);
  EXPECT_EQ(Get("/api/user-limits/app", "monitor").status, 200);
  EXPECT_EQ(Get("/api/user-limits/app", "manager").status, 401);
  EXPECT_EQ(Get("/api/user-limits/manager", "manager").text, "[]");
}

TEST_F(AccountsTest, LimitsOfAVhostAreAlsoAParameter) {
  constexpr char kPath[] = "/api/parameters/vhost-limits/orders/limits";
  EXPECT_EQ(Get(kPath).status, 404);
  EXPECT_EQ(Put(kPath, R"({"value":{"max-connections":100,"max-queues":7}})").status, 201);
  EXPECT_EQ(Put(kPath, R"({"value":{"max-connections":50}})").status, 204);
  EXPECT_EQ(Put(kPath, R"({"value":{"max-cats":50}})").status, 400);
  const json::value expected =
      json::parse(R"({"vhost":"orders","component":"vhost-limits","name":"limits",)"
                  R"("value":{"max-connections":50}})");
  EXPECT_EQ(Get(kPath).body, expected);
  for (const char* const list :
       {"/api/parameters", "/api/parameters/vhost-limits", "/api/parameters/vhost-limits/orders"}) {
    EXPECT_EQ(Get(list).body, json::value(json::array{expected})) << list;
  }
  EXPECT_EQ(Get("/api/parameters/vhost-limits/%2F").text, "[]");
  EXPECT_EQ(Get("/api/vhost-limits/orders").body.at(0).at("value").at("max-connections"), 50);
  EXPECT_EQ(Delete(kPath).status, 204);
  EXPECT_EQ(Delete(kPath).status, 404);
  EXPECT_EQ(Get("/api/vhost-limits/orders").text, "[]");
}

}  // namespace
}  // namespace warren::management::testing
