// Tests of the client over real sockets, against a scripted server on the loopback interface.
#include "amqp/client/connection.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/client/co.h"
#include "amqp/client/testing/scripted_server.h"
#include "amqp/properties.h"
#include "tests/support/status_matchers.h"

namespace warren::amqp::client {
namespace {

namespace asio = boost::asio;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

template <typename M>
std::string Frame(uint16_t channel, const M& method) {
  std::string frame;
  AppendMethodFrame(&frame, channel, method);
  return frame;
}

// Accepts the calls of these tests, confirms each message, and delivers three messages to each
// consumer.
std::string AcceptCall(uint16_t channel, const Method& method) {
  if (const auto* declare = std::get_if<QueueDeclare>(&method)) {
    if (declare->queue == "missing") {
      return Frame(channel, ChannelClose{.reply_code = 404,
                                         .reply_text = "NOT_FOUND - no queue 'missing'",
                                         .class_id = 50,
                                         .method_id = 10});
    }
    return Frame(channel, QueueDeclareOk{.queue = declare->queue, .message_count = 1});
  }
  if (std::holds_alternative<ConfirmSelect>(method)) return Frame(channel, ConfirmSelectOk{});
  if (const auto* publish = std::get_if<BasicPublish>(&method)) {
    // These tests publish only one message per channel.
    if (publish->routing_key == "refused") return Frame(channel, BasicNack{.delivery_tag = 1});
    if (publish->routing_key == "never") return "";
    return Frame(channel, BasicAck{.delivery_tag = 1, .multiple = false});
  }
  if (const auto* consume = std::get_if<BasicConsume>(&method)) {
    std::string frames = Frame(channel, BasicConsumeOk{.consumer_tag = consume->consumer_tag});
    for (uint64_t tag = 1; tag <= 3; ++tag) {
      frames += Frame(channel, BasicDeliver{.consumer_tag = consume->consumer_tag,
                                            .delivery_tag = tag,
                                            .redelivered = false,
                                            .exchange = "",
                                            .routing_key = "q"});
      const std::string body(tag == 2 ? 300'000 : 10, static_cast<char>('0' + tag));
      AppendContentHeaderFrame(&frames, channel, kBasicClass, body.size(), {"\0\0", 2});
      for (size_t at = 0; at < body.size(); at += 100'000) {
        AppendBodyFrame(&frames, channel, std::string_view(body).substr(at, 100'000));
      }
    }
    return frames;
  }
  if (std::holds_alternative<ChannelClose>(method)) return Frame(channel, ChannelCloseOk{});
  return "";
}

class ClientConnectionTest : public ::testing::Test {
 protected:
  ClientConnectionTest() : context_(1), server_(&context_, AcceptCall) {}

  // Runs a coroutine and the server until the coroutine has finished.
  void Run(asio::awaitable<void> task) {
    bool finished = false;
    asio::co_spawn(context_, std::move(task), [&](const std::exception_ptr& thrown) {
      EXPECT_EQ(thrown, nullptr);
      finished = true;
      context_.stop();
    });
    context_.run();
    EXPECT_TRUE(finished);
  }

  asio::io_context context_;
  ScriptedServer server_;
};

asio::awaitable<void> OpenAndClose(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  EXPECT_THAT(connection, IsOk());
  if (!connection.ok()) co_return;
  EXPECT_TRUE((*connection)->is_open());
  co_await co::Close(*connection);
  EXPECT_FALSE((*connection)->is_open());
  const absl::Status why = co_await co::Closed(*connection);
  EXPECT_THAT(why, StatusIs(absl::StatusCode::kCancelled));
}

TEST_F(ClientConnectionTest, OpensAndCloses) { Run(OpenAndClose(&context_, server_.Options())); }

asio::awaitable<void> CloseWhilePaused(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  (*connection)->PauseReading();
  const auto begin = std::chrono::steady_clock::now();
  co_await co::Close(*connection);
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(4));  // No timeout.
}

TEST_F(ClientConnectionTest, ClosesWhileReadingIsPaused) {
  Run(CloseWhilePaused(&context_, server_.Options()));
}

asio::awaitable<void> OpenUnreachable(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  EXPECT_THAT(connection, StatusIs(absl::StatusCode::kUnavailable, HasSubstr("connect")));
}

TEST_F(ClientConnectionTest, UnreachableServerIsUnavailable) {
  const ConnectionOptions options = server_.Options();
  server_.StopAccepting();
  Run(OpenUnreachable(&context_, options));
}

asio::awaitable<void> OpenSilent(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  EXPECT_THAT(connection, StatusIs(absl::StatusCode::kDeadlineExceeded));
}

TEST_F(ClientConnectionTest, SilentServerTimesOut) {
  asio::ip::tcp::acceptor silent(context_, {asio::ip::address_v4::loopback(), 0});
  ConnectionOptions options;
  options.port = silent.local_endpoint().port();
  options.open_timeout = absl::Milliseconds(50);
  Run(OpenSilent(&context_, options));
}

asio::awaitable<void> CallAndPublish(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  const auto channel = co_await co::OpenChannel(*connection);
  EXPECT_THAT(channel, IsOk());
  const auto declared = co_await co::DeclareQueue(*channel, QueueSpec("q"));
  EXPECT_THAT(declared, IsOk());
  EXPECT_EQ(declared->name, "q");
  EXPECT_THAT(co_await co::SelectConfirms(*channel), IsOk());
  EXPECT_THAT(co_await co::PublishConfirmed(*channel, "", "q", "", base::Bytes::Copy("hello")),
              IsOk());
  const auto other = co_await co::OpenChannel(*connection);
  EXPECT_THAT(co_await co::SelectConfirms(*other), IsOk());
  EXPECT_THAT(co_await co::PublishConfirmed(*other, "", "refused", "", base::Bytes::Copy("no")),
              StatusIs(absl::StatusCode::kAborted));
  const auto third = co_await co::OpenChannel(*connection);
  EXPECT_THAT(co_await co::DeclareQueue(*third, QueueSpec("missing")),
              StatusIs(absl::StatusCode::kNotFound));
  EXPECT_THAT(co_await co::DeclareQueue(*third, QueueSpec("q")),
              StatusIs(absl::StatusCode::kNotFound));
  co_await co::Close(*connection);
}

TEST_F(ClientConnectionTest, CallsAndConfirmsAreAwaited) {
  Run(CallAndPublish(&context_, server_.Options()));
}

asio::awaitable<void> ConsumeThree(asio::io_context* context, ConnectionOptions options,
                                   std::vector<size_t>* sizes) {
  const auto connection = co_await co::Open(context, options);
  const auto channel = co_await co::OpenChannel(*connection);
  Channel::OnDelivery count = [sizes, open = connection->get()](const DeliveryView& delivery) {
    sizes->push_back(delivery.body.size());
    if (sizes->size() == 3) open->Close([] {});
  };
  EXPECT_THAT(co_await co::Consume(*channel, ConsumeSpec("q"), std::move(count)), IsOk());
  (co_await co::Closed(*connection)).IgnoreError();
}

TEST_F(ClientConnectionTest, SmallAndLargeDeliveriesArrive) {
  std::vector<size_t> sizes;
  Run(ConsumeThree(&context_, server_.Options(), &sizes));
  EXPECT_THAT(sizes, ElementsAre(10u, 300'000u, 10u));
}

TEST_F(ClientConnectionTest, HeartbeatsAreSentWhileReadingIsPaused) {
  ConnectionOptions options = server_.Options();
  options.heartbeat_seconds = 1;
  std::shared_ptr<Connection> paused;
  Connection::Open(&context_, options, [&paused](auto connection) {
    EXPECT_THAT(connection, IsOk());
    paused = *connection;
    paused->PauseReading();
  });
  bool heard = false;
  server_.OnHeartbeat([&] {
    heard = true;
    context_.stop();
  });
  context_.run_for(std::chrono::seconds(30));
  EXPECT_TRUE(heard);
}

asio::awaitable<void> PublishMuch(asio::io_context* context, ConnectionOptions options) {
  const auto connection = co_await co::Open(context, options);
  const auto channel = co_await co::OpenChannel(*connection);
  const std::string body(50'000, 'x');
  uint64_t waits = 0;
  for (int i = 0; i < 1000; ++i) {
    const Message message{.exchange = "", .routing_key = "never"};
    EXPECT_THAT((*channel)->Publish(message, base::Bytes::Copy(body)), IsOk());
    waits += (*connection)->WouldBlock() ? 1 : 0;
    co_await co::Writable(*connection);
    EXPECT_LE((*connection)->unwritten_bytes(), 2 * options.unwritten_bytes_high + 200'000);
  }
  EXPECT_GT(waits, 0u);
  co_await co::Close(*connection);
}

TEST_F(ClientConnectionTest, APublisherCanWaitForTheSocket) {
  Run(PublishMuch(&context_, server_.Options()));
}

asio::awaitable<void> LoseTheServer(asio::io_context* context, ScriptedServer* server) {
  const auto connection = co_await co::Open(context, server->Options());
  const auto channel = co_await co::OpenChannel(*connection);
  EXPECT_THAT(co_await co::SelectConfirms(*channel), IsOk());
  std::optional<absl::Status> confirmed;
  const auto number = (*channel)->Publish({.exchange = "", .routing_key = "never"}, base::Bytes());
  (*channel)->WhenConfirmed(*number, [&confirmed](absl::Status status) { confirmed = status; });
  server->Drop();
  EXPECT_THAT(co_await co::Closed(*connection), StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_TRUE(confirmed.has_value());
  EXPECT_THAT(*confirmed, StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_THAT(co_await co::OpenChannel(*connection), StatusIs(absl::StatusCode::kUnavailable));
}

TEST_F(ClientConnectionTest, AllWaitersAreNotifiedOfAConnectionFailure) {
  Run(LoseTheServer(&context_, &server_));
}

}  // namespace
}  // namespace warren::amqp::client
