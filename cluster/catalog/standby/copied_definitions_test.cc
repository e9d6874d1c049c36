#include "cluster/catalog/standby/copied_definitions.h"

#include <set>
#include <utility>

#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/records/federation_name.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/testing/random_command.h"
#include "replication/transport/hello.h"

namespace warren::cluster::testing {
namespace {

// The fixture's catalog is the standby.
class CopiedDefinitionsTest : public CatalogFixture {
 protected:
  CopiedDefinitionsTest() {
    Do(SetClusterSettings{{.protocol = replication::kProtocolCopies}});
    Do(PutSite{{.version = 1, .role = SiteRole::kStandby, .kept_user = "local", .origin = 7}});
    std::vector<Change> changes;
    source_.Describe(&changes);
    Send(changes);
  }

  void InSource(const Command& command) {
    std::vector<Change> changes;
    source_.Apply(command, &changes);
    Send(changes);
  }

  void Send(const std::vector<Change>& changes) {
    Batch batch;
    const auto is_durable = [this](const Binding& binding) {
      return durable_.contains({binding.vhost, binding.destination});
    };
    for (const Change& change : changes) {
      AppendSteps(change, CopiedQueues::kForStandby, is_durable, &batch.steps);
      if (const auto* const gone = std::get_if<QueueGone>(&change))
        durable_.erase({gone->queue->vhost, gone->queue->name});
      const auto* const put = std::get_if<QueuePut>(&change);
      if (put != nullptr && put->queue->durability() == Durability::kOnDisk)
        durable_.emplace(put->queue->vhost, put->queue->name);
    }
    const absl::Status status = copied_.Apply(base::Bytes::Copy(EncodeCommand(batch)));
    ASSERT_TRUE(status.ok()) << status;
  }

  void Follow(bool needs_copies = false) {
    for (int round = 0; round < 5; ++round) {
      Batch batch{
          StepsTowards(copied_.state(), catalog_.state(), [=](GroupId) { return needs_copies; })};
      if (batch.steps.empty()) return;
      for (Step& step : batch.steps) {
        if (auto* const declare = std::get_if<DeclareQueue>(&step)) declare->members = {kNode};
      }
      batch.steps.insert(batch.steps.begin(), RecordCut());
      Do(batch);
    }
    FAIL() << "the steps do not end";
  }

  // Lists what a standby must copy. Queues have the groups of the source.
  static std::multiset<std::string> List(const State& state) {
    std::multiset<std::string> list;
    const auto add = [&list](const Command& command) { list.insert(EncodeCommand(command)); };
    for (const auto& [name, user] : state.users()) {
      add(PutUser{name, user->password, user->tags, user->limits});
    }
    for (const auto& [vhost, content] : state.vhosts()) {
      add(PutVhost{vhost,
                   content.vhost->description,
                   content.vhost->tags,
                   content.vhost->default_queue_type,
                   {},
                   content.vhost->protected_from_deletion});
      add(SetVhostLimits{vhost, content.vhost->limits});
      for (const auto& [name, queue] : content.queues) {
        DeclareQueue declare = DeclarationOf(*queue);
        declare.group = queue->copy_of ? queue->copy_of->source : queue->group;
        declare.user = queue->policy + "," + queue->operator_policy;
        if (queue->durability() == Durability::kOnDisk) add(declare);
      }
      for (const auto& [name, x] : content.exchanges) {
        add(DeclareExchange{vhost, name, x->type, x->durable, x->auto_delete, x->internal,
                            x->arguments.Unpack(), x->policy});
      }
      content.bindings.ForEach([&](const Shared<Binding>& each) {
        if (each->kind == DestinationKind::kExchange ||
            (*state.FindQueue(each->vhost, each->destination))->durability() == Durability::kOnDisk)
          add(AddBinding{*each});
      });
      for (const auto& [key, each] : content.permissions) add(PutPermission{*each});
      for (const auto& [key, each] : content.topics) add(PutTopicPermission{*each});
      for (const auto& [key, each] : content.parameters) add(PutParameter{*each});
    }
    return list;
  }

