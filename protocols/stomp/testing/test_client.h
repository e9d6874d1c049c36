// TestClient: a STOMP client of a broker in memory, for tests and fuzz targets.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "broker/testing/in_memory_broker.h"
#include "protocols/stomp/connection.h"

namespace warren::broker::stomp {

// Stops the process if the broker sends a malformed frame. Thread safety: one thread.
class TestClient {
 public:
  explicit TestClient(testing::InMemoryBroker* broker, Config config = {})
      : broker_(*broker),
        config_(std::move(config)),
        connection_(broker->Connect<Connection>(Peer(), "STOMP", &config_, [] {})) {}
  ~TestClient() {
    broker_.Disconnect(std::move(connection_), "gone");
    broker_.Run();
  }

  // Passes the bytes that the connection accepts now. Does not run the broker.
  bool Feed(std::string_view bytes = "") {
    unread_ += bytes;
    if (unread_.empty() || !connection_->WantsToRead()) return false;
    unread_.erase(0, connection_->OnBytes(base::Bytes::Copy(unread_)).consumed);
    return true;
  }
  // Runs the broker until nothing is left to do, and collects its frames.
  void Run() {
    do {
      broker_.Run();
    } while (Receive() || Feed());
  }
  // `head` is the command and the headers, without the last line end.
  void Send(const std::string& head, const std::string& body = "") {
    Feed(head + "\n\n" + body + '\0');
    Run();
  }
  Frame Next() {  // Returns a frame without a command if there is none.
    Run();
    if (frames_.empty()) return {};
    Frame frame = std::move(frames_.front());
    frames_.pop_front();
    return frame;
  }
  const Connection& connection() const { return *connection_; }
  size_t received_bytes() const { return received_bytes_; }

 private:
  bool Receive() {
    base::BytesChain out;
    connection_->TakeOutput(&out, SIZE_MAX);
    connection_->OnWritten(out.size(), 0);
    received_bytes_ += out.size();
    for (base::Bytes rest = out.Flatten(); !rest.empty();) {
      const base::Bytes one = rest.Slice(0, SizeOfSentFrame(rest.view()));
      rest = rest.Slice(one.size());
      if (one.view() == "\n") continue;
      FrameParser parser;
      size_t at = 0;
      WARREN_CHECK(parser.Parse(one, &at, UINT32_MAX) == FrameParser::Result::kHead);
      WARREN_CHECK(parser.Parse(one, &at, UINT32_MAX) == FrameParser::Result::kFrame);
      WARREN_CHECK(one.view().substr(at) == "\n");
      frames_.push_back(parser.Take());
    }
    return !out.empty();
  }

  testing::InMemoryBroker& broker_;
  const Config config_;
  std::unique_ptr<Connection> connection_;
  std::string unread_;
  std::deque<Frame> frames_;
  size_t received_bytes_ = 0;
};

}  // namespace warren::broker::stomp
