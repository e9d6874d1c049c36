// ApiTest: a test fixture with the API and a real broker, without sockets.
#pragma once

#include <boost/json/value.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

#include "broker/broker.h"
#include "broker/testing/node_client.h"
#include "management/api.h"
#include "replication/log/disk/testing/temp_dir.h"

namespace warren::management::testing {

// FakeHost: a host with data that a test can change. `others`: the answers of other nodes.
class FakeHost final : public Host {
 public:
  const NodeFacts& facts() const override { return node; }
  absl::Duration uptime() const override { return absl::Seconds(90); }
  std::vector<ListenerFacts> Listeners() const override { return listeners; }
  std::vector<CertificateFacts> Certificates() const override { return certificates; }
  ProcessFacts Process() const override {
    return {.descriptors_used = 50, .descriptors_max = 20'000, .sockets_used = 3};
  }
  std::string Configuration() const override { return "heartbeat = 60  # default\n"; }
  std::string WhyNotReady() const override { return why_not_ready; }
  std::string WhyStuck() const override { return why_stuck; }
  bool IsPluginEnabled(std::string_view) const override { return true; }
  std::vector<Answer> AskOthers(const std::string&) const override { return others; }
  links::LinkSupervisor* links() const override { return nullptr; }
  absl::Status RebalanceQueues() const override { return absl::OkStatus(); }
  absl::StatusOr<std::vector<Critical>> ListCritical(const std::string&) const override {
    return critical;
  }
  absl::StatusOr<std::vector<Replica>> ListReplicas(const std::string&,
                                                    const std::string& queue) const override {
    if (queue != "quorum") return absl::NotFoundError("no such queue");
    return std::vector<Replica>{{.node = node.name,
                                 .state = "leader",
                                 .membership = "voter",
                                 .last = 5,
                                 .commit = 4,
                                 .snapshot = {}}};
  }
  absl::Status ChangeReplica(ReplicaChange, const std::string& to, const std::string&,
                             const std::string&) const override {
    return to == node.name ? absl::OkStatus() : absl::InvalidArgumentError("no such node");
  }
  absl::Status ChangeReplicas(ReplicaChange, const std::string& to,
                              const QueuePatterns& patterns) const override {
    if (patterns.even_sizes_only) return absl::InvalidArgumentError("all sizes are odd");
    return to == node.name ? absl::OkStatus() : absl::InvalidArgumentError("no such node");
  }

  NodeFacts node{.name = "warren@node1",
                 .version = "0.1.0",
                 .cluster_name = "example-cluster",
                 .data_directory = "/var/lib/warren",
                 .config_files = {"/etc/warren/warren.conf"},
                 .log_files = {"/var/log/warren/warren.log"}};
  std::vector<ListenerFacts> listeners = {
      {.protocol = "amqp", .ip_address = "127.0.0.1", .port = 5672},
      {.protocol = "http", .ip_address = "127.0.0.1", .port = 15672}};
  std::vector<CertificateFacts> certificates;
  std::string why_not_ready;
  std::string why_stuck;
  std::vector<Answer> others;
  std::vector<Critical> critical;
};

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
  std::unique_ptr<Api> api_;
};

}  // namespace warren::management::testing
