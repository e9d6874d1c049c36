#include "cluster/catalog/records/site.h"

#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "replication/transport/hello.h"

namespace warren::cluster::testing {
namespace {

class SiteTest : public CatalogFixture {
 protected:
  SiteTest() { Do(SetClusterSettings{{.protocol = replication::kProtocolCopies}}); }

  const Site& site() const { return *catalog_.state().site(); }
  PutSite Next(SiteRole role) const {
    PutSite put{site()};
    ++put.site.version;
    put.site.role = role;
    put.site.kept_user = "local";
    put.site.generation = 3;
    return put;
  }
  static RecordCut CutAt(uint64_t round) {
    return {.generation = 3, .cut = SiteCut{3, round, queue::Time(9), {GroupId(1030)}, 4}};
  }
};

TEST_F(SiteTest, OnlyTheNextVersionIsAccepted) {
  const PutSite first = Next(SiteRole::kActive);
  const PutSite rival = Next(SiteRole::kStandby);
  Do(first);
  Do(first);
  EXPECT_EQ(Count<SitePut>(), 0u);
  EXPECT_THAT(Refused(rival), ::testing::HasSubstr("another request"));
}

TEST_F(SiteTest, SiteThatIsNotActiveChangesOnlyItsLocalDefinitions) {
  for (const SiteRole role :
       {SiteRole::kHandingOver, SiteRole::kReplaced, SiteRole::kTakingOver, SiteRole::kStandby}) {
    Do(Next(role));
    EXPECT_NE(Refused(QueueOf("q")), "");
    EXPECT_NE(Refused(Batch{{UserOf("local"), UserOf("other")}}), "");
    EXPECT_NE(Refused(PutGlobalParameter{{"shared", "1"}}), "");
    Do(UserOf("local"));
    Do(PutGlobalParameter{{"cluster_name", "\"b\""}});
  }
}

TEST_F(SiteTest, OnlyTheCurrentFollowerChangesTheDefinitionsOfAStandby) {
  Do(Next(SiteRole::kStandby));
  EXPECT_NE(Refused(Batch{{RecordCut{.generation = 2}, QueueOf("q")}}), "");
  Do(Batch{{RecordCut{.generation = 3}, QueueOf("q")}});
  EXPECT_TRUE(HasQueue("q"));
  Do(Next(SiteRole::kTakingOver));
  EXPECT_NE(Refused(Batch{{RecordCut{.generation = 3}, QueueOf("r")}}), "");
}

TEST_F(SiteTest, CutOnlyAdvancesUntilTheOriginChanges) {
  Do(Next(SiteRole::kStandby));
  const PutSite made_before = Next(SiteRole::kStandby);
  Do(CutAt(5));
  Do(CutAt(4));
  Do(made_before);
  EXPECT_EQ(site().cut, CutAt(5).cut);
  PutSite start_over = Next(SiteRole::kStandby);
  ++start_over.site.origin;
  Do(start_over);
  EXPECT_EQ(site().cut, std::nullopt);
}

TEST_F(SiteTest, SnapshotKeepsTheSiteAndItsCopies) {
  DeclareQueue declare = QueueOf("q");
  declare.copy_of = {.source = GroupId(2000), .origin = 6};
  Do(declare);
  Do(PutSite{{1,
              SiteRole::kStandby,
              2,
              3,
              4,
              "secret",
              {"a:1", "b:2"},
              "user",
              true,
              5,
              "failure",
              true,
              8,
              {{GroupId(2001), raft::Index(9)}},
              6,
              3}});
  Do(CutAt(5));

  const std::unique_ptr<State> state = DecodeSnapshot(EncodeSnapshot(catalog_.state())).value();

  EXPECT_EQ(*state->site(), site());
  EXPECT_EQ((*state->FindQueue("/", "q"))->copy_of, declare.copy_of);
  for (const Command& command : std::vector<Command>{declare, PutSite{site()}, CutAt(5)}) {
    EXPECT_EQ(DecodeCommand(EncodeCommand(command)).value(), command);
  }
  Do(MarkTakenOver{{FindQueue("q").group}});
  EXPECT_EQ(FindQueue("q").copy_of, std::nullopt);
}

class SetAsideTest : public SiteTest {
 protected:
  SetAsideTest() {
    Do(SetClusterSettings{{.protocol = replication::kProtocolUpgradingMachines}});
    Do(PutMember{{.node = kNode, .name = "a", .address = "a:1", .zone = ""}});
    Do(PutMember{{.node = NodeId(8), .name = "b", .address = "b:1", .zone = ""}});
  }

