#include "server/node/server.h"

#include <grpcpp/create_channel.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/certificates.h"
#include "net/testing/test_client.h"
#include "proto/admin.grpc.pb.h"
#include "server/cluster/pending_reset.h"
#include "server/node/translate.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;
using ::testing::UnorderedElementsAre;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

constexpr std::string_view kProtocolHeader("AMQP\0\0\x09\x01", 8);

std::string GetFrom(uint16_t port, const std::string& path) {
  net::TestClient client(port);
  EXPECT_TRUE(client.Send(absl::StrCat("GET ", path, " HTTP/1.0\r\n\r\n")));
  return client.ReceiveAll().value_or("reset");
}

// Checks the node's health when it logs that its log is open, which is during the start.
class AsksWhileStarting final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override {
    if (record.event == "http.started") {
      port_ = static_cast<uint16_t>(
          std::stoi(std::string(record.text.substr(record.text.rfind(':') + 1))));
    }
    if (record.event != "log.opened") return;
    live = GetFrom(port_, "/health/live");
    ready = GetFrom(port_, "/health/ready");
    metrics = GetFrom(port_, "/metrics");
  }
  std::string live;
  std::string ready;
  std::string metrics;

 private:
  uint16_t port_ = 0;
};

class ServerTest : public ::testing::Test {
 protected:
  ServerTest()
      : folder_(std::filesystem::path(::testing::TempDir()) /
                absl::StrCat("server_",
                             ::testing::UnitTest::GetInstance()->current_test_info()->name())) {
    std::filesystem::remove_all(folder_);
    config_.node.name = "n";
    config_.node.data_dir = folder_.string();
    config_.node.shards = 2;
    config_.listeners.tcp["default"] = {.address = "127.0.0.1", .port = 0};
    config_.http.address = "127.0.0.1";
    config_.http.port = 0;
    config_.management.address = "127.0.0.1";
    config_.management.port = 0;
    config_.storage.segment_bytes = 8 << 20;
    config_.storage.reserve_bytes = 0;
    config_.protocol.message_bytes_max = 100'000;
    config_ = Completed(config_);
  }
  ~ServerTest() override {
    server_.reset();
    std::filesystem::remove_all(folder_);
  }

  ServerPlatform Platform() {
    return {.clock = &clock_, .log = {}, .version = "1.2.3", .failed = nullptr};
  }
  absl::Status Start() {
    auto started = Server::Start(config_, Platform());
    if (!started.ok()) return started.status();
    server_ = *std::move(started);
    return absl::OkStatus();
  }
  uint16_t Port(const std::string& name) const {
    const std::string ports = server_->Ports();
    const size_t at = ports.find(name + "=127.0.0.1:") + name.size() + 11;
    return static_cast<uint16_t>(std::stoi(ports.substr(at)));
  }
  std::string Get(const std::string& path) const { return GetFrom(Port("http"), path); }

  const std::filesystem::path folder_;
  base::SystemClock clock_;
  Config config_;
  std::unique_ptr<Server> server_;
};

TEST_F(ServerTest, ClientGetsConnectionStart) {
  ASSERT_THAT(Start(), IsOk());
  net::TestClient client(Port("amqp"));
  ASSERT_TRUE(client.Send(kProtocolHeader));
  const std::string frame = client.Receive(11);
  ASSERT_EQ(frame.size(), 11u);
  EXPECT_EQ(frame[0], 1);  // A method frame with connection.start.
  EXPECT_EQ(frame.substr(7, 4), std::string("\0\x0a\0\x0a", 4));  // connection.start.
}

TEST_F(ServerTest, HealthAndMetricsAreServed) {
  ASSERT_THAT(Start(), IsOk());
  EXPECT_THAT(Get("/health/live"), AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("live\n")));
  EXPECT_THAT(Get("/health/ready"), AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("ready\n")));
  EXPECT_THAT(Get("/metrics"),
              AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("rabbitmq_node=\"warren@n\""),
                    HasSubstr("rabbitmq_connections 0\n")));
  EXPECT_THAT(Get("/else"), StartsWith("HTTP/1.1 404"));
}

TEST_F(ServerTest, HealthChecksWorkDuringRecovery) {
  AsksWhileStarting asks;
  base::LogPipeline pipeline({}, &asks, &clock_);
  ServerPlatform platform = Platform();
  platform.log = base::Logger(&pipeline);
  auto started = Server::Start(config_, std::move(platform));
  ASSERT_THAT(started, IsOk());
  EXPECT_THAT(asks.live, AllOf(StartsWith("HTTP/1.1 200"), HasSubstr("live\n")));
  EXPECT_THAT(asks.ready, AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("the node is starting\n")));
  EXPECT_THAT(asks.metrics, StartsWith("HTTP/1.1 503"));
  (*started)->Stop(absl::ZeroDuration());  // The node writes to a log sink that is destroyed next.
}

