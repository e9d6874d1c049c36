// Invalid and malicious input, named after the advisories of affected brokers and clients.
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/sasl.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/testing/test_client.h"

namespace warren::broker::amqp091 {
namespace {

using testing::InMemoryBroker;
using testing::TestClient;

// A frame for each method, with default values.
template <size_t at = 0>
void AppendEachMethod(uint16_t channel, std::vector<std::string>* frames) {
  if constexpr (at < std::variant_size_v<amqp::Method>) {
    using MethodT = std::variant_alternative_t<at, amqp::Method>;
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, channel, MethodT());
    frames->push_back(std::move(bytes));
    AppendEachMethod<at + 1>(channel, frames);
  }
}

std::vector<std::string> EachMethod(uint16_t channel) {
  std::vector<std::string> frames;
  AppendEachMethod(channel, &frames);
  return frames;
}

std::string MethodFrame(std::string_view payload, uint16_t channel = 1) {
  std::string bytes(amqp::kFrameHeaderSize, '\0');
  amqp::PutFrameHeader(bytes.data(), amqp::FrameType::kMethod, channel, payload.size());
  return bytes + std::string(payload) + amqp::kFrameEnd;
}

// Returns the fields of a table that is nested `depth` times.
std::string NestedTables(size_t depth) {
  std::string fields;
  for (size_t left = depth; left > 0; --left) {
    std::string outer("\1aF\0\0\0\0", 7);
    amqp::PutInteger(outer.data() + 3, static_cast<uint32_t>(7 * (depth - left)));
    fields.insert(0, outer);
  }
  return fields;
}

class HostileTest : public ::testing::Test {
 protected:
  static void Open(TestClient& client) {
    ASSERT_TRUE(client.Open());
    ASSERT_TRUE(client.OpenChannel(1));
  }
  // The connection was closed, or the client has received a close.
  static bool Ends(TestClient& client) {
    while (const auto frame = client.Next()) {
      if (frame->id() == amqp::ConnectionClose::kId) return true;
    }
    return client.IsCut();
  }

  InMemoryBroker broker_;
};

// CVE-2016-4432, CVE-2015-0203, CVE-2015-0224, CVE-2019-0200.
TEST_F(HostileTest, AllMethodsBeforeTheConnectionIsOpen) {
  for (const uint16_t channel : {uint16_t{0}, uint16_t{1}}) {
    for (int state = 0; state < 3; ++state) {
      for (const std::string& frame : EachMethod(channel)) {
        TestClient client(&broker_);
        client.SendBytes(amqp::kProtocolHeader);
        if (state > 0) {
          const std::string response =
              amqp::EncodePlain({.username = "guest", .password = base::Secret("guest")});
          client.Send(0, amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = response});
        }
        if (state > 1) client.Send(0, amqp::ConnectionTuneOk{});
        client.SendBytes(frame);
        EXPECT_FALSE(client.connection().IsOpen() && client.connection().Describe().channels > 0);
        client.SendBytes(frame);
      }
    }
  }
  EXPECT_EQ(broker_.registry.channels(), 0u);
  EXPECT_EQ(broker_.directory.asked(), 0u);
}

TEST_F(HostileTest, AllMethodsOnAnOpenChannel) {
  for (const uint16_t channel : {uint16_t{0}, uint16_t{1}, uint16_t{2}}) {
    for (const std::string& frame : EachMethod(channel)) {
      TestClient client(&broker_);
      Open(client);
      client.SendBytes(frame);
      client.SendBytes(frame);
      client.Names();
    }
  }
  EXPECT_EQ(broker_.registry.channels(), 0u);
  EXPECT_EQ(broker_.registry.connections(), 0u);
}

TEST_F(HostileTest, AllMethodsInsteadOfAContentHeader) {
  for (const std::string& frame : EachMethod(1)) {
    TestClient client(&broker_);
    Open(client);
    client.Send(1, amqp::BasicPublish{.routing_key = "q"});
    client.SendBytes(frame);
    EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 505);
  }
}

TEST_F(HostileTest, InvalidMethods) {
  for (const std::string& payload :
       {std::string("\0\x3c\xff\xff", 4), std::string("\xff\xff\0\1", 4), std::string("\0\x3c", 2),
        std::string(), std::string("\0\x32\0\x0a", 4)}) {
    TestClient client(&broker_);
    Open(client);
    client.SendBytes(MethodFrame(payload));
    EXPECT_TRUE(Ends(client));
  }
}

// CVE-2026-67225: a length of four gigabytes before the login.
TEST_F(HostileTest, MissingBytes) {
  TestClient client(&broker_);
  Open(client);
  client.SendBytes(std::string("\1\0\1\xff\xff\xff\xff", 7));
  EXPECT_TRUE(Ends(client));
}

TEST_F(HostileTest, InvalidFrames) {
  for (const std::string& bytes :
       {std::string("\4\0\0\0\0\0\0\xce", 8), std::string("\1\0\0\0\0\0\0\0", 8),
        std::string("\xff", 1), std::string("\3\0\0\0\0\0\0\xce", 8),
        std::string("\2\0\0\0\0\0\0\xce", 8), std::string("\2\0\1\0\0\0\0\xce", 8)}) {
    TestClient client(&broker_);
    Open(client);
    client.SendBytes(bytes);
    EXPECT_TRUE(Ends(client));
  }
}

