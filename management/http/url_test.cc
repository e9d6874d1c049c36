#include "management/http/url.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::management {
namespace {

using ::testing::ElementsAre;

TEST(UrlTest, FormsHaveAPlusForASpace) {
  EXPECT_EQ(EncodeForm("a b~/#+%20"), "a+b%7E%2F%23%2B%2520");
}

TEST(UrlTest, PathIsSplitBeforeDecoding) {
  EXPECT_THAT(SplitPath("/api/queues/%2F/a%2Fb"), ElementsAre("api", "queues", "%2F", "a%2Fb"));
  EXPECT_THAT(SplitPath("/api/queues/"), ElementsAre("api", "queues"));
  EXPECT_THAT(SplitPath("/api//queues"), ElementsAre("api", "", "queues"));
  EXPECT_THAT(SplitPath("/"), ElementsAre(""));
}

TEST(UrlTest, ParametersAreFoundByName) {
  const Query query("a=1&b=x+y%21&a=2&c&&=&d=%zz");
  EXPECT_EQ(query.Get("a"), "1");
  EXPECT_EQ(query.Get("b"), "x y!");
  ASSERT_NE(query.Find("c"), nullptr);
  EXPECT_EQ(query.Get("c"), "");
  EXPECT_EQ(query.Get("d"), "%zz");
  EXPECT_EQ(query.Find("e"), nullptr);
  EXPECT_FALSE(query.IsTrue("a"));
}

}  // namespace
}  // namespace warren::management
