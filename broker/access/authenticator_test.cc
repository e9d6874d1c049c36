#include "broker/access/authenticator.h"

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "broker/access/catalog_backend.h"
#include "broker/testing/late_backend.h"
#include "cluster/access/password.h"
#include "cluster/catalog/catalog.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using Kind = AccessRequest::Kind;

class AuthenticatorTest : public ::testing::Test {
 protected:
  AuthenticatorTest() {
    std::vector<cluster::Change> changes;
    catalog_.Describe(&changes);
    topology_ = Topology::Empty()->With(changes);
    PutUser("ann", "right", {"monitoring"});
    PutUser("guest", "guest", {});
    Apply(cluster::PutPermission{
        {.user = "ann", .vhost = "/", .configure = "^mine", .write = ".*", .read = ""}});
    Apply(cluster::PutTopicPermission{{.user = "ann",
                                       .vhost = "/",
                                       .exchange = "amq.topic",
                                       .write = "^{username}\\.",
                                       .read = ".*"}});
  }
  void Apply(const cluster::Command& command) {
    std::vector<cluster::Change> changes;
    EXPECT_TRUE(catalog_.Apply(command, &changes).ok());
    topology_ = topology_->With(changes);
  }
  void PutUser(std::string name, const std::string& password, std::vector<std::string> tags) {
    cluster::PutUser user;
    user.name = std::move(name);
    user.password = *cluster::HashPassword(base::Secret(password), cluster::HashAlgorithm::kSha256,
                                           {'s', 'a', 'l', 't'});
    user.tags = std::move(tags);
    Apply(user);
  }
  Login LogIn(Credentials credentials, bool is_loopback = false) {
    Peer peer;
    peer.is_loopback = is_loopback;
    Login login{.why_not = "no answer"};
    authenticator_.LogIn(std::move(credentials), peer,
                         [&login](Login answer) { login = std::move(answer); });
    return login;
  }
  bool Allows(const Principal& principal, const AccessRequest& request) {
    return principal.Decide(request, *topology_, &rules_) == Decision::kAllowed;
  }

  cluster::Catalog catalog_;
  std::shared_ptr<const Topology> topology_;
  cluster::AccessRules rules_;
  const TopologyFn latest_ = [this] { return topology_; };
  const Authenticator authenticator_{
      {.clients = {MakeLateBackend(
                       latest_, [](absl::AnyInvocable<void()> task) { task(); }, [] {}),
                   MakeCatalogBackend(latest_)}},
      {"guest"}};
};

TEST_F(AuthenticatorTest, PasswordIsChecked) {
  const Login ann = LogIn({.user = "ann", .secret = base::Secret("right")});
  ASSERT_NE(ann.principal, nullptr);
  EXPECT_EQ(ann.principal->name(), "ann");
  EXPECT_THAT(ann.principal->Tags(*topology_), ElementsAre("monitoring"));
  EXPECT_EQ(LogIn({.user = "ann", .secret = base::Secret("wrong")}).why_not,
            "user 'ann': internal: the user does not exist; internal: the password is wrong");
  EXPECT_EQ(LogIn({.user = "ann"}).principal, nullptr);
  EXPECT_EQ(LogIn({.user = "bob", .secret = base::Secret("right")}).why_not,
            "user 'bob': internal: the user does not exist; internal: the user does not exist");
}

TEST_F(AuthenticatorTest, NoLoginReturnsTheNode) {
  using Type = Credentials::Kind;
  for (const Type kind : {Type::kPassword, Type::kCertificate, Type::kToken, Type::kStoredUser}) {
    EXPECT_EQ(LogIn({.kind = kind}, /*is_loopback=*/true).principal, nullptr);
  }
}