  Shared<Queue> SetCopyAside() {
    DeclareQueue declare = QueueOf("q");
    declare.copy_of = {.source = GroupId(2000)};
    const GroupId group = Do(declare).queue->group;
    Do(AddBinding{BindingOf("amq.direct", "q")});
    Do(PutSetAside{group, {.vhost = "/", .name = "q", .source = GroupId(2000), .messages = 3}});
    return *catalog_.state().FindQueue(group);
  }
};

TEST_F(SetAsideTest, QueueThatIsKeptAsACopyKeepsItsGroupUntilItIsTakenOver) {
  const GroupId group = Do(QueueOf("q")).queue->group;
  Do(PutSite{{.version = 1,
              .role = SiteRole::kStandby,
              .epoch = 2,
              .origin = 6,
              .handed_over = {{group, raft::Index(9)}}}});
  Do(KeepAsCopy{group, GroupId(2000), "succession"});
  const auto restored = DecodeSnapshot(EncodeSnapshot(catalog_.state())).value();
  const Queue& copy = **restored->FindQueue(group);
  EXPECT_EQ(copy.copy_of, (CopyOf{GroupId(2000), 6}));
  EXPECT_EQ(copy.kept, (KeptQueue{2, "succession"}));
  EXPECT_EQ(restored->site()->handed_over.at(group), raft::Index(9));
  Do(MarkTakenOver{{group}});
  EXPECT_FALSE(FindQueue("q").kept);
}

TEST_F(SetAsideTest, CopyKeepsItsDataOutsideOfTheDefinitionsUntilItIsDeleted) {
  const Shared<Queue> copy = SetCopyAside();
  EXPECT_FALSE(HasQueue("q"));
  EXPECT_TRUE(catalog_.state().groups_to_delete().empty());
  Do(MarkTakenOver{{copy->group}});
  EXPECT_EQ(*SetAsideIn(*DecodeSnapshot(EncodeSnapshot(catalog_.state())).value()).at(0), *copy);

  for (const Step& step :
       StepsTowards(CopiedDefinitions().state(), catalog_.state(), [](GroupId) { return false; }))
    Do(ToCommand(step));
  EXPECT_EQ(SetAsideIn(catalog_.state()).size(), 1u);
  std::vector<Change> changes;
  catalog_.Describe(&changes);
  std::vector<Step> sent;
  for (const Change& change : changes)
    AppendSteps(
        change, CopiedQueues::kAll, [](const Binding&) { return true; }, &sent);
  EXPECT_TRUE(sent.empty());

  Do(DeleteQueue{copy->vhost, copy->name, copy->group});
  EXPECT_EQ(catalog_.state().FindVhost(kSetAsideVhost), nullptr);
}

TEST_F(SetAsideTest, ReturnOutlastsItsCopyAndTheRole) {
  const Shared<Queue> copy = SetCopyAside();
  ReturnedLog log{copy->group, GroupId(9), 8, GroupId(7), raft::Index(6), "history"};
  Do(PutSetAside{copy->group, {}, log});
  EXPECT_EQ(*SetAsideIn(catalog_.state()).at(0), *copy);
  log.is_complete = true;
  Do(Batch{{PutSetAside{copy->group, {}, log}, DeleteQueue{copy->vhost, copy->name, copy->group}}});
  Do(PutSite{{.version = site().version + 1, .role = SiteRole::kActive}});
  EXPECT_THAT(DecodeSnapshot(EncodeSnapshot(catalog_.state())).value()->site()->returned,
              ::testing::ElementsAre(log));
}

TEST_F(SetAsideTest, VhostOfTheCopiesIsNeitherDeletedNorUsedForQueues) {
  SetCopyAside();
  DeclareQueue declare = QueueOf("orders");
  declare.vhost = kSetAsideVhost;
  EXPECT_THAT(Refused(declare), ::testing::HasSubstr("reserved"));
  EXPECT_THAT(Refused(DeleteVhost{kSetAsideVhost}), ::testing::HasSubstr("standby return"));
  EXPECT_EQ(SetAsideIn(catalog_.state()).size(), 1u);
}

TEST_F(SetAsideTest, TheCutDoesNotVouchForACopyThatIsLostWithItsNode) {
  DeclareQueue declare = QueueOf("q");
  declare.copy_of = {.source = GroupId(2000)};
  Do(declare);
  Do(Next(SiteRole::kStandby));
  Do(CutAt(1));

  Do(RemoveMember{kNode});

  EXPECT_THAT(site().cut->incomplete, ::testing::ElementsAre(GroupId(1030), GroupId(2000)));
}

TEST_F(SetAsideTest, HistoryOfADeletedQueueOutlastsASnapshot) {
  const GroupId group = Do(QueueOf("deleted")).queue->group;
  DeleteQueue deletion{"/", "deleted", group};
  deletion.history = "history";
  Do(deletion);

  const std::unique_ptr<State> state = DecodeSnapshot(EncodeSnapshot(catalog_.state())).value();

  EXPECT_EQ(state->LastHistoryOf(group), "history");
  EXPECT_EQ(state->LastHistoryOf(state->next_group()), "");
}

TEST_F(SetAsideTest, LostQueuesAreRememberedButDeletedOnesAreNot) {
  SetCopyAside();
  const GroupId deleted = Do(QueueOf("deleted")).queue->group;
  const GroupId unavailable = Do(QueueOf("unavailable")).queue->group;
  const GroupId wiped = Do(QueueOf("wiped")).queue->group;
  Do(DeleteQueue{"/", "deleted", deleted});
  Do(DeleteQueue{"/", "unavailable", unavailable, DeletionCause::kRequest, true});
  Do(RemoveMember{kNode,
                  MemberRecord{.node = NodeId(9), .name = "a", .address = "a:1", .zone = ""}});

  const std::unique_ptr<State> state = DecodeSnapshot(EncodeSnapshot(catalog_.state())).value();

  EXPECT_THAT(state->lost_groups(), ::testing::ElementsAre(unavailable, wiped));
  EXPECT_TRUE(state->IsLost(state->next_group()));
  EXPECT_TRUE(SetAsideIn(*state).empty()) << "an empty copy must not replace it";
}

}  // namespace
}  // namespace warren::cluster::testing
