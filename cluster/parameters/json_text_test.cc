#include "cluster/parameters/json_text.h"

#include <boost/json/serialize.hpp>

#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

TEST(JsonTextTest, CountsValuesButNotTheContentOfStrings) {
  constexpr JsonLimits kFive{.depth_max = 8, .values_max = 5};
  EXPECT_TRUE(ParseJson(R"([1,{"a":",,,,,\",[[[[[[,"},3])", kFive).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(ParseJson(R"(["\\",2,3,4,5])", kFive).status()));
}

TEST(JsonTextTest, RefusesWhatCouldNotBeExported) {
  EXPECT_FALSE(ParseJson("[1e309]").ok());
  const std::string deep = std::string(49, '[') + std::string(49, ']');
  EXPECT_FALSE(ParseJson(deep, kObjectLimits).ok());
  EXPECT_TRUE(ParseJson(deep).ok());
}

TEST(JsonTextTest, RemovesSecretsFromValidAndMalformedUris) {
  for (const char* const uri :
       {"amqp://u:SECRET@h", "amqps://h?password=SECRET", "amqps://h:x?password=SECRET",
        "amqp:/u:SECRET@h", "u:SECRET@h", "amqp://u:SECRET", "amqp://u:SECRET/a/b@h",
        "amqp://u:1/SECRET@h", "https://h/SECRET?token=SECRET"}) {
    const boost::json::value value = boost::json::object{{"uri", boost::json::array{uri}}};
    EXPECT_EQ(boost::json::serialize(WithoutUriSecretsIn(value)).find("SECRET"), std::string::npos)
        << uri;
  }
  EXPECT_EQ(WithoutUriSecrets("amqp://u:p@h:1/%2f?heartbeat=1"), "amqp://h:1/%2f");
  EXPECT_EQ(WithoutUriSecrets("orders:eu"), "orders:eu");
}

}  // namespace
}  // namespace warren::cluster
