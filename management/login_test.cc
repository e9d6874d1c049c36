#include "management/login.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/testing/test_api.h"

namespace warren::management {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class KeptLines final : public base::LogSink {
 public:
  void Write(const base::LogRecord& record) override { lines.emplace_back(record.text); }
  std::vector<std::string> lines;
};

class LoginCheckTest : public testing::ApiTest {
 protected:
  Caller Check(const std::string& password) const {
    broker::Peer peer;
    peer.address = "192.0.2.7";
    return logins_.Check({.username = "admin", .password = base::Secret(password)}, peer);
  }

  KeptLines log_;
  base::LogPipeline pipeline_{{}, &log_, &clock_};
  const LoginCheck logins_{broker_.get(), base::Logger(&pipeline_)};
};

TEST_F(LoginCheckTest, RefusedLoginsAreLoggedAndCounted) {
  EXPECT_EQ(Check("example").user, "admin");
  EXPECT_THAT(log_.lines, IsEmpty());
  EXPECT_EQ(Check("wrong").user, "");
  EXPECT_THAT(log_.lines, ElementsAre(HasSubstr("management.login_refused from=192.0.2.7")));
  EXPECT_EQ(logins_.counts().accepted, 1u);
  EXPECT_EQ(logins_.counts().refused, 1u);
}

}  // namespace
}  // namespace warren::management
