#include <openssl/ssl.h>

#include <fstream>
#include <optional>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/certificates.h"
#include "net/testing/test_client.h"
#include "net/testing/test_server.h"
#include "net/tls_context.h"
#include "tests/support/status_matchers.h"

namespace warren::net {
namespace {

using ::testing::HasSubstr;
using ::testing::Optional;
using ::warren::testing::StatusIs;

class TlsTest : public ::testing::Test {
 protected:
  TlsTest() {
    tls_.certificate_file = certificates_.server();
    tls_.key_file = certificates_.server_key();
  }
  TestTls Client() const { return {.ca = certificates_.ca(), .certificate = "", .key = ""}; }
  TestTls ClientWithCertificate() const {
    return {.ca = certificates_.ca(),
            .certificate = certificates_.client(),
            .key = certificates_.client_key()};
  }
  void VerifyPeer() {
    tls_.ca_file = certificates_.ca();
    tls_.verify_peer = true;
    tls_.fail_if_no_peer_certificate = true;
  }
  // Returns the server's data about a client with a certificate.
  std::string NameOfClient() {
    TestServer server(sockets_, tls_);
    TestClient client(server.port());
    EXPECT_TRUE(client.StartTls(ClientWithCertificate()));
    EXPECT_TRUE(client.Send("peer\nbye\n"));
    const std::string all = client.ReceiveAll().value_or("");
    constexpr std::string_view kBefore = "127.0.0.1 1 TLSv1.3 ";
    EXPECT_EQ(all.substr(0, kBefore.size()), kBefore);
    return all.substr(kBefore.size(), all.find('\n') - kBefore.size());
  }

  TestCertificates certificates_;
  SocketSettings sockets_;
  TlsSettings tls_;
};

TEST_F(TlsTest, EchoesData) {
  TestServer server(sockets_, tls_);
  TestClient client(server.port());
  ASSERT_TRUE(client.StartTls(Client()));
  ASSERT_TRUE(client.Send("hello\n"));
  EXPECT_EQ(client.Receive(6), "hello\n");
  ASSERT_TRUE(client.Send("bye\n"));
  EXPECT_THAT(client.ReceiveAll(), Optional(std::string("bye\n")));
}

TEST_F(TlsTest, LargeFramesWorkInBothDirections) {
  TestServer server(sockets_, tls_);
  TestClient client(server.port());
  ASSERT_TRUE(client.StartTls(Client()));
  const std::string line = std::string(3'000'000, 'y') + "\n";
  std::thread sender([&] { client.Send(line); });
  sender.join();
  EXPECT_EQ(client.Receive(line.size()), line);
}

TEST_F(TlsTest, VersionsBefore12AreRefused) {
  TestServer server(sockets_, tls_);
  TestClient old(server.port());
  TestTls client = Client();
  client.version_max = TLS1_1_VERSION;
  EXPECT_FALSE(old.StartTls(client));
  TestClient newer(server.port());
  client.version_max = TLS1_2_VERSION;
  EXPECT_TRUE(newer.StartTls(client));
}

TEST_F(TlsTest, OnlyConfiguredVersionsAreAccepted) {
  tls_.versions = {TlsVersion::k1_3};
  TestServer server(sockets_, tls_);
  TestTls client = Client();
  client.version_max = TLS1_2_VERSION;
  EXPECT_FALSE(TestClient(server.port()).StartTls(client));
  client.version_max = TLS1_3_VERSION;
  EXPECT_TRUE(TestClient(server.port()).StartTls(client));
}

TEST_F(TlsTest, MissingClientCertificateIsRefused) {
  VerifyPeer();
  TestServer server(sockets_, tls_);
  TestClient client(server.port());
  // With TLS 1.3, the client gets the error only when it reads.
  if (client.StartTls(Client())) {
    EXPECT_EQ(client.Receive(1), "");
  }
  EXPECT_EQ(server.counters(0).accepted, 1u);
}

TEST_F(TlsTest, CertificateOfAnotherAuthorityIsRefused) {
  VerifyPeer();
  const TestCertificates others;
  TestServer server(sockets_, tls_);
  TestClient client(server.port());
  TestTls foreign = Client();
  foreign.certificate = others.client();
  foreign.key = others.client_key();
  if (client.StartTls(foreign)) {
    EXPECT_EQ(client.Receive(1), "");
  }
}

TEST_F(TlsTest, UserNameComesFromTheCertificate) {
  VerifyPeer();
  EXPECT_EQ(NameOfClient(), "CN=alice,O=Warren");
  tls_.login_from = CertificateName::kCommonName;
  EXPECT_EQ(NameOfClient(), "alice");
  tls_.login_from = CertificateName::kAlternativeName;
  EXPECT_EQ(NameOfClient(), "alice.example");
  tls_.login_alternative_name = AlternativeNameType::kEmail;
  EXPECT_EQ(NameOfClient(), "alice@example.org");
  tls_.login_alternative_name_index = 1;
  EXPECT_EQ(NameOfClient(), "");
}

TEST_F(TlsTest, UnverifiedCertificateGivesNoName) {
  tls_.ca_file = certificates_.ca();
  EXPECT_EQ(NameOfClient(), "");
}

TEST_F(TlsTest, CertificateCanBeReloaded) {
  TestServer server(sockets_, tls_);
  TestClient before(server.port());
  ASSERT_TRUE(before.StartTls(Client()));
  EXPECT_EQ(before.ServerName(), "localhost");
  certificates_.RenewServer("renewed");
  WARREN_EXPECT_OK(server.tls().Reload(tls_));
  TestClient after(server.port());
  ASSERT_TRUE(after.StartTls(Client()));
  EXPECT_EQ(after.ServerName(), "renewed");
  ASSERT_TRUE(before.Send("still here\n"));
  EXPECT_EQ(before.Receive(11), "still here\n");
}

TEST_F(TlsTest, ReloadSupportsAnotherFile) {
  TestServer server(sockets_, tls_);
  TestCertificates others;
  others.RenewServer("elsewhere");
  tls_.certificate_file = others.server();
  tls_.key_file = others.server_key();
  WARREN_EXPECT_OK(server.tls().Reload(tls_));
  TestClient client(server.port());
  ASSERT_TRUE(client.StartTls({.ca = others.ca(), .certificate = "", .key = ""}));
  EXPECT_EQ(client.ServerName(), "elsewhere");
}

TEST_F(TlsTest, FailedReloadKeepsTheOldCertificate) {
  TestServer server(sockets_, tls_);
  { std::ofstream(certificates_.server()) << "nonsense"; }
  EXPECT_THAT(server.tls().Reload(tls_),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("ssl_options.certfile")));
  TestClient client(server.port());
  EXPECT_TRUE(client.StartTls(Client()));
}

TEST_F(TlsTest, ErrorsNameTheInvalidFile) {
  tls_.key_file = certificates_.client_key();
  EXPECT_THAT(TlsContext::Load(tls_),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("key values mismatch")));
  tls_.key_file = "/nowhere";
  EXPECT_THAT(TlsContext::Load(tls_), StatusIs(absl::StatusCode::kInvalidArgument,
                                               HasSubstr("ssl_options.keyfile '/nowhere'")));
  tls_.key_file = certificates_.server_key();
  tls_.ciphers = {"NO-SUCH-CIPHER"};
  EXPECT_THAT(TlsContext::Load(tls_),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("ssl_options.ciphers")));
}

