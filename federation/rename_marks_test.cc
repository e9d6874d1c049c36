#include "federation/rename_marks.h"

#include <functional>
#include <string>
#include <vector>

#include "gtest/gtest.h"

#include "federation/testing/test_cluster.h"

namespace warren::federation {
namespace {

using testing::TestCluster;

class RenameMarksTest : public ::testing::Test {
 protected:
  RenameMarksTest() {
    for (TestCluster* const cluster : {&east_, &west_}) cluster->DeclareExchange("x");
    west_.DeclareQueue("q");
    west_.Bind("x", "q", "k");
    StartAs("a");
  }

  // Replaces the link without a retirement, as a restore does.
  void StartAs(const std::string& name, const Renames& renames = {}) {
    west_.incoming.clear();
    west_.cluster_name = name;
    west_.renames = renames;
    ASSERT_TRUE(west_.LinkExchange(&east_, "x", {}).run->is_running);
  }
  void BeginRename(const std::string& name) {
    const std::string former = west_.cluster_name;
    Renames renames{.retired = west_.renames.retired, .retiring = {former}};
    std::erase(renames.retired, name);
    StartAs(name, renames);
    west_.cluster_name = former;
    west_.RetireExchangeLink(&east_, "x", name);
    west_.cluster_name = name;
  }
  void RenameTo(const std::string& name) {
    const std::string former = west_.cluster_name;
    BeginRename(name);
    const bool has_reported = Reports();
    PassSeconds(3);
    ASSERT_TRUE(west_.incoming.back().run->is_finished);
    west_.renames.retired.push_back(former);
    west_.renames.retiring.clear();
    PassSeconds(2);
    EXPECT_EQ(Reports(), has_reported) << "the status must not change during a retirement";
  }
  void PassSeconds(int seconds) {
    for (int i = 0; i < seconds; ++i) TestCluster::Pass({&west_}, absl::Seconds(1));
  }
  void DeleteQueueOf(const std::string& name) {
    const std::string queue = "federation: x -> " + name;
    east_.client->Call<amqp::QueueDeleteOk>(1, amqp::QueueDelete{.queue = queue});
  }
  bool Reports() {
    EXPECT_FALSE(west_.incoming.front().run->IsOver());
    return west_.incoming.front().run->logic().Problem().contains("a second upstream queue");
  }
  size_t CountUpstreamExchanges() {
    return east_.server.directory.catalog().state().FindVhost("/")->exchanges.size();
  }

  enum class Which { kFirst, kTwin };
  void DeleteMark(Which which) {
    std::vector<std::string> marks;
    for (const auto& [name, exchange] :
         east_.server.directory.catalog().state().FindVhost("/")->exchanges) {
      if (name.starts_with("federation: renamed") &&
          name.ends_with(" 2") == (which == Which::kTwin))
        marks.push_back(name);
    }
    ASSERT_EQ(marks.size(), 1u);
    east_.client->Call<amqp::ExchangeDeleteOk>(1, amqp::ExchangeDelete{.exchange = marks.front()});
  }
  // Expects that an undone rename is reported, wherever the last check has stopped.
  void InterruptEachTurnOfACheck(const std::function<void()>& before_check) {
    RenameTo("b");
    for (size_t turns = 1; turns < 200; ++turns) {
      StartAs("b", {.retired = {"a"}, .retiring = {"a"}});
      west_.renames.retiring.clear();
      TestCluster::Run({&west_});
      before_check();
      west_.incoming.front().run->turns_left = turns;
      west_.incoming.front().run->Pass(absl::Seconds(1));
      const bool has_ended = west_.incoming.front().run->turns_left > 0;
      StartAs("a");
      ASSERT_TRUE(Reports()) << "after " << turns << " turns";
      if (!has_ended) continue;
      EXPECT_GT(turns, 5u) << "there was no check";
      return;
    }
    ADD_FAILURE() << "the check has not ended";
  }

