#include "links/amqp10/translator.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "amqp/properties.h"
#include "protocols/amqp10/testing/test_client.h"

namespace warren::links {
namespace {

using ::testing::ElementsAre;

// Declares a queue, publishes two messages and consumes them.
class Application {
 public:
  Application()
      : translator_({.user = "guest",
                     .password = base::Secret("guest"),
                     .container_id = "c",
                     .frame_bytes_max = 512},
                    {}) {}

  // Returns the bytes for the server.
  std::string Exchange(std::string_view from_server) {
    unread_ += from_server;
    unread_.erase(0, translator_.FromServer(unread_));
    while (!translator_.to_client().empty()) {
      const std::string frames = std::exchange(translator_.to_client(), {});
      for (std::string_view rest = frames; !rest.empty();) {
        const amqp::FrameResult parsed = amqp::ParseFrame(rest, 0);
        WARREN_CHECK(parsed.status == amqp::FrameStatus::kFrame);
        rest.remove_prefix(parsed.size);
        OnFrame(parsed.frame);
      }
    }
    return std::exchange(translator_.to_server(), {});
  }

  std::vector<std::string> bodies;
  uint64_t confirmed = 0;
  bool is_closed = false;

 private:
  template <typename Method>
  void Send(uint16_t channel, const Method& method, std::string_view body = {}) {
    std::string frames;
    amqp::AppendMethodFrame(&frames, channel, method);
    if (!body.empty()) {
      amqp::AppendContentHeaderFrame(&frames, channel, amqp::kBasicClass, body.size(),
                                     amqp::Properties().Encode());
      amqp::AppendBodyFrame(&frames, channel, body);
    }
    translator_.FromClient(frames);
  }

  void OnFrame(const amqp::FrameView& frame) {
    if (frame.type == amqp::FrameType::kBody) bodies.emplace_back(frame.payload);
    if (frame.type != amqp::FrameType::kMethod) return;
    const amqp::Method method = amqp::DecodeMethod(frame.payload).value();
    if (std::holds_alternative<amqp::ConnectionStart>(method)) Send(1, amqp::ChannelOpen{});
    if (std::holds_alternative<amqp::ChannelOpenOk>(method))
      Send(1, amqp::QueueDeclare{.queue = "q", .durable = true});
    if (std::holds_alternative<amqp::QueueDeclareOk>(method)) {
      Send(1, amqp::ConfirmSelect{});
      for (const std::string& body : {std::string("small"), std::string(600, 'l')})
        Send(1, amqp::BasicPublish{.routing_key = "q"}, body);
      Send(1, amqp::BasicConsume{.queue = "q", .consumer_tag = "c"});
    }
    if (const auto* const ack = std::get_if<amqp::BasicAck>(&method)) confirmed = ack->delivery_tag;
    if (const auto* const deliver = std::get_if<amqp::BasicDeliver>(&method)) {
      Send(1, amqp::BasicAck{.delivery_tag = deliver->delivery_tag});
      if (deliver->delivery_tag == 2) Send(1, amqp::ChannelClose{});
    }
    is_closed |= std::holds_alternative<amqp::ChannelCloseOk>(method);
  }

  Translator translator_;
  std::string unread_;
};

// Returns what the broker has sent, in its parts.
std::vector<std::string> RunWithBroker(Application* application) {
  broker::testing::InMemoryBroker broker;
  auto connection = broker.Connect<frames::Connection>(broker::Peer(), "AMQP", [] {});
  std::vector<std::string> sent = {""};
  std::string unread;
  for (int turn = 0; turn < 100 && !application->is_closed; ++turn) {
    unread += application->Exchange(sent.back());
    unread.erase(0, connection->OnBytes(base::Bytes::Copy(unread)).consumed);
    broker.Turn();
    broker.Run();
    base::BytesChain output;
    connection->TakeOutput(&output, SIZE_MAX);
    connection->OnWritten(output.size(), 0);
    sent.emplace_back(output.Flatten().view());
  }
  EXPECT_EQ(broker.Ready("q"), 0u);
  broker.Disconnect(std::move(connection), "gone");
  broker.Run();
  return sent;
}

TEST(Amqp10TranslatorTest, DeclaresPublishesAndConsumes) {
  Application application;
  RunWithBroker(&application);
  EXPECT_THAT(application.bodies, ElementsAre("small", std::string(600, 'l')));
  EXPECT_EQ(application.confirmed, 2u);
  EXPECT_TRUE(application.is_closed);
}

TEST(Amqp10TranslatorTest, AStaleAnnotationDoesNotHideTheDeliveryCount) {
  std::string message;
  amqp10::Writer writer(&message);
  amqp10::DescribeSection(amqp10::Section::kHeader, &writer);
  const amqp10::Writer::Open header = writer.BeginList();
  for (int i = 0; i < 4; ++i) writer.Null();
  writer.Uint(7);
  writer.End(header);
  amqp10::DescribeSection(amqp10::Section::kMessageAnnotations, &writer);
  const amqp10::Writer::Open annotations = writer.BeginMap();
  writer.Symbol("x-delivery-count");
  writer.Uint(2);
  writer.End(annotations);
  amqp10::DescribeSection(amqp10::Section::kData, &writer);
  writer.Binary("body");

  TranslatedMessages messages;
  const auto received = messages.ToClient(message, TranslatedMessages::Body::kConverted);
  const amqp::Properties properties = amqp::Properties::DecodeValid(received.content.properties);
  EXPECT_EQ(properties.headers.value().Find("x-delivery-count")->AsInteger(), 7);
}

TEST(Amqp10TranslatorTest, SurvivesAChangeOfEachByteOfTheServer) {
  Application first;
  std::vector<std::string> parts = RunWithBroker(&first);
  size_t failures = 0;
  for (std::string& part : parts) {
    for (char& byte : part) {
      const char original = byte;
      for (const int changed : {0, original + 1, original - 1, 0x40, 0x41, 0xff}) {
        byte = static_cast<char>(changed);
        Application application;
        for (const std::string& each : parts) application.Exchange(each);
        failures += application.is_closed ? 0 : 1;
        EXPECT_LE(application.confirmed, 2u);
      }
      byte = original;
    }
  }
  EXPECT_GT(failures, 1000u);
}

}  // namespace
}  // namespace warren::links
