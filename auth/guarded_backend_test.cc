#include "auth/guarded_backend.h"

#include <deque>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "auth/cache_backend.h"
#include "base/threads/notification.h"

namespace warren::auth {
namespace {

using broker::AccessRequest;
using broker::Answer;
using broker::Decision;
using broker::Login;
using ::testing::HasSubstr;

// A server that answers only when the test says so.
class Server final : public broker::AuthBackend {
 public:
  class User final : public broker::Principal {
   public:
    explicit User(Server* server) : server_(*server) {}
    const std::string& name() const override { return name_; }
    std::vector<std::string> Tags(const broker::Topology&) const override { return {}; }
    Decision Decide(const AccessRequest&, const broker::Topology&,
                    cluster::AccessRules*) const override {
      return Decision::kPending;
    }
    void Ask(const AccessRequest&, AnswerFn done) const override {
      server_.questions.push_back(std::move(done));
    }

   private:
    Server& server_;
    const std::string name_ = "ann";
  };

  void LogIn(const broker::Credentials&, const broker::Peer&, broker::LoginFn done) override {
    logins.push_back(std::move(done));
  }
  void Accept() { Take (&logins)({.principal = std::make_shared<User>(this)}); }
  template <typename Fn>
  static Fn Take(std::deque<Fn>* waiting) {
    Fn first = std::move(waiting->front());
    waiting->pop_front();
    return first;
  }

  std::deque<broker::LoginFn> logins;
  std::deque<broker::Principal::AnswerFn> questions;
};

template <typename Result>
struct Later {
  bool HasCome() { return come.WaitFor(absl::ZeroDuration()); }
  const Result& Await() {
    EXPECT_TRUE(come.WaitFor(absl::Minutes(1)));
    return result;
  }
  Result result;
  base::Notification come;
};

class GuardedBackendTest : public ::testing::Test {
 protected:
  ~GuardedBackendTest() override {
    guard_->Stop();
    // The callbacks own the guard, which owns the server.
    server_->logins.clear();
    server_->questions.clear();
  }

  template <typename Result>
  static auto Into(std::shared_ptr<Later<Result>> later) {
    return [later = std::move(later)](Result result) {
      later->result = std::move(result);
      later->come.Notify();
    };
  }
  static std::shared_ptr<Later<Login>> LogIn(broker::AuthBackend& backend,
                                             const std::string& address = "10.0.0.1",
                                             const std::string& password = "right") {
    const auto later = std::make_shared<Later<Login>>();
    broker::Peer peer;
    peer.address = address;
    backend.LogIn({.user = "ann", .secret = base::Secret(password)}, peer, Into(later));
    return later;
  }
  // Returns a user who has been allowed to enter the vhost, a minute ago.
  broker::PrincipalPointer ConnectedUser() {
    const auto login = LogIn(*guard_);
    server_->Accept();
    const auto answer = Ask(*login->Await().principal);
    Reply({.is_allowed = true});
    EXPECT_TRUE(answer->Await().is_allowed);
    EXPECT_EQ(Decide(*login->result.principal), Decision::kAllowed);
    clock_.Advance(absl::Minutes(1));
    return login->result.principal;
  }
  static std::shared_ptr<Later<Answer>> Ask(const broker::Principal& user,
                                            const char* vhost = "/") {
    const auto later = std::make_shared<Later<Answer>>();
    user.Ask({.vhost = vhost}, Into(later));
    return later;
  }
  void Reply(Answer answer) { Server::Take (&server_->questions)(std::move(answer)); }
  static Decision Decide(const broker::Principal& user) {
    return user.Decide({.vhost = "/"}, *broker::Topology::Empty(), nullptr);
  }