TEST_F(ServerTest, StopClosesClientsWithAReason) {
  ASSERT_THAT(Start(), IsOk());
  net::TestClient client(Port("amqp"));
  ASSERT_TRUE(client.Send(kProtocolHeader));
  ASSERT_EQ(client.Receive(11).size(), 11u);
  server_->Stop(absl::Milliseconds(100));
  client.ReceiveAll();  // The client waits until its connection is closed.
}

class Events final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override {
    const absl::MutexLock lock(&mutex_);
    names_.emplace(record.event);
  }
  bool Has(const std::string& name) const {
    const absl::MutexLock lock(&mutex_);
    return names_.contains(name);
  }

 private:
  mutable absl::Mutex mutex_;
  std::set<std::string> names_ ABSL_GUARDED_BY(mutex_);
};

TEST_F(ServerTest, UnresponsiveClientDoesNotDelayTheStop) {
  Events events;
  base::LogPipeline pipeline({}, &events, &clock_);
  ServerPlatform platform = Platform();
  platform.log = base::Logger(&pipeline);
  auto started = Server::Start(config_, std::move(platform));
  ASSERT_THAT(started, IsOk());
  server_ = *std::move(started);
  net::TestClient silent(Port("amqp"));
  ASSERT_TRUE(silent.Send(kProtocolHeader));
  ASSERT_EQ(silent.Receive(11).size(), 11u);
  server_->Stop(absl::Seconds(8));
  server_.reset();
  EXPECT_FALSE(events.Has("broker.connections_left"));
}

TEST_F(ServerTest, ErrorContainsTheOriginOfTheDataDirectory) {
  config_.node.data_dir = "/proc/nowhere";
  const Origin origin{.kind = OriginKind::kEnvironment, .file = "WARREN_DATA_DIR"};
  ServerPlatform platform = Platform();
  platform.settings = std::make_shared<const SettingsInForce>(std::vector<EffectiveSetting>{
      {.key = "data_dir", .value = "/proc/nowhere", .section = "", .origin = origin}});
  EXPECT_THAT(Server::Start(config_, std::move(platform)),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("environment WARREN_DATA_DIR")));
}

TEST_F(ServerTest, PortInUseIsReportedFirst) {
  ASSERT_THAT(Start(), IsOk());
  config_.listeners.tcp["default"].port = Port("amqp");
  const auto second = Server::Start(config_, Platform());
  EXPECT_THAT(second, StatusIs(absl::StatusCode::kAlreadyExists,
                               AllOf(HasSubstr("listeners.tcp.default"), HasSubstr("in use"))));
}

TEST_F(ServerTest, DataDirectoryInUseIsAnError) {
  ASSERT_THAT(Start(), IsOk());
  const auto second = Server::Start(config_, Platform());
  EXPECT_THAT(second, StatusIs(absl::StatusCode::kFailedPrecondition,
                               AllOf(HasSubstr(folder_.string()), HasSubstr("in use by process"),
                                     HasSubstr("stop that process"))));
}

TEST_F(ServerTest, ResetDoesNotWipeADirectoryInUse) {
  ASSERT_THAT(Start(), IsOk());
  const Formation other{.cluster = "other", .node = replication::NodeId(7), .peers = {}};
  ASSERT_THAT(SavePendingReset(config_.node.data_dir, {.becomes = other}), IsOk());
  EXPECT_THAT(Server::Start(config_, Platform()), StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_TRUE(std::filesystem::exists(folder_ / "identity"));
}

TEST_F(ServerTest, CallerKeepsTheLockBetweenTwoServers) {
  const ServerPlatform platform = Platform();
  ASSERT_THAT(Server::Start(config_, platform), IsOk());
  EXPECT_THAT(Start(), StatusIs(absl::StatusCode::kFailedPrecondition));
  EXPECT_THAT(Server::Start(config_, platform), IsOk());
}

TEST_F(ServerTest, DefinitionErrorsDoNotNameTheDataDirectory) {
  std::filesystem::create_directories(folder_);
  config_.definitions.load_file = (folder_ / "d.json").string();
  std::ofstream(config_.definitions.load_file) << R"({"queues": [{"name": 5, "vhost": "/"}]})";
  EXPECT_THAT(Start(), StatusIs(absl::StatusCode::kInvalidArgument,
                                AllOf(Not(HasSubstr("data directory")), HasSubstr("d.json"),
                                      HasSubstr("queues[0].name: must be a string"))));
}

TEST_F(ServerTest, UnusableDataDirectoryIsAnError) {
  config_.node.data_dir = "/proc/nowhere";
  EXPECT_THAT(Start(),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("cannot be created by user")));
}

