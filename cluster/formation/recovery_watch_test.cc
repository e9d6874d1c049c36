#include "cluster/formation/recovery_watch.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::cluster {
namespace {

// Nodes are letters. A capital letter is a new node with the name and address of the small one.
std::vector<ReportedMember> NodesNamed(const std::string& letters) {
  std::vector<ReportedMember> nodes;
  for (const char letter : letters) {
    const std::string name(1, static_cast<char>(letter | 0x20));
    nodes.push_back(
        {.node = raft::NodeId(static_cast<uint64_t>(letter)), .name = name, .address = name});
  }
  return nodes;
}

class WatchedNode {
 public:
  // The first member is the node itself. It is starting.
  explicit WatchedNode(const std::string& members, RecoveryWatch::Stored stored = {},
                       const std::string& cluster = "x")
      : own_{.stage = NodeReport::Stage::kMember,
             .node = NodesNamed(members).front().node,
             .name = NodesNamed(members).front().name,
             .address = NodesNamed(members).front().address,
             .cluster = cluster,
             .members = NodesNamed(members)},
        watch_(own_, std::move(stored)) {}

  // The node has started, and reaches all members. Lost nodes count as former members too.
  WatchedNode& Has(const std::string& members, const std::string& lost = "",
                   const std::string& removed = "") {
    own_.members = NodesNamed(members);
    RecoveryWatch::Catalog catalog{.members = own_.members, .lost = NodesNamed(lost)};
    for (const ReportedMember& member : own_.members) catalog.members_up.push_back(member.node);
    for (const ReportedMember& node : NodesNamed(removed + lost)) {
      if (std::ranges::count(own_.members, node) == 0) catalog.former.push_back(node.node);
    }
    watch_.SetCatalog(std::move(catalog));
    return *this;
  }
  void Meet(WatchedNode* other) {
    other->watch_.OnReport(Report(), now_);
    watch_.OnReport(other->Report(), now_);
  }
  // Lets some time pass. Returns the called addresses; none answers.
  std::string Call() {
    now_ = now_ + absl::Minutes(2);
    std::string called;
    for (const SeedCall& call : watch_.Step(now_)) {
      called += call.address;
      watch_.OnAnswer(call.address, absl::UnavailableError("down"), now_);
    }
    return called;
  }
  // This node asks, and only the other one answers, with a majority.
  void Ask(const WatchedNode& other) {
    now_ = now_ + absl::Minutes(2);
    NodeReport answer = other.Report();
    answer.has_majority = true;
    for (const SeedCall& call : watch_.Step(now_)) {
      absl::StatusOr<NodeReport> result = absl::UnavailableError("down");
      if (call.address == answer.address) result = answer;
      watch_.OnAnswer(call.address, result, now_);
    }
  }
  // This node gets the other's report without giving its own.
  void Overhear(const WatchedNode& other) { watch_.OnReport(other.Report(), now_); }
  const RecoveryWatch* operator->() const { return &watch_; }

 private:
  NodeReport Report() const {
    NodeReport report = own_;
    watch_.AddTo(&report);
    return report;
  }

  NodeReport own_;
  RecoveryWatch watch_;
  base::MonotonicTime now_;
};

// "a" has continued without "b" and "c".
class RecoveryWatchTest : public ::testing::Test {
 protected:
  RecoveryWatchTest() { a_.Has("a", "bc"); }

