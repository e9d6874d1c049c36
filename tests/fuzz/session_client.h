// Client: a client in a fuzzed session, with its simulated socket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "amqp/methods.h"
#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/amqp091/connection.h"
#include "tests/fuzz/session_listener.h"

namespace warren::broker::fuzz {

// Maximum memory that the broker may use for a client that does not read: the limit on the output,
// and the messages that were assigned to consumers before the limit was reached.
inline constexpr size_t kOutputBytesMax = size_t{64} * 1024;
inline constexpr size_t kPromisedBytesMax = size_t{256} * 1024;

// Serves its connection exactly as a real socket does: only if the connection has requested
// attention.
class Client {
 public:
  Client(testing::InMemoryBroker* broker, size_t piece)
      : broker_(broker),
        piece_(piece),
        connection_(broker->Connect<broker::amqp091::Connection>(
            {}, [this] { wants_attention_ = true; })) {}
  ~Client() { Disconnect(); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void Say(std::string_view bytes) { unread_ += bytes; }
  template <typename MethodT>
  void Say(uint16_t channel, const MethodT& method) {
    amqp::AppendMethodFrame(&unread_, channel, method);
  }
  void Publish(uint16_t channel, const amqp::BasicPublish& publish,
               std::string_view properties = {"\0\0", 2});
  void SetPiece(size_t piece) { piece_ = piece; }
  void SetReading(bool reads) {
    reads_ = reads;
    wants_attention_ = true;
  }
  bool reads() const { return reads_; }

  // Does the work of the event loop for this socket. Returns false if there was nothing to do.
  bool Turn();
  void Disconnect() {
    if (connection_ != nullptr) broker_->Disconnect(std::move(connection_), "gone");
  }

  // Null if the connection has ended.
  amqp091::Connection* connection() { return connection_.get(); }
  const Listener& heard() const { return listener_; }
  // True if the broker has processed all data, up to the end of a frame.
  bool IsUnderstood() const { return unread_.empty() && tail_.empty(); }

 private:
  void Read();
  void Feed();
  void Write();
  void CheckNothingForgotten() const;

  testing::InMemoryBroker* const broker_;
  size_t piece_;  // The maximum number of bytes that the broker reads at once.
  bool reads_ = true;
  bool wants_attention_ = true;
  std::string unread_;   // Sent by the client, but not yet read by the broker.
  bool is_read_ = true;  // Whether the connection wanted to read after the last Turn().
  std::optional<base::MonotonicTime> timer_;
  std::string tail_;  // Read by the broker, but not yet accepted by the connection.
  size_t tail_wanted_ = 0;
  bool tail_is_ready_ = false;  // The connection could process tail_ later without more data.
  base::BytesChain unwritten_;
  Listener listener_;
  std::unique_ptr<amqp091::Connection> connection_;
};

// Returns the data that a client sends up to connection.open, without waiting for answers.
std::string Handshake(std::string_view user, std::string_view vhost = "/");

}  // namespace warren::broker::fuzz