TEST_F(ServerTest, DataDirectoryIsPrivate) {
  std::filesystem::create_directories(folder_);
  std::filesystem::permissions(folder_, std::filesystem::perms::all);
  ASSERT_THAT(Start(), IsOk());
  EXPECT_EQ(std::filesystem::status(folder_).permissions() & std::filesystem::perms::others_all,
            std::filesystem::perms::none);
}

// Calls the admin API over its port, and returns the status.
grpc::StatusCode PingFrom(uint16_t port, const grpc::SslCredentialsOptions& options) {
  grpc::ChannelArguments arguments;
  arguments.SetSslTargetNameOverride("localhost");  // The name in the certificate.
  const auto channel = grpc::CreateCustomChannel(absl::StrCat("127.0.0.1:", port),
                                                 grpc::SslCredentials(options), arguments);
  admin::v1::NodeAdmin::Stub stub(channel);
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));
  admin::v1::Pong pong;
  return stub.Ping(&context, {}, &pong).error_code();
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST_F(ServerTest, RemoteAdministratorsNeedACertificate) {
  const net::TestCertificates certificates;
  config_.admin = {.remote = net::Endpoint{.address = "127.0.0.1", .port = 0},
                   .ca_file = certificates.ca(),
                   .certificate_file = certificates.server(),
                   .key_file = certificates.server_key()};
  ASSERT_THAT(Start(), IsOk());
  grpc::SslCredentialsOptions options;
  options.pem_root_certs = ReadFile(certificates.ca());
  EXPECT_EQ(PingFrom(Port("admin"), options), grpc::StatusCode::UNAVAILABLE);
  options.pem_cert_chain = ReadFile(certificates.client());
  options.pem_private_key = ReadFile(certificates.client_key());
  EXPECT_EQ(PingFrom(Port("admin"), options), grpc::StatusCode::OK);
}

TEST_F(ServerTest, StopRemovesTheAdminSocket) {
  ASSERT_THAT(Start(), IsOk());
  EXPECT_TRUE(std::filesystem::is_socket(folder_ / "admin.sock"));
  server_->Stop(absl::ZeroDuration());
  EXPECT_FALSE(std::filesystem::exists(folder_ / "admin.sock"));
}

// A reset deletes a list of files. A missing file in that list would remain for the next node.
TEST_F(ServerTest, WipedNodeLeavesNoData) {
  ASSERT_THAT(Start(), IsOk());
  server_.reset();
  ASSERT_THAT(WipeNode(config_.node.data_dir), IsOk());
  std::vector<std::string> left;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder_)) {
    left.push_back(entry.path().filename());
  }
  EXPECT_THAT(left, UnorderedElementsAre("lock", "log", "store"));
}

TEST_F(ServerTest, AdministratorCanBeCreatedWhileStopped) {
  WARREN_ASSERT_OK(
      Server::PutAdministrator(config_, Platform(), "root", base::Secret("correct horse")));
  // Created again with another password.
  WARREN_ASSERT_OK(Server::PutAdministrator(config_, Platform(), "root", base::Secret("other")));
  WARREN_EXPECT_OK(Start());
}

TEST_F(ServerTest, ManagementApiFollowsItsPlugin) {
  config_.access.default_user = "admin";
  config_.access.default_password = base::Secret("example");
  ASSERT_THAT(Start(), IsOk());
  EXPECT_THAT(GetFrom(Port("management"), "/api/version"), HasSubstr("200 OK"));
  EXPECT_THAT(GetFrom(Port("management"), "/api/whoami"), HasSubstr("401 "));
}

TEST_F(ServerTest, ManagementApiRefusesLargeBodiesLikeRabbitMq) {
  ASSERT_THAT(Start(), IsOk());
  net::TestClient client(Port("management"));
  ASSERT_TRUE(
      client.Send("POST /api/definitions HTTP/1.1\r\nHost: x\r\nContent-Length: 20000001\r\n\r\n"));
  EXPECT_THAT(client.ReceiveAll().value_or("reset"),
              AllOf(StartsWith("HTTP/1.1 400 "),
                    HasSubstr(R"("reason":"Exceeded HTTP request body size limit")")));
}

}  // namespace
}  // namespace warren::server