TEST_F(TlsTest, InvalidHandshakeClosesTheConnection) {
  TestServer server(sockets_, tls_);
  TestClient client(server.port());
  ASSERT_TRUE(client.Send(std::string("AMQP\0\0\x09\x01 and more that is no handshake", 39)));
  EXPECT_EQ(client.Receive(1000).size() < 100, true);  // At most a TLS alert.
}

TEST_F(TlsTest, TlsHandshakeHasItsOwnDeadline) {
  sockets_.tls_handshake_timeout = absl::Milliseconds(50);
  TestServer server(sockets_, tls_);
  server.StartClock();
  TestClient client(server.port());
  EXPECT_EQ(client.Receive(1), "");
  EXPECT_EQ(server.counters(0).handshakes_failed, 1u);
}

TEST_F(TlsTest, TlsDeadlineEndsWithTheHandshake) {
  sockets_.tls_handshake_timeout = absl::Hours(1);
  sockets_.handshake_timeout = absl::Hours(3);
  TestServer server(sockets_, tls_);
  server.world().opens_at_once = false;
  TestClient client(server.port());
  ASSERT_TRUE(client.StartTls(Client()));
  // The answer proves that the server has finished its part of the handshake too.
  ASSERT_TRUE(client.Send("hello\n"));
  ASSERT_EQ(client.Receive(6), "hello\n");
  server.thread(0).Do([&] { server.SkipSeconds(2 * 3600); });
  for (int turn = 0; turn < 2; ++turn) server.thread(0).Do([] {});  // Runs the expired timers.
  ASSERT_TRUE(client.Send("still here\n"));
  EXPECT_EQ(client.Receive(11), "still here\n");
}

TEST_F(TlsTest, TlsDeadlineAppliesBehindAProxy) {
  sockets_.tls_handshake_timeout = absl::Milliseconds(50);
  sockets_.handshake_timeout = absl::Minutes(10);
  sockets_.proxy_protocol = true;
  TestServer server(sockets_, tls_);
  server.StartClock();
  TestClient client(server.port());
  ASSERT_TRUE(client.Send("PROXY TCP4 10.1.2.3 10.0.0.1 5 6\r\n"));
  EXPECT_EQ(client.Receive(1), "");
  EXPECT_EQ(server.counters(0).handshakes_failed, 1u);
}

}  // namespace
}  // namespace warren::net
