#include "cluster/catalog/policies.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"

#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/unfinished_restore.h"
#include "replication/protocol/versions.h"

namespace warren::cluster::testing {
namespace {

using ::testing::HasSubstr;

class CatalogPolicyTest : public CatalogFixture {
 protected:
  static PutPolicy OperatorPolicy(std::string name, amqp::Table definition) {
    PutPolicy put = PolicyOf(std::move(name), ".*", std::move(definition));
    put.kind = PolicyKind::kOperator;
    return put;
  }
  void Upgrade() { Do(SetClusterSettings{{.protocol = replication::kProtocolMirroredQueues}}); }
  const queue::QueueConfig& Config(std::string_view name) const { return FindQueue(name).config; }
};

TEST_F(CatalogPolicyTest, AHoldingQueueHasThePoliciesOfItsQueueButDropsNothing) {
  DeclareQueue holder = QuorumQueueOf(HoldingQueueName("q"));
  holder.user = std::string(kHoldingUserPrefix) + "q";
  Do(holder);
  Do(OperatorPolicy("all", {{"max-length", 5}, {"expires", 1000}, {"message-ttl", 1000}}));
  EXPECT_EQ(Config(holder.name).max_length, 5u);  // As on older nodes.
  ClusterSettings settings;
  settings.protocol = replication::kProtocolMirroredQueues;
  Do(SetClusterSettings{settings});
  Do(QuorumQueueOf("q"));
  Do(PolicyOf("own", "^q$", {{"dead-letter-exchange", "dead"}}));
  EXPECT_EQ(Config("q").max_length, 5u);
  EXPECT_FALSE(Config(holder.name).max_length || Config(holder.name).expires);
  EXPECT_EQ(FindQueue(holder.name).dead_letter.exchange, "dead");
}

TEST_F(CatalogPolicyTest, AppliesToExistingAndNewObjects) {
  Do(QueueOf("q1"));
  Do(QueueOf("other"));
  Do(PolicyOf("p", "^q", {{"max-length", 5}}));
  EXPECT_EQ(Count<QueuePut>(), 1u);
  EXPECT_TRUE(std::get<QueuePut>(changes_.back()).config_changed);
  Do(QueueOf("q2"));
  for (const char* name : {"q1", "q2"}) {
    EXPECT_EQ(FindQueue(name).policy, "p");
    EXPECT_EQ(Config(name).max_length, 5u);
  }
  EXPECT_EQ(Config("other").max_length, std::nullopt);
  Do(DeletePolicy{.kind = PolicyKind::kUser, .vhost = "/", .name = "p"});
  EXPECT_EQ(Count<QueuePut>(), 2u);
  EXPECT_EQ(FindQueue("q1").policy, "");
  EXPECT_EQ(Config("q1").max_length, std::nullopt);
}

TEST_F(CatalogPolicyTest, ThePolicyWithTheHighestPriorityApplies) {
  Do(QueueOf("q"));
  Do(PolicyOf("b", ".*", {{"max-length", 1}}, 0));
  Do(PolicyOf("c", ".*", {{"max-length", 2}}, 0));
  // With equal priorities, the first name in alphabetical order.
  EXPECT_EQ(FindQueue("q").policy, "b");
  Do(PolicyOf("z", ".*", {{"max-length", 3}}, 1));
  EXPECT_EQ(FindQueue("q").policy, "z");
  Do(PolicyOf("y", "^none", {{"max-length", 4}}, 9));
  EXPECT_EQ(FindQueue("q").policy, "z");
}

TEST_F(CatalogPolicyTest, PoliciesWithUnsupportedKeysAreIgnored) {
  Do(QueueOf("classic"));
  Do(QuorumQueueOf("quorum"));
  Do(PolicyOf("high", ".*", {{"delivery-limit", 3}, {"max-length", 1}}, 9));
  Do(PolicyOf("low", ".*", {{"max-length", 2}}, 0));
  EXPECT_EQ(FindQueue("quorum").policy, "high");
  EXPECT_EQ(FindQueue("classic").policy, "low");
}

TEST_F(CatalogPolicyTest, WhereVersionsDisagreeAPolicyAppliesUnlessItDeletesMessages) {
  Upgrade();
  Do(QueueOf("q"));
  Do(PolicyOf("p", "q", {{"max-in-memory-length", 0}, {"max-length", 1}}));
  EXPECT_EQ(FindQueue("q").policy, "");
  Do(PolicyOf("p", "q", {{"max-in-memory-length", 0}, {"dead-letter-exchange", "x"}}));
  EXPECT_EQ(FindQueue("q").policy, "p");
}

TEST_F(CatalogPolicyTest, OfTheChoicesOfTheVersionsTheOneThatKeepsMoreApplies) {
  struct Case {
    amqp::Table high, low, arguments;
    const char* chosen;
  };
  const std::vector<Case> cases = {
      {{{"queue-mode", "lazy"}}, {{"queue-version", 2}}, {}, "high"},
      {{{"queue-mode", "lazy"}}, {{"dead-letter-exchange", "x"}}, {}, "low"},
      {{{"dead-letter-exchange", "y"}}, {{"dead-letter-exchange", "x"}}, {}, "high"},
      {{}, {{"dead-letter-exchange", "x"}, {"expires", 9}}, {}, "high"},
      {{{"max-length", 5}}, {{"max-length", 1}}, {}, "high"},
      {{{"max-length", 1}}, {{"max-length", 5}}, {}, "low"},
      {{}, {{"overflow", "reject-publish"}}, {{"x-max-length", 1}}, "low"},
      {{{"dead-letter-exchange", "x"}}, {{"ha-mode", "all"}, {"max-length", 1}}, {}, "low"},
      {{}, {{"standby-confirm", "both"}}, {}, "low"},
      {{{"standby-confirm", "both"}, {"max-length", 1}}, {{"ha-mode", "all"}}, {}, "high"}};
  Upgrade();
  int number = 0;
  const amqp::Table disputed = {{"queue-leader-locator", "balanced"}, {"max-in-memory-bytes", 0}};
  for (const auto& [key, value] : disputed) {
    for (Case each : cases) {
      const std::string name = absl::StrCat("q", ++number);
      each.high.Set(key, value);
      Do(QueueOf(name, each.arguments));
      Do(PolicyOf("high", "q", each.high, 1));
      Do(PolicyOf("low", "q", each.low, 0));
      EXPECT_EQ(FindQueue(name).policy, each.chosen) << name;
    }
  }
}

TEST_F(CatalogPolicyTest, ArgumentsDoNotDecideWhichOperatorPolicyApplies) {
  Upgrade();
  Do(OperatorPolicy(
      "cap", {{"max-in-memory-length", 1}, {"max-length", 5}, {"overflow", "reject-publish"}}));
  Do(QueueOf("q", {{"x-overflow", "drop-head"}}));
  EXPECT_EQ(Config("q").max_length, 5u);
}

TEST_F(CatalogPolicyTest, APolicyThatDoesNotApplyCanDecideWhichOneDoes) {
  Upgrade();
  Do(QueueOf("q"));
  Do(PolicyOf("low", "q", {{"queue-mode", "lazy"}}, 0));
  const PutPolicy high =
      PolicyOf("high", "q", {{"queue-leader-locator", "balanced"}, {"expires", 9}}, 2);
  Do(high);
  Do(PolicyOf("middle", "q", {{"queue-leader-locator", "balanced"}}, 1));
  EXPECT_EQ(FindQueue("q").policy, "low");
  Do(DeletePolicy{.kind = PolicyKind::kUser, .vhost = "/", .name = "high"});
  EXPECT_EQ(FindQueue("q").policy, "middle");
  Do(high);
  Do(PolicyOf("high", "other", high.policy.definition, 2));
  EXPECT_EQ(FindQueue("q").policy, "middle");
}

TEST_F(CatalogPolicyTest, BeforeTheUpgradeAPolicyWithALocatorAppliesAsOnOlderNodes) {
  Do(QueueOf("q"));
  Do(PolicyOf("low", "q", {{"dead-letter-exchange", "x"}}, 0));
  Do(PolicyOf("high", "q", {{"queue-leader-locator", "balanced"}, {"queue-mode", "lazy"}}, 1));
  EXPECT_EQ(FindQueue("q").policy, "high");
  Upgrade();
  EXPECT_EQ(FindQueue("q").policy, "low");
}

TEST_F(CatalogPolicyTest, AnUpgradeChangesTheReachOfAPolicyOnlyIfNoQueueLosesByIt) {
  Do(QueueOf("limited"));
  Do(QuorumQueueOf("freed"));
  const PutPolicy limit = PolicyOf("a", "limited", {{"consumer-timeout", 9}, {"max-length", 1}});
  Do(limit);
  Do(PolicyOf("b", "freed", {{"ha-mode", "all"}, {"max-length", 1}}));
  EXPECT_EQ(Config("freed").max_length, 1u);
  Upgrade();
  Do(limit);
  EXPECT_EQ(Config("freed").max_length, std::nullopt);
  EXPECT_EQ(Config("limited").max_length, std::nullopt);

  const auto restored = DecodeSnapshot(EncodeSnapshot(catalog_.state()));
  ASSERT_TRUE(restored.ok());
  for (const char* const name : {"limited", "freed"})
    EXPECT_EQ((*(*restored)->FindQueue("/", name))->config, Config(name));

  Do(PolicyOf("a", "limited", {{"consumer-timeout", 9}, {"max-length", 2}}));
  EXPECT_EQ(Config("limited").max_length, 2u);
  EXPECT_EQ(Config("limited").consumer_timeout, 9 * queue::kMillisecond);
}

TEST_F(CatalogPolicyTest, ValuesThatOlderNodesRefuseWaitForTheUpgrade) {
  Do(QueueOf("a-b.c"));
  const PutPolicy pattern = PolicyOf("p", "^[\\w-.]+\\y?$", {{"max-length", 1}});
  const PutPolicy ttl = PolicyOf("t", "none", {{"message-ttl", int64_t{1} << 50}});
  EXPECT_THAT(Refused(pattern), HasSubstr("first upgrade"));
  EXPECT_THAT(Refused(ttl), HasSubstr("first upgrade"));
  Upgrade();
  Do(pattern);
  Do(ttl);
  EXPECT_EQ(FindQueue("a-b.c").policy, "p");
}

TEST_F(CatalogPolicyTest, ApplyToSelectsTheObjects) {
  Do(QueueOf("classic"));
  Do(QuorumQueueOf("quorum"));
  Do(ExchangeOf("x"));
  PutPolicy put = PolicyOf("p", ".*", {{"max-length", 2}});
  put.policy.apply_to = ApplyTo::kQuorumQueues;
  Do(put);
  EXPECT_EQ(FindQueue("quorum").policy, "p");
  EXPECT_EQ(FindQueue("classic").policy, "");
  EXPECT_EQ(FindExchange("x").policy, "");
  put.policy.apply_to = ApplyTo::kExchanges;
  put.policy.definition = {{"alternate-exchange", "amq.fanout"}};
  Do(put);
  EXPECT_EQ(FindQueue("quorum").policy, "");
  EXPECT_EQ(FindExchange("x").policy, "p");
  EXPECT_EQ(FindExchange("x").alternate, "amq.fanout");
}

TEST_F(CatalogPolicyTest, AnArgumentOverridesThePolicyOfAnExchange) {
  Do(ExchangeOf("x", "direct", {{"alternate-exchange", "mine"}}));
  Do(PolicyOf("p", ".*", {{"alternate-exchange", "theirs"}}));
  EXPECT_EQ(FindExchange("x").alternate, "mine");
  EXPECT_EQ(FindExchange("amq.direct").alternate, "theirs");
  EXPECT_EQ(FindExchange("").alternate, std::nullopt);
}

TEST_F(CatalogPolicyTest, OperatorPoliciesLimitSettingsOfUsers) {
  Do(QueueOf("q", {{"x-max-length", 50}, {"x-message-ttl", 10}}));
  Do(PolicyOf("p", ".*", {{"max-length", 100}, {"message-ttl", 500}, {"expires", 1000}}));
  Do(OperatorPolicy("op", {{"max-length", 10}, {"message-ttl", 5000}, {"max-length-bytes", 7}}));
  EXPECT_EQ(FindQueue("q").operator_policy, "op");
  EXPECT_EQ(Config("q").max_length, 10u);
  EXPECT_EQ(Config("q").message_ttl, 10 * queue::kMillisecond);
  EXPECT_EQ(Config("q").expires, 1000 * queue::kMillisecond);
  EXPECT_EQ(Config("q").max_length_bytes, 7u);
}

TEST_F(CatalogPolicyTest, MergedDefinitionIsThatOfTheManagementPlugin) {
  const Policy users = PolicyOf("p", "",
                                {{"max-length", 9},
                                 {"delivery-limit", -1},
                                 {"overflow", "drop-head"},
                                 {"target-group-size", 3}})
                           .policy;
  const Policy operators = PolicyOf("op", "",
                                    {{"max-length", 10},
                                     {"delivery-limit", 4},
                                     {"overflow", "reject-publish"},
                                     {"expires", 1},
                                     {"target-group-size", 5}})
                               .policy;
  const amqp::Table merged = EffectivePolicy(&users, &operators);
  EXPECT_EQ(merged.Find("max-length")->AsInteger(), 9);
  EXPECT_EQ(merged.Find("delivery-limit")->AsInteger(), 4);
  EXPECT_EQ(*merged.Find("overflow")->AsString(), "reject-publish");
  EXPECT_EQ(merged.Find("expires")->AsInteger(), 1);
  EXPECT_EQ(merged.Find("target-group-size")->AsInteger(), 5);
  EXPECT_TRUE(EffectivePolicy(nullptr, nullptr).empty());
}

TEST_F(CatalogPolicyTest, ClusterSettingsApplyToQuorumQueues) {
  Do(QuorumQueueOf("q", {{"x-consumer-timeout", 5000}}));
  Do(QuorumQueueOf("r"));
  SetClusterSettings set;
  set.settings.consumer_timeout = 9 * queue::kSecond;
  Do(set);
  EXPECT_EQ(Config("q").consumer_timeout, 5 * queue::kSecond);
  EXPECT_EQ(Config("r").consumer_timeout, 9 * queue::kSecond);
  set.settings.consumer_timeout = queue::kSpanMax + 1;
  EXPECT_THAT(Refused(set), HasSubstr("100 years"));
}

// The command contains the settings that its sender knew.
TEST_F(CatalogPolicyTest, RaisingTheProtocolChangesNoOtherSetting) {
  SetClusterSettings raise;
  raise.settings.protocol = 2;
  SetClusterSettings set;
  set.settings.queues_max = 10;
  Do(set);
  Do(raise);
  EXPECT_EQ(catalog_.state().settings().protocol, 2u);
  EXPECT_EQ(catalog_.state().settings().queues_max, 10u);
}

// Otherwise, users could evade the limits of operators, and thousands of such names would block the
// catalog for seconds.
TEST_F(CatalogPolicyTest, SlowCombinationsOfNameAndPatternAreRefused) {
  const std::string slow = std::string(100, 'a') + "!";
  Do(QueueOf(slow));
  EXPECT_THAT(Refused(PolicyOf("p", "^(?!x)(a+)+$", {{"max-length", 5}})),
              HasSubstr("takes too long"));
  Do(PolicyOf("p", "^(?!x)(b+)+$", {{"max-length", 5}}));
  Do(QueueOf(slow + "2"));
  Do(QueueOf("bbb"));
  const std::string evasive = std::string(100, 'b') + "!";
  EXPECT_THAT(Refused(QueueOf(evasive)), HasSubstr("policy 'p' takes too long"));
  EXPECT_THAT(Refused(ExchangeOf(evasive)), HasSubstr("policy 'p' takes too long"));
}

TEST_F(CatalogPolicyTest, PoliciesShareALimitThatDoesNotBlockOperators) {
  Do(QueueOf(std::string(250, 'a')));
  const auto slow = [](std::string name) {
    return PolicyOf(std::move(name), "[ab]*a[ab]{50}[c-x]", {{"max-length", 5}});
  };
  Do(slow("first"));
  Do(slow("second"));
  EXPECT_THAT(Refused(slow("third")), HasSubstr("takes too long"));
  PutPolicy of_operator = slow("third");
  of_operator.kind = PolicyKind::kOperator;
  Do(of_operator);
}

TEST_F(CatalogPolicyTest, InvalidPoliciesAreRefused) {
  const auto text = [this](amqp::Table definition) {
    return Refused(PolicyOf("p", "^nope", std::move(definition)));
  };
  EXPECT_THAT(text({{"foo", 1}}), HasSubstr("'foo' is not a recognised policy setting"));
  EXPECT_THAT(text({{"foo", 1}, {"bar", 1}}),
              HasSubstr("'foo', 'bar' are not recognised policy settings"));
  EXPECT_THAT(text({{"max-length", -1}}), HasSubstr("-1 is not a valid maximum length"));
  EXPECT_THAT(text({{"max-length", "a"}}), HasSubstr("'a' is not a valid maximum length"));
  EXPECT_THAT(text({}), HasSubstr("no policy provided"));
  EXPECT_THAT(text({{"message-ttl", 1.5}}), HasSubstr("1.5 is not a valid message TTL"));
  EXPECT_THAT(text({{"expires", 0}}), HasSubstr("0 is not a valid queue expiry"));
  EXPECT_THAT(text({{"overflow", "a"}}), HasSubstr("'a' is not a valid overflow value"));
  EXPECT_THAT(text({{"dead-letter-exchange", 1}}),
              HasSubstr("1 is not a valid dead letter exchange name"));
  const std::string too_long(256, 'n');
  EXPECT_THAT(text({{"dead-letter-exchange", too_long}}),
              HasSubstr("is not a valid dead letter exchange name"));
  EXPECT_THAT(text({{"dead-letter-routing-key", too_long}}),
              HasSubstr("is not a valid dead letter routing key"));
  EXPECT_THAT(text({{"alternate-exchange", too_long}}),
              HasSubstr("is not a valid alternate exchange name"));
  EXPECT_THAT(text({{"max-age", "7Q"}}), HasSubstr("'7Q' is not a valid max age"));
  EXPECT_THAT(text({{"federation-upstream", "a"}, {"federation-upstream-set", "b"}}),
              HasSubstr("cannot specify federation-upstream, federation-upstream-set"));
  EXPECT_THAT(text({{"federation-upstream-pattern", "("}}),
              HasSubstr("'(' is not a valid federation upstream pattern"));
  EXPECT_THAT(Refused(PolicyOf("p", "(", {{"max-length", 1}})), HasSubstr("regular expression"));
  EXPECT_THAT(Refused(OperatorPolicy("op", {{"dead-letter-exchange", "a"}})),
              HasSubstr("is not a recognised policy setting"));
  EXPECT_EQ(Refused(DeletePolicy{.kind = PolicyKind::kUser, .vhost = "/", .name = "none"}),
            "NOT_FOUND - no policy 'none' in vhost '/'");
}

TEST_F(CatalogPolicyTest, ObsoleteKeysHaveNoEffect) {
  Do(QueueOf("q"));
  const queue::QueueConfig before = Config("q");
  Do(PolicyOf("p", ".*",
              {{"ha-mode", "all"},
               {"ha-sync-mode", "automatic"},
               {"queue-mode", "lazy"},
               {"queue-master-locator", "min-masters"}}));
  EXPECT_EQ(FindQueue("q").policy, "p");
  EXPECT_EQ(Config("q"), before);
  ASSERT_EQ(Count<QueuePut>(), 1u);
  EXPECT_FALSE(std::get<QueuePut>(changes_.at(1)).config_changed);
}

}  // namespace
}  // namespace warren::cluster::testing
