#include "cluster/formation/cluster_finder.h"

#include <map>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using Decision = ClusterFinder::Decision;

NodeReport EmptyNode(const std::string& name, uint64_t id) {
  return {.node = raft::NodeId(id), .name = name, .address = name + ":1"};
}

NodeReport MemberNode(const std::string& name) {
  return {.stage = NodeReport::Stage::kMember, .name = name, .cluster = "x", .has_majority = true};
}

// The node "b". By default it is the first of three listed seeds, and the others are down.
class ClusterFinderTest : public ::testing::Test {
 protected:
  ClusterFinderTest() {
    List({.addresses = {"b:1", "a:1", "c:1"}, .is_first = true, .expected = 3});
  }

  void List(Seeds seeds) { finder_.SetSeeds(std::move(seeds)); }
  // Answers each call at once.
  void Run(absl::Duration duration = absl::Minutes(1)) {
    for (const base::MonotonicTime end = now_ + duration; now_ < end; now_ = now_ + kStep) {
      const ClusterFinder::Calls calls = finder_.Step(now_);
      for (const SeedCall& call : calls.questions) {
        timeout_ = call.timeout;
        const auto answer = answers_.find(call.address);
        finder_.OnReport(call.address,
                         answer == answers_.end() ? absl::UnavailableError("down") : answer->second,
                         now_);
      }
      wants_lock_ = calls.wants_lock;
      if (calls.join.has_value()) finder_.OnJoinResult(admission_, now_);
    }
  }

  static constexpr absl::Duration kStep = absl::Milliseconds(100);
  base::MonotonicTime now_;
  ClusterFinder finder_{{.node = raft::NodeId(1), .name = "b", .address = "b:1"}, now_};
  std::map<std::string, absl::StatusOr<NodeReport>> answers_;
  absl::Status admission_;
  absl::Duration timeout_;
  bool wants_lock_ = false;
};

TEST_F(ClusterFinderTest, WithARegistryOnlyTheHolderOfTheLockCreates) {
  Seeds seeds{.addresses = {"b:1"}, .is_first = true, .lock = Seeds::Lock::kMissing};
  List(seeds);
  Run();
  EXPECT_TRUE(wants_lock_);
  EXPECT_EQ(finder_.decision(), Decision::kNone);

  // A node with a better rank comes too late: it would wait for the lock for ever.
  answers_["a:1"] = NodeReport{.node = raft::NodeId(2), .name = "a", .is_first = true};
  seeds.addresses.emplace_back("a:1");
  List(seeds);
  Run();
  EXPECT_FALSE(wants_lock_);
  seeds.lock = Seeds::Lock::kHeld;
  List(seeds);
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kCreate);
}

TEST_F(ClusterFinderTest, ARegistryThatFailsOrOmitsTheNodeProvesNothing) {
  List({.addresses = {}, .is_first = true, .lock = Seeds::Lock::kMissing});
  Run();
  EXPECT_FALSE(wants_lock_);
  List({.addresses = {"b:1"}, .is_first = true, .lock = Seeds::Lock::kMissing, .obstacle = "down"});
  Run();
  EXPECT_FALSE(wants_lock_);
  EXPECT_THAT(finder_.WhyWaiting(), HasSubstr("down"));
}

TEST_F(ClusterFinderTest, WaitsForAllExpectedNodesAndNamesTheMissingOnes) {
  answers_["a:1"] = EmptyNode("a", 2);
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
  EXPECT_THAT(finder_.WhyWaiting(),
              AllOf(HasSubstr("c:1 (down)"), Not(HasSubstr("a:1")), HasSubstr("create_cluster")));
  answers_["c:1"] = EmptyNode("c", 3);
  Run(absl::Milliseconds(500));
  EXPECT_EQ(finder_.decision(), Decision::kCreate);
}

TEST_F(ClusterFinderTest, AnswerFromBeforeTheOthersWereEmptyIsNotEnough) {
  answers_["a:1"] = EmptyNode("a", 2);
  Run();
  answers_.erase("a:1");
  answers_["c:1"] = EmptyNode("c", 3);
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
}

