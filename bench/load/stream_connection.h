#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "amqp/client/options.h"
#include "amqp/client/stream.h"
#include "protocols/stream/codec.h"

namespace warren::load {

namespace stream_protocol = broker::stream_protocol;

// A client's connection in the stream protocol. Everything that is sent within one turn of the
// event loop, or during a write, is written together. Frames are decoded in the read buffer.
//
// Only one request may be unanswered at a time, so correlation ids are not used.
//
// Thread safety: use it on the thread of its context.
class StreamConnection : public std::enable_shared_from_this<StreamConnection> {
 public:
  using Ptr = std::shared_ptr<StreamConnection>;

  struct Callbacks {
    std::function<void(const stream_protocol::PublishConfirm&)> confirm;
    std::function<void(const stream_protocol::PublishError&)> error;
    std::function<void(const stream_protocol::Deliver&)> deliver;
    std::function<void()> written;
    std::function<void(const absl::Status&)> closed;
  };

  // Connects, logs in with PLAIN and opens the virtual host.
  static boost::asio::awaitable<absl::StatusOr<Ptr>> Open(boost::asio::io_context* context,
                                                          amqp::client::ConnectionOptions options);
  StreamConnection(boost::asio::io_context* context, std::shared_ptr<amqp::client::Stream> socket);

  // Returns the end of the frame. The caller may change the frame until its next call.
  template <typename Command>
  char* Send(const Command& command) {
    stream_protocol::AppendFrame(command, &output_);
    WriteSoon();
    return output_.data() + output_.size();
  }
  // Waits for the response to the last request. `request` describes it in an error. Returns
  // ALREADY_EXISTS for an existing stream.
  boost::asio::awaitable<absl::Status> Answer(std::string request);
  boost::asio::awaitable<void> Close();

  Callbacks* callbacks() { return &callbacks_; }
  bool CanSend() const { return why_closed_.ok() && output_.size() < kOutputBytesHigh; }
  uint32_t frame_bytes_max() const { return frame_bytes_max_; }
  uint64_t reads() const { return reads_; }  // Number of reads from the socket so far.
  boost::asio::io_context* context() const { return context_; }

 private:
  static constexpr size_t kOutputBytesHigh = size_t{256} << 10;

  boost::asio::awaitable<absl::Status> Handshake(amqp::client::ConnectionOptions options);
  void Read(size_t frame_bytes);
  void OnRead();
  bool OnFrame(const stream_protocol::Frame& frame);  // False for a malformed or unexpected frame.
  bool OnControlFrame(const stream_protocol::Frame& frame);
  void WriteSoon();
  void Write();
  void Beat();
  void Fail(const absl::Status& why);

  boost::asio::io_context* const context_;
  const std::shared_ptr<amqp::client::Stream> socket_;
  Callbacks callbacks_;
  absl::Status why_closed_;
  uint32_t frame_bytes_max_ = 1 << 20;
  uint32_t heartbeat_seconds_ = 0;
  boost::asio::steady_timer heartbeat_timer_;
  std::deque<stream_protocol::Code> answers_;  // Not taken by Answer() yet.
  boost::asio::steady_timer answer_timer_;     // Cancelled when an answer arrives.
  std::vector<char> input_;
  size_t input_begin_ = 0;  // The bytes from here to input_end_ are not processed yet.
  size_t input_end_ = 0;
  uint64_t reads_ = 0;
  stream_protocol::PublishConfirm confirm_;  // Reused, so that decoding does not allocate.
  std::string output_;
  std::string written_;  // Belongs to the socket during a write.
  bool is_writing_ = false;
};

}  // namespace warren::load
