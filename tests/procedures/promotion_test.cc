#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/threads/awaited.h"
#include "base/threads/poll.h"
#include "broker/standby/host/site_host.h"
#include "operations/standby/standby.h"
#include "tests/procedures/saved_queue.h"
#include "tests/procedures/test_site.h"
#include "tests/support/status_matchers.h"

namespace warren::procedures::promotion_test {
namespace {

using cluster::SiteRole;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr size_t kMessages = 3;
constexpr standby::Round kRound{.generation = standby::Generation(1), .number = 0};

// A standby with the copy "full", and the copy "empty", which has received nothing.
class InterruptedPromotionTest : public ::testing::Test {
 protected:
  void SetUp() override {
    api::PairingRequest pairing;
    pairing.set_secret("an example of a secret that is long enough");
    pairing.add_peers("active.example:25674");
    ASSERT_THAT(operations::FollowActiveSite(site_.On(), pairing, operations::Effect::kChange),
                IsOk());
    SavedQueue full("full", raft::GroupId(100), kMessages);
    SavedQueue empty("empty", raft::GroupId(101), 0);
    full.declaration.copy_of->origin = empty.declaration.copy_of->origin = Site().origin;
    const cluster::RecordCut follows{.generation = Site().generation};
    ASSERT_THAT(
        site_.broker().Submit(cluster::Batch{{follows, full.declaration, empty.declaration}}),
        IsOk());
    const standby::CopyCall store{
        .generation = kRound.generation, .pieces = {{kRound, full.snapshot}}, .release = kRound};
    ASSERT_TRUE(base::PollUntil({.within = absl::Minutes(1)}, [&] { return Call("full", store); }));
    ASSERT_TRUE(base::PollUntil({.within = absl::Minutes(1)}, [&] { return Call("empty", {}); }));
  }
  bool Call(const std::string& name, const standby::CopyCall& call) {
    const broker::QueuePointer copy = site_.Find(name);
    base::Awaited<absl::StatusOr<standby::CopyAnswer>> answer;
    site_.broker().WithSites([&](broker::SiteHost& host) {
      host.context().Call(*copy, call, absl::Seconds(10), answer.Callback());
    });
    return answer.Wait().ok();
  }
  cluster::Site Site() { return site_.broker().topology()->site(); }
  static absl::StatusOr<api::StandbyStatus> Promote(const operations::Context& context) {
    return operations::Promote(context, [](const api::StandbyStatus&) {});
  }
  void ExpectThatItWasPromotedOnce() {
    ASSERT_TRUE(
        base::PollUntil({.within = absl::Minutes(1)}, [&] { return Site().ServesClients(); }));
    EXPECT_EQ(Site().epoch, 2U);
    EXPECT_EQ(site_.BodiesIn("full"), Numbered(kMessages));
    site_.Publish("empty", Numbered(1));
    EXPECT_EQ(site_.BodiesIn("empty"), Numbered(1));
  }

  TestSite site_{1};
};

TEST_F(InterruptedPromotionTest, CallerThatLeavesAfterThePreviewChangesNothing) {
  EXPECT_THAT(Promote(site_.LeftAfter(0)), StatusIs(absl::StatusCode::kCancelled));
  site_.Restart(1);
  EXPECT_EQ(Site().role, SiteRole::kStandby);
  const auto status = Promote(site_.On());
  ASSERT_THAT(status, IsOk());
  EXPECT_THAT(status->ShortDebugString(), ::testing::HasSubstr("has not been received yet"));
  ExpectThatItWasPromotedOnce();
}

TEST_F(InterruptedPromotionTest, NodeStopsAfterTheChangeOfItsRole) {
  Promote(site_.LeftAfter(1)).IgnoreError();  // The copies may already have taken over.
  site_.Restart(1);
  ExpectThatItWasPromotedOnce();
}

// The catalog does not know yet that the group has become a queue.
TEST_F(InterruptedPromotionTest, NodeStopsAfterOneCopyHasTakenOver) {
  ASSERT_TRUE(Call("full", {.generation = kRound.generation,
                            .release = kRound,
                            .take_over = standby::TakeOverOptions()}));
  site_.Restart(1);
  ASSERT_THAT(Promote(site_.On()), IsOk());
  ExpectThatItWasPromotedOnce();
}

TEST_F(InterruptedPromotionTest, RepetitionAfterALostAnswerIsRefused) {
  ASSERT_THAT(Promote(site_.On()), IsOk());
  site_.Restart(1);
  EXPECT_THAT(Promote(site_.On()), StatusIs(absl::StatusCode::kFailedPrecondition));
  ExpectThatItWasPromotedOnce();
}

}  // namespace
}  // namespace warren::procedures::promotion_test