TEST_F(AuthenticatorTest, CertificateNeedsNoPasswordButTokenDoes) {
  EXPECT_NE(LogIn({.kind = Credentials::Kind::kCertificate, .user = "ann"}).principal, nullptr);
  EXPECT_EQ(LogIn({.kind = Credentials::Kind::kCertificate, .user = "bob"}).principal, nullptr);
  EXPECT_EQ(LogIn({.kind = Credentials::Kind::kToken, .user = "ann"}).principal, nullptr);
}

TEST_F(AuthenticatorTest, LoopbackUsersConnectOnlyFromThisMachine) {
  const Credentials guest{.user = "guest", .secret = base::Secret("guest")};
  EXPECT_EQ(LogIn(guest).why_not, "user 'guest': the user may only connect from this machine");
  EXPECT_EQ(LogIn({.kind = Credentials::Kind::kCertificate, .user = "guest"}).principal, nullptr);
  EXPECT_NE(LogIn(guest, /*is_loopback=*/true).principal, nullptr);
}

// Otherwise a token for the name "ann" could define a link with the permissions of the internal
// user.
TEST_F(AuthenticatorTest, OwnerIsOnlyLookedUpInItsOwnBackend) {
  PutUser("ldap:ann", "other", {});
  EXPECT_NE(LogIn(OwnerCredentials("ann")).principal, nullptr);
  EXPECT_EQ(LogIn(OwnerCredentials("ldap:ann")).why_not, "there is no backend 'ldap'");
  EXPECT_EQ(LogIn({.kind = Credentials::Kind::kStoredUser, .user = "ann"}).principal, nullptr);
  const Login odd = LogIn({.user = "ldap:ann", .secret = base::Secret("other")});
  ASSERT_NE(odd.principal, nullptr);
  EXPECT_EQ(LogIn(OwnerCredentials(OwnerName(*odd.principal))).principal->name(), "ldap:ann");
}

TEST_F(AuthenticatorTest, FirstBackendThatAcceptsDecides) {
  const Login late = LogIn({.user = "ann@late", .secret = base::Secret("right")});
  ASSERT_NE(late.principal, nullptr);
  EXPECT_EQ(late.principal->Decide({.vhost = "/"}, *topology_, &rules_), Decision::kPending);
  EXPECT_EQ(LogIn({.user = "ann@late", .secret = base::Secret("wrong")}).principal, nullptr);
}

TEST_F(AuthenticatorTest, CatalogUsersHaveTheCurrentPermissions) {
  const PrincipalPointer ann = LogIn({.user = "ann", .secret = base::Secret("right")}).principal;
  const auto allows = [&](Kind kind, Right right, std::string_view name,
                          std::string_view key = "") {
    return Allows(*ann, {.kind = kind, .right = right, .vhost = "/", .name = name, .key = key});
  };
  EXPECT_TRUE(Allows(*ann, {.vhost = "/"}));
  EXPECT_FALSE(Allows(*ann, {.vhost = "other"}));
  EXPECT_TRUE(allows(Kind::kQueue, Right::kConfigure, "mine.q"));
  EXPECT_FALSE(allows(Kind::kQueue, Right::kConfigure, "q"));
  EXPECT_FALSE(allows(Kind::kQueue, Right::kRead, "mine.q"));
  EXPECT_TRUE(allows(Kind::kKey, Right::kWrite, "amq.topic", "ann.x"));
  EXPECT_FALSE(allows(Kind::kKey, Right::kWrite, "amq.topic", "bob.x"));
  EXPECT_FALSE(allows(Kind::kEveryKey, Right::kWrite, "amq.topic"));
  EXPECT_TRUE(allows(Kind::kEveryKey, Right::kWrite, "other"));
  Apply(cluster::PutPermission{
      {.user = "ann", .vhost = "/", .configure = "", .write = "", .read = ".*"}});
  EXPECT_TRUE(allows(Kind::kQueue, Right::kRead, "mine.q"));
  EXPECT_FALSE(allows(Kind::kQueue, Right::kConfigure, "mine.q"));
}

}  // namespace

}  // namespace warren::broker
