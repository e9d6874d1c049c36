#include "queue/machine/lazy_value.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"

namespace warren::queue {
namespace {

TEST(LazyValueTest, ReadsAsEmptyUntilItIsChanged) {
  LazyValue<std::string> text;
  EXPECT_EQ(*text, "");
  EXPECT_EQ(text->size(), 0u);
  text.Make() += "some";
  EXPECT_EQ(*text, "some");
  text.Make() += " more";
  EXPECT_EQ(*text, "some more");
  EXPECT_EQ(*LazyValue<std::string>(), "")
      << "all empty objects share one value, which never changes";
}

TEST(LazyValueTest, CopiesAreIndependent) {
  LazyValue<std::string> first;
  first.Make() = "first";
  LazyValue<std::string> second = first;
  second.Make() = "second";
  EXPECT_EQ(*first, "first");
  first = second;
  EXPECT_EQ(*first, "second");
  first = LazyValue<std::string>();
  EXPECT_EQ(*first, "");
  const LazyValue<std::string> moved = std::move(second);
  EXPECT_EQ(*moved, "second");
}

}  // namespace
}  // namespace warren::queue
