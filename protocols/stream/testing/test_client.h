// TestClient: a client of a StreamBroker, for tests and fuzz targets.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "protocols/stream/connection.h"
#include "protocols/stream/testing/stream_broker.h"

namespace warren::broker::stream_protocol {

// Stops the process if the broker sends a malformed frame. Thread safety: one thread.
class TestClient {
 public:
  explicit TestClient(StreamBroker* broker, Config config = {})
      : broker_(*broker),
        config_(std::move(config)),
        connection_(broker->Connect<Connection>(Peer(), &config_, [] {})) {}
  ~TestClient() {
    broker_.Disconnect(std::move(connection_), "gone");
    broker_.Run();
  }

  // Executes the handshake as "guest", and drops its answers.
  void LogIn(const Tune& tune = {}) {
    Send(SaslAuthenticate{.mechanism = "PLAIN", .data = {{"\0guest\0guest", 12}}});
    Send(tune);
    Send(Open{.vhost = "/"});
    frames_.clear();
  }

  // Passes the bytes that the connection accepts now. Does not run the broker.
  bool Feed(std::string_view bytes = "") {
    unread_ += bytes;
    if (unread_.empty() || !connection_->WantsToRead()) return false;
    const size_t consumed = connection_->OnBytes(base::Bytes::Copy(unread_)).consumed;
    unread_.erase(0, consumed);
    return consumed > 0;
  }
  // Runs the broker until nothing is left to do, and collects its frames.
  void Run() {
    do {
      broker_.Run();
      broker_.Run();  // The end of a turn may have deferred more work.
    } while (Receive() || Feed());
  }
  template <typename Command>
  void Send(const Command& command) {
    AppendFrame(command, &unread_);
    Run();
  }
  // Takes the next frame if it is a Command. Its strings are valid until the next call.
  template <typename Command>
  std::optional<Command> Next() {
    Run();
    Command command;
    if (frames_.empty()) return std::nullopt;
    taken_ = frames_.front();
    if (!Decode(ParseFrame(taken_.view(), 0).frame, &command)) return std::nullopt;
    frames_.pop_front();
    return command;
  }
  size_t frames() const { return frames_.size(); }  // Received and not taken.
  Connection& connection() { return *connection_; }

  bool reads = true;  // False: the output stays in the connection.

 private:
  bool Receive() {
    if (!reads) return false;
    base::BytesChain out;
    connection_->TakeOutput(&out, SIZE_MAX);
    connection_->OnWritten(out.size(), 0);
    const auto check = []([[maybe_unused]] const auto& command) {
      if constexpr (requires { command.chunk; }) {
        WARREN_CHECK(stream::IsIntact(command.chunk.header, command.chunk.data));
      }
    };
    for (base::Bytes rest = out.Flatten(); !rest.empty();) {
      const FrameResult parsed = ParseFrame(rest.view(), 0);
      WARREN_CHECK(parsed.status == FrameStatus::kFrame);
      WARREN_CHECK(Dispatch(ServerCommands(), parsed.frame, check) == DispatchResult::kHandled);
      frames_.push_back(rest.Slice(0, parsed.size));
      rest = rest.Slice(parsed.size);
    }
    return !out.empty();
  }

  StreamBroker& broker_;
  const Config config_;
  std::unique_ptr<Connection> connection_;
  std::string unread_;
  std::deque<base::Bytes> frames_;
  base::Bytes taken_;
};

}  // namespace warren::broker::stream_protocol
