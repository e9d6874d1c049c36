#include "broker/settings/server_properties.h"

#include "gtest/gtest.h"

namespace warren::broker {
namespace {

// The tests of celery, amqplib and amqp091-go check for both.
TEST(ServerPropertiesTest, ContainTheExpectedFields) {
  const amqp::Table properties = ServerProperties("", "", "Warren 1", "c");
  EXPECT_EQ(*properties.Find("product")->AsString(), "RabbitMQ");
  EXPECT_EQ(*properties.Find("version")->AsString(), "4.3.0");
  EXPECT_EQ(*properties.Find("platform")->AsString(), "Warren 1");
}

TEST(ServerPropertiesTest, OperatorsCanChangeThem) {
  const amqp::Table properties = ServerProperties("Acme", "2", "", "c");
  EXPECT_EQ(*properties.Find("product")->AsString(), "Acme");
  EXPECT_EQ(*properties.Find("version")->AsString(), "2");
}

}  // namespace
}  // namespace warren::broker
