// The answers do not depend on how the client's bytes are split into reads.
#include <string>

#include "gtest/gtest.h"

#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using testing::InMemoryBroker;
using testing::TestClient;

// A typical session of a client as one sequence of bytes.
std::string Conversation() {
  std::string bytes;
  const auto say = [&bytes](uint16_t channel, const auto& method) {
    amqp::AppendMethodFrame(&bytes, channel, method);
  };
  const auto publish = [&](uint16_t channel, std::string_view exchange, std::string_view key,
                           size_t size, bool mandatory = false) {
    say(channel,
        amqp::BasicPublish{.exchange = exchange, .routing_key = key, .mandatory = mandatory});
    amqp::AppendContentHeaderFrame(&bytes, channel, amqp::kBasicClass, size, {"\x10\0\2", 3});
    while (size > 0) {
      const size_t part = std::min<size_t>(size, 3000);
      amqp::AppendBodyFrame(&bytes, channel, std::string(part, 'b'));
      size -= part;
    }
  };
  say(1, amqp::ChannelOpen{});
  say(1, amqp::QueueDeclare{.queue = "q", .durable = true});
  say(1, amqp::QueueBind{.queue = "q", .exchange = "amq.topic", .routing_key = "a.#"});
  say(1, amqp::ConfirmSelect{});
  publish(1, "amq.topic", "a.b", 10);
  publish(1, "amq.topic", "b", 10, true);
  publish(1, "", "q", 10'000);
  say(1, amqp::BasicQos{.prefetch_count = 1});
  say(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
  amqp::AppendHeartbeatFrame(&bytes);
  say(1, amqp::BasicCancel{.consumer_tag = "c"});
  say(1, amqp::ChannelClose{.reply_code = 200});
  say(1, amqp::ChannelOpen{});
  say(1, amqp::TxSelect{});
  publish(1, "", "q", 1);
  say(1, amqp::TxCommit{});
  say(1, amqp::BasicGet{.queue = "q"});
  say(1, amqp::QueueDeclare{.queue = "none", .passive = true});
  publish(1, "", "q", 5);
  say(1, amqp::ChannelCloseOk{});
  say(0, amqp::ConnectionClose{.reply_code = 200});
  return bytes;
}

std::string Answers(size_t chunk) {
  InMemoryBroker broker;
  TestClient client(&broker, {.chunk = chunk});
  EXPECT_TRUE(client.Open());
  client.SendBytes(Conversation());
  EXPECT_EQ(client.unread(), 0u);
  return client.transcript();
}

// Confirms may be sent together or individually. All other bytes must be equal.
std::string WithoutConfirms(const std::string& transcript) {
  std::string rest = transcript;
  std::string kept;
  while (!rest.empty()) {
    const amqp::FrameResult result = amqp::ParseFrame(rest, 0);
    if (result.status != amqp::FrameStatus::kFrame) return "not frames";
    const bool is_ack = result.frame.type == amqp::FrameType::kMethod &&
                        amqp::PeekMethodId(result.frame.payload) == amqp::BasicAck::kId;
    if (!is_ack) kept += rest.substr(0, result.size);
    rest.erase(0, result.size);
  }
  return kept;
}

TEST(ChunksTest, SplitInputGivesTheSameOutput) {
  const std::string whole = WithoutConfirms(Answers(SIZE_MAX));
  for (const size_t chunk : {1u, 2u, 7u, 8u, 100u, 1000u, 4096u}) {
    EXPECT_EQ(WithoutConfirms(Answers(chunk)), whole) << chunk;
  }
}

}  // namespace
}  // namespace warren::broker::amqp091
