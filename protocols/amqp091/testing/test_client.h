// TestClient: an AMQP client that is controlled by the test.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "amqp/methods.h"
#include "amqp/properties.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/connection.h"

namespace warren::broker::testing {

// A frame that the broker has sent. Its payload is valid until the client is destroyed.
struct HeardFrame {
  amqp::FrameType type = amqp::FrameType::kMethod;
  uint16_t channel = 0;
  std::string_view payload;

  amqp::MethodId id() const;
  // "queue.declare-ok", "header", "body", "heartbeat".
  std::string Name() const;
};

// A message that was received with deliver, get-ok or return.
struct HeardMessage {
  std::string exchange;
  std::string routing_key;
  std::string consumer_tag;
  uint64_t tag = 0;
  bool redelivered = false;
  uint32_t messages_left = 0;  // For get-ok.
  uint16_t reply_code = 0;     // For return.
  amqp::Properties properties;
  std::string body;
};

struct ClientOptions {
  std::string user = "guest";
  std::string password = "guest";
  std::string vhost = "/";
  std::string mechanism = "PLAIN";
  // All capabilities.
  std::vector<std::string> capabilities = {
      "publisher_confirms", "exchange_exchange_bindings", "basic.nack",
      "connection.blocked", "consumer_cancel_notify",     "authentication_failure_close"};
  uint16_t channel_max = 0;
  uint32_t frame_max = 0;
  uint16_t heartbeat = 0;
  Peer peer = {};
  size_t chunk = SIZE_MAX;  // The client's bytes are split into pieces of this size.
};

// Thread safety: one thread.
class TestClient {
 public:
  explicit TestClient(InMemoryBroker* broker, ClientOptions options = {});
  ~TestClient();
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // Executes the handshake up to connection.open-ok. Returns false if the broker sent another frame
  // (Next() returns it) or none.
  bool Open();
  bool OpenChannel(uint16_t channel);

  // ---- Sending. Each function runs the broker until it is idle.

  void SendBytes(std::string_view bytes);
  template <typename MethodT>
  void Send(uint16_t channel, const MethodT& method) {
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, channel, method);
    SendBytes(bytes);
  }
  void Publish(uint16_t channel, std::string_view exchange, std::string_view key,
               std::string_view body, const amqp::Properties& properties = {});
  // Publishes to the queue with this name, with mandatory set.
  void PublishMandatory(uint16_t channel, std::string_view queue, std::string_view body);
  // Sends the method and takes its answer, which must be the next frame. Otherwise the test fails,
  // and the answer is empty.
  template <typename Reply, typename MethodT>
  Reply Call(uint16_t channel, const MethodT& method) {
    Send(channel, method);
    return Expect<Reply>(channel);
  }
  // Simulates a broken socket.
  void Disconnect();

  // ---- Receiving

  // Returns the next frame, or nullopt if there is none.
  std::optional<HeardFrame> Next();
  template <typename MethodT>
  MethodT Expect(uint16_t channel) {
    const std::optional<HeardFrame> frame = Next();
    if (!frame || frame->channel != channel || frame->id() != MethodT::kId) {
      Complain(MethodT::kName, frame);
      return {};
    }
    return std::get<MethodT>(*amqp::DecodeMethod(frame->payload));
  }
  // Takes the frames of one message: the method, the header and the body.
  std::optional<HeardMessage> NextMessage();
  // Takes all received frames, and returns their names: "basic.ack basic.deliver header body".
  std::string Names();
  bool HearsNothing() { return heard_.empty(); }
  size_t heard() const { return heard_.size(); }

  // Bytes that the broker has not read yet.
  size_t unread() const { return unread_.size(); }
  bool IsCut() const { return cut_; }  // The broker has closed the connection.
  amqp091::Connection& connection() { return *connection_; }
  // All received bytes so far.
  const std::string& transcript() const { return transcript_; }

 private:
  void SendMessage(uint16_t channel, const amqp::BasicPublish& method, std::string_view body,
                   const amqp::Properties& properties);
  void Feed();
  void Hear();
  void Complain(std::string_view wanted, const std::optional<HeardFrame>& frame);

  InMemoryBroker* const broker_;
  const ClientOptions options_;
  std::unique_ptr<amqp091::Connection> connection_;
  std::string unread_;
  std::string received_;
  std::string transcript_;
  std::deque<std::string> payloads_;  // The payloads of all received frames.
  std::deque<HeardFrame> heard_;
  bool cut_ = false;
};

}  // namespace warren::broker::testing
