#include "standby/index_map.h"

#include <map>

#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::standby {
namespace {

TEST(IndexMapTest, FindsTheNeighboursOfAnEntryWithoutContents) {
  IndexMap map;
  ASSERT_TRUE(map.Add(Index(7), Index(3)));
  ASSERT_TRUE(map.Add(Index(9), Index(4)));
  EXPECT_EQ(map.AtOrAfter(Index(8)), Index(4));
  EXPECT_EQ(map.AtOrBefore(Index(8)), Index(3));
  EXPECT_EQ(map.AtOrAfter(Index(10)), std::nullopt);
  EXPECT_EQ(map.AtOrBefore(Index(6)), std::nullopt);
}

TEST(IndexMapTest, RefusesEntriesOutOfOrder) {
  IndexMap map;
  ASSERT_TRUE(map.Add(Index(7), Index(3)));
  EXPECT_FALSE(map.Add(Index(7), Index(4)));
  EXPECT_FALSE(map.Add(Index(8), Index(3)));
  EXPECT_EQ(map.source.size() + map.own.size(), 2u);
}

TEST(IndexMapTest, KeepsExactlyTheNeededPairs) {
  base::Rng rng(1);
  for (int round = 0; round < 200; ++round) {
    IndexMap map;
    base::IntervalSet needed;
    std::map<Index, Index> kept;
    Index own;
    for (uint64_t source = 1; source < 30; ++source) {
      if (rng.OneIn(3)) needed.Insert(source);
      if (rng.OneIn(3)) continue;
      own = own + rng.Between(1, 2);
      ASSERT_TRUE(map.Add(Index(source), own));
      if (needed.Contains(source)) kept[Index(source)] = own;
    }

    map.KeepOnly(needed);

    ASSERT_EQ(map.source.size(), kept.size());
    ASSERT_EQ(map.own.size(), kept.size());
    for (const auto& [source, expected] : kept) ASSERT_EQ(map.AtOrAfter(source), expected);
  }
}

}  // namespace
}  // namespace warren::standby
