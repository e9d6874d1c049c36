#include "shovel/http_forwarder.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "shovel/testing/shovel_test.h"

namespace warren::shovel {
namespace {

namespace client = amqp::client;
using ::testing::HasSubstr;

class HttpForwarderTest : public testing::ShovelTest {};

constexpr char kToHttp[] =
    R"("src-queue": "in", "dest-protocol": "http", "dest-uri": "http://h/hook")";

TEST_F(HttpForwarderTest, PostsMessagesOneByOneAndAcknowledgesAcceptedOnes) {
  Declare(&source_, "in");
  Publish("", "in", 3);
  const auto run = Start(kToHttp);
  EXPECT_TRUE(run->is_running);
  ASSERT_EQ(run->posts.size(), 1);
  EXPECT_THAT(run->posts[0].first, HasSubstr("AMQP-Routing-Key: in\r\n"));
  EXPECT_EQ(run->posts[0].second, "body");
  run->Answer(200);
  run->Answer(204);
  EXPECT_EQ(run->posts.size(), 3);
  EXPECT_EQ(run->counters().settled, 2);
  run->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 1);
}

// Even for errors such as 404: if the path in the definition is wrong, the queue must keep its
// messages.
TEST_F(HttpForwarderTest, PostsAMessageAgainUntilTheServerAcceptsIt) {
  Declare(&source_, "in");
  Publish("", "in", 2);
  const auto run = Start(kToHttp);
  const std::vector<absl::StatusOr<int>> failures = {503, 404, 401,
                                                     429, 302, absl::UnavailableError("refused")};
  absl::Duration delay = HttpForwarder::kDelayMin;
  for (size_t i = 0; i < failures.size(); ++i) {
    run->Answer(failures[i]);
    EXPECT_EQ(run->posts.size(), i + 1);
    run->Pass(delay - absl::Milliseconds(1));
    EXPECT_EQ(run->posts.size(), i + 1);
    for (int second = 0; second < 2; ++second) run->Pass(absl::Seconds(1));
    EXPECT_EQ(run->posts.size(), i + 2);
    delay = delay * 2;
  }
  EXPECT_EQ(run->counters().refused, failures.size());
  EXPECT_EQ(run->logic().Describe().at("reason").as_string(), "refused");
  run->Answer(201);
  EXPECT_FALSE(run->logic().Describe().contains("reason"));
  EXPECT_EQ(run->counters().settled, 1);
}

TEST_F(HttpForwarderTest, AMessageThatTheServerRefusesPermanentlyIsDeadLettered) {
  Declare(&source_, "dead");
  OnChannel(&source_, [](client::Channel& channel) {
    client::QueueSpec queue("in");
    queue.arguments = {{"x-dead-letter-exchange", ""}, {"x-dead-letter-routing-key", "dead"}};
    channel.DeclareQueue(queue, nullptr);
  });
  Publish("", "in", 2);
  const auto run = Start(kToHttp);
  run->Answer(422);
  run->Answer(200);
  EXPECT_EQ(source_.Ready("dead"), 1);
  run->Cut(links::End::kSource);
  EXPECT_EQ(source_.Ready("in"), 0);
}

}  // namespace
}  // namespace warren::shovel
