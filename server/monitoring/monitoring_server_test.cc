#include "server/monitoring/monitoring_server.h"

#include <atomic>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/text/text.h"
#include "net/testing/certificates.h"
#include "net/testing/test_client.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class MonitoringServerTest : public ::testing::Test {
 protected:
  void SetUp() override { Start({}); }
  void Start(Config config) {
    config.http.address = "127.0.0.1";
    config.http.port = 0;
    auto started = MonitoringServer::Start(
        config,
        {.why_not_live = [this]() -> std::string { return hangs_ ? "event loop 0 hangs" : ""; },
         .why_not_ready = [this]() -> std::string { return is_ready_ ? "" : "the disk is full"; },
         .has_metrics = [this] { return has_metrics_.load(); },
         .metrics = [this](std::string_view page,
                           const std::string& query) -> absl::StatusOr<std::string> {
           if (!is_ready_) return absl::UnavailableError("recovering");
           may_go_on_.WaitForNotification();
           if (query == "queue=(") return absl::InvalidArgumentError("no expression");
           if (query == "queue=x") return std::string("a{queue=\"\xFF\"} 1\n");
           return absl::StrCat("a", base::Text(page), "?", query, " 1\n");
         }},
        &clock_, {});
    WARREN_ASSERT_OK(started);
    server_ = *std::move(started);
  }
  std::unique_ptr<net::TestClient> Ask(const std::string& method, const std::string& path) {
    auto client = std::make_unique<net::TestClient>(server_->listeners()[0].port);
    EXPECT_TRUE(client->Send(
        absl::StrCat(method, " ", path, " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")));
    return client;
  }
  std::string Get(const std::string& path) { return Ask("GET", path)->ReceiveAll().value_or(""); }

  base::SystemClock clock_;
  std::atomic<bool> hangs_ = false;
  std::atomic<bool> is_ready_ = true;
  std::atomic<bool> has_metrics_ = true;
  absl::Notification may_go_on_;
  std::unique_ptr<MonitoringServer> server_;
};

TEST_F(MonitoringServerTest, HealthChecksDoNotWaitForMetrics) {
  const auto metrics = Ask("GET", "/metrics");
  EXPECT_THAT(Get("/health/live"), AllOf(StartsWith("HTTP/1.1 200 "), EndsWith("live\n")));
  EXPECT_THAT(Get("/health/ready"), AllOf(StartsWith("HTTP/1.1 200 "), EndsWith("ready\n")));
  may_go_on_.Notify();
  EXPECT_THAT(metrics->ReceiveAll().value_or(""),
              AllOf(StartsWith("HTTP/1.1 200 "), HasSubstr("text/plain; version=0.0.4"),
                    EndsWith("\r\n\r\na? 1\n")));
}

TEST_F(MonitoringServerTest, UnreadyNodeReturnsTheReason) {
  is_ready_ = false;
  EXPECT_THAT(Get("/health/live"), StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(Get("/health/ready"),
              AllOf(StartsWith("HTTP/1.1 503 "), EndsWith("the disk is full\n")));
  EXPECT_THAT(Get("/metrics"), AllOf(StartsWith("HTTP/1.1 503 "), EndsWith("recovering\n")));
}

TEST_F(MonitoringServerTest, OtherPathsAndMethodsAreRefused) {
  may_go_on_.Notify();
  EXPECT_THAT(Get("/metrics/"), AllOf(StartsWith("HTTP/1.1 404 "), HasSubstr("/health/live")));
  has_metrics_ = false;
  EXPECT_THAT(Get("/metrics"), StartsWith("HTTP/1.1 404 "));
  EXPECT_THAT(Ask("DELETE", "/metrics")->ReceiveAll().value_or(""),
              AllOf(StartsWith("HTTP/1.1 405 "), HasSubstr("\r\nAllow: GET, HEAD\r\n")));
  EXPECT_THAT(Ask("HEAD", "/health/live")->ReceiveAll().value_or(""),
              AllOf(HasSubstr("\r\nContent-Length: 5\r\n"), EndsWith("\r\n\r\n")));
}

TEST_F(MonitoringServerTest, AHangingNodeIsToBeRestarted) {
  hangs_ = true;
  EXPECT_THAT(Get("/health/live"), AllOf(StartsWith("HTTP/1.1 503 "), HasSubstr("loop 0 hangs")));
  EXPECT_THAT(Get("/health/ready"), StartsWith("HTTP/1.1 200 "));
}

TEST_F(MonitoringServerTest, ServesTlsWithAReloadedCertificate) {
  net::TestCertificates certificates;
  Config config;
  config.http.tls_address = "127.0.0.1";
  config.http.tls_port = 0;
  config.http_tls.certificate_file = certificates.server();
  config.http_tls.key_file = certificates.server_key();
  Start(config);
  ASSERT_EQ(server_->listeners().size(), 2u);
  const net::ListenerReport& listener = server_->listeners()[1];
  EXPECT_TRUE(listener.tls);
  certificates.RenewServer("renewed");
  WARREN_ASSERT_OK(server_->ReloadTls(config.http_tls));
  net::TestClient client(listener.port);
  ASSERT_TRUE(client.StartTls({.ca = certificates.ca(), .certificate = "", .key = ""}));
  EXPECT_EQ(client.ServerName(), "renewed");
  EXPECT_TRUE(client.Send("GET /health/live HTTP/1.0\r\n\r\n"));
  EXPECT_THAT(client.ReceiveAll().value_or(""), EndsWith("live\n"));
}

TEST_F(MonitoringServerTest, MetricsAreValidUtf8) {
  may_go_on_.Notify();
  EXPECT_THAT(Get("/metrics/detailed?queue=x"), EndsWith("a{queue=\"\xEF\xBF\xBD\"} 1\n"));
}

TEST_F(MonitoringServerTest, EachPageOfMetricsHasAPath) {
  may_go_on_.Notify();
  EXPECT_THAT(Get("/metrics/per-object"), EndsWith("a/per-object? 1\n"));
  EXPECT_THAT(Get("/metrics/detailed?family=x"), EndsWith("a/detailed?family=x 1\n"));
  EXPECT_THAT(Get("/metrics/detailed?queue=("), StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(Get("/metrics/other"), StartsWith("HTTP/1.1 404 "));
}

}  // namespace
}  // namespace warren::server
