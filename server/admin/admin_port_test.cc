#include "server/admin/admin_port.h"

#include <arpa/inet.h>
#include <grpcpp/create_channel.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "gtest/gtest.h"

#include "net/testing/certificates.h"
#include "proto/admin.grpc.pb.h"

namespace warren::server {
namespace {

namespace v1 = admin::v1;

// Answers with the address and port of the client's connection.
class Mirror final : public v1::NodeAdmin::Service {
  grpc::Status Ping(grpc::ServerContext* context, const v1::PingRequest* /*request*/,
                    v1::Pong* /*reply*/) override {
    return {grpc::StatusCode::ABORTED, context->peer()};
  }
};

// A client that connects and sends nothing.
class SilentClient {
 public:
  explicit SilentClient(uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    EXPECT_EQ(connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  }
  ~SilentClient() { close(fd_); }
  SilentClient(const SilentClient&) = delete;
  SilentClient& operator=(const SilentClient&) = delete;

  void Say(std::string_view bytes) const {
    EXPECT_EQ(send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }
  // Returns whether the node has closed the connection.
  bool IsClosed() const {
    char byte = 0;
    return recv(fd_, &byte, 1, MSG_DONTWAIT) == 0;
  }

 private:
  const int fd_;
};

class AdminPortTest : public ::testing::Test {
 protected:
  void SetUp() override {
    settings_.ca_file = certificates_.ca();
    settings_.certificate_file = certificates_.server();
    settings_.key_file = certificates_.server_key();
    settings_.remote = net::Endpoint{.address = "127.0.0.1", .port = 0};
    auto port = AdminPort::Open(settings_, &clock_, {});
    ASSERT_TRUE(port.ok()) << port.status();
    port_ = *std::move(port);
    grpc::ServerBuilder builder;
    builder.RegisterService(&mirror_);
    port_->AddTo(&builder);
    server_ = builder.BuildAndStart();
    ASSERT_NE(server_, nullptr);
    port_->Start();
  }
  void TearDown() override {
    port_->Stop();
    server_->Shutdown();
  }

  uint16_t port() const {
    return static_cast<uint16_t>(
        std::stoi(port_->address().substr(port_->address().rfind(':') + 1)));
  }
  // Makes a call as an operator. Returns the address and port from which it came.
  std::string Call() {
    if (stub_ == nullptr) Connect();
    grpc::ClientContext context;
    context.set_wait_for_ready(true);
    v1::Pong reply;
    const grpc::Status status = stub_->Ping(&context, {}, &reply);
    EXPECT_EQ(status.error_code(), grpc::StatusCode::ABORTED) << status.error_message();
    return status.error_message();
  }

  void Connect() {
    const auto credentials = replication::TlsCredentials({.certificate = certificates_.client(),
                                                          .private_key = certificates_.client_key(),
                                                          .authorities = certificates_.ca()});
    ASSERT_TRUE(credentials.ok()) << credentials.status();
    stub_ = v1::NodeAdmin::NewStub(grpc::CreateChannel(port_->address(), credentials->client));
  }

  base::ManualClock clock_;
  const net::TestCertificates certificates_;
  AdminSettings settings_;
  Mirror mirror_;
  std::unique_ptr<AdminPort> port_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<v1::NodeAdmin::Stub> stub_;
};

TEST_F(AdminPortTest, OnlyConnectionsWithCallsRemainOpen) {
  const std::string first = Call();

  const SilentClient client(port());
  client.Say("\x16\x03\x01");  // The beginning of a TLS handshake.
  while (!client.IsClosed()) {
    clock_.Advance(replication::UnauthenticatedConnections::kTimeout);
    std::this_thread::yield();
  }
  EXPECT_EQ(Call(), first) << "the operator's connection was closed";
}

TEST_F(AdminPortTest, SilentConnectionsDoNotBlockAnOperator) {
  std::deque<SilentClient> clients;
  for (int i = 0; i < 200; ++i) clients.emplace_back(port());
  while (!clients.front().IsClosed()) std::this_thread::yield();
  Call();
}

}  // namespace
}  // namespace warren::server
