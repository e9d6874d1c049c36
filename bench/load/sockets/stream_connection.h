#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/options.h"
#include "bench/load/sockets/framed_socket.h"
#include "protocols/stream/codec.h"

namespace warren::load {

namespace stream_protocol = broker::stream_protocol;

// A client's connection in the stream protocol. It uses no correlation ids. Answer() returns
// ALREADY_EXISTS for an existing stream.
//
// Thread safety: use it on the thread of its context.
class StreamConnection final : public FramedSocket {
 public:
  using Ptr = std::shared_ptr<StreamConnection>;

  struct Callbacks {
    std::function<void(const stream_protocol::PublishConfirm&)> confirm;
    std::function<void(const stream_protocol::PublishError&)> error;
    std::function<void(const stream_protocol::Deliver&)> deliver;
  };

  // Connects, logs in with PLAIN and opens the virtual host.
  static boost::asio::awaitable<absl::StatusOr<Ptr>> Open(boost::asio::io_context* context,
                                                          amqp::client::ConnectionOptions options);
  using FramedSocket::FramedSocket;

  // Returns the end of the frame. The caller may change the frame until its next call.
  template <typename Command>
  char* Send(const Command& command) {
    std::string& output = Output();
    stream_protocol::AppendFrame(command, &output);
    return output.data() + output.size();
  }
  boost::asio::awaitable<void> Close() override;

  Callbacks* callbacks() { return &callbacks_; }
  uint32_t frame_bytes_max() const { return frame_bytes_max_; }

 private:
  boost::asio::awaitable<absl::Status> Handshake(amqp::client::ConnectionOptions options);
  Taken TakeFrame(std::string_view input) override;
  void SendHeartbeat() override { Send(stream_protocol::Heartbeat()); }
  bool OnFrame(const stream_protocol::Frame& frame);  // False for a malformed or unexpected frame.
  bool OnControlFrame(const stream_protocol::Frame& frame);

  Callbacks callbacks_;
  uint32_t frame_bytes_max_ = 1 << 20;
  uint32_t heartbeat_seconds_ = 0;
  stream_protocol::PublishConfirm confirm_;  // Reused, so that decoding does not allocate.
};

}  // namespace warren::load
