// Requests every route as a user with each tag, with and without permissions in the vhost.
#include <re2/re2.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/text.h"
#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

// The users that RabbitMQ admits. A letter stands for a tag: a administrator, m monitoring,
// p policymaker, u management, x a user without a tag, n no login. An upper-case letter means that
// the user also needs permissions in the vhost.
constexpr char kEverybody[] = "ampuxn";
constexpr char kAnyTag[] = "ampu";
constexpr char kMonitors[] = "am";
constexpr char kAdministrators[] = "a";
constexpr char kVhostReaders[] = "amPU";
constexpr char kVhostUsers[] = "AMPU";

// Patterns for "METHOD PATH" without "/api". The first match applies. Arguments in paths name
// objects that do not exist or that belong to another user.
const std::pair<const char*, const char*> kExpected[] = {
    {"GET /(version|auth)|DELETE /login|.* /auth/oauth/.*", kEverybody},
    {"POST /login", ""},  // Its credentials are in the body, and the test sends none.
    {"GET /health/checks/(is-in-service|below-.*|ready-to-.*|reached-.*)", kEverybody},
    {"GET /health/checks/.*/vhost/.*", kVhostReaders},
    {"GET /(health/checks/|healthchecks/).*", kAnyTag},
    {"GET /(overview|whoami|cluster-name|extensions|feature-flags|deprecated-features.*|live)",
     kAnyTag},
    {"GET /(nodes|auth/attempts|shovels|federation-links|cluster-events|backup|standby).*",
     kMonitors},
    {"GET /(vhosts|queues|queues/detailed|exchanges|bindings|raft-groups|findings)", kAnyTag},
    {"GET /(policies|operator-policies|vhost-(limits|quotas)|consumers|stream/[a-z]+)", kAnyTag},
    {"GET /(connections|channels).*|GET /users/{user}/queues|DELETE /connections/{name}", kAnyTag},
    {"GET /user-limits/{user}", kMonitors},
    {"GET /(policies|operator-policies)/{vhost}/{name}|(PUT|DELETE) /policies/.*", "aP"},
    {"(PUT|DELETE) /parameters/vhost-limits/.*", kAdministrators},
    {".* /parameters/.*{vhost\\??}.*|(PUT|DELETE) /(shovels|federation-links)/.*", "aP"},
    {".* /(global-)?parameters.*", "ap"},
    {"GET /vhosts/{vhost}/find-message|GET /queues/.*/dead-letters", kVhostUsers},
    {"GET /vhosts/{vhost}/(connections|channels)", kVhostReaders},
    {"GET /(queues|exchanges|bindings|policies|operator-policies|vhost-limits)/.*/messages",
     kVhostUsers},
    {"GET /(queues|exchanges|bindings|policies|operator-policies|vhost-(limits|quotas))/.*",
     kVhostReaders},
    {"GET /(balance|consumers|stream|raft-groups)/.*|POST /exchanges/.*/route", kVhostReaders},
    {"DELETE /(stream/connections|consumers)/.*", kVhostReaders},
    {"PUT /stream/super-streams/.*", kVhostUsers},
    {".* /queues/(quorum/.*|.*/actions|.*/type)", kAdministrators},
    {".* /(queues|exchanges|bindings|aliveness-test)/.*", kVhostUsers},
    {".*", kAdministrators},
};

std::string_view Admitted(const Route& route) {
  const std::string request = absl::StrCat(base::Text(route.method), " ",
                                           base::Text(route.path.substr(sizeof("/api") - 1)));
  for (const auto& [pattern, admitted] : kExpected) {
    if (RE2::FullMatch(request, pattern)) return admitted;
  }
  return "";
}

struct TestUser {
  char tag = 'n';
  bool has_permissions = false;
  std::string name{};
};

class AccessTest : public ApiTest {
 protected:
  void CreateUsers() {
    const std::pair<char, const char*> tags[] = {{'a', "administrator"},
                                                 {'m', "monitoring"},
                                                 {'p', "policymaker"},
                                                 {'u', "management"},
                                                 {'x', ""}};
    for (const auto& [letter, tag] : tags) {
      for (const bool has_permissions : {false, true}) {
        const std::string name = absl::StrCat(tag, has_permissions ? "-inside" : "-outside");
        Put("/api/users/" + name, absl::StrCat(R"({"password":"example","tags":")", tag, "\"}"));
        users_.push_back({.tag = letter, .has_permissions = has_permissions, .name = name});
      }
    }
    users_.emplace_back();
  }

  // With some objects, so that 404 shows a refusal.
  void CreateVhost() const {
    Put("/api/vhosts/guarded", "{}");
    for (const TestUser& user : users_) {
      if (!user.has_permissions) continue;
      Put("/api/permissions/guarded/" + user.name,
          R"({"configure":".*","write":".*","read":".*"})");
    }
    Put("/api/queues/guarded/other", R"({"durable":true})");
    Put("/api/exchanges/guarded/other", R"({"type":"direct"})");
    Put("/api/policies/guarded/other", R"({"pattern":"x","definition":{"max-length":1}})");
  }

  std::vector<TestUser> users_;
};

TEST_F(AccessTest, EveryRouteAdmitsTheSameUsersAsRabbitMq) {
  CreateUsers();
  CreateVhost();
  const RouteTable table;
  for (const Route& route : table.routes()) {
    std::string path(route.path);
    RE2::GlobalReplace(&path, "{vhost\\??}", "guarded");
    RE2::GlobalReplace(&path, "{[a-z]+}", "other");
    const std::string_view admitted = Admitted(route);
    std::set<int> statuses_of_admitted;
    for (const TestUser& user : users_) {
      const auto has = [admitted](int letter) {
        return admitted.find(static_cast<char>(letter)) != std::string_view::npos;
      };
      // The body is invalid, so that admitted requests create nothing.
      const auto ask = [&](const std::string& asked) {
        return Ask(
            {.method = std::string(route.method), .path = asked, .user = user.name, .body = "["});
      };
      SCOPED_TRACE(::testing::Message()
                   << route.method << " " << route.path << " by " << user.name);
      const Reply reply = ask(path);
      if (has(user.tag) || (user.has_permissions && has(user.tag - 'a' + 'A'))) {
        EXPECT_NE(reply.status, 401) << reply.text;
        statuses_of_admitted.insert(reply.status);
        EXPECT_EQ(statuses_of_admitted.size(), 1u) << reply.status << " " << reply.text;
      } else if (reply.status != 401) {  // The vhost must look like a missing one.
        EXPECT_EQ(reply.status, 404);
        EXPECT_THAT(path, ::testing::HasSubstr("guarded"));
        EXPECT_EQ(reply.text, ask(absl::StrReplaceAll(path, {{"guarded", "missing"}})).text);
      }
      if (route.method == "DELETE" && reply.status < 300) CreateVhost();
    }
  }
}

}  // namespace
}  // namespace warren::management::testing