  WatchedNode a_{"a"};
  WatchedNode b_{"bac"};
};

TEST_F(RecoveryWatchTest, ALostNodeIsSupersededAndBothSidesSaySo) {
  a_.Meet(&b_);
  EXPECT_THAT(b_->Describe().why_superseded, ::testing::HasSubstr("on 'a' at a."));
  EXPECT_EQ(a_->Describe(), SecondCluster{.stopped_nodes = "'b' at b"});
  a_.Call();
  EXPECT_EQ(a_->Describe(), SecondCluster());
}

TEST_F(RecoveryWatchTest, OnlyANodeThatWasToldCountsAsNotStopped) {
  const WatchedNode earlier("bac");
  a_.Overhear(earlier);
  EXPECT_EQ(a_->Describe(), SecondCluster());
  a_.Ask(earlier);  // It has an older version.
  EXPECT_EQ(a_->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  a_.Meet(&b_);
  a_.Overhear(earlier);
  EXPECT_EQ(a_->Describe(), SecondCluster{.stopped_nodes = "'b' at b"});
}

TEST_F(RecoveryWatchTest, SilenceNeitherSupersedesANodeNorEndsIt) {
  b_.Has("bac").Call();
  EXPECT_FALSE(b_->IsSuperseded());
  a_.Meet(&b_);
  WatchedNode restarted("bac", b_->stored());
  restarted.Has("bc").Call();
  EXPECT_TRUE(restarted->IsSuperseded());
}

TEST_F(RecoveryWatchTest, TheOldSidePassesTheRecordOnToANodeThatHasJoinedIt) {
  a_.Meet(&b_);
  WatchedNode d("dabc");
  d.Meet(&b_);
  EXPECT_FALSE(d->IsSuperseded());
  EXPECT_TRUE(d.Has("dabc")->IsSuperseded());
}

TEST_F(RecoveryWatchTest, NoNodeOfTheRecoveredSideIsSuperseded) {
  WatchedNode behind("eabc");  // It has not applied the removals yet.
  a_.Has("ae", "bc").Meet(&behind.Has("eabc"));
  EXPECT_FALSE(behind->IsSuperseded());
  WatchedNode reset("Ba");  // The record is older than this node.
  a_.Meet(&b_);
  reset.Has("Ba", "bc").Meet(&b_);
  a_.Meet(&b_);
  EXPECT_FALSE(reset->IsSuperseded() || a_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, ANodeThatIsStillAMemberOrInAnotherClusterIsNotSuperseded) {
  WatchedNode foreign("bac", {}, "y");
  a_.Meet(&foreign);
  a_.Has("abc", "bc").Meet(&b_);
  EXPECT_FALSE(foreign->IsSuperseded() || b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, ASecondRecoverySupersedesTheNodeOfTheFirst) {
  WatchedNode d("d");
  a_.Has("ade", "bc").Meet(&d.Has("d", "bcae"));
  EXPECT_TRUE(a_->IsSuperseded());
  EXPECT_FALSE(d->IsSuperseded());
}

TEST_F(RecoveryWatchTest, TheRecoveryOfASupersededNodeProvesNothing) {
  a_.Meet(&b_);
  WatchedNode forgetful("a");
  forgetful.Has("a").Meet(&b_.Has("b", "ac"));
  EXPECT_FALSE(forgetful->IsSuperseded());
  EXPECT_TRUE(b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, TwoRecoveredSidesOnlyWarnEvenWhileStarting) {
  b_.Has("b", "ac");
  WatchedNode restarted("a", a_->stored());
  WatchedNode joining("da");
  restarted.Meet(&b_);
  joining.Meet(&b_);
  joining.Has("da", "bc");
  EXPECT_FALSE(restarted->IsSuperseded() || joining->IsSuperseded() || b_->IsSuperseded());
  EXPECT_EQ(restarted->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
}

TEST_F(RecoveryWatchTest, ARemovedNodeThatIsRecoveredYieldsToItsRunningCluster) {
  WatchedNode removed("fde");
  WatchedNode d("de");
  removed.Ask(d.Has("de", "", "f"));
  EXPECT_FALSE(removed->IsSuperseded());
  removed.Has("f", "de").Meet(&d);
  EXPECT_TRUE(removed->IsSuperseded());
  EXPECT_FALSE(d->IsSuperseded());
}

// The removal can be earlier or later than the recovery; the nodes cannot know.
TEST_F(RecoveryWatchTest, ARecoveredNodeAndTheSideThatHasRemovedItOnlyWarn) {
  WatchedNode starting("bc");
  a_.Meet(&starting);
  a_.Ask(b_.Has("bc", "", "a"));
  a_.Has("a", "bc").Meet(&b_);
  EXPECT_FALSE(starting->IsSuperseded());
  EXPECT_EQ(a_->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  EXPECT_EQ(b_->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
}

TEST_F(RecoveryWatchTest, AnIncompleteRecoveryOfARemovedNodeStopsNobody) {
  a_.Has("ac", "bc").Meet(&b_.Has("bc"));
  EXPECT_FALSE(b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, ANodeThatHasMissedTheRemovalResumes) {
  WatchedNode behind("cab");
  a_.Meet(&behind);
  EXPECT_TRUE(behind->IsSuperseded());
  behind.Meet(&b_.Has("bc", "", "a"));
  a_.Meet(&behind);
  EXPECT_FALSE(behind->IsSuperseded() || b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, ALostNodeIsSupersededAfterTheSurvivorWasReplaced) {
  WatchedNode successor("A");
  successor.Has("A", "bc", "a").Meet(&b_);
  EXPECT_TRUE(b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, OldDisksOfReplacedNodesDoNotStopTheNodeWithNewerData) {
  WatchedNode newer("aBC");
  newer.Ask(b_.Has("bac"));
  newer.Has("a", "bcBC").Meet(&b_);
  EXPECT_FALSE(newer->IsSuperseded());
  EXPECT_TRUE(b_->IsSuperseded());
}

TEST_F(RecoveryWatchTest, OldDisksThatHaveRemovedTheNodeWithNewerDataOnlyWarn) {
  WatchedNode newer("aBC");
  newer.Ask(b_.Has("bc", "", "a"));
  newer.Has("a", "bcBC").Meet(&b_);
  EXPECT_EQ(newer->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  EXPECT_EQ(b_->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
}

TEST_F(RecoveryWatchTest, DisksFromBeforeTheRecoveredNodeJoinedOnlyWarn) {
  WatchedNode newer("abc");
  newer.Ask(b_.Has("bc"));
  newer.Has("a", "bc").Meet(&b_);
  EXPECT_EQ(newer->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  EXPECT_EQ(b_->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
}

TEST_F(RecoveryWatchTest, AnOldDiskYieldsToSuccessorsOnlyAtTheMomentOfItsRecovery) {
  WatchedNode successor("BaC");
  WatchedNode old("abc");
  old.Ask(successor.Has("BaC", "", "bc"));
  EXPECT_TRUE(old.Has("a", "bc")->IsSuperseded());
  a_.Ask(successor);
  a_.Has("a", "bc").Meet(&successor);
  EXPECT_EQ(a_->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  EXPECT_EQ(successor->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
}

// A node that has not started has no record and no former members, like a question about seeds.
TEST_F(RecoveryWatchTest, AQuestionAboutSeedsHidesNeitherARecordNorARemoval) {
  a_.Meet(&b_.Has("bc", "", "a"));
  b_.Overhear(WatchedNode("a"));
  EXPECT_EQ(b_->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
  WatchedNode removed("abc");
  removed.Ask(b_);
  removed.Overhear(WatchedNode("bc"));
  EXPECT_TRUE(removed.Has("a", "bc")->IsSuperseded());
}

TEST_F(RecoveryWatchTest, SuccessorsWithoutFormerMembersWarn) {
  WatchedNode successor("BaC");
  a_.Ask(successor.Has("BaC"));
  successor.Overhear(a_);
  EXPECT_EQ(a_->Describe(), SecondCluster{.serving_nodes = "'b' at b"});
  EXPECT_EQ(successor->Describe(), SecondCluster{.serving_nodes = "'a' at a"});
}

TEST_F(RecoveryWatchTest, ANewNodeOfTheRecoveredSideIsNoSecondCluster) {
  WatchedNode joined("Ba");
  a_.Ask(joined.Has("Ba", "bc"));
  joined.Overhear(a_);
  EXPECT_EQ(a_->Describe(), SecondCluster());
  EXPECT_EQ(joined->Describe(), SecondCluster());
}

TEST_F(RecoveryWatchTest, ASupersededNodeFirstTellsItsMembers) {
  b_.Has("bac").Call();
  a_.Meet(&b_);
  EXPECT_TRUE(b_->IsPassingOn());
  EXPECT_EQ(b_.Call(), "ac");
  EXPECT_FALSE(b_->IsPassingOn());
}

TEST_F(RecoveryWatchTest, ACompleteClusterMakesNoCallsAfterItsStart) {
  EXPECT_TRUE(b_.Has("bac")->AwaitsFirstResults());
  EXPECT_EQ(b_.Call(), "ac");
  EXPECT_FALSE(b_->AwaitsFirstResults());
  EXPECT_EQ(b_.Call(), "");
  EXPECT_EQ(a_.Call(), "bc");
  EXPECT_EQ(a_.Has("aBC", "bc").Call(), "");
}

}  // namespace
}  // namespace warren::cluster
