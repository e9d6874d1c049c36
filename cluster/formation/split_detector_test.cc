#include "cluster/formation/split_detector.h"

#include <map>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

// Nodes are letters. The same letter has another id in another cluster.
raft::NodeId IdIn(char cluster, char name) {
  return raft::NodeId(static_cast<uint64_t>(cluster * 256 + name));
}

NodeReport ReportOf(char name, char cluster, const std::string& members) {
  NodeReport report{.stage = NodeReport::Stage::kMember,
                    .node = IdIn(cluster, name),
                    .name = {name},
                    .address = {name},
                    .cluster = {cluster},
                    .has_majority = true,
                    .has_queues = true};
  for (const char each : members) report.members.push_back({IdIn(cluster, each), {each}, {each}});
  return report;
}

// The node "a" of the cluster "x", with the seeds "a", "b" and "c".
class SplitDetectorTest : public ::testing::Test {
 protected:
  SplitDetectorTest() { Expect(3); }

  void Expect(size_t nodes) {
    detector_.SetSeeds({.addresses = {"a", "b", "c"}, .is_first = true, .expected = nodes});
  }
  void Be(const std::string& members, const std::string& up) {
    std::vector<raft::NodeId> ids;
    for (const char each : up) ids.push_back(IdIn('x', each));
    detector_.SetOwn(ReportOf('a', 'x', members), ids);
  }
  // Returns the number of calls.
  size_t Ask() {
    now_ = now_ + absl::Minutes(1);
    const std::vector<SplitDetector::Question> questions = detector_.Step(now_);
    for (const SplitDetector::Question& question : questions) {
      const auto answer = answers_.find(question.call.address);
      absl::StatusOr<NodeReport> report = absl::UnavailableError("down");
      if (answer != answers_.end()) report = answer->second;
      detector_.OnReport(question.call.address, report, now_);
    }
    return questions.size();
  }

  base::MonotonicTime now_;
  SplitDetector detector_;
  std::map<std::string, NodeReport> answers_;
};

TEST_F(SplitDetectorTest, OnlyMissingNodesAreAsked) {
  Be("abc", "abc");
  EXPECT_EQ(Ask(), 0U);
  Be("abc", "ab");
  EXPECT_EQ(Ask(), 1U);
}

TEST_F(SplitDetectorTest, MinorityIsSplitOffUntilAnAnswerSaysOtherwise) {
  Be("a", "a");
  EXPECT_TRUE(detector_.AwaitsFirstResults());
  Ask();
  EXPECT_FALSE(detector_.AwaitsFirstResults());
  EXPECT_EQ(detector_.FindSplit(), "");
  answers_["b"] = ReportOf('b', 'y', "abc");
  Ask();
  EXPECT_THAT(detector_.FindSplit(), AllOf(HasSubstr("1 of the 3"), HasSubstr("warrenctl backup"),
                                           HasSubstr("have left on purpose")));
  answers_.clear();
  Ask();
  EXPECT_NE(detector_.FindSplit(), "");
  answers_["b"] = {};
  Ask();
  EXPECT_EQ(detector_.FindSplit(), "");
}

TEST_F(SplitDetectorTest, MajorityStaysButMembersThatHaveMovedDoNotCount) {
  Be("abc", "a");
  answers_["b"] = ReportOf('b', 'y', "b");
  Ask();
  EXPECT_EQ(detector_.FindSplit(), "");
  EXPECT_EQ(detector_.ListForeignNodes(), "'b' at b");
  answers_["c"] = ReportOf('c', 'y', "bc");
  Ask();
  EXPECT_NE(detector_.FindSplit(), "");
}

TEST_F(SplitDetectorTest, AMajorityOfTheHintIsNotEnoughIfMoreNodesAreKnown) {
  detector_.SetSeeds({.addresses = {"a", "b", "c", "d"}, .expected = 3});
  Be("ad", "ad");
  answers_ = {{"b", ReportOf('b', 'y', "abc")}, {"c", ReportOf('c', 'y', "abc")}};
  Ask();
  EXPECT_THAT(detector_.FindSplit(), HasSubstr("2 of the 4"));
}

TEST_F(SplitDetectorTest, OtherNodesInARegistryAreAsked) {
  detector_.SetSeeds({.addresses = {"a", "b"}, .lock = Seeds::Lock::kMissing});
  Be("a", "a");
  EXPECT_EQ(Ask(), 1U);
}

TEST_F(SplitDetectorTest, ResetOfOneOfTwoSeedsDoesNotStopTheOther) {
  Expect(2);
  Be("a", "a");
  answers_["b"] = ReportOf('b', 'y', "b");
  answers_["b"].has_queues = false;
  Ask();
  EXPECT_EQ(detector_.FindSplit(), "");
  answers_["b"].has_queues = true;
  Ask();
  EXPECT_NE(detector_.FindSplit(), "");
}

TEST_F(SplitDetectorTest, WithoutExpectedNodesAClusterThatClaimsTheNodeIsNoticed) {
  Expect(0);
  Be("a", "a");
  EXPECT_EQ(Ask(), 0U);
  detector_.OnQuestion(ReportOf('b', 'y', "bc"));
  EXPECT_EQ(detector_.FindSplit(), "");
  detector_.OnQuestion(ReportOf('b', 'y', "abc"));
  EXPECT_NE(detector_.FindSplit(), "");
}

TEST_F(SplitDetectorTest, StartingNodeTellsIsolationFromRemoval) {
  detector_.SetOwn(ReportOf('a', 'x', "abc"), std::nullopt);
  Ask();
  EXPECT_THAT(detector_.WhyNotStarted(),
              AllOf(HasSubstr("'b' (down), 'c' (down)"), Not(HasSubstr("warrenctl"))));
  answers_ = {{"b", ReportOf('b', 'x', "bc")}, {"c", ReportOf('c', 'x', "abc")}};
  Ask();
  EXPECT_EQ(detector_.WhyNotStarted(), "");
  answers_["c"] = ReportOf('c', 'x', "bc");
  Ask();
  EXPECT_THAT(detector_.WhyNotStarted(), HasSubstr("was removed from its cluster"));
}

}  // namespace
}  // namespace warren::cluster
