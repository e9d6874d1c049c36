#include "broker/standby/roles.h"

#include <string>

#include "gmock/gmock.h"

namespace warren::broker {
namespace {

using cluster::Site;
using cluster::SiteRole;
using ::testing::HasSubstr;

// Site a_ is active, and b_ is its standby.
class SiteRolesTest : public ::testing::Test {
 protected:
  SiteRolesTest() {
    Talk();
    b_.cut.emplace();
  }

  static Pairing AnyPairing() { return {std::string(kSiteSecretBytesMin, 's'), {"host:25682"}}; }
  static Reaction Hear(const Site& speaker, const Site& listener) {
    return ReactTo(GreetingOf(speaker, 7), listener, /*random=*/99);
  }
  static void Tell(const Site& speaker, Site* listener) {
    const Reaction reaction = Hear(speaker, *listener);
    EXPECT_EQ(reaction.refusal, "");
    *listener = reaction.next.value_or(*listener);
  }
  void Talk() {
    for (int i = 0; i < 2; ++i) {
      Tell(a_, &b_);
      Tell(b_, &a_);
    }
  }
  void HandOver() {  // Like FlowGateway.
    a_.role = SiteRole::kReplaced;
    a_.is_planned = true;
    ++a_.epoch;
  }
  void FailOver() {
    b_ = ForcePromotion(b_).value();
    b_.role = SiteRole::kActive;
    b_.taken = {{replication::GroupId(1030), raft::Index(5)}};
  }

  Site a_ = AllowStandby({}, AnyPairing(), 1).value();
  Site b_ = FollowActiveSite({}, AnyPairing(), 2).value();
};

TEST_F(SiteRolesTest, PairedSitesAgreeAndThenStayAsTheyAre) {
  EXPECT_EQ(b_.epoch, a_.epoch);
  EXPECT_EQ(WhyNoClients(a_), "");
  EXPECT_NE(WhyNoClients(b_), "");
  EXPECT_FALSE(Hear(a_, b_).next || Hear(b_, a_).next);
}

TEST_F(SiteRolesTest, RefusesInvalidPairings) {
  EXPECT_FALSE(AllowStandby({}, {"short", {"host:1"}}, 1).ok());
  for (const char* const address : {"host", ":1", "host:0", "host:70000", "unix:/a:1"}) {
    EXPECT_FALSE(AllowStandby(a_, {"", {address}}, 1).ok()) << address;
  }
}

TEST_F(SiteRolesTest, RefusesCommandsForTheOtherRole) {
  EXPECT_EQ(EndPairing(b_).value().role, SiteRole::kAlone) << "it has copied nothing yet";
  b_.generation = 1;
  for (const auto& result : {AllowStandby(b_, AnyPairing(), 1), EndPairing(b_), Rejoin(b_, 1),
                             Rejoin(a_, 1), FollowActiveSite(a_, AnyPairing(), 1), StartOver(a_, 1),
                             ForcePromotion(a_), RequestSwitchover(a_, absl::Seconds(1))}) {
    EXPECT_EQ(result.status().code(), absl::StatusCode::kFailedPrecondition);
  }
}

TEST_F(SiteRolesTest, ASplitReplacesNeitherSite) {
  EXPECT_FALSE(BeginSplit(a_, "").ok());
  b_ = BeginSplit(b_, std::string(kSiteSecretBytesMin, 'n')).value();
  EXPECT_FALSE(IsSplitting(FollowActiveSite(b_, AnyPairing(), 3).value()));
  FailOver();
  EXPECT_FALSE(Hear(b_, a_).next);
  a_.epoch = b_.epoch + 1;
  EXPECT_FALSE(Hear(a_, b_).next);
  EXPECT_THAT(Hear(a_, b_).refusal, HasSubstr("no longer paired"));
  EXPECT_FALSE(IsSplitting(EndPairing(b_).value()));
}

TEST_F(SiteRolesTest, ASiteThatWasSplitOffTakesTheOldSecretOnlyToFollowAgain) {
  for (const char attempt : {'1', '2'})
    b_ = BeginSplit(b_, std::string(kSiteSecretBytesMin, attempt)).value();
  FailOver();
  b_ = EndPairing(b_).value();
  EXPECT_FALSE(AllowStandby(b_, AnyPairing(), 3).ok());
  EXPECT_TRUE(AllowStandby(b_, {std::string(kSiteSecretBytesMin, 'o'), {"host:1"}}, 3).ok());
  b_ = FollowActiveSite(b_, AnyPairing(), 3).value();
  FailOver();
  EXPECT_TRUE(AllowStandby(b_, AnyPairing(), 3).ok());
}

TEST_F(SiteRolesTest, OldSiteKeepsItsQueuesUntilTheSwitchoverIsComplete) {
  HandOver();
  Talk();
  EXPECT_EQ(b_.role, SiteRole::kTakingOver);
  EXPECT_EQ(a_.role, SiteRole::kReplaced);
  b_.role = SiteRole::kActive;
  Talk();
  EXPECT_EQ(a_.role, SiteRole::kStandby);
  EXPECT_EQ(a_.epoch, b_.epoch);
  EXPECT_TRUE(a_.is_planned) << "it keeps its queues as the copies";
  EXPECT_FALSE(StartOver(a_, 4).value().is_planned);
  EXPECT_TRUE(b_.WaitsForStandby());
}

TEST_F(SiteRolesTest, SiteThatAFailoverHasReplacedWaitsForTheOperator) {
  FailOver();
  Talk();
  EXPECT_FALSE(b_.WaitsForStandby());
  EXPECT_EQ(a_.role, SiteRole::kReplaced);
  EXPECT_EQ(GreetingOf(b_, 7).taken.size(), 1u);
  EXPECT_EQ(Rejoin(a_, 3).value().role, SiteRole::kStandby);
}

TEST_F(SiteRolesTest, TheRecordOfATakeOverLastsUntilTheSiteIsAStandbyAgain) {
  FailOver();
  b_.taken_epoch = b_.epoch;
  Talk();
  a_ = ForcePromotion(a_).value();
  Talk();
  ASSERT_EQ(b_.role, SiteRole::kReplaced);
  EXPECT_EQ(GreetingOf(a_, 7).taken_from, 0u);
  EXPECT_EQ(ForcePromotion(b_).value().taken.size(), 1u);
  EXPECT_EQ(b_.taken_from, a_.id);
  EXPECT_TRUE(Rejoin(b_, 3).value().taken.empty());
}

TEST_F(SiteRolesTest, FailoverDuringASwitchoverDeletesNothing) {
  HandOver();
  FailOver();
  Talk();
  EXPECT_EQ(a_.role, SiteRole::kReplaced);
  EXPECT_EQ(b_.role, SiteRole::kActive);
}

TEST_F(SiteRolesTest, StandbyFollowsAStrangerOnlyAfterItHasStartedOver) {
  const Site stranger = AllowStandby({}, AnyPairing(), 3).value();
  EXPECT_THAT(Hear(stranger, b_).refusal, HasSubstr("not the cluster that the standby has copied"));
  EXPECT_EQ(Hear(stranger, StartOver(b_, 4).value()).refusal, "");
}

TEST_F(SiteRolesTest, TwoActiveSitesOfOneEpochRefuseEachOther) {
  b_.role = SiteRole::kActive;
  EXPECT_THAT(Hear(a_, b_).refusal, HasSubstr("both sites are active"));
  EXPECT_THAT(Hear(a_, a_).refusal, HasSubstr("the cluster itself"));
}

}  // namespace
}  // namespace warren::broker
