// NodeClient: a client of a real broker in this process, without a socket.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "gtest/gtest.h"

#include "amqp/methods.h"
#include "amqp/properties.h"
#include "broker/broker.h"
#include "protocols/amqp091/connection.h"

namespace warren::broker::testing {

// Has one connection on one shard. The test's thread transfers the bytes in both directions.
//
// Thread safety: the test's thread only. Destroy it before the broker.
class NodeClient {
 public:
  struct Options {
    replication::ShardNo shard = 0;
    std::string user = "guest";
    std::string password = "guest";
    std::string vhost = "/";
    bool is_remote = false;  // Simulates a client on another machine.
  };
  NodeClient(Broker* broker, Options options);
  ~NodeClient() { Disconnect(); }
  NodeClient(const NodeClient&) = delete;
  NodeClient& operator=(const NodeClient&) = delete;

  bool IsRefused() const { return connection_ == nullptr; }
  // Executes the handshake and opens channel 1. Returns false if another frame arrived, which is
  // kept.
  bool Open();
  void Disconnect();

  void SendBytes(std::string_view bytes);
  template <typename MethodT>
  void Send(uint16_t channel, const MethodT& method) {
    std::string bytes;
    amqp::AppendMethodFrame(&bytes, channel, method);
    SendBytes(bytes);
  }
  void Publish(std::string_view exchange, std::string_view key, std::string_view body,
               const amqp::Properties& properties = {});

  // Returns the name of the next frame's method, "header" or "body"; empty if no frame arrives or
  // the connection is closed.
  std::string NextName();
  // Takes the next frame, which must be this method. Its strings are valid as long as the client.
  template <typename MethodT>
  MethodT Expect() {
    const std::string name = NextName();
    EXPECT_EQ(name, MethodT::kName) << Text();
    if (name != MethodT::kName) return {};
    return std::get<MethodT>(*amqp::DecodeMethod(Take()));
  }
  template <typename Reply, typename MethodT>
  Reply Call(const MethodT& method) {
    Send(1, method);
    return Expect<Reply>();
  }
  // Takes the header and body after a delivery.
  struct Content {
    amqp::Properties properties;
    std::string body;
  };
  Content TakeContent();
  bool AwaitOver();  // Waits until the broker has sent its last frame.

 private:
  void Carry();  // Transfers waiting bytes once, in both directions.
  std::string_view Take();
  std::string Text();

  Broker* const broker_;
  const Options options_;
  std::unique_ptr<amqp091::Connection> connection_;
  std::string unread_;    // Not read by the broker yet.
  std::string received_;  // Not split into frames yet.
  bool over_ = false;
  std::deque<std::string> frames_;  // Complete frames.
  std::deque<std::string> taken_;
};

}  // namespace warren::broker::testing
