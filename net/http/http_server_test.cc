#include "net/http/http_server.h"

#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/certificates.h"
#include "net/testing/test_client.h"
#include "tests/support/status_matchers.h"

namespace warren::net {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Optional;
using ::testing::StartsWith;

std::string Get(const std::string& path, const std::string& fields = "") {
  return absl::StrCat("GET ", path, " HTTP/1.1\r\nHost: x\r\n", fields, "\r\n");
}
constexpr char kClose[] = "Connection: close\r\n";

// Answers with the method, path and body. "/large" returns a megabyte; "/late" is answered by the
// test.
class HttpServerTest : public ::testing::Test, protected HttpHandler {
 protected:
  void Start(const HttpLimits& limits = {}, TlsSlot* tls = nullptr) {
    HttpServerSettings settings{.listeners = {}, .limits = limits};
    settings.listeners.push_back(
        {.name = "a", .key = "test.a", .endpoint = {.address = "127.0.0.1", .port = 0}});
    if (tls != nullptr) {
      settings.listeners.push_back({.name = "b",
                                    .key = "test.b",
                                    .endpoint = {.address = "127.0.0.1", .port = 0},
                                    .tls = true});
    }
    auto opened = HttpServer::Open(std::move(settings), &clock_, {}, tls);
    WARREN_ASSERT_OK(opened);
    server_ = *std::move(opened);
    server_->Start(this);
  }
  void TearDown() override { server_.reset(); }  // Its thread calls this object.
  uint16_t port(size_t listener = 0) const { return server_->listeners()[listener].port; }

  void Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) override {
    HttpResponse response;
    if (request.path == "/late") {
      const absl::MutexLock lock(&mutex_);
      late_.push_back(std::move(replier));
      return;
    }
    if (request.path == "/large") {
      ++large_responses_;
      response.body = std::string(1'000'000, 'x');
    } else {
      response.body = absl::StrCat(request.method, " ", request.path, " ", request.body,
                                   request.is_tls ? " tls" : "", "\n");
    }
    replier->Reply(std::move(response));
  }
  // Waits until this number of requests wait for an answer. Returns the last one's replier.
  std::unique_ptr<HttpReplier> AwaitLate(size_t count) {
    const absl::MutexLock lock(&mutex_);
    const auto enough = [this, count]()
                            ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) { return late_.size() >= count; };
    mutex_.Await(absl::Condition(&enough));
    return std::move(late_[count - 1]);
  }

  base::ManualClock clock_;  // The clock stands still, so no test may depend on a deadline.
  absl::Mutex mutex_;
  std::vector<std::unique_ptr<HttpReplier>> late_ ABSL_GUARDED_BY(mutex_);
  std::atomic<int> large_responses_ = 0;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, RequestsAreAnsweredInOrder) {
  Start();
  TestClient client(port());
  ASSERT_TRUE(client.Send(absl::StrCat("PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\nb",
                                       Get("/c"), Get("/d", kClose))));
  EXPECT_THAT(
      client.ReceiveAll(),
      Optional(AllOf(StartsWith("HTTP/1.1 200 OK\r\n"), HasSubstr("\r\n\r\nPUT /a b\nHTTP/1.1 200"),
                     HasSubstr("\r\n\r\nGET /c \nHTTP/1.1 200"), EndsWith("\r\n\r\nGET /d \n"))));
}

TEST_F(HttpServerTest, ListenersWithAndWithoutTlsWork) {
  const TestCertificates certificates;
  TlsSettings tls;
  tls.certificate_file = certificates.server();
  tls.key_file = certificates.server_key();
  TlsSlot slot(*TlsContext::Load(tls));
  Start({}, &slot);
  TestClient plain(port(0));
  ASSERT_TRUE(plain.Send(Get("/a", kClose)));
  EXPECT_THAT(plain.ReceiveAll(), Optional(EndsWith("GET /a \n")));
  TestClient secure(port(1));
  ASSERT_TRUE(secure.StartTls({.ca = certificates.ca(), .certificate = "", .key = ""}));
  ASSERT_TRUE(secure.Send(absl::StrCat(Get("/b"), Get("/large"), Get("/c", kClose))));
  EXPECT_THAT(secure.ReceiveAll(),
              Optional(AllOf(HasSubstr("GET /b  tls\n"), EndsWith("GET /c  tls\n"))));
  TestClient confused(port(0));
  EXPECT_FALSE(confused.StartTls({.ca = certificates.ca(), .certificate = "", .key = ""}));
}

TEST_F(HttpServerTest, HostNameListensOnAllItsAddresses) {
  auto opened = HttpServer::Open(
      {.listeners = {{.name = "a", .key = "a", .endpoint = {.address = "localhost", .port = 0}}}},
      &clock_, {});
  WARREN_ASSERT_OK(opened);
  // Connects with IPv4, even if the name's first address is IPv6.
  const TestClient client((*opened)->listeners()[0].port);
  EXPECT_TRUE(client.is_connected());
}

