#include "base/containers/fair_queue.h"

#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace warren::base::fair_queue_test {
namespace {

// Each item is the first letter of its owner.
void Push(FairQueue<char>* queue, const Share& share, int count) {
  for (int i = 0; i < count; ++i) queue->Push(share, share.owner.front());
}

std::string TakeAll(FairQueue<char>* queue) {
  std::string taken;
  while (const std::optional<char> item = queue->Take()) taken += *item;
  return taken;
}

TEST(FairQueueTest, EachShareLeavesHalfOfTheFreePlaces) {
  FairQueue<char> queue({.running_max = 8});
  Push(&queue, {"a"}, 100);
  EXPECT_EQ(TakeAll(&queue), "aaaa");
  Push(&queue, {"b"}, 100);
  EXPECT_EQ(TakeAll(&queue), "bb");
  Push(&queue, {"c"}, 100);
  EXPECT_EQ(TakeAll(&queue), "c");
  queue.Finish({"a"});
  EXPECT_EQ(TakeAll(&queue), "c");
}

TEST(FairQueueTest, SharesTakeTurnsAtOnePlace) {
  FairQueue<char> queue({.running_max = 1});
  Push(&queue, {"b"}, 3);
  Push(&queue, {"a"}, 2);
  std::string order;
  while (const std::optional<char> item = queue.Take()) {
    order += *item;
    EXPECT_FALSE(queue.CanTake());
    queue.Finish({std::string(1, *item)});
  }
  EXPECT_EQ(order, "babab");
  EXPECT_EQ(queue.size(), 0u);
}

TEST(FairQueueTest, OnlyPrivilegedSharesUseTheReserve) {
  FairQueue<char> queue({.running_max = 4, .reserve = 2, .waiting_max = 1});
  for (const char* const owner : {"a", "b", "c"}) Push(&queue, {owner}, 1);
  EXPECT_EQ(TakeAll(&queue), "ab");
  const Share root{.owner = "root", .is_privileged = true};
  EXPECT_FALSE(queue.HasRoom({"d"}));
  EXPECT_TRUE(queue.HasRoom(root));
  Push(&queue, root, 1);
  EXPECT_EQ(TakeAll(&queue), "r");
}

TEST(FairQueueTest, TheSharesOfATenantLeaveAThirdOfThePlacesAndOfTheRoom) {
  FairQueue<char> queue({.running_max = 6, .waiting_max = 9});
  for (const char* const owner : {"a", "b", "c", "d", "e", "f"})
    Push(&queue, {.owner = owner, .tenant = "large"}, 1);
  const Share other{.owner = "x", .tenant = "small"};
  EXPECT_FALSE(queue.HasRoom({.owner = "g", .tenant = "large"}));
  EXPECT_TRUE(queue.HasRoom(other));
  EXPECT_EQ(TakeAll(&queue), "abcd");
  Push(&queue, other, 1);
  queue.Finish({"a"});
  EXPECT_EQ(TakeAll(&queue), "xe");
}

TEST(FairQueueTest, OneShareFillsOnlyHalfOfTheRoom) {
  FairQueue<char> queue({.waiting_max = 8});
  Push(&queue, {"a"}, 3);
  EXPECT_TRUE(queue.HasRoom({"a"}));
  Push(&queue, {"a"}, 1);
  EXPECT_FALSE(queue.HasRoom({"a"}));
  EXPECT_TRUE(queue.HasRoom({"b"}));
  queue.EraseIf([](char item) { return item == 'a'; });
  EXPECT_EQ(queue.SizeOf({"a"}), 0u);
  EXPECT_TRUE(queue.HasRoom({"a"}));
}

}  // namespace
}  // namespace warren::base::fair_queue_test
