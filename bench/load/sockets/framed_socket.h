// FramedSocket: what the connections of the stream protocol and of MQTT share.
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
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "amqp/client/options.h"
#include "amqp/client/stream.h"

namespace warren::load {

// Everything that is sent within one turn of the event loop, or during a write, is written
// together. Frames are decoded in the read buffer. Only one request may be unanswered at a time.
//
// Thread safety: use it on the thread of its context.
class FramedSocket : public std::enable_shared_from_this<FramedSocket> {
 public:
  explicit FramedSocket(boost::asio::io_context* context);
  virtual ~FramedSocket() = default;

  // Waits for the response to the last request. `request` describes it in an error.
  boost::asio::awaitable<absl::Status> Answer(std::string request);
  virtual boost::asio::awaitable<void> Close() = 0;

  void WhenWritten(std::function<void()> written) { written_fn_ = std::move(written); }
  void WhenClosed(std::function<void(const absl::Status&)> closed) {
    closed_fn_ = std::move(closed);
  }
  bool CanSend() const { return why_closed_.ok() && output_.size() < kOutputBytesHigh; }
  uint64_t reads() const { return reads_; }  // Number of reads from the socket so far.
  boost::asio::io_context* context() const { return context_; }

 protected:
  boost::asio::awaitable<absl::Status> Connect(const amqp::client::ConnectionOptions& options);
  std::string& Output();  // It will be written soon.
  void OnAnswer(absl::Status answer);
  bool has_answer() const { return !answers_.empty(); }
  void BeatEvery(uint32_t milliseconds);  // Calls SendHeartbeat(); never with 0.
  void Fail(const absl::Status& why);

  struct Taken {
    bool is_complete = false;
    size_t size = 0;  // Of the first frame; 0 if that is unknown.
  };

 private:
  static constexpr size_t kOutputBytesHigh = size_t{256} << 10;

  // Processes the first frame if it is complete.
  virtual Taken TakeFrame(std::string_view input) = 0;
  virtual void SendHeartbeat() = 0;

  void Read(size_t frame_bytes);
  void OnRead();
  void Write();

  boost::asio::io_context* const context_;
  std::shared_ptr<amqp::client::Stream> socket_;
  std::function<void()> written_fn_;
  std::function<void(const absl::Status&)> closed_fn_;
  absl::Status why_closed_;
  boost::asio::steady_timer heartbeat_timer_;
  std::deque<absl::Status> answers_;        // Not taken by Answer() yet.
  boost::asio::steady_timer answer_timer_;  // Cancelled when an answer arrives.
  std::vector<char> input_;
  size_t input_begin_ = 0;  // The bytes from here to input_end_ are not processed yet.
  size_t input_end_ = 0;
  uint64_t reads_ = 0;
  std::string output_;
  std::string written_;  // Belongs to the socket during a write.
  bool is_writing_ = false;
};

}  // namespace warren::load
