#include "replication/transport/grpc/tls.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/testing/certificates.h"
#include "replication/transport/grpc/testing/test_node.h"
#include "tests/support/status_matchers.h"

namespace warren::replication::tls_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr StreamClass kControl = StreamClass::kControl;
const NodeId kA = TestNode::IdOf('a');
const NodeId kB = TestNode::IdOf('b');

class TemporaryDirectory {
 public:
  TemporaryDirectory() {
    std::string pattern = std::filesystem::temp_directory_path() / "warren_tls_XXXXXX";
    path_ = mkdtemp(pattern.data());
  }
  ~TemporaryDirectory() { std::filesystem::remove_all(path_); }
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

// Two nodes with certificates in a temporary directory.
class TlsTest : public ::testing::Test {
 protected:
  // Replaces a whole file. The key is replaced first; until the certificate follows, they do not
  // match, and the previous ones remain in use.
  void Write(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = directory_.path() / name;
    std::ofstream(path.string() + ".new", std::ios::binary) << text;
    std::filesystem::rename(path.string() + ".new", path);
  }
  void WriteFiles(const std::string& node, const KeyAndCertificate& own,
                  const TestAuthority& believed) const {
    Write(node + ".ca", believed.certificate());
    Write(node + ".key", own.private_key);
    Write(node + ".crt", own.certificate);
  }
  TlsFiles FilesOf(const std::string& node) const {
    return {.certificate = directory_.path() / (node + ".crt"),
            .private_key = directory_.path() / (node + ".key"),
            .authorities = directory_.path() / (node + ".ca"),
            .reload_interval = absl::Seconds(1)};
  }
  // Both nodes listen before either connects. Otherwise the first failure may be a refused
  // connection, and failures of the same kind are logged only once a minute.
  void StartBoth() {
    b_.Start({});
    a_.Start({});
    for (TestNode* const node : {&a_, &b_}) {
      node->transport().SetPeers({a_.Address(), b_.Address()});
    }
  }

  TemporaryDirectory directory_;  // Destroyed last, because the nodes read it.
  TestAuthority authority_{"authority"};
  TestNode a_{'a'};
  TestNode b_{'b'};
};

TEST_F(TlsTest, NodesWithValidCertificatesConnect) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("b"), authority_);
  a_.options().tls = FilesOf("a");
  b_.options().tls = FilesOf("b");
  StartBoth();
  ASSERT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
  ASSERT_TRUE(b_.listener().AwaitConnects(kA, kControl, 1));
  ASSERT_TRUE(a_.transport().Send(
      kB, kControl, base::BytesChain(base::Bytes::Adopt(std::string(1'000'000, 'x')))));
  EXPECT_TRUE(b_.listener().AwaitMessages(kA, kControl, 1));
  EXPECT_THAT(a_.log().Text(), Not(HasSubstr("PRIVATE KEY")));
}

TEST_F(TlsTest, BothLogsExplainACertificateForAnotherName) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("x"), authority_);
  a_.options().tls = FilesOf("a");
  b_.options().tls = FilesOf("b");
  StartBoth();
  const std::string why = "the certificate is for x, not for b";
  // b connects, and a refuses it.
  EXPECT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnauthenticated));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.refused ", "peer=b", why}));
  EXPECT_TRUE(b_.log().AwaitLine({"peer.refused ", "peer=a", why}));
  // a connects, and refuses b's certificate.
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnauthenticated));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.refused ", "address=", why}));
  EXPECT_TRUE(b_.log().AwaitLine({"peer.refused_by_peer", "peer=a", why}));
  EXPECT_EQ(a_.listener().Get(kB, kControl).connects, 0);
  EXPECT_EQ(b_.listener().Get(kA, kControl).connects, 0);
}

TEST_F(TlsTest, SecretIsAlsoRequiredWithTls) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("b"), authority_);
  a_.options().tls = FilesOf("a");
  b_.options().tls = FilesOf("b");
  a_.UseSecret("carrot");
  b_.UseSecret("turnip");
  StartBoth();
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnauthenticated));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.refused", "peer=b", "secret differs"}));
  EXPECT_EQ(a_.listener().Get(kB, kControl).connects, 0);
}

TEST_F(TlsTest, CertificateOfAnotherAuthorityIsRefused) {
  TestAuthority other("other");
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", other.Issue("b"), authority_);
  a_.options().tls = FilesOf("a");
  b_.options().tls = FilesOf("b");
  StartBoth();
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnavailable));
  EXPECT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnavailable));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "peer=b", "certificate verify failed"}));
}

