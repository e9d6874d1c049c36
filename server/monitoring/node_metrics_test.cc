#include "server/monitoring/node_metrics.h"

#include <fstream>
#include <iostream>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "boost/json/parse.hpp"
#include "boost/json/src.hpp"

namespace warren::server {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr char kDashboard[] = "../shared/data/grafana/RabbitMQ-Overview.json";

// Metrics that do not apply to a Warren node, with the reasons.
const std::set<std::string>& NotServed() {
  static const auto* const names = new std::set<std::string>();
  return *names;
}

// Returns the names of all samples of a page.
std::set<std::string> NamesOf(const std::string& page) {
  std::set<std::string> names;
  std::istringstream lines(page);
  std::string line;
  while (std::getline(lines, line)) {
    if (!line.empty() && line[0] != '#') names.insert(line.substr(0, line.find_first_of("{ ")));
  }
  return names;
}

void CollectExpressions(const boost::json::value& value, std::vector<std::string>* found) {
  if (const auto* object = value.if_object()) {
    for (const auto& [key, member] : *object) {
      const bool is_query = key == "expr" || key == "query" || key == "definition";
      if (is_query && member.is_string()) found->emplace_back(member.get_string().c_str());
      CollectExpressions(member, found);
    }
  } else if (const auto* array = value.if_array()) {
    for (const auto& member : *array) CollectExpressions(member, found);
  }
}

// Returns the metrics in a PromQL expression, without labels and the arguments of label_values().
std::set<std::string> MetricsOf(std::string expression) {
  expression = std::regex_replace(expression, std::regex(R"(\{[^}]*\})"), "");
  expression = std::regex_replace(
      expression, std::regex(R"((on|by|without|ignoring|group_left|group_right)\s*\([^)]*\))"), "");
  std::set<std::string> metrics;
  const std::regex name("rabbitmq_[a-z0-9_]+");
  const bool is_labels = absl::StrContains(expression, "label_values(");
  for (std::sregex_iterator each(expression.begin(), expression.end(), name), end; each != end;
       ++each) {
    metrics.insert(each->str());
    if (is_labels) break;  // The second argument is a label.
  }
  return metrics;
}

TEST(NodeMetricsTest, OverviewDashboardFindsItsMetrics) {
  std::ifstream file(kDashboard);
  if (!file.good()) GTEST_SKIP() << kDashboard << " is not here";
  std::stringstream text;
  text << file.rdbuf();
  std::vector<std::string> expressions;
  CollectExpressions(boost::json::parse(text.str()), &expressions);
  ASSERT_GT(expressions.size(), 40u);

  const std::set<std::string> served = NamesOf(NodeMetrics({}));
  std::set<std::string> found;
  std::set<std::string> missing;
  for (const std::string& expression : expressions) {
    for (const std::string& metric : MetricsOf(expression)) {
      (served.contains(metric) ? found : missing).insert(metric);
    }
  }
  std::cout << "served: " << ::testing::PrintToString(found) << "\n"
            << "not served: " << ::testing::PrintToString(missing) << "\n";
  EXPECT_GE(found.size(), 40u);
  EXPECT_EQ(missing, NotServed());
}

TEST(NodeMetricsTest, OutputIsValid) {
  const std::string page = NodeMetrics({});
  std::istringstream lines(page);
  std::string line;
  std::set<std::string> families;
  const std::regex sample(
      R"(rabbitmq_[a-z0-9_]+(\{[a-z_]+="[^"]*"(,[a-z_]+="[^"]*")*\})? [0-9.e+]+)");
  while (std::getline(lines, line)) {
    if (line.starts_with("# TYPE ")) {
      EXPECT_TRUE(families.insert(line).second) << line;
    } else if (!line.starts_with("# HELP ")) {
      EXPECT_TRUE(std::regex_match(line, sample)) << line;
    }
  }
}

TEST(NodeMetricsTest, IdentityHasTheLabelsForDashboards) {
  NodeSnapshot node;
  node.identity = {.node = "warren@a", .cluster = "c", .cluster_id = "7", .version = "1.2.3"};
  EXPECT_THAT(
      NodeMetrics(node),
      HasSubstr("rabbitmq_identity_info{rabbitmq_node=\"warren@a\",rabbitmq_cluster=\"c\","
                "rabbitmq_cluster_permanent_id=\"7\",rabbitmq_endpoint=\"aggregated\"} 1\n"));
}

TEST(NodeMetricsTest, CountersAreInTheirFamilies) {
  NodeSnapshot node;
  node.totals.counters.published = 5;
  node.totals.counters.published_bytes = 700;
  node.totals.counters.delivered = 1;
  node.totals.counters.delivered_auto = 2;
  node.totals.counters.got = 3;
  node.totals.of_queues.ready = 9;
  node.totals.alarms.disk = true;
  broker::CountSize(&node.totals.counters, 100);
  for (const uint64_t bytes : {101u, 200u, 1000u}) broker::CountSize(&node.totals.counters, bytes);
  node.totals.counters.publishers_begun = 3;
  node.totals.counters.publishers_ended = 1;
  node.totals.by_protocol["amqp091"] = node.totals.counters;
  const std::string page = NodeMetrics(node);
  EXPECT_THAT(page, HasSubstr("rabbitmq_global_messages_received_total{protocol=\"amqp091\"} 5\n"));
  EXPECT_THAT(page,
              HasSubstr("rabbitmq_global_messages_delivered_total{protocol=\"amqp091\"} 6\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_queue_messages_ready 9\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_alarms_free_disk_space_watermark 1\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_global_publishers{protocol=\"amqp091\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("_bucket{protocol=\"amqp091\",le=\"1000.0\"} 4\n"));
  EXPECT_THAT(page, HasSubstr("_bucket{protocol=\"amqp091\",le=\"+Inf\"} 5\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_message_size_bytes_sum{protocol=\"amqp091\"} 700\n"));
}

TEST(NodeMetricsTest, DurationsAreHistogramsInSeconds) {
  NodeSnapshot node;
  node.latencies.confirm.Record(900'000);  // Nanoseconds.
  node.latencies.confirm.Record(2'000'000'000);
  node.message_ages.Record(90'000'000'000);
  const std::string page = NodeMetrics(node);
  EXPECT_THAT(page, HasSubstr("# TYPE rabbitmq_warren_confirm_seconds histogram\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_warren_confirm_seconds_bucket{le=\"0.0005\"} 0\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_warren_confirm_seconds_bucket{le=\"0.001\"} 1\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_warren_confirm_seconds_bucket{le=\"10.0\"} 2\n"));
  EXPECT_THAT(page, HasSubstr("rabbitmq_warren_confirm_seconds_sum 2.0009\n"));
  EXPECT_THAT(page,
              HasSubstr("rabbitmq_warren_oldest_message_age_seconds_bucket{le=\"60.0\"} 0\n"));
  EXPECT_THAT(page,
              HasSubstr("rabbitmq_warren_oldest_message_age_seconds_bucket{le=\"600.0\"} 1\n"));
  for (const char* const name : {"acknowledge", "replication_round_trip", "log_sync"}) {
    EXPECT_THAT(page, HasSubstr(std::string("rabbitmq_warren_") + name + "_seconds_count 0\n"));
  }
}

TEST(NodeMetricsTest, DescriptorAlarmWarnsBeforeTheReserve) {
  NodeSnapshot node;
  node.process.descriptors_max = 300;
  node.process.open_descriptors = 199;
  EXPECT_THAT(NodeMetrics(node), HasSubstr("rabbitmq_alarms_file_descriptor_limit 0\n"));
  node.process.open_descriptors = 200;
  EXPECT_THAT(NodeMetrics(node), HasSubstr("rabbitmq_alarms_file_descriptor_limit 1\n"));
}

TEST(NodeMetricsTest, ProcessMetricsAreCollected) {
  const ProcessUse use = ReadProcessUse();
  EXPECT_GT(use.resident_bytes, 1u << 20);
  EXPECT_GT(use.open_descriptors, 2u);
  EXPECT_GT(use.descriptors_max, use.open_descriptors);
}

}  // namespace
}  // namespace warren::server
