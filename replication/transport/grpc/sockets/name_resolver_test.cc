#include "replication/transport/grpc/sockets/name_resolver.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/transport/grpc/testing/scripted_dns.h"

namespace warren::replication {
namespace {

class NameResolverTest : public ::testing::Test {
 protected:
  void Answer(std::vector<std::string> hosts) { dns_.Answer(std::move(hosts)); }
  std::string Resolve(const std::string& address) {
    const auto found = resolver_.Resolve(address);
    return found.ok() ? GrpcTarget(*found) : std::string(found.status().message());
  }

  ScriptedDns dns_;
  NameResolver& resolver_ = *dns_.resolver();
};

TEST_F(NameResolverTest, NumericAndMalformedAddressesNeedNoLookup) {
  EXPECT_EQ(Resolve("10.0.0.1:5"), "ipv4:10.0.0.1:5");
  EXPECT_EQ(Resolve("[::1]:5"), "ipv6:[::1]:5");
  EXPECT_THAT(Resolve("nowhere"), ::testing::HasSubstr("is not host:port"));
}

TEST_F(NameResolverTest, ANameHasOneLookupAtATime) {
  for (int i = 0; i < 100; ++i) resolver_.Refresh("b:5");
  EXPECT_EQ(dns_.AwaitLookups(1), 1);
  EXPECT_FALSE(resolver_.Known("b:5").has_value());
}

TEST_F(NameResolverTest, FailedLookupKeepsTheLastAddress) {
  dns_.Answer(absl::UnavailableError("no such name"));
  EXPECT_EQ(Resolve("b:5"), "b:5: DNS has no address for this host: no such name");
  Answer({"10.0.0.1"});
  EXPECT_EQ(Resolve("b:5"), "ipv4:10.0.0.1:5");
  dns_.Answer(absl::UnavailableError("no such name"));
  EXPECT_EQ(Resolve("b:5"), "ipv4:10.0.0.1:5");
  Answer({"10.0.0.2"});
  EXPECT_EQ(Resolve("b:5"), "ipv4:10.0.0.2:5");
}

TEST_F(NameResolverTest, SilentAddressStaysLast) {
  Answer({"::1", "10.0.0.1"});
  EXPECT_EQ(Resolve("b:5"), "ipv6:[::1]:5,[::ffff:10.0.0.1]:5");
  for (int stream = 0; stream < 2; ++stream) resolver_.Demote("b:5", {.host = "::1", .port = "5"});
  EXPECT_EQ(Resolve("b:5"), "ipv6:[::ffff:10.0.0.1]:5,[::1]:5");
}

}  // namespace
}  // namespace warren::replication
