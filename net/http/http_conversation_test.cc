#include "net/http/http_conversation.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "net/testing/fake_http_socket.h"

namespace warren::net {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr char kGet[] = "GET /a HTTP/1.1\r\nHost: x\r\n\r\n";

// Stores the requests until the test answers them.
class HttpConversationTest : public ::testing::Test, protected HttpHandler {
 protected:
  HttpConversationTest() {
    shared_.clock = &clock_;
    shared_.handler = this;
    shared_.tasks = std::make_shared<LoopTasks>(loop_.get());
    shared_.limits.unsent_bytes_max = 1000;
  }
  ~HttpConversationTest() override { shared_.tasks->Close(); }
  void Handle(HttpRequest request, std::unique_ptr<HttpReplier> replier) override {
    requests_.push_back(std::move(request));
    repliers_.push_back(std::move(replier));
  }
  void Answer(const std::string& body) {
    repliers_.back()->Reply({.status = 200, .headers = {}, .body = body});
  }

  base::ManualClock clock_;
  const std::unique_ptr<Loop> loop_ = *Loop::Make(&clock_);
  HttpShared shared_;
  std::vector<HttpRequest> requests_;
  std::vector<std::unique_ptr<HttpReplier>> repliers_;
};

TEST_F(HttpConversationTest, ResponseMayBeSentLater) {
  FakeHttpSocket client(&shared_);
  client.Send(kGet);
  EXPECT_EQ(client.ReceiveAll(), "");
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_EQ(requests_[0].peer_address, "10.0.0.1");
  Answer("late");
  EXPECT_THAT(client.ReceiveAll(),
              AllOf(StartsWith("HTTP/1.1 200 OK\r\n"), HasSubstr("\r\nContent-Length: 4\r\n"),
                    HasSubstr("\r\nConnection: keep-alive\r\n"), EndsWith("\r\n\r\nlate")));
  EXPECT_FALSE(client.IsClosed());
}

TEST_F(HttpConversationTest, NextRequestIsReadAfterTheResponse) {
  FakeHttpSocket client(&shared_);
  client.Send(std::string(kGet) + kGet + kGet);
  EXPECT_EQ(requests_.size(), 1u);
  Answer("one");
  EXPECT_EQ(client.Receive(20).size(), 20u);
  EXPECT_EQ(requests_.size(), 1u);
  EXPECT_THAT(client.ReceiveAll(), EndsWith("one"));
  EXPECT_EQ(requests_.size(), 2u);
  Answer("two");
  EXPECT_THAT(client.ReceiveAll(), EndsWith("two"));
  EXPECT_EQ(requests_.size(), 3u);
}

TEST_F(HttpConversationTest, HeadResponsesHaveNoBody) {
  FakeHttpSocket client(&shared_);
  client.Send("HEAD / HTTP/1.1\r\nHost: x\r\n\r\n");
  Answer("body");
  EXPECT_THAT(client.ReceiveAll(), AllOf(HasSubstr("Content-Length: 4\r\n"), EndsWith("\r\n\r\n")));
  client.Send("HEAD / HTTP/1.1\r\nHost: x\r\n\r\n");
  auto stream = repliers_.back()->ReplyInParts({.status = 200, .headers = {}, .body = "body"});
  EXPECT_FALSE(stream->Write("more"));
  stream.reset();
  EXPECT_THAT(client.ReceiveAll(), EndsWith("\r\n\r\n"));
  client.Send(kGet);
  EXPECT_EQ(requests_.size(), 3u);
}

TEST_F(HttpConversationTest, SomeStatusesNeverHaveABody) {
  FakeHttpSocket client(&shared_);
  client.Send("DELETE / HTTP/1.1\r\nHost: x\r\n\r\n");
  repliers_.back()->Reply({.status = 204, .headers = {}, .body = "dropped"});
  EXPECT_THAT(client.ReceiveAll(), AllOf(StartsWith("HTTP/1.1 204 No Content\r\n"),
                                         Not(HasSubstr("Content-Length")), EndsWith("\r\n\r\n")));
}

TEST_F(HttpConversationTest, ExpectContinueIsAnswered) {
  FakeHttpSocket client(&shared_);
  const std::string head =
      "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nExpect: 100-continue\r\n\r\n";
  client.Send(head);
  EXPECT_EQ(client.ReceiveAll(), "HTTP/1.1 100 Continue\r\n\r\n");
  client.Send("hel");
  EXPECT_EQ(client.ReceiveAll(), "");
  client.Send("lo");
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_EQ(requests_[0].body, "hello");
  Answer("ok");
  EXPECT_THAT(client.ReceiveAll(), StartsWith("HTTP/1.1 200 OK\r\n"));

  client.Send(
      "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 999999\r\nExpect: 100-continue\r\n\r\n");
  EXPECT_THAT(client.ReceiveAll(), StartsWith("HTTP/1.1 413 "));
  EXPECT_TRUE(client.IsClosed());
}

TEST_F(HttpConversationTest, RefusalClosesTheConnection) {
  FakeHttpSocket client(&shared_);
  client.Send(std::string("GET / HTTP/1.1\r\nno colon\r\n\r\n") + kGet);
  EXPECT_THAT(client.ReceiveAll(), AllOf(StartsWith("HTTP/1.1 400 Bad Request\r\n"),
                                         HasSubstr("\r\nConnection: close\r\n"),
                                         EndsWith("\r\n\r\na header field has an invalid name\n")));
  EXPECT_TRUE(client.IsClosed());
  EXPECT_TRUE(requests_.empty());
}

TEST_F(HttpConversationTest, RefusalsCanHaveAnotherFormat) {
  shared_.refuse = [](int status, const std::string& reason) -> HttpResponse {
    return {.status = status + 1, .headers = {}, .body = "{" + reason + "}"};
  };
  FakeHttpSocket client(&shared_);
  client.Send("GET / HTTP/1.1\r\nno colon\r\n\r\n");
  EXPECT_THAT(client.ReceiveAll(), AllOf(StartsWith("HTTP/1.1 401 "),
                                         EndsWith("\r\n\r\n{a header field has an invalid name}")));
}

TEST_F(HttpConversationTest, UnansweredRequestGets500) {
  FakeHttpSocket client(&shared_);
  client.Send(kGet);
  repliers_.clear();
  EXPECT_THAT(client.ReceiveAll(), StartsWith("HTTP/1.1 500 "));
}

TEST_F(HttpConversationTest, ResponseAfterDisconnectIsDropped) {
  {
    FakeHttpSocket client(&shared_);
    client.Send(kGet);
    EXPECT_TRUE(repliers_[0]->IsWanted());
  }
  EXPECT_FALSE(repliers_[0]->IsWanted());
  Answer("in vain");
  shared_.tasks->Run();
  EXPECT_TRUE(shared_.idle.empty() && shared_.busy.empty() && shared_.closing.empty());
}

// ---- The limit on all bodies

constexpr char kPost[] = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 600\r\n\r\n";

TEST_F(HttpConversationTest, UnansweredBodiesHaveACommonLimit) {
  shared_.limits.body_bytes_max = 600;
  shared_.limits.all_bodies_bytes_max = 1000;
  FakeHttpSocket first(&shared_);
  first.Send(kPost + std::string(500, 'x'));
  FakeHttpSocket second(&shared_);
  second.Send(kPost + std::string(500, 'x'));
  EXPECT_EQ(second.ReceiveAll(), "");
  second.Send("x");
  EXPECT_EQ(shared_.body_bytes, 500u);
  second.Send(std::string(99, 'x'));
  EXPECT_THAT(second.ReceiveAll(), StartsWith("HTTP/1.1 503 "));
  EXPECT_TRUE(second.IsClosed());

  first.Send(std::string(100, 'x'));
  ASSERT_EQ(requests_.size(), 1u);
  EXPECT_EQ(shared_.body_bytes, 600u);  // The handler has the body now.
  Answer("a");
  EXPECT_THAT(first.ReceiveAll(), EndsWith("a"));
  EXPECT_EQ(shared_.body_bytes, 0u);
}

TEST_F(HttpConversationTest, ClosedConnectionsAndStreamsHaveNoBody) {
  {
    FakeHttpSocket client(&shared_);
    client.Send(kPost + std::string(500, 'x'));
    EXPECT_EQ(shared_.body_bytes, 500u);
  }
  EXPECT_EQ(shared_.body_bytes, 0u);
  FakeHttpSocket client(&shared_);
  client.Send(kPost + std::string(600, 'x'));
  const auto stream = repliers_.back()->ReplyInParts({.status = 200, .headers = {}, .body = "a"});
  EXPECT_NE(client.ReceiveAll(), "");
  EXPECT_EQ(shared_.body_bytes, 0u);
}

// ---- Responses in parts

TEST_F(HttpConversationTest, PartsAreSentImmediately) {
  FakeHttpSocket client(&shared_);
  client.Send(std::string(kGet) + kGet);
  auto stream = repliers_[0]->ReplyInParts({.status = 200, .headers = {}, .body = "first"});
  EXPECT_THAT(client.ReceiveAll(), AllOf(HasSubstr("\r\nTransfer-Encoding: chunked\r\n"),
                                         EndsWith("\r\n\r\n5\r\nfirst\r\n")));
  EXPECT_TRUE(stream->Write(""));
  EXPECT_TRUE(stream->Write("0123456789abcdef"));
  EXPECT_EQ(client.ReceiveAll(), "10\r\n0123456789abcdef\r\n");
  EXPECT_EQ(requests_.size(), 1u);
  stream.reset();
  EXPECT_EQ(client.ReceiveAll(), "0\r\n\r\n");
  EXPECT_EQ(requests_.size(), 2u);
}

TEST_F(HttpConversationTest, Http10BodyEndsWithTheConnection) {
  FakeHttpSocket client(&shared_);
  client.Send("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  auto stream = repliers_[0]->ReplyInParts({.status = 200, .headers = {}, .body = "first"});
  EXPECT_TRUE(stream->Write("second"));
  EXPECT_THAT(client.ReceiveAll(),
              AllOf(HasSubstr("\r\nConnection: close\r\n"), EndsWith("\r\n\r\nfirstsecond")));
  EXPECT_FALSE(client.IsClosed());
  stream.reset();
  EXPECT_EQ(client.ReceiveAll(), "");
  EXPECT_TRUE(client.IsClosed());
}

TEST_F(HttpConversationTest, SlowClientIsDisconnected) {
  FakeHttpSocket client(&shared_);
  client.Send(kGet);
  auto stream = repliers_[0]->ReplyInParts({.status = 200, .headers = {}, .body = ""});
  int parts = 0;
  while (stream->Write(std::string(100, 'x'))) {
    ++parts;
    client.Receive(50);
    ASSERT_LT(parts, 100);
  }
  // A thousand bytes may wait, and the client received half of each part.
  EXPECT_GT(parts, 10);
  EXPECT_FALSE(client.IsClosed());
  client.Receive(0);
  EXPECT_TRUE(client.IsClosed());
  EXPECT_FALSE(stream->Write("x"));
}

// ---- Deadlines

TEST_F(HttpConversationTest, RequestsHaveATimeout) {
  FakeHttpSocket client(&shared_);
  clock_.Advance(absl::Seconds(9));
  client.Send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n");
  for (int i = 0; i < 9; ++i) {  // Each byte arrives in time, but not the request.
    clock_.Advance(absl::Seconds(1));
    client.Send("x");
    client.CheckDeadline();
    EXPECT_EQ(client.ReceiveAll(), "");
  }
  clock_.Advance(absl::Seconds(1));
  client.CheckDeadline();
  EXPECT_THAT(client.ReceiveAll(), StartsWith("HTTP/1.1 408 Request Timeout\r\n"));
  EXPECT_TRUE(client.IsClosed());
}

TEST_F(HttpConversationTest, IdleConnectionIsClosed) {
  FakeHttpSocket silent(&shared_);
  clock_.Advance(shared_.limits.request_timeout);
  silent.CheckDeadline();
  EXPECT_EQ(silent.ReceiveAll(), "");
  EXPECT_TRUE(silent.IsClosed());

  FakeHttpSocket idle(&shared_);
  idle.Send(kGet);
  Answer("a");
  EXPECT_NE(idle.ReceiveAll(), "");
  clock_.Advance(shared_.limits.idle_timeout - absl::Seconds(1));
  idle.CheckDeadline();
  EXPECT_FALSE(idle.IsClosed());
  clock_.Advance(absl::Seconds(1));
  idle.CheckDeadline();
  EXPECT_TRUE(idle.IsClosed());
}

TEST_F(HttpConversationTest, ResponsesHaveATimeout) {
  FakeHttpSocket client(&shared_);
  client.Send(kGet);
  clock_.Advance(shared_.limits.reply_timeout);
  client.CheckDeadline();
  EXPECT_FALSE(repliers_[0]->IsWanted());
  Answer("too late");
  EXPECT_THAT(client.ReceiveAll(), AllOf(StartsWith("HTTP/1.1 503 "), Not(HasSubstr("too late"))));
  EXPECT_TRUE(client.IsClosed());
}

TEST_F(HttpConversationTest, ProgressExtendsTheSendTimeout) {
  FakeHttpSocket client(&shared_);
  client.Send("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  Answer(std::string(10'000, 'x'));
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(client.Receive(100).size(), 100u);
    clock_.Advance(shared_.limits.idle_timeout - absl::Seconds(1));
    client.CheckDeadline();
    EXPECT_FALSE(client.IsClosed());
  }
  clock_.Advance(absl::Seconds(1));
  client.CheckDeadline();
  EXPECT_TRUE(client.IsClosed());
}

TEST_F(HttpConversationTest, StreamsMayPause) {
  FakeHttpSocket client(&shared_);
  client.Send(kGet);
  auto stream = repliers_[0]->ReplyInParts({.status = 200, .headers = {}, .body = "a"});
  EXPECT_NE(client.ReceiveAll(), "");
  clock_.Advance(absl::Hours(10));
  client.CheckDeadline();
  EXPECT_TRUE(stream->Write("b"));
  EXPECT_EQ(client.Receive(0), "");  // Now there are bytes for the client to receive.
  clock_.Advance(shared_.limits.idle_timeout);
  client.CheckDeadline();
  EXPECT_TRUE(client.IsClosed());
}

std::string PostHead(size_t bytes, const std::string& user = "ann") {
  return "POST /" + user + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + std::to_string(bytes) +
         "\r\n\r\n";
}

TEST_F(HttpConversationTest, ARefusedBodyIsNotStored) {
  shared_.limits.body_bytes_max = 1 << 20;
  shared_.screen.admit = [](const HttpRequest&) {
    return HttpAdmission{.refusal = RefuseWithText(401, "who?")};
  };
  FakeHttpSocket client(&shared_);
  client.Send(PostHead(200'001) + std::string(200'000, 'x'));
  EXPECT_EQ(shared_.body_bytes, 0u);
  EXPECT_EQ(client.ReceiveAll(), "");
  client.Send("x");
  EXPECT_THAT(client.ReceiveAll(), StartsWith("HTTP/1.1 401"));
  EXPECT_TRUE(requests_.empty());
}

TEST_F(HttpConversationTest, OneUserCannotTakeTheRoomForAllBodies) {
  shared_.limits.body_bytes_max = 300'000;
  shared_.screen.admit = [](const HttpRequest& head) { return HttpAdmission{.user = head.path}; };
  const std::string body(200'000, 'x');
  FakeHttpSocket unfinished(&shared_);
  unfinished.Send(PostHead(200'001) + body);
  FakeHttpSocket second(&shared_);
  second.Send(PostHead(200'000) + body);
  EXPECT_THAT(second.ReceiveAll(), StartsWith("HTTP/1.1 503"));
  FakeHttpSocket other(&shared_);
  other.Send(PostHead(200'000, "bob") + body);
  EXPECT_EQ(requests_.size(), 1u);
}

TEST_F(HttpConversationTest, UnreadResponsesAreBounded) {
  shared_.limits.all_responses_bytes_max = 100'000;
  const std::string page(2'000'000, 'x');
  const auto ask = [&](FakeHttpSocket* client) {
    client->Send(kGet);
    Answer(page);
    return client->Receive(12);
  };
  FakeHttpSocket unread(&shared_);
  EXPECT_EQ(ask(&unread), "HTTP/1.1 200");
  FakeHttpSocket early(&shared_);
  EXPECT_EQ(ask(&early), "HTTP/1.1 503");
  FakeHttpSocket of_user(&shared_);
  of_user.Send(kGet);
  repliers_.back()->Reply({.headers = {}, .body = page, .user = "ann"});
  EXPECT_EQ(of_user.Receive(12), "HTTP/1.1 200");
  EXPECT_FALSE(unread.IsClosed());
  clock_.Advance(shared_.limits.slow_response_after);
  FakeHttpSocket late(&shared_);
  EXPECT_EQ(ask(&late), "HTTP/1.1 200");
  EXPECT_TRUE(unread.IsClosed());
}

TEST_F(HttpConversationTest, UnreadFilesDoNotKeepOthersFromLoadingThem) {
  shared_.limits.all_responses_bytes_max = 100'000;
  FakeHttpSocket unread(&shared_);
  FakeHttpSocket next(&shared_);
  for (FakeHttpSocket* const client : {&unread, &next}) {
    client->Send(kGet);
    Answer(std::string(200'000, 'x'));
    EXPECT_EQ(client->Receive(12), "HTTP/1.1 200");
  }
  EXPECT_TRUE(unread.IsClosed());
}

}  // namespace
}  // namespace warren::net
