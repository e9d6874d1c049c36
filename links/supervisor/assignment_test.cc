#include "links/supervisor/assignment.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "links/supervisor/placement.h"

namespace warren::links {
namespace {

using replication::NodeId;
using ::testing::IsEmpty;
using ::testing::SizeIs;

std::vector<LinkId> Links(int count) {
  std::vector<LinkId> links;
  for (int i = 0; i < count; ++i) {
    links.push_back({.component = "shovel", .vhost = "/", .name = absl::StrCat("s", i)});
  }
  std::sort(links.begin(), links.end());
  return links;
}

const std::vector<NodeId> kNodes = {NodeId(7), NodeId(1'000'003), NodeId(52)};

TEST(PlacementTest, LinksAreSpreadOverTheNodes) {
  std::map<NodeId, size_t> counts;
  for (const NodeId owner : PlaceLinks(Links(500), kNodes)) ++counts[owner];
  for (const NodeId node : kNodes) EXPECT_LE(counts[node], 500 * 1.2 / 3);
}

TEST(PlacementTest, DefiningALinkMovesNoOther) {
  const std::vector<LinkId> links = Links(40);
  const std::vector<NodeId> owners = PlaceLinks(links, kNodes);
  for (size_t i = 0; i < links.size(); ++i) {
    EXPECT_EQ(PlaceLinks({links[i]}, kNodes).front(), owners[i]) << links[i].name;
  }
}

TEST(PlacementTest, WorkersRunOnDifferentNodes) {
  std::vector<LinkId> workers(3, Links(1).front());
  for (uint32_t i = 0; i < 3; ++i) workers[i].worker = i;
  EXPECT_THAT(PlaceLinks(workers, kNodes), ::testing::UnorderedElementsAreArray(kNodes));
}

TEST(PlacementTest, TheOrderOfNodesDoesNotMatter) {
  const std::vector<NodeId> reversed(kNodes.rbegin(), kNodes.rend());
  EXPECT_EQ(PlaceLinks(Links(50), kNodes), PlaceLinks(Links(50), reversed));
}

TEST(PlacementTest, FewLinksMoveWhenANodeIsLost) {
  const std::vector<NodeId> before = PlaceLinks(Links(300), kNodes);
  const std::vector<NodeId> after = PlaceLinks(Links(300), {kNodes[0], kNodes[1]});
  int moved = 0;
  for (size_t i = 0; i < before.size(); ++i) moved += before[i] != after[i] ? 1 : 0;
  EXPECT_LE(moved, 130);  // The lost node had a third of the links.
}

class AssignmentTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kHandover = absl::Seconds(1);

  void Pass(absl::Duration span) { now_ = now_ + span; }
  // Returns the links that the node may run.
  std::set<LinkId> Update(Assignment* node, const std::vector<NodeId>& nodes,
                          const std::vector<LinkId>& links) {
    node->Update(links, nodes, now_);
    std::set<LinkId> running;
    for (const LinkId& link : links) {
      if (node->MayRun(link)) running.insert(link);
    }
    return running;
  }
  base::MonotonicTime now_{absl::Seconds(1)};
};

TEST_F(AssignmentTest, ALinkNeverRunsOnTwoNodes) {
  const std::vector<LinkId> links = Links(30);
  Assignment a(kNodes[0], kHandover);
  Assignment b(kNodes[1], kHandover);
  Update(&a, {kNodes[0]}, links);
  Pass(kHandover);
  EXPECT_THAT(Update(&a, {kNodes[0]}, links), SizeIs(30));
  // The second node joins, and detects this before the first node does.
  const std::vector<NodeId> both = {kNodes[0], kNodes[1]};
  EXPECT_THAT(Update(&b, both, links), IsEmpty());
  Pass(kHandover / 2);
  const std::set<LinkId> left = Update(&a, both, links);
  EXPECT_THAT(Update(&b, both, links), IsEmpty());
  Pass(kHandover / 2);
  const std::set<LinkId> taken = Update(&b, both, links);
  EXPECT_EQ(left.size() + taken.size(), 30);
  for (const LinkId& link : taken) EXPECT_FALSE(left.contains(link));
}

TEST_F(AssignmentTest, OnlyChangesAreReported) {
  Assignment node(kNodes[0], kHandover);
  EXPECT_TRUE(node.Update(Links(1), {kNodes[0]}, now_));
  EXPECT_TRUE(node.Owns(Links(1).front()));
  EXPECT_FALSE(node.Update(Links(1), {kNodes[0]}, now_ + kHandover / 2));
  EXPECT_TRUE(node.Update(Links(1), {kNodes[0]}, now_ + kHandover));
  EXPECT_FALSE(node.Update(Links(1), {kNodes[0]}, now_ + 2 * kHandover));
}

TEST_F(AssignmentTest, WithoutAHandoverALinkStartsImmediately) {
  Assignment node(kNodes[0], absl::ZeroDuration());
  EXPECT_THAT(Update(&node, {kNodes[0]}, Links(2)), SizeIs(2));
}

TEST_F(AssignmentTest, ANodeThatMayNotRunLinksStopsThem) {
  Assignment node(kNodes[0], kHandover);
  Update(&node, {kNodes[0]}, Links(3));
  Pass(kHandover);
  EXPECT_THAT(Update(&node, {kNodes[0]}, Links(3)), SizeIs(3));
  EXPECT_THAT(Update(&node, {}, Links(3)), IsEmpty());
  // Another node may have taken them over.
  EXPECT_THAT(Update(&node, {kNodes[0]}, Links(3)), IsEmpty());
}

TEST(AssignmentHandoverTest, ALongerHandoverDelaysOnlyLinksThatWait) {
  const replication::NodeId self(1);
  const LinkId link;
  Assignment assignment(self, absl::Seconds(1));
  const auto may_run_at = [&](int64_t seconds) {
    assignment.Update({link}, {self}, base::MonotonicTime(absl::Seconds(seconds)));
    return assignment.MayRun(link);
  };
  EXPECT_FALSE(may_run_at(10));
  assignment.SetHandover(absl::Seconds(4));
  assignment.SetHandover(absl::Seconds(1));
  EXPECT_FALSE(may_run_at(13));
  EXPECT_TRUE(may_run_at(14));
  assignment.SetHandover(absl::Seconds(8));
  EXPECT_TRUE(may_run_at(15));
}

}  // namespace
}  // namespace warren::links