// CVE-2026-67235: the header announces a kilobyte, and a gigabyte follows.
TEST_F(HostileTest, BodiesLongerThanAnnounced) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 1000, {"\0\0", 2});
  for (int i = 0; i < 3; ++i) amqp::AppendBodyFrame(&bytes, 1, std::string(400, 'x'));
  client.SendBytes(bytes);
  EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 501);
}

// The start of a message: its header announces more than `sent` bytes of body.
std::string BeginningOfMessage(uint16_t channel, size_t properties, size_t sent) {
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, channel, amqp::BasicPublish{.routing_key = "q"});
  std::string list("\0\0", 2);
  if (properties > 0) {
    amqp::Properties with;
    with.headers = amqp::Table{{"padding", std::string(properties, 'x')}};
    list = with.Encode();
  }
  amqp::AppendContentHeaderFrame(&bytes, channel, amqp::kBasicClass, sent + 1, list);
  if (sent > 0) amqp::AppendBodyFrame(&bytes, channel, std::string(sent, 'x'));
  return bytes;
}

TEST_F(HostileTest, IncompleteMessagesOnManyChannels) {
  broker_.config.unfinished = {.connection_bytes_max = 50'000, .shard_bytes_max = 1'000'000};
  TestClient client(&broker_);
  Open(client);
  client.SendBytes(BeginningOfMessage(1, 0, 20'000));
  for (uint16_t channel = 2; channel <= 3; ++channel) {
    ASSERT_TRUE(client.OpenChannel(channel));
    client.SendBytes(BeginningOfMessage(channel, 0, 20'000));
  }
  EXPECT_EQ(client.Expect<amqp::ChannelClose>(1).reply_code, 311) << "its message began first";
  EXPECT_TRUE(client.HearsNothing());
  EXPECT_EQ(broker_.unfinished_bytes(), 40'000u);

  // Other channels still work.
  std::string rest;
  amqp::AppendBodyFrame(&rest, 3, "x");
  client.SendBytes(rest);
  client.Call<amqp::QueueDeclareOk>(3, amqp::QueueDeclare{.queue = "r"});
  EXPECT_EQ(broker_.unfinished_bytes(), 20'000u);
  client.Disconnect();
  EXPECT_EQ(broker_.unfinished_bytes(), 0u);
}

TEST_F(HostileTest, LargeHeadersOfIncompleteMessages) {
  broker_.config.unfinished = {.connection_bytes_max = 15'000, .shard_bytes_max = 1'000'000};
  TestClient client(&broker_);
  Open(client);
  client.SendBytes(BeginningOfMessage(1, 10'000, 0));
  ASSERT_TRUE(client.OpenChannel(2));
  client.SendBytes(BeginningOfMessage(2, 10'000, 0));
  EXPECT_EQ(client.Expect<amqp::ChannelClose>(1).reply_code, 311);
}

TEST_F(HostileTest, IncompleteMessagesOnManyConnections) {
  broker_.config.unfinished = {.connection_bytes_max = 50'000, .shard_bytes_max = 70'000};
  TestClient first(&broker_);
  TestClient second(&broker_);
  Open(first);
  Open(second);
  first.SendBytes(BeginningOfMessage(1, 0, 40'000));
  second.SendBytes(BeginningOfMessage(1, 0, 40'000));
  EXPECT_TRUE(second.HearsNothing());
  EXPECT_EQ(first.Expect<amqp::ChannelClose>(1).reply_code, 311);
  EXPECT_EQ(broker_.unfinished_bytes(), 40'000u);
}

TEST_F(HostileTest, IncompleteMessagesMayUseTheRoomOfOtherShards) {
  broker_.config.unfinished = {.shard_bytes_max = 70'000, .node_bytes_max = 200'000};
  TestClient first(&broker_);
  TestClient second(&broker_);
  TestClient third(&broker_);
  for (TestClient* const client : {&first, &second, &third}) Open(*client);
  first.SendBytes(BeginningOfMessage(1, 0, 40'000));
  second.SendBytes(BeginningOfMessage(1, 0, 40'000));
  EXPECT_TRUE(first.HearsNothing());
  broker_.AddUnfinishedOfOtherShards(100'000);
  third.SendBytes(BeginningOfMessage(1, 0, 40'000));
  EXPECT_EQ(first.Expect<amqp::ChannelClose>(1).reply_code, 311);
  EXPECT_EQ(broker_.unfinished_bytes(), 80'000u);
}

// CVE-2026-69220: nested tables.
TEST_F(HostileTest, DeeplyNestedTables) {
  const std::string table = NestedTables(10'000);
  TestClient client(&broker_);
  Open(client);
  client.Send(1, amqp::QueueDeclare{.queue = "q", .arguments = amqp::TableView(table)});
  EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 502);
}

TEST_F(HostileTest, DeepOrMalformedClientProperties) {
  const std::string response =
      amqp::EncodePlain({.username = "guest", .password = base::Secret("guest")});
  for (const std::string& properties : {NestedTables(1000), std::string("\1aF\0\0\0\3\1k?", 10)}) {
    TestClient client(&broker_);
    client.SendBytes(amqp::kProtocolHeader);
    client.Expect<amqp::ConnectionStart>(0);
    client.Send(0, amqp::ConnectionStartOk{.client_properties = amqp::TableView(properties),
                                           .mechanism = "PLAIN",
                                           .response = response});
    EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 502);
  }
}

TEST_F(HostileTest, TruncatedTables) {
  const std::string table("\5count\x49\0", 8);
  TestClient client(&broker_);
  Open(client);
  client.Send(1, amqp::BasicConsume{.queue = "q", .arguments = amqp::TableView(table)});
  client.Names();
  TestClient other(&broker_);
  Open(other);
  other.Send(1, amqp::QueueDeclare{.queue = "q", .arguments = amqp::TableView(table)});
  EXPECT_EQ(other.Expect<amqp::ConnectionClose>(0).reply_code, 502);
}

TEST_F(HostileTest, TruncatedProperties) {
  for (const std::string& properties :
       {std::string("\xff\xff", 2), std::string("\x80\0\xff", 3), std::string("\x20\0\0\0\0\7a", 7),
        std::string("\0\1\0", 3), std::string("\0", 1), std::string()}) {
    TestClient client(&broker_);
    Open(client);
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, properties);
    client.SendBytes(bytes);
    EXPECT_TRUE(Ends(client)) << properties.size();
  }
}

// Consumers would receive them, and many clients decode nested tables recursively.
TEST_F(HostileTest, DeepOrMalformedHeaders) {
  const std::string table = amqp::EncodeTable({{"k", "v"}});
  for (const std::string& headers : {NestedTables(20), NestedTables(10'000), std::string("\1k?", 3),
                                     table + "\1", std::string("\1aF\0\0\0\3\1k?", 10)}) {
    TestClient client(&broker_);
    Open(client);
    std::string properties("\x20\0\0\0\0\0", 6);
    amqp::PutInteger(properties.data() + 2, static_cast<uint32_t>(headers.size()));
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "nowhere"});
    amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 0, properties + headers);
    client.SendBytes(bytes);
    if (headers == NestedTables(20)) {
      EXPECT_TRUE(client.HearsNothing());
    } else {
      EXPECT_EQ(client.Expect<amqp::ConnectionClose>(0).reply_code, 502);
    }
  }
}

// LavinMQ #1094, GHSA-j497: names of 255 bytes.
TEST_F(HostileTest, NamesOfMaximumLength) {
  TestClient client(&broker_);
  Open(client);
  const std::string name(255, 'n');
  client.Call<amqp::QueueDeclareOk>(1, amqp::QueueDeclare{.queue = name});
  client.Call<amqp::ExchangeDeclareOk>(1,
                                       amqp::ExchangeDeclare{.exchange = name, .type = "direct"});
  client.Call<amqp::QueueBindOk>(
      1, amqp::QueueBind{.queue = name, .exchange = name, .routing_key = name});
  client.Call<amqp::BasicConsumeOk>(1, amqp::BasicConsume{.queue = name, .consumer_tag = name});
  client.Publish(1, name, name, "x");
  const auto got = client.NextMessage();
  ASSERT_TRUE(got);
  EXPECT_EQ(got->exchange, name);
  EXPECT_EQ(got->consumer_tag, name);
  const auto close =
      client.Call<amqp::ChannelClose>(1, amqp::ExchangeDeclare{.exchange = "e", .type = name});
  EXPECT_LE(close.reply_text.size(), 255u);
}

TEST_F(HostileTest, CloseDuringAMessage) {
  TestClient client(&broker_);
  Open(client);
  std::string bytes;
  amqp::AppendMethodFrame(&bytes, 1, amqp::BasicPublish{.routing_key = "q"});
  amqp::AppendContentHeaderFrame(&bytes, 1, amqp::kBasicClass, 1000, {"\0\0", 2});
  amqp::AppendMethodFrame(&bytes, 0, amqp::ConnectionClose{.reply_code = 200});
  client.SendBytes(bytes);
  client.Expect<amqp::ConnectionCloseOk>(0);
  EXPECT_TRUE(client.HearsNothing());
}

TEST_F(HostileTest, FramesAfterClose) {
  TestClient client(&broker_);
  Open(client);
  client.Send(0, amqp::ConnectionClose{.reply_code = 200});
  for (const std::string& frame : EachMethod(1)) client.SendBytes(frame);
  EXPECT_EQ(client.Names(), "connection.close-ok");
}

// Text that contains input of a client is truncated, not refused.
TEST_F(HostileTest, LongTextsInErrors) {
  TestClient client(&broker_);
  Open(client);
  const std::string name(255, 'x');
  const auto close = client.Call<amqp::ChannelClose>(1, amqp::QueuePurge{.queue = name});
  EXPECT_EQ(close.reply_code, 404);
  EXPECT_EQ(close.reply_text.size(), 255u);
}

}  // namespace
}  // namespace warren::broker::amqp091
