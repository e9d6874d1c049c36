// Tests of back-off, output, options and errors.
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/client/error.h"
#include "amqp/client/options.h"
#include "amqp/client/output.h"
#include "tests/support/status_matchers.h"

namespace warren::amqp::client {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using ::warren::testing::StatusIs;

TEST(OutputTest, LargeBodiesAreSharedAndInOrder) {
  Output output;
  const base::Bytes large = base::Bytes::Copy(std::string(Output::kSharedBytesMin, 'l'));
  output.Append("<");
  output.AppendBody(base::Bytes::Copy("small"));
  output.AppendBody(large);
  output.Append(">");
  std::vector<std::string_view> pieces;
  output.CollectPieces(&pieces);
  ASSERT_EQ(pieces.size(), 3u);
  EXPECT_EQ(pieces[0], "<small");
  EXPECT_EQ(pieces[1].data(), large.data());
  EXPECT_EQ(pieces[2], ">");
  EXPECT_EQ(output.size(), 7 + large.size());
  output.Clear();
  EXPECT_TRUE(output.empty());
}

TEST(ClientOptionsTest, AreReadFromAUri) {
  WARREN_ASSERT_OK_AND_ASSIGN(
      const ConnectionOptions options,
      ConnectionOptions::FromUri("amqps://anna:p%40ss@broker:5673/orders?heartbeat=7&"
                                 "channel_max=5&auth_mechanism=external&verify=verify_none"));
  EXPECT_EQ(options.host, "broker");
  EXPECT_EQ(options.port, 5673);
  EXPECT_EQ(options.vhost, "orders");
  EXPECT_EQ(options.username, "anna");
  EXPECT_EQ(options.password.Reveal(), "p@ss");
  EXPECT_EQ(options.heartbeat_seconds, 7);
  EXPECT_EQ(options.channel_max, 5);
  EXPECT_EQ(options.mechanism, Mechanism::kExternal);
  EXPECT_TRUE(options.tls.enabled);
  EXPECT_FALSE(options.tls.verify_peer);
}

TEST(ClientOptionsTest, PasswordParameterIsForTheTlsKey) {
  WARREN_ASSERT_OK_AND_ASSIGN(
      const ConnectionOptions options,
      ConnectionOptions::FromUri("amqps://anna:login@h?keyfile=k&password=key&"
                                 "server_name_indication=disable"));
  EXPECT_EQ(options.password.Reveal(), "login");
  EXPECT_EQ(options.tls.key_password.Reveal(), "key");
  EXPECT_FALSE(options.tls.has_server_name);
}

TEST(ClientOptionsTest, ErrorsDoNotShowThePassword) {
  const auto options = ConnectionOptions::FromUri("amqp://anna:secret@h?heartbeat=often");
  EXPECT_THAT(options, StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("heartbeat")));
  EXPECT_THAT(std::string(options.status().message()), Not(HasSubstr("secret")));
}

TEST(ClientErrorTest, StatusContainsTheServersReply) {
  const ReplyError error{.code = ReplyCode::kPreconditionFailed,
                         .text = "PRECONDITION_FAILED - no",
                         .method = {50, 10},
                         .scope = ReplyScope::kChannel};
  const absl::Status status = StatusOf(error);
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("406")));
  EXPECT_EQ(ReplyErrorOf(status), error);
  EXPECT_EQ(ReplyErrorOf(absl::InternalError("other")), std::nullopt);
}

}  // namespace
}  // namespace warren::amqp::client
