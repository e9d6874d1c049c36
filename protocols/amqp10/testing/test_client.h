// TestClient: a client of AMQP 1.0 for a broker in memory, for tests and fuzz targets.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/testing/in_memory_broker.h"
#include "formats/amqp10/sections.h"
#include "protocols/amqp10/connection.h"
#include "protocols/amqp10/testing/notation.h"

namespace warren::broker::amqp10_protocol {

// Stops the process if the broker sends a malformed frame or message. Thread safety: one thread.
class TestClient {
 public:
  explicit TestClient(testing::InMemoryBroker* broker)
      : broker_(*broker),
        connection_(broker->Connect<Connection>(Peer(), "AMQP", [this] { is_woken_ = true; })) {}
  ~TestClient() {
    broker_.Disconnect(std::move(connection_), "gone");
    broker_.Run();
  }
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  static std::string FrameOf(std::string_view body, uint16_t channel = 0, char type = 0) {
    std::string frame(kFrameHeaderBytes, '\0');
    amqp::PutInteger(frame.data(), static_cast<uint32_t>(kFrameHeaderBytes + body.size()));
    frame[4] = 2;
    frame[5] = type;
    amqp::PutInteger(frame.data() + 6, channel);
    return frame.append(body);
  }
  // Sends the whole handshake at once. Returns the answers.
  std::string Open(const std::string& fields = "'client", const std::string& password = "guest") {
    Feed(std::string(kSaslHeader) +
         FrameOf(FromText(std::string("@init [ :PLAIN #\0guest\0", 23) + password), 0, 1) +
         std::string(kAmqpHeader));
    return Send("@open [ " + fields);
  }
  // Passes the bytes that the connection accepts now. Does not run the broker.
  bool Feed(std::string_view bytes = "") {
    unread_ += bytes;
    if (unread_.empty() || !connection_->WantsToRead()) return false;
    const size_t consumed = connection_->OnBytes(base::Bytes::Copy(unread_)).consumed;
    unread_.erase(0, consumed);
    return consumed > 0;
  }
  // Sends a frame in the form of notation.h, and returns Take().
  std::string Send(const std::string& text, uint16_t channel = 0) {
    Feed(FrameOf(FromText(text), channel));
    return Take();
  }
  // Runs the broker until nothing is left to do. Returns the new frames, a line for each.
  std::string Take() {
    do {
      broker_.Run();
    } while (Receive() || Feed() || broker_.Turn() || std::exchange(is_woken_, false));
    return std::exchange(frames_, {});
  }

  Connection& connection() { return *connection_; }
  const std::vector<std::string>& messages() const { return messages_; }  // All that were received.

 private:
  bool Receive() {
    base::BytesChain out;
    connection_->TakeOutput(&out, SIZE_MAX);
    connection_->OnWritten(out.size(), 0);
    const base::Bytes bytes = out.Flatten();
    for (std::string_view rest = bytes.view(); !rest.empty();) {
      const size_t size =
          rest.starts_with("AMQP") ? kFrameHeaderBytes : amqp::FromBigEndian<uint32_t>(rest.data());
      WARREN_CHECK(size >= kFrameHeaderBytes && size <= rest.size());
      if (size > kFrameHeaderBytes)
        OnFrame(amqp::FromBigEndian<uint16_t>(rest.data() + 6),
                rest.substr(kFrameHeaderBytes, size - kFrameHeaderBytes));
      rest.remove_prefix(size);
    }
    return !out.empty();
  }

  void OnFrame(uint16_t channel, std::string_view body) {
    frames_ += ToText(body) + "\n";
    amqp10::Decoder decoder(body);
    const std::optional<Value> performative = decoder.Next();
    WARREN_CHECK(performative.has_value());
    if (CodeOf(*performative) != Code::kTransfer) return;
    Fields fields(*performative);
    const Transfer transfer = Transfer::Read(fields);
    std::string& message = unfinished_[channel];
    if (transfer.delivery_id) message.clear();
    message += decoder.rest();
    if (transfer.has_more) return;
    amqp10::Sections sections;
    WARREN_CHECK(amqp10::Sections::Parse(message, &sections) == amqp10::SectionsFault::kNone &&
                 sections.body_sections > 0);
    messages_.push_back(message);
  }

  testing::InMemoryBroker& broker_;
  bool is_woken_ = false;
  std::unique_ptr<Connection> connection_;
  std::string unread_;
  std::string frames_;
  std::map<uint16_t, std::string> unfinished_;
  std::vector<std::string> messages_;
};

}  // namespace warren::broker::amqp10_protocol
