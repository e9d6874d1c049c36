// Tests that need no directory. The others are in tests/auth/ldap_backend.py.
#include "auth/ldap/backend.h"

#include <sys/socket.h>

#include <atomic>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "auth/ldap/own_name.h"
#include "auth/ldap/user.h"
#include "base/threads/notification.h"
#include "net/address.h"

namespace warren::auth::ldap {
namespace {

using broker::Decision;
using RequestKind = broker::AccessRequest::Kind;

// The server accepts connections, and never answers.
class LdapBackendTest : public ::testing::Test {
 protected:
  LdapBackendTest() {
    const net::SocketAddress any = *net::ParseAddress("127.0.0.1", 0);
    EXPECT_EQ(bind(server_.number(), any.get(), any.size), 0);
    EXPECT_EQ(listen(server_.number(), 16), 0);
    settings_.port = net::LocalAddressOf(server_.number()).port();
  }
  std::string FaultOf() const { return Backend::Create(settings_, {}).status().ToString(); }
  Decision Decide(const broker::AccessRequest& request) const {
    const auto pool = std::make_shared<Pool>(*MakeRules(settings_), base::Logger());
    return MakePrincipal({.name = "ann"}, pool)
        ->Decide(request, *broker::Topology::Empty(), nullptr);
  }

  const net::Descriptor server_{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  Settings settings_{.servers = {"127.0.0.1"}, .timeout = absl::Hours(1)};
  const broker::Credentials ann_{.user = "ann", .secret = base::Secret("secret")};
};

TEST(LdapOwnNameTest, TheNameIsThePartOfTheEntryThatThePatternLeavesOpen) {
  EXPECT_EQ(UserNameIn("${username}@corp", "Ann@CORP"), "Ann");
  EXPECT_EQ(UserNameIn("${username}@corp", "ann@elsewhere"), "");
  EXPECT_EQ(UserNameIn("${ad_user}", "ann"), "");
  EXPECT_EQ(UserNameInDn("cn=u-${username}, ou=people", R"(CN=u-Lee\2C Ann,OU=People)"),
            "Lee, Ann");
  EXPECT_EQ(UserNameInDn("cn=${username},ou=people", "cn=ann,ou=robots"), "");
  EXPECT_EQ(UserNameInDn("${username}", "cn=ann"), "");
}

TEST_F(LdapBackendTest, FaultsNameTheirKey) {
  const auto expect_fault = [this](const char* key, auto change) {
    const Settings valid = settings_;
    change();
    EXPECT_THAT(FaultOf(), ::testing::HasSubstr(key));
    settings_ = valid;
  };
  EXPECT_EQ(FaultOf(), "OK");
  expect_fault("servers.1", [&] { settings_.servers = {}; });
  expect_fault("use_starttls", [&] { settings_.uses_ldaps = settings_.uses_starttls = true; });
  expect_fault("other_bind", [&] { settings_.other_bind.dn = "cn=x"; });
  expect_fault("dn_lookup_base", [&] { settings_.dn_lookup_attribute = "uid"; });
  expect_fault("auth_ldap.queries.topic_access", [&] { settings_.topic_query = "{"; });
  expect_fault("auth_ldap.resource_access", [&] { settings_.plain.name_match = "("; });
  expect_fault("group_lookup_base",
               [&] { settings_.tag_queries = R"([{a, {'not', {in_group_nested, "x"}}}])"; });
  settings_.uses_ldaps = true;
  expect_fault("cacertfile", [&] { settings_.tls.ca_file = "/no/such/file"; });
}

TEST_F(LdapBackendTest, QueriesThatNeedNoServerAreDecidedAtOnce) {
  settings_.plain.name_match = "^${username}-";
  EXPECT_EQ(Decide({.kind = RequestKind::kVhost}), Decision::kAllowed);
  EXPECT_EQ(Decide({.kind = RequestKind::kEveryKey}), Decision::kAllowed);
  EXPECT_EQ(Decide({.kind = RequestKind::kQueue, .name = "ann-q"}), Decision::kAllowed);
  settings_.plain.resource_groups["read"] = "cn=readers";
  EXPECT_EQ(Decide({.kind = RequestKind::kQueue, .name = "ann-q"}), Decision::kPending);
  EXPECT_EQ(Decide({.kind = RequestKind::kQueue, .name = "bob-q"}), Decision::kRefused);
  EXPECT_EQ(Decide({.kind = RequestKind::kQueue, .right = broker::Right::kWrite, .name = "ann-q"}),
            Decision::kRefused);
  settings_.resource_query = R"({'or', [{in_group, "x"}, {equals, "${resource}", "exchange"}]})";
  EXPECT_EQ(Decide({.kind = RequestKind::kExchange}), Decision::kAllowed);
}

TEST_F(LdapBackendTest, UnusableCredentialsAreRefusedWithoutTheServer) {
  using Kind = broker::Credentials::Kind;
  const auto backend = *Backend::Create(settings_, {});
  int refusals = 0;
  for (const broker::Credentials& credentials : std::vector<broker::Credentials>{
           {.user = "ann"},
           {.secret = ann_.secret},
           {.user = "ann", .secret = base::Secret(std::string(1, '\0'))},
           {.user = std::string(2000, 'a'), .secret = ann_.secret},
           {.kind = Kind::kToken, .user = "ann", .secret = ann_.secret},
           {.kind = Kind::kCertificate, .user = "ann"}}) {
    backend->LogIn(credentials, {}, [&](const broker::Login& login) {
      if (login.principal == nullptr && !login.is_error) ++refusals;
    });
  }
  EXPECT_EQ(refusals, 6);
}

TEST_F(LdapBackendTest, WaitForAWorkerCountsTowardsTheTimeout) {
  settings_.timeout = absl::Milliseconds(100);
  settings_.workers_max = 1;
  base::Notification all_failed;
  int errors = 0;
  const auto backend = *Backend::Create(settings_, {});
  for (int i = 0; i < 1000; ++i) {
    backend->LogIn(ann_, {}, [&](const broker::Login& login) {
      if (login.is_error && ++errors == 1000) all_failed.Notify();
    });
  }
  EXPECT_TRUE(all_failed.WaitFor(absl::Seconds(60)));
}

TEST_F(LdapBackendTest, QueueIsBoundedAndStopInterruptsAHandshake) {
  settings_.workers_max = 1;
  settings_.uses_ldaps = true;
  std::atomic<size_t> errors = 0;
  const auto count = [&](const broker::Login& login) { errors += login.is_error ? 1 : 0; };
  const auto backend = *Backend::Create(settings_, {});
  backend->LogIn(ann_, {}, count);
  const net::Descriptor accepted(accept(server_.number(), nullptr, nullptr));
  char first_byte = 0;
  ASSERT_EQ(recv(accepted.number(), &first_byte, 1, 0), 1);
  for (size_t i = 0; i <= kWaitingJobsMax; ++i) backend->LogIn(ann_, {}, count);
  EXPECT_EQ(errors, 1U);

  backend->Stop();
  EXPECT_EQ(errors, kWaitingJobsMax + 2);
  backend->LogIn(ann_, {}, count);
  EXPECT_EQ(errors, kWaitingJobsMax + 3);
}

}  // namespace
}  // namespace warren::auth::ldap
