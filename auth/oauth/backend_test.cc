// tests/auth/ has the tests with real tokens and providers.
#include "auth/oauth/backend.h"

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"

namespace warren::auth::oauth {
namespace {

class OauthBackendTest : public ::testing::Test {
 protected:
  OauthBackendTest() {
    Settings settings;
    settings.server.id = "warren";
    settings.provider.endpoints.jwks = "https://127.0.0.1:1/keys";
    backend_ = Backend::Create(std::move(settings), &http_, base::Logger()).value();
  }

  // Sends a malformed token of the largest size.
  void LogIn(std::string address, broker::LoginFn done) {
    broker::Peer peer;
    peer.address = std::move(address);
    backend_->LogIn({.secret = base::Secret(std::string((64 << 10) - 2, '?') + "..")}, peer,
                    std::move(done));
  }
  std::future<broker::Login> LogIn(std::string address) {
    std::promise<broker::Login> answer;
    std::future<broker::Login> login = answer.get_future();
    LogIn(std::move(address), [answer = std::move(answer)](broker::Login result) mutable {
      answer.set_value(std::move(result));
    });
    return login;
  }

  net::HttpClient http_;
  std::shared_ptr<Backend> backend_;
};

TEST_F(OauthBackendTest, TokensFromOneAddressLeaveRoomForOthers) {
  for (int round = 0; round < 3; ++round) {  // Each needs the room of the one before.
    std::promise<void> resume;
    LogIn("10.0.0.1", [resumed = resume.get_future()](const broker::Login& login) {
      if (!login.is_error) resumed.wait();  // On the backend's thread.
    });
    for (int i = 0; i < 199; ++i) LogIn("10.0.0.1");
    std::future<broker::Login> within_share = LogIn("10.0.0.1");
    for (int i = 0; i < 400; ++i) LogIn("10.0.0.1");
    std::future<broker::Login> beyond_share = LogIn("10.0.0.1");
    std::future<broker::Login> other = LogIn("10.0.0.2");
    resume.set_value();
    EXPECT_FALSE(within_share.get().is_error);
    EXPECT_EQ(beyond_share.get().why_not, "too many tokens at once");
    EXPECT_FALSE(other.get().is_error);
  }
}

}  // namespace
}  // namespace warren::auth::oauth
