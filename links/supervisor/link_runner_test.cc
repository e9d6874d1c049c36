#include "links/supervisor/link_runner.h"

#include "gtest/gtest.h"

#include "links/testing/test_run.h"

namespace warren::links {
namespace {

class IgnoredLines final : public base::LogSink {
  void Write(const base::LogRecord& /*record*/) override {}
};

TEST(LinkRunnerTest, ALinkThatKeepsFailingWarnsLessAndLess) {
  broker::testing::InMemoryBroker broker;
  testing::TestRun test(&broker, &broker);
  IgnoredLines lines;
  base::LogPipeline log({}, &lines, test.platform.clock);
  test.platform.log = base::Logger(&log);
  test.platform.resolve = [](const Endpoint&, size_t) { return absl::NotFoundError("no user"); };
  LinkSpec spec;
  spec.reconnect_delay = absl::Seconds(1);
  const auto runner = LinkRunner::Start(&test.platform, spec, 0);
  for (int second = 0; second < 3600; ++second) test.Pass(absl::Seconds(1));
  EXPECT_GE(runner->status().failures, 3600);
  EXPECT_GT(log.CountOf(base::LogLevel::kWarning), 5);
  EXPECT_LT(log.CountOf(base::LogLevel::kWarning), 20);
}

}  // namespace
}  // namespace warren::links
