#include "cluster/catalog/catalog.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing {
namespace {

using ::testing::HasSubstr;

class CatalogBatchTest : public CatalogFixture {};

TEST_F(CatalogBatchTest, AppliesAllStepsInOrder) {
  Do(Batch{{QueueOf("q"), ExchangeOf("x"), AddBinding{BindingOf("x", "q")}, UserOf("ann")}});
  EXPECT_EQ(changes_.size(), 4u);
  EXPECT_EQ(Bindings(), 1u);
}

TEST_F(CatalogBatchTest, ARefusedStepUndoesTheWholeBatch) {
  Do(UserOf("ann"));
  Do(QueueOf("old"));
  Do(ExchangeOf("x"));
  Do(AddBinding{BindingOf("x", "old", "k")});
  Do(PolicyOf("p", ".*", {{"max-length", 1}}));
  Do(PutPermission{{.user = "ann", .vhost = "/", .configure = "", .write = "", .read = ""}});
  Do(PutParameter{{.vhost = "/", .component = "c", .name = "n", .value_json = "1"}});
  Do(PutGlobalParameter{{.name = "g", .value_json = "1"}});
  SetClusterSettings settings;
  settings.settings.consumer_timeout = queue::kSecond;
  PutUser user = UserOf("ann");
  user.tags = std::vector<std::string>{"t"};
  const Batch batch{{
      QueueOf("new"),
      DeleteQueue{.vhost = "/", .name = "old", .group = {}},
      QueueOf("old"),
      DeleteExchange{.vhost = "/", .name = "x", .if_unused = false},
      ExchangeOf("x", "topic"),
      AddBinding{BindingOf("x", "new", "z")},
      PolicyOf("p", ".*", {{"max-length", 2}}),
      PolicyOf("p2", ".*", {{"max-length", 3}}, 7),
      DeletePolicy{.kind = PolicyKind::kUser, .vhost = "/", .name = "p"},
      settings,
      user,
      VhostOf("v"),
      PutPermission{{.user = "ann", .vhost = "/", .configure = "a", .write = "", .read = ""}},
      PutTopicPermission{{.user = "ann", .vhost = "/", .exchange = "x", .write = "", .read = ""}},
      PutParameter{{.vhost = "/", .component = "c", .name = "n", .value_json = "2"}},
      DeleteGlobalParameter{"g"},
      DeleteVhost{"/"},
      DeleteUser{"ann"},
      DeleteUser{"ann"},
  }};
  EXPECT_THAT(Refused(batch), HasSubstr("no user 'ann'"));
  EXPECT_EQ(catalog_.Apply(batch, &changes_).step, batch.steps.size() - 1);
  EXPECT_EQ(FindQueue("old").config.max_length, 1u);
  EXPECT_EQ(Do(QueueOf("next")).queue->group, GroupId(1025));
}

TEST_F(CatalogBatchTest, AnEmptyBatchDoesNothing) {
  Do(Batch{});
  EXPECT_TRUE(changes_.empty());
}

TEST(CatalogTest, DescribesItsStateAsChanges) {
  Catalog catalog;
  std::vector<Change> changes;
  catalog.Apply(UserOf("ann"), &changes);
  catalog.Apply(QueueOf("q"), &changes);
  catalog.Apply(AddBinding{BindingOf("amq.topic", "q", "#")}, &changes);
  catalog.Apply(QueueOf("gone"), &changes);
  catalog.Apply(DeleteQueue{.vhost = "/", .name = "gone", .group = {}}, &changes);
  changes.clear();
  catalog.Describe(&changes);
  std::vector<size_t> kinds;
  for (const Change& change : changes) kinds.push_back(change.index());
  EXPECT_TRUE(std::holds_alternative<SettingsPut>(changes.front()));
  EXPECT_TRUE(std::holds_alternative<GroupToDelete>(changes.back()));
  EXPECT_EQ(changes.size(), 13u);  // The two above, user, vhost, 7 exchanges, queue, binding.
}

TEST(CatalogTest, AnExistingObjectIsConfirmedWithoutAChange) {
  Catalog catalog;
  std::vector<Change> changes;
  DeclareExchange declare;
  declare.vhost = "/";
  declare.name = "e";
  declare.type = "direct";
  declare.durable = true;
  EXPECT_FALSE(catalog.Confirm(declare).has_value());
  EXPECT_EQ(catalog.state().FindVhost("/")->exchanges.count("e"), 0U);
  ASSERT_FALSE(catalog.Apply(declare, &changes).error.has_value());
  EXPECT_TRUE(catalog.Confirm(declare).has_value());
  declare.type = "topic";
  EXPECT_FALSE(catalog.Confirm(declare).has_value());
}

}  // namespace
}  // namespace warren::cluster::testing