  TestCluster east_{"east"};
  TestCluster west_{"west"};
};

TEST_F(RenameMarksTest, AnUndoneRenameIsReportedUntilItIsRepeated) {
  RenameTo("b");
  EXPECT_FALSE(Reports());
  west_.incoming.clear();
  east_.client->Publish(1, "x", "k", "waits");
  StartAs("a");
  EXPECT_TRUE(Reports());
  PassSeconds(60);
  EXPECT_TRUE(Reports());
  RenameTo("b");
  EXPECT_FALSE(Reports());
  EXPECT_EQ(west_.server.Ready("q"), 1u);
}

TEST_F(RenameMarksTest, ARenameIsMarkedBeforeItsRetirementEnds) {
  BeginRename("b");
  StartAs("a");
  EXPECT_TRUE(Reports());
}

TEST_F(RenameMarksTest, TheLinkMovesNewMessagesWhileItReports) {
  RenameTo("b");
  StartAs("a");
  east_.client->Publish(1, "x", "k", "new");
  PassSeconds(1);
  EXPECT_TRUE(Reports());
  EXPECT_EQ(west_.server.Ready("q"), 1u);
}

TEST_F(RenameMarksTest, EachOfSeveralFormerNamesIsMarked) {
  RenameTo("b");
  RenameTo("c");
  StartAs("b", {.retired = {"a"}, .retiring = {}});
  EXPECT_TRUE(Reports());
  DeleteQueueOf("b");
  StartAs("a");
  EXPECT_TRUE(Reports());
}

TEST_F(RenameMarksTest, AWrongNameDoesNotEndTheReport) {
  RenameTo("b");
  RenameTo("c");
  StartAs("a");
  RenameTo("b");
  EXPECT_TRUE(Reports());
  RenameTo("c");
  EXPECT_FALSE(Reports());
}

TEST_F(RenameMarksTest, ABlockedRetirementHidesNoOtherQueue) {
  RenameTo("b");
  StartAs("a", {.retired = {}, .retiring = {"taken"}});
  EXPECT_TRUE(Reports());
}

TEST_F(RenameMarksTest, AQueueThatIsDeclaredAgainIsMarkedAgain) {
  RenameTo("b");
  DeleteQueueOf("b");
  StartAs("b", {.retired = {"a"}, .retiring = {}});
  StartAs("a");
  EXPECT_TRUE(Reports());
}

TEST_F(RenameMarksTest, ACheckKeepsTheMarkOfTheOwnQueue) {
  RenameTo("b");
  StartAs("b", {.retired = {"a"}, .retiring = {}});
  EXPECT_FALSE(Reports());
  StartAs("a");
  EXPECT_TRUE(Reports());
}

TEST_F(RenameMarksTest, AnInterruptedCheckKeepsAMark) {
  InterruptEachTurnOfACheck([] {});
}

// An earlier interruption may have left only one of the two.
TEST_F(RenameMarksTest, AnInterruptedCheckKeepsAMarkWithoutItsTwin) {
  InterruptEachTurnOfACheck([this] { DeleteMark(Which::kTwin); });
}

TEST_F(RenameMarksTest, AnInterruptedCheckKeepsATwinWithoutItsMark) {
  InterruptEachTurnOfACheck([this] { DeleteMark(Which::kFirst); });
}

TEST_F(RenameMarksTest, RenamingBackIsNotReported) {
  RenameTo("b");
  RenameTo("a");
  EXPECT_FALSE(Reports());
}

TEST_F(RenameMarksTest, AnotherClusterMayTakeTheFormerName) {
  RenameTo("b");
  west_.cluster_id = "other";
  StartAs("a");
  EXPECT_FALSE(Reports());
}

TEST_F(RenameMarksTest, ClonesWithTheirOwnNamesDoNotDisturbEachOther) {
  RenameTo("b");
  StartAs("clone");
  EXPECT_FALSE(Reports());
  RenameTo("staging");
  EXPECT_FALSE(Reports());
  StartAs("b", {.retired = {"a"}, .retiring = {}});
  EXPECT_FALSE(Reports());
}

TEST_F(RenameMarksTest, DeletingTheSecondQueueEndsTheReport) {
  RenameTo("b");
  StartAs("a");
  DeleteQueueOf("b");
  PassSeconds(2);
  EXPECT_FALSE(Reports());
}

TEST_F(RenameMarksTest, TheMarkIsDeletedWithTheLink) {
  const size_t with_link = CountUpstreamExchanges();
  RenameTo("b");
  EXPECT_EQ(CountUpstreamExchanges(), with_link + 2);
  west_.incoming.clear();
  ASSERT_TRUE(west_.RemoveExchangeLink(&east_, "x").run->is_finished);
  EXPECT_EQ(CountUpstreamExchanges(), with_link - 1);
}

TEST_F(RenameMarksTest, ARefusedBindingLeavesNoMarkAndTheRetirementContinues) {
  const size_t with_link = CountUpstreamExchanges();
  west_.incoming.clear();
  east_.client->Publish(1, "x", "k", "waits");
  west_.RetireExchangeLink(&east_, "x", "has no queue");
  PassSeconds(3);
  EXPECT_TRUE(west_.incoming.back().run->is_finished);
  EXPECT_EQ(west_.server.Ready("q"), 1u);
  EXPECT_EQ(CountUpstreamExchanges(), with_link - 1);
}

}  // namespace
}  // namespace warren::federation
