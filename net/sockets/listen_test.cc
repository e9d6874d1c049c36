#include "net/sockets/listen.h"

#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/test_client.h"
#include "tests/support/status_matchers.h"

namespace warren::net {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::SizeIs;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

SocketAddress Loopback(uint16_t port) { return *ParseAddress("127.0.0.1", port); }

TEST(ListenTest, EachLoopGetsItsOwnSocket) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound bound, Bind(Loopback(0), 3, {}));
  EXPECT_THAT(bound.sockets, SizeIs(3));
  EXPECT_NE(bound.address.port(), 0);
  for (const Descriptor& socket : bound.sockets) {
    EXPECT_EQ(LocalAddressOf(socket.number()).port(), bound.address.port());
  }
}

TEST(ListenTest, ClientsAreRefusedUntilTheServerListens) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound bound, Bind(Loopback(0), 1, {}));
  EXPECT_FALSE(TestClient(bound.address.port()).is_connected());
  ASSERT_THAT(Listen(bound.sockets, {}), IsOk());
  EXPECT_TRUE(TestClient(bound.address.port()).is_connected());
}

TEST(ListenTest, OnlyOneOfTwoBoundProcessesCanListen) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound first, Bind(Loopback(0), 2, {}));
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound second, Bind(Loopback(first.address.port()), 2, {}));
  ASSERT_THAT(Listen(second.sockets, {}), IsOk());
  EXPECT_THAT(Listen(first.sockets, {}), StatusIs(absl::StatusCode::kAlreadyExists));
}

TEST(ListenTest, PortInUseErrorNamesTheProcess) {
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound first, Bind(Loopback(0), 2, {}));
  ASSERT_THAT(Listen(first.sockets, {}), IsOk());
  const auto second = Bind(Loopback(first.address.port()), 2, {});
  EXPECT_THAT(second, StatusIs(absl::StatusCode::kAlreadyExists,
                               AllOf(HasSubstr(first.address.ToText()), HasSubstr("in use"),
                                     HasSubstr(absl::StrCat("process ", getpid())))));
}

TEST(ListenTest, ForeignAddressIsRefused) {
  const auto bound = Bind(*ParseAddress("192.0.2.1", 0), 1, {});
  EXPECT_THAT(bound, StatusIs(absl::StatusCode::kNotFound, HasSubstr("does not have the address")));
}

TEST(ListenTest, EmptyAddressMeansIpv4AndIpv6) {
  WARREN_ASSERT_OK_AND_ASSIGN(const auto addresses, Resolve({.address = "", .port = 0}));
  ASSERT_THAT(addresses, SizeIs(1));
  WARREN_ASSERT_OK_AND_ASSIGN(const Bound bound, Bind(addresses[0], 1, {}));
  ASSERT_THAT(Listen(bound.sockets, {}), IsOk());
  const TestClient client(bound.address.port());  // Connects with IPv4.
  EXPECT_TRUE(client.is_connected());
}

TEST(ListenTest, NamesAndAddressesAreResolved) {
  EXPECT_FALSE(Resolve({.address = "localhost", .port = 1})->empty());
  EXPECT_EQ((*Resolve({.address = "::1", .port = 7}))[0].ToText(), "[::1]:7");
  EXPECT_THAT(Resolve({.address = "no.such.host.invalid", .port = 1}),
              StatusIs(absl::StatusCode::kNotFound, HasSubstr("cannot be resolved")));
}

TEST(ListenTest, AllLoopbackAddressesAreRecognized) {
  EXPECT_TRUE(IsLoopbackText("127.0.0.1"));
  EXPECT_TRUE(IsLoopbackText("127.9.9.9"));
  EXPECT_TRUE(IsLoopbackText("::1"));
  EXPECT_TRUE(IsLoopbackText("::ffff:127.0.0.1"));
  EXPECT_FALSE(IsLoopbackText("10.0.0.1"));
  EXPECT_FALSE(IsLoopbackText("::ffff:10.0.0.1"));
  EXPECT_FALSE(IsLoopbackText("localhost"));
}

}  // namespace
}  // namespace warren::net