  base::ManualClock clock_;
  Settings settings_;
  const std::shared_ptr<Server> server_ = std::make_shared<Server>();
  const std::shared_ptr<GuardedBackend> guard_ =
      std::make_shared<GuardedBackend>(Kind::kLdap, server_, &settings_, &clock_, base::Logger());
};

TEST_F(GuardedBackendTest, PendingLoginsAreLimitedPerAddressAndNode) {
  settings_.pending_logins_per_address_max = 2;
  settings_.pending_logins_max = 3;
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(LogIn(*guard_)->HasCome());
  EXPECT_THAT(LogIn(*guard_)->Await().why_not, HasSubstr("pending_logins_per_address_max"));
  EXPECT_FALSE(LogIn(*guard_, "10.0.0.2")->HasCome());
  EXPECT_THAT(LogIn(*guard_, "10.0.0.3")->Await().why_not, HasSubstr("pending_logins_max"));
  server_->Accept();
  EXPECT_FALSE(LogIn(*guard_)->HasCome());
  EXPECT_EQ(guard_->counters().pending, 3u);
}

TEST_F(GuardedBackendTest, AnAddressExceedsItsLimitOnlyInABurst) {
  settings_.pending_logins_per_address_max = 2;
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(LogIn(*guard_)->HasCome());
  clock_.Advance(settings_.timeout / 10);
  EXPECT_THAT(LogIn(*guard_)->Await().why_not, HasSubstr("pending_logins_per_address_max"));
}

TEST_F(GuardedBackendTest, InventedCredentialsDoNotDelayKnownOnesFromTheSameAddress) {
  settings_.pending_logins_per_address_max = settings_.pending_logins_max = 10;
  guard_->SetPlaces(2);
  ConnectedUser();
  for (int i = 0; i < 20; ++i) LogIn(*guard_, "10.0.0.1", "guess");
  EXPECT_EQ(server_->logins.size(), 2u);
  EXPECT_FALSE(LogIn(*guard_)->HasCome());
  EXPECT_EQ(server_->logins.size(), 3u);
}

TEST_F(GuardedBackendTest, AThreadDoesNotWorkForTheCallsOfOtherThreads) {
  PendingCalls calls(&settings_, &clock_);
  std::thread::id starter;
  const auto begin_other = [&] {
    EXPECT_TRUE(calls.Begin({.start = [&](auto) { starter = std::this_thread::get_id(); }}).ok());
  };
  EXPECT_TRUE(calls.Begin({.start = [&](auto) { std::thread(begin_other).join(); }}).ok());
  calls.Stop();
  EXPECT_NE(starter, std::this_thread::get_id());
}

TEST_F(GuardedBackendTest, NewQuestionsDelayNeitherLoginsNorRevocations) {
  guard_->SetPlaces(4);
  const broker::PrincipalPointer user = ConnectedUser();
  for (int i = 0; i < 20; ++i) Ask(*user, "other");
  EXPECT_EQ(server_->questions.size(), 2u);
  Ask(*user);
  EXPECT_EQ(server_->questions.size(), 3u);
  LogIn(*guard_);
  EXPECT_EQ(server_->logins.size(), 1u);
}

TEST_F(GuardedBackendTest, ABacklogKeepsAPermissionOnlyWhileTheServerAnswersNothing) {
  settings_.timeout = absl::Milliseconds(100);
  const broker::PrincipalPointer user = ConnectedUser();
  const auto survives_backlog = [&](const broker::Principal& asker) {
    guard_->SetPlaces(0);
    std::shared_ptr<Later<Answer>> answer;
    for (int i = 0; i < 7; ++i) {
      answer = Ask(asker);
      clock_.Advance(settings_.timeout);
      answer->Await();
    }
    return answer->result.is_allowed;
  };
  const auto login = LogIn(*guard_);
  server_->Accept();
  Ask(*login->Await().principal);
  Reply({.is_allowed = true});
  EXPECT_FALSE(survives_backlog(*user));
  clock_.Advance(absl::Minutes(1));
  EXPECT_TRUE(survives_backlog(*login->result.principal));
}

TEST_F(GuardedBackendTest, AfterATimeoutLoginsWaitBrieflyUntilTheServerAnswersAgain) {
  const auto first = LogIn(*guard_);
  clock_.Advance(settings_.timeout);
  EXPECT_EQ(first->Await().why_not, "no answer within 30s");
  EXPECT_TRUE(first->result.is_error);
  server_->logins.clear();

  const auto second = LogIn(*guard_);
  clock_.Advance(absl::Seconds(5));
  EXPECT_EQ(second->Await().why_not, "no answer within 1s");
  server_->Accept();  // The server is slow, but not dead.

  const auto third = LogIn(*guard_);
  clock_.Advance(absl::Seconds(5));
  server_->Accept();
  EXPECT_NE(third->Await().principal, nullptr);
}

TEST_F(GuardedBackendTest, StopAnswersWaitingLogins) {
  const auto login = LogIn(*guard_);
  guard_->Stop();
  EXPECT_EQ(login->Await().why_not, "the node is stopping");
  server_->Accept();
  EXPECT_EQ(login->result.principal, nullptr);
}

TEST_F(GuardedBackendTest, FailingServerKeepsOldPermissionsButGrantsNoNewOnes) {
  const broker::PrincipalPointer user = ConnectedUser();
  EXPECT_EQ(Decide(*user), Decision::kPending);
  const auto old = Ask(*user), other = Ask(*user, "other");
  Reply({.is_error = true});
  Reply({.is_error = true});
  EXPECT_TRUE(old->Await().is_allowed);
  EXPECT_FALSE(other->Await().is_allowed);
}

TEST_F(GuardedBackendTest, PublishedKeysDoNotDisplaceSubscriptions) {
  const broker::PrincipalPointer user = ConnectedUser();
  const auto allows = [&](broker::Right right, int number, Answer answer) {
    const auto later = std::make_shared<Later<Answer>>();
    user->Ask({.kind = AccessRequest::Kind::kKey,
               .right = right,
               .vhost = "/",
               .name = "amq.topic",
               .key = std::to_string(number)},
              Into(later));
    Reply(std::move(answer));
    return later->Await().is_allowed;
  };
  for (int i = 0; i < 300; ++i) allows(broker::Right::kRead, i, {.is_allowed = true});
  for (int i = 0; i < 300; ++i) allows(broker::Right::kWrite, i, {.is_allowed = true});
  for (int i = 0; i < 300; ++i)
    ASSERT_TRUE(allows(broker::Right::kRead, i, {.is_error = true})) << i;
}

TEST_F(GuardedBackendTest, SlowServerDelaysNoClientButItsLateRefusalCounts) {
  const broker::PrincipalPointer user = ConnectedUser();
  const auto answer = Ask(*user);
  clock_.Advance(PendingCalls::kUsualTime);
  EXPECT_TRUE(answer->Await().is_allowed);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Decide(*user), Decision::kAllowed);
  EXPECT_EQ(server_->questions.size(), 2u);
  const uint64_t version = user->version();
  Reply({.is_allowed = false});
  EXPECT_NE(user->version(), version);
  EXPECT_EQ(Decide(*user), Decision::kPending);
}

class CacheBackendTest : public GuardedBackendTest {
 protected:
  CacheBackend cache_{server_, &settings_, &clock_};
};

TEST_F(CacheBackendTest, KeepsALoginForItsTimeAndOnlyForTheSameCredentials) {
  LogIn(cache_);
  server_->Accept();
  clock_.Advance(settings_.cache_time / 2);
  EXPECT_TRUE(LogIn(cache_)->HasCome());
  EXPECT_FALSE(LogIn(cache_, "10.0.0.1", "wrong")->HasCome());
  EXPECT_FALSE(LogIn(cache_, "10.0.0.2")->HasCome());
  clock_.Advance(settings_.cache_time / 2);
  EXPECT_FALSE(LogIn(cache_)->HasCome());
}

TEST_F(CacheBackendTest, KeepsRefusalsOnlyOnRequestAndErrorsNever) {
  const auto is_kept = [this](const Login& login) {
    server_->logins.clear();
    LogIn(cache_);
    Server::Take (&server_->logins)(login);
    return LogIn(cache_)->HasCome();
  };
  EXPECT_FALSE(is_kept({}));
  settings_.caches_refusals = true;
  EXPECT_FALSE(is_kept({.is_error = true}));
  EXPECT_TRUE(is_kept({}));
}

TEST_F(CacheBackendTest, ClearAlsoDropsLoginsThatAreOnTheirWay) {
  LogIn(cache_);
  cache_.Clear();
  server_->Accept();
  EXPECT_FALSE(LogIn(cache_)->HasCome());
}

}  // namespace
}  // namespace warren::auth
