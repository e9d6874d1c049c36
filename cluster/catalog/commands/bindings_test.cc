#include <string>

#include "gmock/gmock.h"

#include "cluster/catalog/testing/catalog_fixture.h"

namespace warren::cluster::testing {
namespace {

class CatalogBindingTest : public CatalogFixture {
 protected:
  void SetUp() override {
    Do(ExchangeOf("x"));
    Do(QueueOf("q"));
  }
};

TEST_F(CatalogBindingTest, EqualBindingsAreOne) {
  Do(AddBinding{BindingOf("x", "q", "k")});
  EXPECT_EQ(Count<BindingAdded>(), 1u);
  Do(AddBinding{BindingOf("x", "q", "k")});
  EXPECT_EQ(changes_.size(), 0u);
  Do(AddBinding{BindingOf("x", "q", "other")});
  Do(AddBinding{BindingOf("x", "q", "k", {{"a", 1}})});
  Do(AddBinding{BindingOf("x", "q", "k", {{"a", "1"}})});
  EXPECT_EQ(Bindings(), 4u);
  Do(RemoveBinding{BindingOf("x", "q", "k")});
  EXPECT_EQ(Bindings(), 3u);
}

TEST_F(CatalogBindingTest, TheOrderOfArgumentsIsIgnored) {
  Do(AddBinding{BindingOf("x", "q", "k", {{"a", 1}, {"b", 2}})});
  Do(AddBinding{BindingOf("x", "q", "k", {{"b", 2}, {"a", 1}})});
  EXPECT_EQ(Bindings(), 1u);
  Do(RemoveBinding{BindingOf("x", "q", "k", {{"b", 2}, {"a", 1}})});
  EXPECT_EQ(Bindings(), 0u);
}

TEST_F(CatalogBindingTest, SourceAndDestinationMustExist) {
  EXPECT_EQ(Refused(AddBinding{BindingOf("none", "q")}),
            "NOT_FOUND - no exchange 'none' in vhost '/'");
  EXPECT_EQ(Refused(AddBinding{BindingOf("x", "none")}),
            "NOT_FOUND - no queue 'none' in vhost '/'");
  EXPECT_EQ(Refused(AddBinding{ExchangeBindingOf("x", "none")}),
            "NOT_FOUND - no exchange 'none' in vhost '/'");
  EXPECT_EQ(Refused(AddBinding{BindingOf("none", "neither")}),
            "NOT_FOUND - no exchange 'none' in vhost '/'");
}

TEST_F(CatalogBindingTest, TheDefaultExchangeCannotBeBound) {
  const std::string text = "ACCESS_REFUSED - operation not permitted on the default exchange";
  EXPECT_EQ(Refused(AddBinding{BindingOf("", "q", "k")}), text);
  EXPECT_EQ(Refused(AddBinding{ExchangeBindingOf("x", "")}), text);
  EXPECT_EQ(Refused(RemoveBinding{BindingOf("", "q", "q")}), text);
}

TEST_F(CatalogBindingTest, RemovingAnUnknownBindingSucceeds) {
  Do(RemoveBinding{BindingOf("x", "q", "none")});
  Do(RemoveBinding{BindingOf("none", "q")});
  Do(RemoveBinding{BindingOf("x", "none")});
  EXPECT_TRUE(changes_.empty());
}

TEST_F(CatalogBindingTest, WeightsArePositiveIntegers) {
  Do(ExchangeOf("hash", "x-consistent-hash"));
  Do(ExchangeOf("later", "x-delayed-message", {{"x-delayed-type", "x-consistent-hash"}}));
  EXPECT_EQ(Refused(AddBinding{BindingOf("hash", "q", "abc")}),
            "PRECONDITION_FAILED - The binding key must be an integer: <<\"abc\">>");
  EXPECT_EQ(Refused(AddBinding{BindingOf("later", "q", "0")}),
            "PRECONDITION_FAILED - The binding key must be greater than 0");
  Do(AddBinding{BindingOf("hash", "q", "3")});
}

TEST_F(CatalogBindingTest, HeadersExchangesSupportFourMatchModes) {
  EXPECT_EQ(Refused(AddBinding{BindingOf("amq.headers", "q", "", {{"x-match", "foo"}})}),
            "PRECONDITION_FAILED - Invalid x-match field value <<\"foo\">>; expected all, any, "
            "all-with-x, or any-with-x");
  EXPECT_EQ(
      Refused(AddBinding{BindingOf("amq.headers", "q", "", {{"x-match", 1}})}),
      "PRECONDITION_FAILED - Invalid x-match field type signedint (value 1); expected longstr");
  for (const char* match : {"all", "any", "all-with-x", "any-with-x"}) {
    Do(AddBinding{BindingOf("amq.headers", "q", "", {{"x-match", match}})});
  }
}

TEST(BindingIndexTest, FindsBindingsBySourceAndDestination) {
  BindingIndex index;
  for (const char* source : {"a", "b", "bb"}) {
    for (const char* destination : {"p", "q"}) {
      ASSERT_TRUE(index.Add(std::make_shared<const Binding>(BindingOf(source, destination, "k"))));
    }
  }
  EXPECT_FALSE(index.Add(std::make_shared<const Binding>(BindingOf("a", "p", "k"))));
  EXPECT_EQ(index.size(), 6u);
  EXPECT_EQ(index.FromSource("b").size(), 2u);
  EXPECT_EQ(index.ToDestination(DestinationKind::kQueue, "q").size(), 3u);
  EXPECT_TRUE(index.ToDestination(DestinationKind::kExchange, "q").empty());
  EXPECT_TRUE(index.HasSource("bb"));
  EXPECT_FALSE(index.HasSource("bbb"));
  EXPECT_TRUE(index.Remove(BindingOf("b", "q", "k")));
  EXPECT_FALSE(index.Remove(BindingOf("b", "q", "k")));
  EXPECT_EQ(index.FromSource("b").size(), 1u);
  EXPECT_EQ(index.Find(BindingOf("b", "q", "k")), nullptr);
  EXPECT_NE(index.Find(BindingOf("b", "p", "k")), nullptr);
}

}  // namespace
}  // namespace warren::cluster::testing