TEST_F(TlsTest, BothLogsExplainPlaintextAndTls) {
  WriteFiles("b", authority_.Issue("b"), authority_);
  b_.options().tls = FilesOf("b");
  StartBoth();
  // a connects to b without TLS.
  EXPECT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnavailable));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "peer=b", "the peer uses TLS"}));
  EXPECT_TRUE(b_.log().AwaitLine({"peer.refused", "requires TLS, but the caller uses plaintext"}));
  // b connects to a with TLS.
  EXPECT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnavailable));
  EXPECT_TRUE(b_.log().AwaitLine({"peer.unreachable", "peer=a", "the peer does not use TLS"}));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.refused", "uses plaintext, but the caller uses TLS"}));
}

TEST_F(TlsTest, NodesOneStepApartConnectInBothDirections) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("b"), authority_);
  std::optional<TlsMode> earlier;  // At first, no certificate.
  for (const TlsMode mode : {TlsMode::kAccept, TlsMode::kConnect, TlsMode::kRequire}) {
    SCOPED_TRACE(Name(mode));
    TestNode a('a');
    TestNode b('b');
    a.options().tls = FilesOf("a");
    a.options().tls->mode = mode;
    if (earlier.has_value()) {
      b.options().tls = FilesOf("b");
      b.options().tls->mode = *earlier;
    }
    a.Start({b.Address()});
    b.Start({a.Address()});
    EXPECT_TRUE(a.listener().AwaitConnects(kB, kControl, 1));
    EXPECT_TRUE(b.listener().AwaitConnects(kA, kControl, 1));
    EXPECT_EQ(a.log().Text().find("peer.plaintext_accepted") == std::string::npos,
              mode == TlsMode::kRequire);
    earlier = mode;
  }
}

TEST_F(TlsTest, NodeThatConnectsWithTlsNeverFallsBackToPlaintext) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  a_.options().tls = FilesOf("a");
  a_.options().tls->mode = TlsMode::kConnect;
  StartBoth();
  EXPECT_TRUE(b_.listener().AwaitConnects(kA, kControl, 1));
  EXPECT_TRUE(a_.log().AwaitLine({"peer.unreachable", "peer=b", "the peer does not use TLS"}));
  EXPECT_EQ(a_.listener().Get(kB, kControl).connects, 0);
}

TEST_F(TlsTest, NodeThatAcceptsPlaintextStillChecksNamesInCertificates) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("x"), authority_);
  a_.options().tls = FilesOf("a");
  a_.options().tls->mode = TlsMode::kAccept;
  b_.options().tls = FilesOf("b");
  StartBoth();
  EXPECT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnauthenticated));
}

TEST_F(TlsTest, ChangedFilesAreReloaded) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  WriteFiles("b", authority_.Issue("x"), authority_);
  a_.options().tls = FilesOf("a");
  b_.options().tls = FilesOf("b");
  StartBoth();
  ASSERT_TRUE(a_.listener().AwaitFailure(kB, kControl, absl::StatusCode::kUnauthenticated));
  ASSERT_TRUE(b_.listener().AwaitFailure(kA, kControl, absl::StatusCode::kUnauthenticated));
  WriteFiles("b", authority_.Issue("b"), authority_);
  EXPECT_TRUE(a_.listener().AwaitConnects(kB, kControl, 1));
  EXPECT_TRUE(b_.listener().AwaitConnects(kA, kControl, 1));
}

TEST_F(TlsTest, InvalidFilesPreventTheStart) {
  WriteFiles("a", authority_.Issue("a"), authority_);
  EXPECT_TRUE(TlsCredentials(FilesOf("a")).ok());
  EXPECT_EQ(TlsCredentials(FilesOf("b")).status().code(), absl::StatusCode::kNotFound);
  Write("a.key", "a secret that is no key");
  const absl::Status status = TlsCredentials(FilesOf("a")).status();
  EXPECT_EQ(status.code(), absl::StatusCode::kInvalidArgument);
  EXPECT_THAT(std::string(status.message()), Not(HasSubstr("secret")));
  a_.options().tls = FilesOf("a");
  EXPECT_EQ(GrpcTransport::Start(a_.options(), &a_.listener()).status(), status);
}

}  // namespace
}  // namespace warren::replication::tls_test
