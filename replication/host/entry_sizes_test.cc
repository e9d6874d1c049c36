#include "replication/host/entry_sizes.h"

#include <cstdint>
#include <map>

#include "gtest/gtest.h"

#include "base/rng.h"

namespace warren::replication::entry_sizes_test {
namespace {

TEST(EntrySizesTest, IsExactForEntriesOfOneSize) {
  EntrySizes sizes;
  for (uint64_t index = 1; index <= 100'000; ++index) sizes.Add(raft::Index(index), 1000);
  base::IntervalSet live;
  live.InsertRange(7, 7);
  live.InsertRange(50'001, 60'000);
  sizes.KeepOnly(live);
  EXPECT_EQ(sizes.bytes(), 10'001'000u);
  sizes.KeepOnly(base::IntervalSet());
  EXPECT_EQ(sizes.bytes(), 0u);
  EXPECT_EQ(sizes.Encode(), "");
}

TEST(EntrySizesTest, IsNeverTooLowAndSurvivesEncoding) {
  base::Rng rng(1, 0);
  EntrySizes sizes;
  std::map<uint64_t, uint64_t> kept;
  for (uint64_t index = 1; index <= 5000; ++index) {
    kept[index] = 1 + rng.Next() % (index % 10 == 0 ? 1'000'000 : 1000);
    sizes.Add(raft::Index(index), kept[index]);
    kept.erase(1 + rng.Next() % index);
    if (index % 500 != 0) continue;
    base::IntervalSet live;
    uint64_t exact = 0;
    for (const auto& [each, bytes] : kept) {
      live.InsertRange(each, each);
      exact += bytes;
    }
    sizes = EntrySizes::Decode(sizes.Encode()).value();
    sizes.KeepOnly(live);
    ASSERT_GE(sizes.bytes(), exact);
  }
}

TEST(EntrySizesTest, RefusesInvalidBytes) {
  EXPECT_FALSE(EntrySizes::Decode("\1\1\1"));
  EXPECT_FALSE(EntrySizes::Decode({"\1\1\1\0", 4}));
}

}  // namespace
}  // namespace warren::replication::entry_sizes_test
