#include "base/containers/persistent_map.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/containers/copy_on_write.h"
#include "base/rng.h"

namespace warren::base {
namespace {

// Produces many equal hashes, so that deep chains and buckets are tested.
struct PoorHash {
  uint64_t operator()(uint32_t key) const { return key % 3 == 0 ? 7 : uint64_t{key % 5} << 60; }
};

template <typename Map>
std::map<uint32_t, std::string> ContentOf(const Map& map) {
  std::map<uint32_t, std::string> content;
  map.ForEach([&](uint32_t key, const std::string& value) {
    EXPECT_TRUE(content.emplace(key, value).second) << key << " occurs twice";
  });
  return content;
}

template <typename Hash>
void CompareWithModel(uint64_t seed, uint32_t keys, int steps) {
  using Map = PersistentMap<uint32_t, std::string, Hash>;
  Rng rng(seed);
  Map map;
  std::map<uint32_t, std::string> model;
  std::vector<std::pair<Map, std::map<uint32_t, std::string>>> older;
  for (int step = 0; step < steps; ++step) {
    const auto key = static_cast<uint32_t>(rng.Below(keys));
    switch (rng.Below(5)) {
      case 0:
      case 1:
        map.Edit(key) = model[key] = std::to_string(step);
        break;
      case 2:
      case 3:
        ASSERT_EQ(map.Erase(key), model.erase(key) != 0);
        break;
      default:
        if (older.size() < 32) {
          older.emplace_back(map, model);
        } else {
          older[rng.Below(older.size())] = {map, model};
        }
    }
    const std::string* found = map.Find(key);
    ASSERT_EQ(found != nullptr, model.contains(key));
    if (found != nullptr) {
      ASSERT_EQ(*found, model[key]);
    }
    ASSERT_EQ(map.size(), model.size());
  }
  older.emplace_back(map, model);
  for (const auto& [old_map, old_model] : older) EXPECT_EQ(ContentOf(old_map), old_model);
}

TEST(PersistentMapTest, BehavesLikeAMapAndCopiesAreIndependent) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CompareWithModel<PersistentMapHash<uint32_t>>(seed, 8, 300);
    CompareWithModel<PersistentMapHash<uint32_t>>(seed, 2000, 3000);
  }
}

TEST(PersistentMapTest, WorksWithEqualHashes) {
  for (uint64_t seed = 1; seed <= 20; ++seed) CompareWithModel<PoorHash>(seed, 60, 1000);
}

TEST(PersistentMapTest, FindsTextByViews) {
  PersistentMap<std::string, int> map;
  map.Edit(std::string_view("orders")) = 1;
  EXPECT_THAT(map.Find(std::string_view("orders")), testing::Pointee(1));
  EXPECT_THAT(map.Find("orders"), testing::Pointee(1));
  EXPECT_EQ(map.Find("order"), nullptr);
  EXPECT_TRUE(map.Erase(std::string_view("orders")));
  EXPECT_TRUE(map.empty());
}

TEST(PersistentMapTest, OrderDependsOnlyOnTheKeys) {
  Rng rng(7);
  PersistentMap<uint32_t, int> straight;
  PersistentMap<uint32_t, int> crooked;
  for (uint32_t key = 0; key < 3000; ++key) straight.Edit(key * 77) = 1;
  for (int i = 0; i < 20000; ++i) crooked.Edit(static_cast<uint32_t>(rng.Below(1 << 20))) = 1;
  for (uint32_t key = 3000; key > 0; --key) crooked.Edit((key - 1) * 77) = 1;
  for (uint32_t key = 0; key < (1 << 20); ++key) {
    if (straight.Find(key) == nullptr) crooked.Erase(key);
  }
  std::vector<uint32_t> straight_order;
  std::vector<uint32_t> crooked_order;
  straight.ForEach([&](uint32_t key, int) { straight_order.push_back(key); });
  crooked.ForEach([&](uint32_t key, int) { crooked_order.push_back(key); });
  EXPECT_EQ(straight_order, crooked_order);
}

TEST(PersistentMapTest, NthReturnsEntriesInIterationOrder) {
  PersistentMap<uint32_t, int, PoorHash> map;
  for (uint32_t key = 0; key < 100; ++key) map.Edit(key) = 1;
  std::vector<uint32_t> order;
  map.ForEach([&](uint32_t key, int) { order.push_back(key); });
  for (size_t number = 0; number < order.size(); ++number) {
    EXPECT_EQ(map.Nth(number).key, order[number]);
  }
}

TEST(PersistentMapTest, CopiesAreUsedByManyThreadsAtOnce) {
  PersistentMap<uint32_t, std::string> map;
  for (uint32_t key = 0; key < 1000; ++key) map.Edit(key) = "before";
  std::vector<std::thread> threads;
  for (uint32_t thread = 0; thread < 4; ++thread) {
    threads.emplace_back([copy = map, thread]() mutable {
      for (uint32_t key = 0; key < 2000; ++key) copy.Edit(key) = std::to_string(thread);
      for (uint32_t key = 0; key < 2000; ++key) EXPECT_EQ(*copy.Find(key), std::to_string(thread));
    });
  }
  for (uint32_t key = 0; key < 1000; ++key) map.Edit(key).append(" and after");
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(*map.Find(999u), "before and after");
}

TEST(CopyOnWriteTest, ChangesAreNotSeenThroughOtherPointers) {
  CopyOnWrite<std::string> one(std::string("one"));
  CopyOnWrite<std::string> other = one;
  other.Edit() = "other";
  EXPECT_EQ(*one, "one");
  EXPECT_EQ(*other, "other");
}

TEST(CopyOnWriteTest, UnsharedValueIsChangedInPlace) {
  CopyOnWrite<std::string> pointer;
  EXPECT_FALSE(pointer);
  pointer.Edit() = "made";
  const std::string* place = pointer.get();
  pointer.Edit() = "changed";
  EXPECT_EQ(pointer.get(), place);
  EXPECT_EQ(*pointer, "changed");
}

}  // namespace
}  // namespace warren::base
