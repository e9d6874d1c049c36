#include "cluster/catalog/definition_use.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/state_of.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/testing/random_command.h"
#include "replication/protocol/versions.h"

namespace warren::cluster::testing::definition_use_test {
namespace {

using ::testing::HasSubstr;

PutParameter ParameterOf(const std::string& component, const std::string& name,
                         const std::string& value) {
  return {{.vhost = "/", .component = component, .name = name, .value_json = value}};
}

class DefinitionUseTest : public CatalogFixture {
 protected:
  uint64_t Used() const { return catalog_.state().FindVhost("/")->DefinitionBytes(); }
  // Returns the text of the refusal.
  std::string Within(uint64_t default_bytes, const Command& command) {
    changes_.clear();
    const Outcome outcome = catalog_.ApplyWithinQuota(command, default_bytes, &changes_);
    return outcome.error ? outcome.error->text : "";
  }
};

// Other replicas get the same numbers from the same log, so they must never change.
TEST_F(DefinitionUseTest, TheFormulaIsPartOfTheFormat) {
  EXPECT_EQ(Used(), 0u);
  Do(ExchangeOf("x"));
  EXPECT_EQ(Used(), 1028u);
  Do(QueueOf("q"));  // Its arguments have 25 bytes.
  EXPECT_EQ(Used(), 1028u + 8296);
  Do(AddBinding{BindingOf("x", "q", "a.b")});
  EXPECT_EQ(Used(), 1028u + 8296 + 532);
  Do(ParameterOf("shovel", "s", R"({"a":{"workers":1},"workers": 3E0})"));
  EXPECT_EQ(Used(), 1028u + 8296 + 532 + 3 * (32'768 + 32 * 34));
}

TEST_F(DefinitionUseTest, AtTheQuotaOnlyGrowthIsRefused) {
  Do(QueueOf("q"));
  Do(PolicyOf("p", "^q", {{"max-length", 1}}));
  const std::string snapshot = EncodeSnapshot(catalog_.state());
  for (const Command& command : std::vector<Command>{
           QueueOf("r"), ExchangeOf("x"), AddBinding{BindingOf("amq.direct", "q")},
           PolicyOf("other", "^q", {{"max-length", 2}}, 1), ParameterOf("shovel", "s", "{}")}) {
    EXPECT_THAT(Within(1, command), HasSubstr("max-definition-bytes"));
    EXPECT_TRUE(changes_.empty());
    EXPECT_EQ(EncodeSnapshot(catalog_.state()), snapshot);
  }
  PutPolicy of_operator = PolicyOf("o", "", {{"max-length", 1}});
  of_operator.kind = PolicyKind::kOperator;
  for (const Command& command : std::vector<Command>{
           QueueOf("q"), of_operator, Batch{{QueueOf("imported")}},
           DeletePolicy{.vhost = "/", .name = "p"}, DeleteQueue{"/", "q", GroupId()}}) {
    EXPECT_EQ(Within(1, command), "");
  }
}

TEST_F(DefinitionUseTest, AQuotaBoundsTheComparisonsOfNamesWithPatterns) {
  ClusterSettings settings = catalog_.state().settings();
  settings.protocol = replication::kProtocolTenants;
  Do(SetClusterSettings{settings});
  const auto name = [](int number) { return absl::StrCat("aaaaaaa!", number); };
  const PutPolicy slow = PolicyOf("slow", "^(?!x)(a+)+$", {{"alternate-exchange", "y"}});
  for (int i = 0; i < 12'000; ++i) Do(ExchangeOf(name(i)));
  SetVhostLimits limit{.vhost = "/", .limits = {}};
  limit.limits.max_definition_bytes = 64 << 20;
  Do(limit);
  EXPECT_THAT(Within(1, slow), HasSubstr("too long for max-definition-bytes"));
  EXPECT_EQ(Within(1, PolicyOf("fast", "^b", {{"alternate-exchange", "y"}})), "");
  Do(slow);  // As by an import.
  EXPECT_THAT(Within(1, ExchangeOf(name(-1))), HasSubstr("too long for max-definition-bytes"));
  for (const Command& command : std::vector<Command>{ExchangeOf(name(1)), ExchangeOf("b"), slow,
                                                     DeletePolicy{.vhost = "/", .name = "slow"}}) {
    EXPECT_EQ(Within(1, command), "");
  }
}

TEST_F(DefinitionUseTest, AHiddenPolicyCountsSoDeletingNeverRaisesTheUse) {
  Do(ExchangeOf("x"));
  for (const char* const name : {"a", "b"}) Do(ParameterOf("federation-upstream", name, "{}"));
  Do(PolicyOf("cover", "^x", {{"alternate-exchange", "y"}}, 1));
  Do(PolicyOf("links", "^x", {{"federation-upstream-set", "all"}}));
  const uint64_t hidden = Used();
  EXPECT_THAT(Within(hidden + 60'000, ExchangeOf("x2")), HasSubstr("max-definition-bytes"));
  EXPECT_EQ(Within(hidden + 60'000, ExchangeOf("y")), "");
  EXPECT_EQ(Within(1, DeletePolicy{.vhost = "/", .name = "cover"}), "");
  EXPECT_LT(Used(), hidden);
}

TEST_F(DefinitionUseTest, TheBatchOfASuperStreamIsLimited) {
  Do(QueueOf("q"));
  const std::string snapshot = EncodeSnapshot(catalog_.state());
  const Batch batch{{ExchangeOf("x"), AddBinding{BindingOf("x", "q")}}};
  EXPECT_THAT(Within(Used() + 1100, batch), HasSubstr("max-definition-bytes"));
  EXPECT_THAT(Within(UINT64_MAX, Batch{{ExchangeOf("x"), AddBinding{BindingOf("x", "none")}}}),
              HasSubstr("none"));
  EXPECT_EQ(EncodeSnapshot(catalog_.state()), snapshot);
  EXPECT_EQ(Within(Used() + 2000, batch), "");
}

TEST_F(DefinitionUseTest, ASnapshotHasTheSameUseAfterAnyCommands) {
  base::Rng rng(1);
  for (int i = 0; i < 2000; ++i) {
    Within(50'000, AnyCommand(rng));
    if (i % 20 != 0) continue;
    const auto restored = DecodeSnapshot(EncodeSnapshot(catalog_.state()));
    ASSERT_TRUE(restored.ok());
    for (const auto& [name, vhost] : catalog_.state().vhosts())
      ASSERT_EQ((*restored)->FindVhost(name)->DefinitionBytes(), vhost.DefinitionBytes()) << i;
  }
}

TEST_F(DefinitionUseTest, ADescriptionOfOneVhostHasItsUseAndNoOtherVhost) {
  Do(VhostOf("other"));
  Do(QueueOf("q"));
  std::vector<Change> description;
  catalog_.DescribeOnly("/", &description);
  const auto copy = StateOf(description);
  EXPECT_EQ(copy->vhosts().size(), 1u);
  EXPECT_EQ(copy->FindVhost("/")->DefinitionBytes(), Used());
}

}  // namespace
}  // namespace warren::cluster::testing::definition_use_test