TEST_F(ClusterFinderTest, OfTwoFirstSeedsTheLowerNameCreates) {
  answers_ = {{"a:1", EmptyNode("a", 2)}, {"c:1", EmptyNode("c", 3)}};
  answers_["a:1"]->is_first = true;
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
  EXPECT_THAT(finder_.WhyWaiting(), HasSubstr("node 'a' creates it"));
}

TEST_F(ClusterFinderTest, NodeRecognisesItselfAndCountsEachNodeOnce) {
  answers_ = {{"1:1", finder_.Report()}, {"2:1", EmptyNode("c", 2)}, {"3:1", EmptyNode("c", 2)}};
  List({.addresses = {"1:1", "2:1", "3:1"}, .is_first = false, .expected = 3});
  Run();
  EXPECT_THAT(finder_.WhyWaiting(), HasSubstr("only 2 of them"));
  answers_["3:1"] = EmptyNode("d", 3);
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kCreate);
}

TEST_F(ClusterFinderTest, NodeThatIsNoSeedNeverCreates) {
  answers_["c:1"] = EmptyNode("c", 3);
  List({.addresses = {"c:1"}, .is_first = false, .expected = 1});
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
}

TEST_F(ClusterFinderTest, WithoutExpectedNodesTheFirstSeedCreatesUnlessASeedRefusesIt) {
  List({.addresses = {"b:1", "a:1", "c:1"}, .is_first = true, .expected = 0});
  answers_["a:1"] = absl::PermissionDeniedError("another secret");
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
  answers_.clear();
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kCreate);
}

TEST_F(ClusterFinderTest, RetriesAfterAnyRefusalAndNamesTheSeedThatRefused) {
  answers_["a:1"] = MemberNode("a");
  admission_ = absl::FailedPreconditionError("the name is in use");
  Run();
  EXPECT_THAT(finder_.WhyWaiting(), HasSubstr("a:1 has not admitted it: the name is in use"));
  admission_ = absl::OkStatus();
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kJoined);
}

TEST_F(ClusterFinderTest, DoesNotJoinAClusterThatIsSplitOff) {
  answers_["a:1"] = MemberNode("a");
  answers_["a:1"]->is_split_off = true;
  Run();
  EXPECT_EQ(finder_.decision(), Decision::kNone);
}

TEST_F(ClusterFinderTest, TimeLimitGrowsAfterEachTimeout) {
  answers_ = {{"a:1", absl::DeadlineExceededError("")}, {"c:1", absl::DeadlineExceededError("")}};
  Run(kStep);
  const absl::Duration first = timeout_;
  Run(4 * kStep);
  EXPECT_EQ(timeout_, 4 * first);
}

TEST_F(ClusterFinderTest, OperatorCreatesAClusterOnlyIfNoSeedShowsOne) {
  EXPECT_TRUE(absl::IsUnavailable(finder_.CreateWithoutMissing()));
  answers_["a:1"] = MemberNode("a");
  answers_["a:1"]->has_majority = false;
  Run();
  EXPECT_TRUE(absl::IsFailedPrecondition(finder_.CreateWithoutMissing()));
  answers_["a:1"] = EmptyNode("a", 2);
  Run();
  EXPECT_TRUE(finder_.CreateWithoutMissing().ok());
  EXPECT_EQ(finder_.decision(), Decision::kCreate);
}

TEST_F(ClusterFinderTest, OperatorCannotCreateAClusterAfterAMemberStopsAnswering) {
  answers_["a:1"] = MemberNode("a");
  answers_["a:1"]->has_majority = false;
  Run();
  answers_.clear();
  Run();
  EXPECT_THAT(finder_.WhyWaiting(),
              AllOf(HasSubstr("node 'a' at a:1 has reported"), Not(HasSubstr("create_cluster"))));
  EXPECT_TRUE(absl::IsFailedPrecondition(finder_.CreateWithoutMissing()));
  EXPECT_EQ(finder_.decision(), Decision::kNone);
}

}  // namespace
}  // namespace warren::cluster
