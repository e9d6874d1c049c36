#include "operations/backup/restore_additions.h"

#include <set>
#include <string>
#include <vector>

#include "gtest/gtest.h"

#include "broker/messages/message_position.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/parameters/upstream.h"

namespace warren::operations {
namespace {

class RestoreAdditionsTest : public cluster::testing::CatalogFixture {
 protected:
  using Stages = admin::v1::RestoreStep;
  using Route = cluster::UnfinishedRestore::Route;
  using Routes = std::set<Route>;

  static cluster::AddBinding Bind(const std::string& exchange, const std::string& queue) {
    return {cluster::testing::BindingOf(exchange, queue)};
  }
  static Route To(const std::string& exchange) { return {"/", Route::Kind::kExchange, exchange}; }

  void AddLiveQueue() {
    Do(cluster::testing::QueueOf("live"));
    Do(Bind("amq.fanout", "live"));
  }
  RestoreAdditions Plan(Stages::Stage stage, bool replaces, bool holds = false) const {
    Stages::Scope scope;
    scope.set_replaces_cluster(replaces);
    scope.set_holds_messages(holds);
    return PlanRestoreAdditions(catalog_.state(), wanted_, stage, scope);
  }

  std::vector<cluster::Step> wanted_ = {cluster::testing::VhostOf("/"),
                                        cluster::testing::QueueOf("lost"),
                                        Bind("amq.fanout", "lost"), Bind("amq.direct", "lost")};
};

TEST_F(RestoreAdditionsTest, NewClusterGetsEverythingAtOnce) {
  EXPECT_TRUE(Plan(Stages::STAGE_ANNOUNCE, true).routes.contains(Route{"/"}));
  EXPECT_TRUE(Plan(Stages::STAGE_ANNOUNCE, true).steps.empty());
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, true).steps.size(), 3u);
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).routes.empty());
}

TEST_F(RestoreAdditionsTest, FirstRestoreIntoAnotherClusterAddsMissingLimits) {
  Do(cluster::SetVhostLimits{"/", {.max_connections = 5, .max_queues = {}}});
  wanted_ = {cluster::SetVhostLimits{"/", {.max_connections = 1, .max_queues = 2}}};
  const cluster::Step merged =
      cluster::SetVhostLimits{"/", {.max_connections = 5, .max_queues = 2}};
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, true).steps, std::vector{merged});
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, false).steps.empty());
  const std::vector<std::string> warnings = {
      "vhost '/' has got these limits of the backup: max-queues 2",
      "vhost '/' has not got these limits of the backup: max-connections 1; set_vhost_limits can "
      "set them"};
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, true).warnings, warnings);
  cluster::DeclareQueue restored = cluster::testing::QueueOf("restored");
  restored.user = "restore 1";
  Do(restored);
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).steps.empty());
}

TEST_F(RestoreAdditionsTest, PermissionsThatAreLeftOutAreNamed) {
  Do(cluster::testing::UserOf("app"));
  const cluster::PutPermission permission{{"app", "/", ".*", ".*", ".*"}};
  wanted_ = {permission};
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, false).steps.empty());
  EXPECT_EQ(
      Plan(Stages::STAGE_DECLARE, false).warnings,
      std::vector<std::string>{"vhost '/' existed, so these users have not got their "
                               "permissions of the backup: 'app'; set_permissions can set them"});
  Do(permission);
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, false).warnings.empty());
  const cluster::PutTopicPermission topic{{"app", "/", "amq.topic", "^own", "^own"}};
  wanted_.emplace_back(topic);
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, false).warnings.size(), 1u);
  Do(topic);
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, false).warnings.empty());
}

TEST_F(RestoreAdditionsTest, UsersThatAreLeftOutAreNamed) {
  wanted_ = {cluster::testing::VhostOf("shop"),
             cluster::PutPermission{{"app", "shop", ".*", ".*", ".*"}}};
  EXPECT_EQ(
      Plan(Stages::STAGE_DECLARE, false).warnings,
      std::vector<std::string>{"these users of vhost 'shop' do not exist, and --vhost restores no "
                               "users: 'app'; add them with their permissions and topic "
                               "permissions"});
  wanted_.insert(wanted_.begin(), cluster::testing::UserOf("app"));
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, false).warnings.empty());
}

