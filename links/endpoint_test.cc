#include "links/endpoint.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cluster/catalog/records/change.h"
#include "tests/support/status_matchers.h"

namespace warren::links {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(EndpointTest, AUriWithoutAHostMeansThisCluster) {
  const Endpoint endpoint = {.uris = {base::Secret("amqp://")}, .vhost = "orders", .user = "ann"};
  const auto target = ResolveTarget(endpoint, 0);
  WARREN_ASSERT_OK(target.status());
  EXPECT_TRUE(target->is_local);
  EXPECT_EQ(target->options.vhost, "orders");
  EXPECT_EQ(target->acts_for, "ann");
}

TEST(EndpointTest, CredentialsOfALocalUriAreChecked) {
  const Endpoint endpoint = {.uris = {base::Secret("amqp://admin:guess@/v")}, .user = "ann"};
  const auto target = ResolveTarget(endpoint, 0);
  WARREN_ASSERT_OK(target.status());
  EXPECT_TRUE(target->is_local);
  EXPECT_FALSE(target->acts_for.has_value());
  EXPECT_EQ(target->options.username, "admin");
}

TEST(EndpointTest, TheShownUriHasNoCredentials) {
  const Endpoint endpoint = {
      .uris = {base::Secret("amqps://ann:s3cret@far:5671/v?cacertfile=ca.pem&password=s3cret")}};
  const auto target = ResolveTarget(endpoint, 0);
  WARREN_ASSERT_OK(target.status());
  EXPECT_FALSE(target->is_local);
  EXPECT_EQ(target->uri, "amqps://far:5671/v");
}

}  // namespace
}  // namespace warren::links
