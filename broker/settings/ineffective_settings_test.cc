#include "broker/settings/ineffective_settings.h"

#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/clock.h"

namespace warren::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class Lines final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override { texts.emplace_back(record.text); }
  std::vector<std::string> texts;
};

class IneffectiveSettingsTest : public ::testing::Test {
 protected:
  std::vector<std::string> Warnings(const Topology& before, const cluster::Change& change) {
    Lines lines;
    base::LogPipeline pipeline({}, &lines, &clock_);
    WarnOfIneffectiveSettings(before, {&change, 1}, base::Logger(&pipeline));
    return lines.texts;
  }
  static cluster::Change QueueWith(amqp::Table arguments) {
    cluster::Queue queue;
    queue.vhost = "/";
    queue.name = "q";
    queue.group = cluster::GroupId(7);
    queue.arguments = std::move(arguments);
    return cluster::QueuePut{.queue = std::make_shared<const cluster::Queue>(queue),
                             .config_changed = false};
  }

  base::SystemClock clock_;
};

TEST_F(IneffectiveSettingsTest, NewQueueIsReportedOnce) {
  const auto before = Topology::Empty();
  const cluster::Change lazy = QueueWith({{"x-queue-mode", "lazy"}, {"x-max-length", 5}});
  EXPECT_THAT(Warnings(*before, lazy),
              ElementsAre("queue.arguments_without_effect queue=q vhost=/ arguments=x-queue-mode"));
  EXPECT_THAT(Warnings(*before, QueueWith({{"x-max-length", 5}})), IsEmpty());
  cluster::Vhost vhost;
  vhost.name = "/";
  const std::vector<cluster::Change> made = {
      cluster::VhostPut{std::make_shared<const cluster::Vhost>(vhost)}, lazy};
  EXPECT_THAT(Warnings(*before->With(made), lazy), IsEmpty());
}

TEST_F(IneffectiveSettingsTest, SynchronisationOfMirrorsIsReported) {
  cluster::Policy policy;
  policy.vhost = "/";
  policy.name = "ha";
  policy.definition = {{"ha-mode", "all"}, {"ha-sync-mode", "automatic"}};
  const cluster::PolicyPut put{cluster::PolicyKind::kUser,
                               std::make_shared<const cluster::Policy>(policy)};
  EXPECT_THAT(Warnings(*Topology::Empty(), put),
              ElementsAre("policy.keys_without_effect policy=ha vhost=/ keys=ha-sync-mode"));
}

}  // namespace
}  // namespace warren::broker
