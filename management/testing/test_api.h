// ApiTest: a test fixture with the API and a real broker, without sockets.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "auth/backends.h"
#include "broker/broker.h"
#include "management/api.h"
#include "protocols/amqp091/testing/node_client.h"
#include "replication/log/disk/testing/temp_dir.h"

namespace warren::management::testing {

// FakeHost: a host with data that a test can change. `others`: the answers of other nodes.
class FakeHost final : public operations::Host {
 public:
  FakeHost();
  const operations::NodeFacts& facts() const override { return node; }
  absl::Duration uptime() const override { return absl::Seconds(90); }
  std::vector<api::Listener> Listeners(Expiry) const override { return listeners; }
  operations::Descriptors CountDescriptors() const override {
    return {.used = 50, .limit = 20'000};
  }
  operations::LoginCounts CountHttpLogins() const override { return http->logins(); }
  std::string Configuration() const override { return "heartbeat = 60  # default\n"; }
  bool HasStarted() const override { return true; }
  bool IsDrained() const override { return false; }
  std::string WhyNotReady() const override { return why_not_ready; }
  std::string WhyNotOperable() const override { return why_not_ready; }
  std::string WhyStuck() const override { return why_stuck; }
  cluster::SecondCluster DescribeSecondCluster() const override { return second_cluster; }
  bool IsPluginEnabled(std::string_view) const override { return true; }
  links::LinkSupervisor* links() const override { return nullptr; }
  auth::Backends& backends() const override { return *auth_backends; }
  std::vector<Answer> AskOthers(const Question& question,
                                std::optional<absl::Duration>) const override {
    return ask_others ? ask_others(question) : others;
  }
  Answer Call(cluster::NodeId, std::string_view, const google::protobuf::Message&,
              absl::Duration) const override {
    return {.node = "", .status = absl::UnavailableError("there is no other node")};
  }
  // Adds a node that gives this report, in the text format of protobuf, for every question.
  void AddOther(const std::string& name, const std::string& report);

  const Api* http = nullptr;
  base::SystemClock clock;
  std::unique_ptr<auth::Backends> auth_backends;  // The broker does not use them.
  operations::NodeFacts node{.name = "warren@node1",
                             .version = "0.1.0",
                             .cluster_name = "example-cluster",
                             .data_directory = "/var/lib/warren",
                             .config_files = {"/etc/warren/warren.conf"},
                             .log_files = {"/var/log/warren/warren.log"}};
  std::vector<api::Listener> listeners;
  std::string why_not_ready;
  std::string why_stuck;
  cluster::SecondCluster second_cluster;
  std::vector<Answer> others;
  std::function<std::vector<Answer>(const Question&)> ask_others;  // Replaces `others`.
};

// A missing field, or one of another type, counts as 0 or empty.
double NumberAt(const json::object& object, std::string_view name);
std::string TextAt(const json::object& object, std::string_view name);
const json::object& ObjectAt(const json::object& object, std::string_view name);

struct Reply {
  int status = 0;
  net::HttpHeaders headers;
  std::string text;
  json::value body;  // Null: no JSON.
};

// Creates these users with the password "example":
//
//   admin        administrator       all permissions in / and orders
//   monitor      monitoring          no permissions
//   policymaker  policymaker         all permissions in orders
//   manager      management          may configure ^manager\. in orders
//   app          no tag              all permissions in / and orders
class ApiTest : public ::testing::Test {
 protected:
  ApiTest();
  ~ApiTest() override;
  void SetUp() override { ASSERT_NE(api_, nullptr); }

  struct Call {
    std::string method = "GET";
    std::string path{};          // With the query.
    std::string user = "admin";  // Empty: no credentials.
    std::string body{};
    std::string password = "example";
    std::vector<std::pair<std::string, std::string>> headers{};
  };
  Reply Ask(const Call& call) const;
  Reply Get(const std::string& path, const std::string& user = "admin") const {
    return Ask({.path = path, .user = user});
  }
  Reply Put(const std::string& path, const std::string& body,
            const std::string& user = "admin") const {
    return Ask({.method = "PUT", .path = path, .user = user, .body = body});
  }
  Reply Post(const std::string& path, const std::string& body,
             const std::string& user = "admin") const {
    return Ask({.method = "POST", .path = path, .user = user, .body = body});
  }
  Reply Delete(const std::string& path, const std::string& user = "admin") const {
    return Ask({.method = "DELETE", .path = path, .user = user});
  }
  // Connects an AMQP client as the user app in the vhost orders.
  std::unique_ptr<broker::testing::NodeClient> Connect();

  log::TempDir directory_;
  base::SystemClock clock_;
  FakeHost host_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<operations::Reporter> reporter_;
  std::unique_ptr<Api> api_;
};

}  // namespace warren::management::testing
