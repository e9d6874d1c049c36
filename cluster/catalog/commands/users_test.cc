#include <string>
#include <vector>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class CatalogUserTest : public CatalogFixture {
 protected:
  static PutPermission Allow(std::string user, std::string configure) {
    return {{.user = std::move(user),
             .vhost = "/",
             .configure = std::move(configure),
             .write = ".*",
             .read = ".*"}};
  }
  static PutTopicPermission AllowTopic(std::string exchange) {
    return {{.user = "ann",
             .vhost = "/",
             .exchange = std::move(exchange),
             .write = "^w",
             .read = "^r"}};
  }
};

TEST_F(CatalogUserTest, ANewCatalogHasNoUsers) { EXPECT_TRUE(catalog_.state().users().empty()); }

TEST_F(CatalogUserTest, UnsetFieldsRemainUnchanged) {
  PutUser put = UserOf("ann");
  put.password = PasswordHash{HashAlgorithm::kSha256, std::string(36, 'h')};
  put.tags = std::vector<std::string>{"administrator"};
  Do(put);
  Do(SetUserLimits{.user = "ann", .limits = {.max_connections = 1, .max_channels = 2}});
  Do(UserOf("ann"));
  EXPECT_TRUE(changes_.empty());
  const User& ann = **catalog_.state().FindUser("ann");
  EXPECT_EQ(ann.password.bytes.size(), 36u);
  EXPECT_THAT(ann.tags, ElementsAre("administrator"));
  EXPECT_EQ(ann.limits.max_channels, 2u);
}

TEST_F(CatalogUserTest, PermissionsRequireAnExistingUserAndVhost) {
  EXPECT_EQ(Refused(Allow("ann", ".*")), "NOT_FOUND - no user 'ann'");
  Do(UserOf("ann"));
  PutPermission elsewhere = Allow("ann", ".*");
  elsewhere.permission.vhost = "none";
  EXPECT_EQ(Refused(elsewhere), "NOT_FOUND - no vhost 'none'");
  EXPECT_THAT(Refused(Allow("ann", "(")), HasSubstr("invalid regular expression '('"));
  EXPECT_THAT(Refused(Allow("ann", std::string(1025, 'a'))), HasSubstr("1024"));
}

TEST_F(CatalogUserTest, ChangesContainAllPermissionsOfTheUser) {
  Do(UserOf("ann"));
  Do(Allow("ann", "^a"));
  Do(AllowTopic("t1"));
  Do(AllowTopic("t2"));
  ASSERT_EQ(changes_.size(), 1u);
  const auto& change = std::get<PermissionsChanged>(changes_[0]);
  EXPECT_EQ(change.permission->configure, "^a");
  EXPECT_EQ(change.topics.size(), 2u);
  Do(AllowTopic("t2"));
  EXPECT_TRUE(changes_.empty());

  Do(ClearTopicPermission{.user = "ann", .vhost = "/", .exchange = "t1"});
  EXPECT_EQ(std::get<PermissionsChanged>(changes_.at(0)).topics.size(), 1u);
  Do(ClearPermission{.user = "ann", .vhost = "/"});
  EXPECT_EQ(std::get<PermissionsChanged>(changes_.at(0)).permission, nullptr);
  Do(ClearPermission{.user = "ann", .vhost = "/"});
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogUserTest, DeletingAUserRemovesItsPermissions) {
  Do(UserOf("ann"));
  Do(Allow("ann", ".*"));
  Do(AllowTopic("t"));
  Do(DeleteUser{"ann"});
  ASSERT_EQ(changes_.size(), 2u);
  EXPECT_TRUE(std::get<PermissionsChanged>(changes_[0]).topics.empty());
  EXPECT_TRUE(std::holds_alternative<UserGone>(changes_[1]));
  EXPECT_TRUE(catalog_.state().FindVhost("/")->permissions.empty());
  EXPECT_EQ(Refused(DeleteUser{"ann"}), "NOT_FOUND - no user 'ann'");
}

TEST_F(CatalogUserTest, ParametersCanBeSetAndRemoved) {
  const PutParameter put{{.vhost = "/", .component = "c", .name = "n", .value_json = "{}"}};
  Do(put);
  Do(put);
  EXPECT_TRUE(changes_.empty());
  Do(DeleteParameter{.vhost = "/", .component = "c", .name = "n"});
  EXPECT_EQ(Count<ParameterGone>(), 1u);
  EXPECT_EQ(Refused(DeleteParameter{.vhost = "/", .component = "c", .name = "n"}),
            "NOT_FOUND - no parameter 'n' in vhost '/'");
  Do(PutGlobalParameter{{.name = "g", .value_json = "1"}});
  Do(DeleteGlobalParameter{"g"});
  EXPECT_EQ(Refused(DeleteGlobalParameter{"g"}), "NOT_FOUND - no global parameter 'g'");
}

}  // namespace
}  // namespace warren::cluster::testing
