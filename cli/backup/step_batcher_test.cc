#include "cli/backup/step_batcher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace warren::backup {
namespace {

class StepBatcherTest : public ::testing::Test {
 protected:
  // The node answers each step with the name of its queue.
  absl::StatusOr<admin::v1::RestoreReply> Execute(const admin::v1::RestoreStep& step) {
    admin::v1::RestoreReply reply;
    reply.set_restore(step.queue());
    std::string& queues = sent_.emplace_back(step.queue());
    for (const admin::v1::RestoreStep& each : step.together()) {
      queues += each.queue();
      if (each.queue() != "?") reply.add_together()->set_restore(each.queue());
    }
    return reply;
  }

  // Each letter names a queue.
  absl::Status Run(const std::string& queues, size_t steps_max, size_t bytes = 0) {
    StepBatcher batcher([this](const auto& step) { return Execute(step); });
    batcher.set_steps_max(steps_max);
    absl::Status status;
    for (const char queue : queues) {
      admin::v1::RestoreStep step;
      step.set_queue(std::string(1, queue));
      step.set_copy_call(std::string(bytes, 'x'));
      status.Update(batcher.Add(step, [this](const admin::v1::RestoreReply& reply) {
        answered_ += reply.restore();
        return absl::OkStatus();
      }));
    }
    status.Update(batcher.Flush());
    return status;
  }

  std::vector<std::string> sent_;
  std::string answered_;
};

TEST_F(StepBatcherTest, ABatchEndsAtTheLimitAndBeforeASecondStepOfAQueue) {
  ASSERT_TRUE(Run("abcdedf", 3).ok());
  EXPECT_THAT(sent_, ::testing::ElementsAre("abc", "de", "df"));
  EXPECT_EQ(answered_, "abcdedf");
}

TEST_F(StepBatcherTest, ABatchIsLimitedInBytes) {
  ASSERT_TRUE(Run("abc", 64, kStepBytes / 3).ok());
  EXPECT_THAT(sent_, ::testing::ElementsAre("ab", "c"));
}

TEST_F(StepBatcherTest, AnOlderNodeGetsSingleSteps) {
  ASSERT_TRUE(Run("ab", 0).ok());
  EXPECT_THAT(sent_, ::testing::ElementsAre("a", "b"));
  EXPECT_EQ(answered_, "ab");
}

TEST_F(StepBatcherTest, AMissingReplyIsAnError) {
  EXPECT_FALSE(Run("?b", 2).ok());
  EXPECT_EQ(answered_, "");
}

}  // namespace
}  // namespace warren::backup
