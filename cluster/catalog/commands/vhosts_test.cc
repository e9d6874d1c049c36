#include <string>
#include <vector>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing {
namespace {

using ::testing::ElementsAre;

class CatalogVhostTest : public CatalogFixture {};

TEST_F(CatalogVhostTest, UnsetFieldsRemainUnchanged) {
  PutVhost put = VhostOf("v");
  put.description = "first";
  put.tags = std::vector<std::string>{"t"};
  put.tracing = true;
  Do(put);
  EXPECT_EQ(Count<ExchangePut>(), 7u);
  PutVhost second = VhostOf("v");
  second.description = "second";
  Do(second);
  EXPECT_EQ(Count<ExchangePut>(), 0u);
  const Vhost& vhost = *catalog_.state().FindVhost("v")->vhost;
  EXPECT_EQ(vhost.description, "second");
  EXPECT_THAT(vhost.tags, ElementsAre("t"));
  EXPECT_TRUE(vhost.tracing);
  Do(second);
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogVhostTest, TheDefaultTypeMustExist) {
  PutVhost put = VhostOf("v");
  put.default_queue_type = "odd";
  EXPECT_EQ(Refused(put), "PRECONDITION_FAILED - unsupported queue type 'odd'");
  put.default_queue_type = "undefined";
  Do(put);
  EXPECT_EQ(catalog_.state().FindVhost("v")->vhost->default_queue_type, "");
}

TEST_F(CatalogVhostTest, DeletingAVhostRemovesItsContent) {
  Do(VhostOf("v"));
  Do(UserOf("ann"));
  DeclareQueue queue = QueueOf("q");
  queue.vhost = "v";
  Do(queue);
  Binding binding = BindingOf("amq.topic", "q", "#");
  binding.vhost = "v";
  Do(AddBinding{binding});
  DeclareExchange exchange = ExchangeOf("x");
  exchange.vhost = "v";
  exchange.auto_delete = true;
  Do(exchange);
  PutPolicy policy = PolicyOf("p", ".*", {{"max-length", 1}});
  policy.policy.vhost = "v";
  Do(policy);
  Do(PutParameter{{.vhost = "v", .component = "c", .name = "n", .value_json = "1"}});
  Do(PutPermission{{.user = "ann", .vhost = "v", .configure = "", .write = "", .read = ""}});
  Do(PutTopicPermission{{.user = "ann", .vhost = "v", .exchange = "x", .write = "", .read = ""}});

  Do(DeleteVhost{"v"});
  EXPECT_EQ(catalog_.state().FindVhost("v"), nullptr);
  EXPECT_EQ(Count<QueueGone>(), 1u);
  EXPECT_EQ(Count<GroupToDelete>(), 1u);
  EXPECT_EQ(Count<BindingRemoved>(), 1u);
  EXPECT_EQ(Count<ExchangeGone>(), 8u);
  EXPECT_EQ(Count<PermissionsChanged>(), 1u);
  EXPECT_EQ(Count<PolicyGone>(), 1u);
  EXPECT_EQ(Count<ParameterGone>(), 1u);
  EXPECT_TRUE(std::holds_alternative<VhostGone>(changes_.back()));
  EXPECT_EQ(Refused(DeleteVhost{"v"}), "NOT_FOUND - no vhost 'v'");
}

TEST_F(CatalogVhostTest, AProtectedVhostCannotBeDeleted) {
  PutVhost put = VhostOf("v");
  put.protected_from_deletion = true;
  Do(put);
  EXPECT_EQ(Refused(DeleteVhost{"v"}),
            "PRECONDITION_FAILED - vhost 'v' is protected from deletion");
  put.protected_from_deletion = false;
  Do(put);
  Do(DeleteVhost{"v"});
}

}  // namespace
}  // namespace warren::cluster::testing
