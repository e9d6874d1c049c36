#include "management/live_updates.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "management/http/reply.h"

namespace warren::management {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The status and the parts of the response that a client has received.
struct Received {
  int status = 0;
  std::vector<std::string> parts;
  bool is_connected = true;
  bool has_ended = false;
};

class ClientStream final : public net::HttpBodyStream {
 public:
  explicit ClientStream(std::shared_ptr<Received> to) : to_(std::move(to)) {}
  ~ClientStream() override { to_->has_ended = true; }
  bool Write(std::string part) override {
    if (!part.empty()) to_->parts.push_back(std::move(part));
    return to_->is_connected;
  }

 private:
  const std::shared_ptr<Received> to_;
};

class Client final : public net::HttpReplier {
 public:
  explicit Client(std::shared_ptr<Received> to) : to_(std::move(to)) {}
  void Reply(net::HttpResponse response) override { to_->status = response.status; }
  std::unique_ptr<net::HttpBodyStream> ReplyInParts(net::HttpResponse head) override {
    to_->status = head.status;
    return std::make_unique<ClientStream>(to_);
  }

 private:
  const std::shared_ptr<Received> to_;
};

// Answers all requests with `response`.
class FakeApi final : public net::HttpHandler {
 public:
  void Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) override {
    paths.push_back(request.path);
    response.user = request.headers.Get("authorization");
    replier->Reply(request.path == "/api/whoami" ? whoami : response);
  }
  std::vector<std::string> paths;
  net::HttpResponse response = JsonText(200, "1");
  net::HttpResponse whoami = JsonText(200, "{}");
};

class LiveUpdatesTest : public ::testing::Test {
 protected:
  std::shared_ptr<Received> Open(const std::string& query,
                                 const std::string& login = "Basic YTpw") {
    net::HttpRequest request;
    request.method = "GET";
    request.path = "/api/live";
    request.query = query;
    request.headers.Add("authorization", login);
    auto received = std::make_shared<Received>();
    live_.Handle(std::move(request), std::make_unique<Client>(received));
    return received;
  }
  void Pass(int seconds) {
    clock_.Advance(absl::Seconds(seconds));
    live_.RepeatDueRequests();
  }

  base::ManualClock clock_;
  FakeApi api_;
  LiveUpdates live_{&api_, &api_, &clock_};
};

TEST_F(LiveUpdatesTest, ClientsReceiveChangedResponses) {
  const auto client = Open("watch=5:/api/overview");
  EXPECT_EQ(client->status, 200);
  Pass(4);
  EXPECT_THAT(client->parts, IsEmpty());
  Pass(1);
  Pass(5);
  const std::string first = "data: {\"watch\":0,\"status\":200,\"body\":1}\n\n";
  EXPECT_THAT(client->parts, ElementsAre(first)) << "the second response was the same";
  api_.response = JsonText(200, "2");
  Pass(5);
  EXPECT_THAT(client->parts,
              ElementsAre(first, "data: {\"watch\":0,\"status\":200,\"body\":2}\n\n"));
}

TEST_F(LiveUpdatesTest, EventsNameTheNodesThatAResponseLacks) {
  const auto client = Open("watch=5:/api/overview");
  Pass(5);
  api_.response.headers.Add("x-warren-missing-nodes", "warren@b, warren@c");
  Pass(5);
  ASSERT_EQ(client->parts.size(), 2u) << "the body is the same, but it is now incomplete";
  EXPECT_EQ(client->parts[1],
            R"(data: {"watch":0,"status":200,"missing_nodes":"warren@b, warren@c","body":1})"
            "\n\n");
}

TEST_F(LiveUpdatesTest, StreamsOfOneUserShareTheirRequests) {
  const auto first = Open("watch=5:/api/overview");
  const auto second = Open("watch=5:/api/overview");
  api_.paths.clear();
  Pass(5);
  EXPECT_THAT(api_.paths, ElementsAre("/api/whoami", "/api/overview"));
  EXPECT_EQ(first->parts, second->parts);
  EXPECT_EQ(first->parts.size(), 1u);
}

TEST_F(LiveUpdatesTest, ManyStreamsTakeTurnsForALargeResponse) {
  std::vector<std::shared_ptr<Received>> clients;
  for (int i = 0; i < 5; ++i) clients.push_back(Open("watch=5:/api/bindings"));
  api_.response = JsonText(200, std::string(size_t{17} << 20, '1'));
  Pass(5);
  EXPECT_EQ(clients[3]->parts.size(), 1u);
  EXPECT_EQ(clients[4]->parts.size(), 0u);
  Pass(5);
  for (const auto& client : clients) EXPECT_EQ(client->parts.size(), 1u);
}

TEST_F(LiveUpdatesTest, RequestsEndWhenTheirClientHasDisconnected) {
  const auto client = Open("watch=5:/api/overview");
  client->is_connected = false;
  api_.paths.clear();
  Pass(5);
  EXPECT_THAT(api_.paths, IsEmpty());
  EXPECT_TRUE(client->has_ended);
}

TEST_F(LiveUpdatesTest, StreamEndsWhenTheLoginIsRefused) {
  const auto client = Open("watch=5:/api/overview");
  api_.response = Empty(401);
  api_.response.headers.Add("www-authenticate", "Basic realm=\"RabbitMQ Management\"");
  Pass(5);
  EXPECT_TRUE(client->has_ended);
}

TEST_F(LiveUpdatesTest, RefusedRequestsOpenNoStream) {
  api_.response = Empty(400);
  EXPECT_EQ(Open("watch=x")->status, 400);
}

TEST_F(LiveUpdatesTest, OneUserCannotOccupyAllStreams) {
  std::vector<std::shared_ptr<Received>> clients;
  do {
    clients.push_back(Open("watch=5:/api/overview"));
  } while (clients.back()->status == 200);
  EXPECT_EQ(clients.back()->status, 503);
  EXPECT_EQ(clients.size(), 101u);
  EXPECT_EQ(Open("watch=5:/api/overview", "Basic Yjpw")->status, 200);
  clients.front()->is_connected = false;
  Pass(5);
  EXPECT_EQ(Open("watch=5:/api/overview")->status, 200) << "a stream has ended";
}

TEST_F(LiveUpdatesTest, AStreamOfAPublicPathEndsWithItsUser) {
  const auto client = Open("watch=3600:/api/version");
  Pass(2);
  EXPECT_FALSE(client->has_ended);
  api_.whoami = Empty(401);
  Pass(2);
  EXPECT_TRUE(client->has_ended);
}

TEST_F(LiveUpdatesTest, AUserWithManyWatchesDoesNotDelayOthers) {
  for (int i = 0; i < 100; ++i) Open("watch=1:/api/queues?page=" + std::to_string(i));
  const auto other = Open("watch=1:/api/overview", "Basic Yjpw");
  api_.paths.clear();
  Pass(1);
  EXPECT_EQ(api_.paths.size(), 33u);
  EXPECT_EQ(other->parts.size(), 1u);
}

}  // namespace
}  // namespace warren::management
