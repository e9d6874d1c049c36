#include "replication/host/shard/work_list.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

namespace warren::replication {
namespace {

TEST(WorkListTest, NewWorkWaitsForTheNextRound) {
  WorkList<int> list;
  list.Add(1);
  list.Add(2);
  std::vector<int> seen;
  const auto see = [&](int item) {
    seen.push_back(item);
    if (item < 10) list.Add(item + 10);
  };
  list.TakeEach(see);
  EXPECT_EQ(seen, (std::vector<int>{1, 2}));
  EXPECT_FALSE(list.empty());
  list.TakeEach(see);
  EXPECT_EQ(seen, (std::vector<int>{1, 2, 11, 12}));
  EXPECT_TRUE(list.empty());
}

TEST(WorkListTest, TakenWorkIsRemoved) {
  for (const int count : {1, 5000}) {
    WorkList<std::shared_ptr<int>> list;
    const auto item = std::make_shared<int>(7);
    for (int i = 0; i < count; ++i) list.Add(item);
    list.TakeEach([](const std::shared_ptr<int>&) {});
    EXPECT_EQ(item.use_count(), 1) << count;
  }
}

TEST(WorkListDeathTest, RecursiveRoundIsAnError) {
  WorkList<int> list;
  list.Add(1);
  EXPECT_DEATH(list.TakeEach([&](int) { list.TakeEach([](int) {}); }), "now_.empty");
}

}  // namespace
}  // namespace warren::replication
