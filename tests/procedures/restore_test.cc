#include "cli/backup/restore.h"

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/status_macros.h"
#include "cli/backup/recorder.h"
#include "cli/backup/testing/memory_store.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/unfinished_restore.h"
#include "operations/backup/restore.h"
#include "tests/procedures/saved_queue.h"
#include "tests/procedures/test_site.h"
#include "tests/support/status_matchers.h"

namespace warren::procedures::restore_test {
namespace {

using admin::v1::RestoreReply;
using admin::v1::RestoreStep;
using ::warren::testing::IsOk;

constexpr size_t kMessages = 3;
enum class Lost : uint8_t { kRequest, kReply };

// Like the node's service for restores.
absl::StatusOr<RestoreReply> Execute(TestSite& site, const RestoreStep& step) {
  WARREN_ASSIGN_OR_RETURN(RestoreReply reply,
                          operations::ExecuteRestoreStep(site.On(), step, nullptr));
  reply.set_has_stages(true);
  reply.set_cluster("restored");
  return reply;
}

// The backup has the queues "a" and "b".
class InterruptedRestoreTest : public ::testing::TestWithParam<Lost> {
 protected:
  void SetUp() override {
    const SavedQueue a("a", raft::GroupId(100), kMessages);
    const SavedQueue b("b", raft::GroupId(101), kMessages);
    const cluster::Batch batch{
        {cluster::PutVhost{"/", {}, {}, {}, {}, {}}, a.declaration, b.declaration}};
    const raft::LogTime now(
        static_cast<uint64_t>(absl::ToUnixMicros(base::SystemClock().WallNow())));
    const standby::Message message = standby::Batch{
        .now = now,
        .items = {standby::Definitions{.is_first = true,
                                       .steps = base::Bytes::Adopt(cluster::EncodeCommand(batch))},
                  a.snapshot, b.snapshot, standby::RoundEnd(),
                  standby::RoundEnd{.is_safe = true, .time = now}}};
    backup::Recorder recorder(&archive_, {});
    ASSERT_THAT(recorder.OnConnected("saved"), IsOk());
    ASSERT_THAT(recorder.OnFrame(standby::Compress(standby::Encode(message).Flatten().view())),
                IsOk());
  }

  // The connection fails after `steps`. With -1 it never does.
  absl::Status Restore(TestSite& site, int steps, bool appends) {
    bool is_broken = false;
    const auto execute = [&](const RestoreStep& step) -> absl::StatusOr<RestoreReply> {
      if (!is_broken && steps-- != 0) return Execute(site, step);
      if (!std::exchange(is_broken, true) && GetParam() == Lost::kReply) {
        EXPECT_THAT(Execute(site, step), IsOk());
      }
      return absl::UnavailableError("the connection is lost");
    };
    backup::Restore restore(&archive_, {.appends = appends, .will_execute = true}, execute);
    WARREN_RETURN_IF_ERROR(restore.Plan());
    EXPECT_THAT(restore.obstacles(), ::testing::IsEmpty());
    return restore.Execute();
  }

  // With `appends`, the queue "a" exists already.
  void InterruptAtEachStep(bool appends) {
    int steps = 0;
    for (bool is_complete = false; !is_complete && steps < 100; ++steps) {
      SCOPED_TRACE(steps);
      TestSite site(1);
      if (appends) site.Declare("a", "classic", {1});
      is_complete = Restore(site, steps, appends).ok();
      site.Restart(1);
      ASSERT_THAT(Restore(site, -1, appends), IsOk());
      EXPECT_EQ(site.BodiesIn("a"), Numbered(kMessages));
      EXPECT_EQ(site.BodiesIn("b"), Numbered(kMessages));
      site.On().LookAtState([](const cluster::State& state) {
        for (const auto& [name, parameter] : state.global_parameters())
          EXPECT_FALSE(cluster::ReadUnfinishedRestore(*parameter)) << name;
      });
    }
    EXPECT_THAT(steps, ::testing::AllOf(::testing::Ge(6), ::testing::Lt(100)));
  }

  backup::Archive archive_{std::make_unique<backup::MemoryStore>(), base::Secret("key")};
};

TEST_P(InterruptedRestoreTest, RepetitionRestoresEachMessageOnce) { InterruptAtEachStep(false); }
TEST_P(InterruptedRestoreTest, RepetitionAppendsEachMessageOnce) { InterruptAtEachStep(true); }

INSTANTIATE_TEST_SUITE_P(Interrupted, InterruptedRestoreTest,
                         ::testing::Values(Lost::kRequest, Lost::kReply));

}  // namespace
}  // namespace warren::procedures::restore_test