  Catalog source_;
  std::set<std::pair<std::string, std::string>> durable_;
  CopiedDefinitions copied_;
};

TEST_F(CopiedDefinitionsTest, StandbyFollowsRandomChanges) {
  base::Rng rng(3);
  for (int i = 0; i < 10'000 && !HasFailure(); ++i) {
    InSource(AnyCommand(rng));
    if (!rng.OneIn(i % 1000 < 500 ? 3 : 60)) continue;
    Follow();
    ASSERT_EQ(List(catalog_.state()), List(source_.state())) << "after command " << i;
  }
}

TEST_F(CopiedDefinitionsTest, CopyOfADeletedQueueStaysUntilItsNameIsNeeded) {
  InSource(QueueOf("q"));
  Follow();
  const GroupId first = FindQueue("q").group;
  InSource(DeleteQueue{"/", "q", {}});
  Follow(/*needs_copies=*/true);
  EXPECT_TRUE(HasQueue("q"));
  InSource(QueueOf("q"));
  Follow(/*needs_copies=*/true);
  EXPECT_NE(FindQueue("q").group, first);
}

TEST_F(CopiedDefinitionsTest, CopyStaysWhenTheTypeOfItsQueueChanges) {
  const SetClusterSettings upgrade{{.protocol = replication::kProtocolMirroredQueues}};
  Do(upgrade);
  InSource(upgrade);
  InSource(QueueOf("q", {{"x-max-priority", 5}}));
  Follow();
  const GroupId copy = FindQueue("q").group;
  for (const QueueType type : {QueueType::kQuorum, QueueType::kClassic}) {
    InSource(ChangeQueueType{"/", "q", type});
    Follow();
    EXPECT_EQ(FindQueue("q").group, copy);
    EXPECT_EQ(FindQueue("q").type, type);
    EXPECT_EQ(FindQueue("q").arguments, (*source_.state().FindQueue("/", "q"))->arguments);
  }
}

TEST_F(CopiedDefinitionsTest, ExcludedQueueIsDeclaredButNotCopied) {
  InSource(QueueOf("q"));
  Follow();
  EXPECT_TRUE(FindQueue("q").copy_of);
  InSource(PolicyOf("p", "q", {{"standby", false}}));
  InSource(QueueOf("q2"));
  Follow();
  EXPECT_FALSE(FindQueue("q2").copy_of);
}

TEST_F(CopiedDefinitionsTest, KeptUserAndLocalParametersStay) {
  PutUser own = UserOf("local");
  own.tags = std::vector<std::string>{"administrator"};
  Do(own);
  Do(PutGlobalParameter{{"cluster_name", "\"b\""}});
  InSource(PutGlobalParameter{{"cluster_name", "\"a\""}});
  Follow();
  InSource(UserOf("local"));
  Follow();
  EXPECT_EQ((*catalog_.state().FindUser("local"))->tags, own.tags);
  EXPECT_EQ(catalog_.state().global_parameters().at("cluster_name")->value_json, "\"b\"");
}

TEST_F(CopiedDefinitionsTest, TheStandbyLearnsTheFormerNamesOfLinks) {
  InSource(PutGlobalParameter{{kFormerNamesParameter, "{}"}});
  Follow();
  EXPECT_TRUE(catalog_.state().global_parameters().contains(kFormerNamesParameter));
}

TEST_F(CopiedDefinitionsTest, TheFederationNameIsThatOfTheSourceOrOfItsPredecessor) {
  const auto name = [this] {
    Follow();
    return catalog_.state().global_parameters().at(kFederationNameParameter)->value_json;
  };
  InSource(PutGlobalParameter{{"cluster_name", R"("a")"}});
  EXPECT_EQ(name(), R"("a")");
  InSource(PutGlobalParameter{{kFederationNameParameter, R"("former")"}});
  InSource(PutGlobalParameter{{"cluster_name", R"("renamed")"}});
  EXPECT_EQ(name(), R"("former")");
  InSource(DeleteGlobalParameter{kFederationNameParameter});
  EXPECT_EQ(name(), R"("renamed")");
  EXPECT_EQ(catalog_.state().global_parameters().size(), 1u);
}

}  // namespace
}  // namespace warren::cluster::testing
