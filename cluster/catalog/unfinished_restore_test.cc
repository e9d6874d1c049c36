#include "cluster/catalog/unfinished_restore.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using RouteKind = UnfinishedRestore::Route::Kind;

GlobalParameter ParameterOfRestore(const UnfinishedRestore& restore) {
  return {std::string(kRestoreParameterPrefix) + "1", ToParameterValue(restore)};
}

TEST(UnfinishedRestoreTest, OnlyAWholeRecordIsRead) {
  const UnfinishedRestore restore{
      "b", "v", "", "now", {{"v", RouteKind::kQueue, "\xff\""}, {"w", RouteKind::kExchange, "e"}}};
  const GlobalParameter parameter = ParameterOfRestore(restore);
  EXPECT_EQ(ReadUnfinishedRestore(parameter), restore);
  EXPECT_FALSE(ReadUnfinishedRestore({"other", parameter.value_json}));
  for (const char* const value : {"", "7", "{}", "\"AAAA\"", "\"AAAAAAk=\""})
    EXPECT_FALSE(ReadUnfinishedRestore({parameter.name, value})) << value;
}

TEST(UnfinishedRestoreTest, AHoldingQueueHasThePermissionsOfItsQueue) {
  EXPECT_EQ(NameForPermissions(HoldingQueueName("orders")), "orders");
  EXPECT_EQ(NameForPermissions("orders.eu"), "orders.eu");
}

TEST(UnfinishedRestoreTest, TooManyRoutesBecomeTheirVhosts) {
  UnfinishedRestore restore;
  for (int i = 0; i < 5000; ++i)
    restore.routes.insert({"v", RouteKind::kQueue, std::string(200, 'q') + std::to_string(i)});
  EXPECT_EQ(ReadUnfinishedRestore(ParameterOfRestore(restore)),
            UnfinishedRestore{.routes = {{.vhost = "v"}}});
}

}  // namespace
}  // namespace warren::cluster
