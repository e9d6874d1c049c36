#include "server/monitoring/object_metrics.h"

#include <fstream>
#include <memory>
#include <regex>
#include <set>
#include <sstream>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::shared_ptr<const cluster::Queue> MakeQueue(const std::string& vhost, const std::string& name) {
  auto queue = std::make_shared<cluster::Queue>();
  queue->vhost = vhost;
  queue->name = name;
  queue->type = cluster::QueueType::kQuorum;
  return queue;
}

ObjectSelection Select(const std::string& query) {
  auto selection = ObjectSelection::Parse(net::Query(query));
  EXPECT_TRUE(selection.ok()) << selection.status();
  return *std::move(selection);
}

class ObjectMetricsTest : public ::testing::Test {
 protected:
  ObjectMetricsTest() {
    objects_.topology = broker::Topology::Empty();
    broker::QueueRow row;
    row.queue = MakeQueue("/", "in\"put");
    row.counts.ready = 7;
    row.log = {.term = 3, .written = 12, .committed = 11, .commit_time = {}};
    row.serves = true;
    objects_.queues.push_back(row);
    row.queue = MakeQueue("/", "elsewhere");
    row.serves = false;
    objects_.queues.push_back(row);
    objects_.traffic.push_back({.queue = objects_.queues[0].queue, .traffic = {.published = 5}});
    objects_.channels.push_back({.connection = 1, .number = 2});
    objects_.channel_counters.push_back({.connection = 1, .channel = 2});
    objects_.channel_counters.back().counters.published = 9;
  }

  NodeSnapshot node_;
  ObjectSnapshot objects_;
};

TEST_F(ObjectMetricsTest, EachQueueIsReportedByItsLeader) {
  const std::string page = PerObjectMetrics(node_, objects_);
  EXPECT_THAT(page,
              HasSubstr("\nrabbitmq_queue_messages_ready{vhost=\"/\",queue=\"in\\\"put\"} 7\n"));
  EXPECT_THAT(page,
              Not(HasSubstr("rabbitmq_queue_messages_ready{vhost=\"/\",queue=\"elsewhere\"}")));
  EXPECT_THAT(page,
              HasSubstr("queue=\"elsewhere\",queue_type=\"quorum\",membership=\"follower\"} 1\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_raft_commit_index{vhost=\"/\",queue=\"elsewhere\"} 11\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_queue_messages_published_total{vhost=\"/\","));
  EXPECT_THAT(page, HasSubstr("rabbitmq_channel_messages_published_total{channel=\""));
}

TEST_F(ObjectMetricsTest, ExchangesHaveRabbitMqsCounters) {
  auto exchange = std::make_shared<cluster::Exchange>();
  exchange->vhost = "/";
  exchange->name = "x";
  objects_.exchanges.push_back(
      {.exchange = exchange,
       .traffic = {
           .published = 9, .confirmed = 4, .unroutable_returned = 2, .unroutable_dropped = 3}});
  const std::string page = DetailedMetrics(node_, Select("family=exchange_metrics"), objects_);
  const auto line = [](const std::string& name, const std::string& value) {
    return HasSubstr("\nrabbitmq_detailed_exchange_messages_" + name +
                     R"(_total{vhost="/",exchange="x"} )" + value + "\n");
  };
  EXPECT_THAT(page, line("published", "9"));
  EXPECT_THAT(page, line("confirmed", "4"));
  EXPECT_THAT(page, line("unroutable_returned", "2"));
  EXPECT_THAT(page, line("unroutable_dropped", "3"));
}

TEST_F(ObjectMetricsTest, NoFamilyIsThereTwice) {
  std::istringstream lines(PerObjectMetrics(node_, objects_));
  std::set<std::string> families;
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("# TYPE ")) continue;
    EXPECT_TRUE(families.insert(line).second) << line;
  }
  EXPECT_GT(families.size(), 80u);
}

TEST_F(ObjectMetricsTest, TheDetailedPageHasWhatWasAskedFor) {
  const std::string page =
      DetailedMetrics(node_, Select("family=queue_coarse_metrics&family=nonsense"), objects_);
  EXPECT_THAT(page, HasSubstr("rabbitmq_detailed_queue_messages_ready{vhost=\"/\","));
  EXPECT_THAT(page, HasSubstr("rabbitmq_identity_info{"));
  EXPECT_THAT(page, HasSubstr("# unknown family of metrics 'nonsense'.\n"));
  EXPECT_THAT(page, Not(HasSubstr("channel_")));
  EXPECT_THAT(page, Not(HasSubstr("raft_")));
}

TEST_F(ObjectMetricsTest, QueuesAreSelectedByVhostAndPattern) {
  const ObjectSelection selection = Select("family=queue_metrics&vhost=a&vhost=%2F&queue=%5Ein");
  EXPECT_TRUE(selection.HasQueue(*MakeQueue("/", "input")));
  EXPECT_TRUE(selection.HasQueue(*MakeQueue("a", "in")));
  EXPECT_FALSE(selection.HasQueue(*MakeQueue("b", "in")));
  EXPECT_FALSE(selection.HasQueue(*MakeQueue("/", "plugin")));
  EXPECT_EQ(ObjectSelection::Parse(net::Query("queue=(")).status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST_F(ObjectMetricsTest, LongPatternIsRefusedBeforeItIsParsed) {
  EXPECT_EQ(ObjectSelection::Parse(net::Query("queue=" + std::string(1025, '('))).status(),
            absl::InvalidArgumentError("queue has 1025 bytes; the maximum is 1024"));
}

// Panels for quorum queues compare metrics by these names.
TEST_F(ObjectMetricsTest, TheDashboardOfQuorumQueuesFindsWhatItAsksFor) {
  constexpr char kRaftDashboard[] = "../shared/data/grafana/RabbitMQ-Quorum-Queues-Raft.json";
  std::ifstream file(kRaftDashboard);
  if (!file.good()) GTEST_SKIP() << kRaftDashboard << " is not here";
  std::stringstream text;
  text << file.rdbuf();
  const std::string dashboard = text.str();
  const std::string sums = NodeMetrics(node_);
  const std::string each = PerObjectMetrics(node_, objects_);
  const std::regex name("rabbitmq_raft_[a-z_]+");
  std::set<std::string> names;
  for (std::sregex_iterator found(dashboard.begin(), dashboard.end(), name), end; found != end;
       ++found) {
    names.insert(found->str());
  }
  EXPECT_GE(names.size(), 5u);
  for (const std::string& metric : names) {
    EXPECT_THAT(sums, HasSubstr("\n" + metric + " ")) << metric;
    EXPECT_THAT(each, HasSubstr("\n" + metric + "{")) << metric;
  }
}

}  // namespace
}  // namespace warren::server
