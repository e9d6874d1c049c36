#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class ShovelRoutesTest : public ApiTest {
 protected:
  void Define(const std::string& path, const std::string& more_keys = "") const {
    const std::string value =
        R"({"src-uri":["amqp://ann:secret@a/v?password=secret","amqp://b"],"src-queue":"q",)"
        R"("dest-uri":"amqp://ann:secret@c","dest-queue":"r")" +
        more_keys + "}";
    ASSERT_EQ(Put("/api/parameters/shovel/" + path, R"({"value":)" + value + "}").status, 201);
  }
  std::vector<std::string> Names(const std::string& path, const std::string& user) const {
    std::vector<std::string> names;
    const Reply reply = Get(path, user);
    for (const json::value& shovel : reply.body.as_array()) {
      names.push_back(TextAt(shovel.as_object(), "name"));
    }
    return names;
  }
};

TEST_F(ShovelRoutesTest, ADefinitionIsShownWithoutPasswords) {
  Define("orders/s");
  const Reply reply = Get("/api/shovels/vhost/orders/s");
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.text, R"({"vhost":"orders","component":"shovel","name":"s","value":{)"
                        R"("src-uri":["amqp://a/v","amqp://b"],"src-queue":"q",)"
                        R"("dest-uri":"amqp://c","dest-queue":"r"}})");
  EXPECT_EQ(Get("/api/shovels/vhost/orders/nosuch").status, 404);
  EXPECT_EQ(Get("/api/shovels/vhost/orders/s", "monitor").status, 404);
}

TEST_F(ShovelRoutesTest, UsersSeeOnlyShovelsOfTheirVhosts) {
  Define("%2F/default");
  Define("orders/s");
  host_.AddOther("warren@node2", R"(links { description { text: '{"name":"static"}' } })");
  EXPECT_THAT(Names("/api/shovels", "admin"), UnorderedElementsAre("default", "s", "static"));
  EXPECT_THAT(Names("/api/shovels/orders", "admin"), ElementsAre("s"));
  EXPECT_THAT(Names("/api/shovels", "monitor"), IsEmpty());
  ASSERT_EQ(Delete("/api/permissions/%2F/admin").status, 204);
  EXPECT_THAT(Names("/api/shovels", "admin"), UnorderedElementsAre("s", "static"));
}

TEST_F(ShovelRoutesTest, InternalShovelsCannotBeDeleted) {
  Define("orders/s", R"(,"internal":true)");
  EXPECT_EQ(Delete("/api/shovels/vhost/orders/s").status, 405);
  Define("orders/t");
  EXPECT_EQ(Delete("/api/shovels/vhost/orders/t").status, 204);
  EXPECT_THAT(Names("/api/shovels", "admin"), ElementsAre("s"));
}

TEST_F(ShovelRoutesTest, ADeletionCanBeRepeated) {
  EXPECT_EQ(Delete("/api/shovels/vhost/orders/nosuch").status, 204);
  EXPECT_EQ(Delete("/api/shovels/vhost/nosuch/s").status, 404);
  EXPECT_EQ(Delete("/api/shovels/vhost/orders/nosuch/restart").status, 404);
}

}  // namespace
}  // namespace warren::management::testing