TEST_F(HttpServerTest, ClientThatDoesNotReadGetsFewResponses) {
  Start();
  TestClient client(port());
  std::string requests;
  for (int i = 0; i < 2000; ++i) requests += Get("/large");
  ASSERT_TRUE(client.Send(requests));
  EXPECT_EQ(client.Receive(8), "HTTP/1.1");
  TestClient other(port());
  ASSERT_TRUE(other.Send(Get("/a", kClose)));
  EXPECT_THAT(other.ReceiveAll(), Optional(EndsWith("GET /a \n")));
  // Only as many responses as fit into the kernel's buffers, one megabyte each.
  EXPECT_LT(large_responses_, 50);
  EXPECT_EQ(client.Receive(20'000'000).size(), 20'000'000u);
}

TEST_F(HttpServerTest, SlowRequestDoesNotDelayOthers) {
  Start();
  TestClient slow(port());
  ASSERT_TRUE(slow.Send(Get("/late") + Get("/behind", kClose)));
  auto replier = AwaitLate(1);
  TestClient other(port());
  ASSERT_TRUE(other.Send(Get("/a", kClose)));
  EXPECT_THAT(other.ReceiveAll(), Optional(EndsWith("GET /a \n")));
  std::thread([&] { replier->Reply({.status = 200, .headers = {}, .body = "late\n"}); }).join();
  EXPECT_THAT(slow.ReceiveAll(),
              Optional(AllOf(HasSubstr("\r\n\r\nlate\nHTTP/1.1 200"), EndsWith("GET /behind \n"))));
}

TEST_F(HttpServerTest, StreamEndsWhenTheClientDisconnects) {
  Start();
  std::unique_ptr<HttpBodyStream> stream;
  {
    TestClient client(port());
    ASSERT_TRUE(client.Send(Get("/late")));
    stream = AwaitLate(1)->ReplyInParts({.status = 200, .headers = {}, .body = "a"});
    EXPECT_EQ(client.Receive(8), "HTTP/1.1");
  }
  while (stream->Write("b")) std::this_thread::yield();
}

TEST_F(HttpServerTest, LimitClosesTheLongestIdleConnection) {
  HttpLimits limits;
  limits.connections_max = 3;
  Start(limits);
  TestClient busy(port());  // Waits for an answer, so it is not idle.
  ASSERT_TRUE(busy.Send(Get("/late")));
  auto replier = AwaitLate(1);
  TestClient first(port());
  TestClient second(port());
  for (TestClient* client : {&second, &first}) {
    ASSERT_TRUE(client->Send(Get("/a")));
    EXPECT_EQ(client->Receive(8), "HTTP/1.1");
  }
  TestClient third(port());
  ASSERT_TRUE(third.Send(Get("/a")));
  EXPECT_EQ(third.Receive(8), "HTTP/1.1");
  EXPECT_TRUE(second.ReceiveAll().has_value());
  ASSERT_TRUE(first.Send(Get("/b", kClose)));
  EXPECT_THAT(first.ReceiveAll(), Optional(EndsWith("GET /b \n")));
  replier->Reply({.status = 200, .headers = {}, .body = "x"});
  EXPECT_EQ(busy.Receive(8), "HTTP/1.1");
}

TEST_F(HttpServerTest, LimitClosesABusyConnectionOfTheUserWhoHasMost) {
  HttpLimits limits;
  limits.connections_max = 8;
  Start(limits);
  std::vector<std::unique_ptr<TestClient>> busy;
  std::vector<std::unique_ptr<HttpReplier>> repliers;
  for (size_t count = 1; count <= 7; ++count) {
    busy.push_back(std::make_unique<TestClient>(port()));
    ASSERT_TRUE(busy.back()->Send(Get("/late")));
    repliers.push_back(AwaitLate(count));
    repliers.back()->ChargeTo(count == 1 ? "ann" : "eve");
  }
  TestClient idle(port());
  ASSERT_TRUE(idle.Send(Get("/late")));
  AwaitLate(8)->Reply({});  // The server handles it after ChargeTo().
  EXPECT_EQ(idle.Receive(8), "HTTP/1.1");
  TestClient next(port());
  ASSERT_TRUE(next.Send(Get("/a")));
  EXPECT_EQ(next.Receive(8), "HTTP/1.1");
  EXPECT_TRUE(repliers.front()->IsWanted());
  EXPECT_FALSE(repliers.back()->IsWanted());
}

TEST_F(HttpServerTest, LimitClosesConnectionsThatDoNotRead) {
  HttpLimits limits;
  limits.connections_max = 1;
  Start(limits);
  TestClient stuck(port());
  std::string requests;
  for (int i = 0; i < 100; ++i) requests += Get("/large");
  ASSERT_TRUE(stuck.Send(requests));
  EXPECT_EQ(stuck.Receive(8), "HTTP/1.1");
  TestClient next(port());
  ASSERT_TRUE(next.Send(Get("/a", kClose)));
  EXPECT_THAT(next.ReceiveAll(), Optional(EndsWith("GET /a \n")));
  // It receives only the bytes that the kernel had.
  EXPECT_LT(stuck.Receive(100'000'000).size(), 50'000'000u);
}

TEST_F(HttpServerTest, RequestsCanOutliveTheServer) {
  Start();
  TestClient client(port());
  ASSERT_TRUE(client.Send(Get("/late")));
  auto replier = AwaitLate(1);
  server_.reset();
  EXPECT_FALSE(replier->IsWanted());
  replier->Reply({.status = 200, .headers = {}, .body = ""});
}

}  // namespace
}  // namespace warren::net
