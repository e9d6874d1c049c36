#include "base/containers/persistent_array.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::base {
namespace {

TEST(PersistentArrayTest, BehavesLikeAMapAndCopiesAreIndependent) {
  Rng rng(4);
  PersistentArray<std::string> array;
  std::map<size_t, std::string> model;
  std::vector<std::pair<PersistentArray<std::string>, std::map<size_t, std::string>>> older;
  for (int step = 0; step < 20000; ++step) {
    const size_t number = rng.Below(rng.Below(2) == 0 ? 100 : 20000);
    array.Edit(number) = model[number] = std::to_string(step);
    if (step % 1000 == 0) older.emplace_back(array, model);
  }
  for (const auto& [old_array, old_model] : older) {
    for (size_t number = 0; number < 20000; ++number) {
      const std::string* item = old_array.Find(number);
      const auto expected = old_model.find(number);
      if (expected != old_model.end()) {
        ASSERT_THAT(item, testing::Pointee(expected->second));
      } else if (item != nullptr) {
        ASSERT_EQ(*item, "");
      }
    }
  }
}

TEST(PersistentArrayTest, FindBeyondTheEndReturnsNull) {
  PersistentArray<int> array;
  EXPECT_EQ(array.Find(0), nullptr);
  array.Edit(7) = 1;
  EXPECT_EQ(array.Find(64), nullptr);
  EXPECT_EQ(array.Find(size_t{1} << 40), nullptr);
}

}  // namespace
}  // namespace warren::base
