#include "operations/messages/redrive.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "tests/procedures/test_site.h"
#include "tests/support/status_matchers.h"

namespace warren::procedures::redrive_test {
namespace {

using ::warren::testing::IsOk;
constexpr size_t kLetters = 6;

class InterruptedRedriveTest : public ::testing::Test {
 protected:
  void Fill() {
    site_.Declare("work", "quorum", {1});
    site_.Declare("dead", "quorum", {1});
    amqp::Properties properties;
    const amqp::Table death = {{"queue", "work"}, {"reason", "rejected"}};
    properties.headers = amqp::Table{{"x-death", amqp::Array{amqp::Value(death)}}};
    site_.Publish("dead", Numbered(kLetters), properties);
  }
  void Delete(const std::string& queue) {
    ASSERT_THAT(site_.broker().DeleteQueue(site_.Find(queue), {}), IsOk());
  }
  // Each step returns two letters. Calls continues() after each.
  api::RedriveProgress Redrive(absl::FunctionRef<bool()> continues) {
    api::RedriveRequest request;
    request.set_vhost("/");
    request.set_queue("dead");
    request.set_source_queue("work");
    request.set_rate(20);
    api::RedriveProgress progress;
    EXPECT_THAT(operations::Redrive(site_.On(), request, continues, &progress), IsOk());
    return progress;
  }
  void ExpectThatARepetitionReturnsAll() {
    site_.BodiesIn("dead");
    EXPECT_TRUE(Redrive([] { return true; }).is_complete());
    EXPECT_EQ(site_.BodiesIn("work"), Numbered(kLetters));
    EXPECT_THAT(site_.BodiesIn("dead"), ::testing::IsEmpty());
    Delete("work");
    Delete("dead");
  }

  TestSite site_{1};
};

TEST_F(InterruptedRedriveTest, NodeStopsAfterEachStep) {
  int steps = 0;
  for (bool is_complete = false; !is_complete; ++steps) {
    SCOPED_TRACE(steps);
    Fill();
    int done = 0;
    is_complete = Redrive([&] { return done++ < steps; }).is_complete();
    site_.Restart(1);
    ExpectThatARepetitionReturnsAll();
  }
  EXPECT_GE(steps, 4);
}

// The letters that were returned before are deleted with the queue. The others must stay.
TEST_F(InterruptedRedriveTest, SourceQueueIsDeletedAfterEachStep) {
  for (int steps = 0; steps < 3; ++steps) {
    SCOPED_TRACE(steps);
    Fill();
    int done = 0;
    const api::RedriveProgress progress = Redrive([&] {
      if (done++ == steps) Delete("work");
      return true;
    });
    EXPECT_EQ(progress.obstacles_size(), 1);
    std::vector<std::string> rest = Numbered(kLetters);
    rest.erase(rest.begin(), rest.begin() + static_cast<int>(progress.returned()));
    EXPECT_EQ(site_.BodiesIn("dead"), rest);
    EXPECT_EQ(progress.skipped(), rest.size());
    Delete("dead");
  }
}

}  // namespace
}  // namespace warren::procedures::redrive_test