TEST_F(RestoreAdditionsTest, TheFederationNameIsOnlyAdvised) {
  wanted_ = {cluster::PutGlobalParameter{{cluster::kFederationNameParameter, R"("old")"}}};
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).steps.empty());
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).warnings.empty());
  cluster::PutParameter upstream;
  upstream.parameter.vhost = "/";
  upstream.parameter.component = cluster::kUpstreamComponent;
  wanted_.emplace_back(upstream);
  const std::vector<std::string> warnings = Plan(Stages::STAGE_DECLARE, true).warnings;
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_TRUE(warnings.front().ends_with(R"(internal_federation_name '"old"'`)"));
  Do(cluster::PutGlobalParameter{{"cluster_name", R"("old")"}});
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).warnings.empty());
}

TEST_F(RestoreAdditionsTest, ExchangesOfOtherQueuesAreBoundLast) {
  AddLiveQueue();
  EXPECT_EQ(Plan(Stages::STAGE_ANNOUNCE, false).routes,
            (Routes{To("amq.direct"), To("amq.fanout"), {"/", Route::Kind::kQueue, "lost"}}));
  for (const bool replaces : {false, true}) {
    const RestoreAdditions additions = Plan(Stages::STAGE_DECLARE, replaces);
    EXPECT_EQ(additions.steps, (std::vector{wanted_[1], wanted_[3]}));
    EXPECT_EQ(additions.routes, Routes{To("amq.fanout")});
  }
  EXPECT_EQ(Plan(Stages::STAGE_BIND, false).steps.size(), 3u);
}

TEST_F(RestoreAdditionsTest, AHoldingQueueCompletesTheRoutesOfAnExchangeInUse) {
  AddLiveQueue();
  std::get<cluster::DeclareQueue>(wanted_[1]).copy_of = {.source = cluster::GroupId(2000)};
  const RestoreAdditions announced = Plan(Stages::STAGE_ANNOUNCE, false, /*holds=*/true);
  ASSERT_EQ(announced.steps.size(), 2u);
  cluster::DeclareQueue holder = std::get<cluster::DeclareQueue>(announced.steps[0]);
  holder.members = cluster::testing::QueueOf("any").members;
  Do(holder);
  Do(Bind("amq.fanout", "lost.held-by-restore"));
  const RestoreAdditions declared = Plan(Stages::STAGE_DECLARE, false, /*holds=*/true);
  EXPECT_EQ(declared.steps, (std::vector{wanted_[1], wanted_[3]}));
  EXPECT_TRUE(declared.routes.empty() && declared.in_use.empty());
}

TEST_F(RestoreAdditionsTest, AQueueOfAClientNeverBecomesAHoldingQueue) {
  AddLiveQueue();
  Do(cluster::testing::QueueOf("lost.held-by-restore"));
  EXPECT_TRUE(Plan(Stages::STAGE_ANNOUNCE, false, /*holds=*/true).steps.empty());
}

TEST_F(RestoreAdditionsTest, ConnectedExchangesAreBoundTogether) {
  AddLiveQueue();
  wanted_.emplace_back(
      cluster::AddBinding{cluster::testing::ExchangeBindingOf("amq.direct", "amq.fanout")});
  const RestoreAdditions additions = Plan(Stages::STAGE_DECLARE, false);
  EXPECT_EQ(additions.steps.size(), 1u);
  EXPECT_EQ(additions.routes, (Routes{To("amq.direct"), To("amq.fanout")}));
}

TEST_F(RestoreAdditionsTest, QueuesThatApplicationsHaveDeclaredEarlyDelayNoBinding) {
  AddLiveQueue();
  wanted_.emplace_back(Bind("amq.fanout", "live"));
  EXPECT_TRUE(Plan(Stages::STAGE_DECLARE, true).deferred.empty());
  EXPECT_FALSE(Plan(Stages::STAGE_DECLARE, false).deferred.empty());
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, true).in_use, (NamesInVhosts{{"/", "amq.fanout"}}));
}

TEST_F(RestoreAdditionsTest, QueuesOfARecoveredClusterContinueToServe) {
  AddLiveQueue();
  Do(cluster::PutGlobalParameter{{.name = broker::kHistoryParameter, .value_json = "\"1\""}});
  wanted_.emplace_back(Bind("amq.fanout", "live"));
  EXPECT_EQ(Plan(Stages::STAGE_DECLARE, true).deferred, (NamesInVhosts{{"/", "amq.fanout"}}));
}

TEST_F(RestoreAdditionsTest, DeletedQueueGetsNoBindings) {
  wanted_ = {Bind("amq.fanout", "lost")};
  EXPECT_TRUE(Plan(Stages::STAGE_BIND, false).steps.empty());
}

}  // namespace
}  // namespace warren::operations
