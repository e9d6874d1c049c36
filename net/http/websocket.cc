#include "net/http/websocket.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "net/http/http_parser.h"

namespace warren::net {
namespace {

enum Opcode : uint8_t {
  kContinuation = 0,
  kText = 1,
  kBinary = 2,
  kClose = 8,
  kPing = 9,
  kPong = 10
};
constexpr uint16_t kNormalClosure = 1000;
constexpr uint16_t kProtocolError = 1002;
constexpr size_t kControlBytesMax = 125;
constexpr HttpLimits kHandshakeLimits = {.body_bytes_max = 0};

struct FrameHead {
  size_t size = 2;  // Of the head. If there are fewer bytes, the other fields are not set.
  bool is_valid = false;
  bool is_last = false;
  uint8_t opcode = 0;
  uint64_t payload_bytes = 0;
  std::array<char, 4> mask = {};
};

FrameHead ParseFrameHead(std::string_view bytes) {
  FrameHead head;
  if (bytes.size() < head.size) return head;
  const auto first = static_cast<uint8_t>(bytes[0]);
  const auto second = static_cast<uint8_t>(bytes[1]);
  // Clients must mask their frames, and must not use extensions.
  if ((first & 0x70) != 0 || (second & 0x80) == 0) return head;
  const uint8_t short_size = second & 0x7f;
  const size_t size_bytes = short_size < 126 ? 0 : short_size == 126 ? 2 : 8;
  head.size += size_bytes + head.mask.size();
  if (bytes.size() < head.size) return head;
  head.is_last = (first & 0x80) != 0;
  head.opcode = first & 0x0f;
  head.payload_bytes = size_bytes == 0 ? short_size : 0;
  for (const char each : bytes.substr(2, size_bytes)) {
    head.payload_bytes = head.payload_bytes << 8 | static_cast<uint8_t>(each);
  }
  bytes.copy(head.mask.data(), head.mask.size(), 2 + size_bytes);
  const bool is_control = head.opcode >= kClose && head.opcode <= kPong;
  head.is_valid =
      is_control ? head.is_last && head.payload_bytes <= kControlBytesMax : head.opcode <= kBinary;
  return head;
}

void AppendFrame(Opcode opcode, base::Bytes payload, base::BytesChain* out) {
  const size_t size_bytes = payload.size() < 126 ? 0 : payload.size() <= UINT16_MAX ? 2 : 8;
  std::string head(1, static_cast<char>(0x80 | opcode));
  head += static_cast<char>(size_bytes == 0 ? payload.size() : size_bytes == 2 ? 126 : 127);
  for (size_t i = size_bytes; i-- > 0;) head += static_cast<char>(payload.size() >> (8 * i));
  out->Append(base::Bytes::Copy(head));
  out->Append(std::move(payload));
}

bool ListHas(std::string_view list, std::string_view token) {
  for (const absl::string_view each : absl::StrSplit(base::Text(list), ',')) {
    if (absl::EqualsIgnoreCase(absl::StripAsciiWhitespace(each), base::Text(token))) return true;
  }
  return false;
}

std::string AcceptKey(std::string_view key) {
  const std::string text = absl::StrCat(base::Text(key), "258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest = {};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return absl::Base64Escape({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

class WebSocket final : public Conversation {
 public:
  WebSocket(const WebSocketSettings* settings, Peer peer, ConversationPort* port,
            WebSocketProtocol protocol)
      : settings_(*settings),
        port_(*port),
        protocol_(std::move(protocol)),
        handshake_(std::make_unique<Handshake>(std::move(peer))) {}

  Taken OnBytes(const base::Bytes& bytes) override {
    std::string_view rest = bytes.view();
    if (handshake_ != nullptr && !is_over_) rest.remove_prefix(OnRequestBytes(rest));
    size_t wanted = 1;
    // The inner conversation cannot limit pings and empty frames, because it never sees them.
    constexpr size_t kEmptyFramesMax = 1000;
    size_t empty_frames = 0;
    while (inner_ != nullptr && !rest.empty() && WantsToRead()) {
      const bool is_head = payload_left_ == 0;
      // The inner conversation may want to finish the preceding messages.
      if (is_head && (rest.front() & 0x0f) == kClose &&
          (inner_->OnPeerGone() || rest.size() < bytes.size())) {
        inner_->Flush();
        if (!WantsToRead()) break;
      }
      const bool was_fragmented = is_fragmented_;
      const size_t consumed = is_head ? OnFrame(rest, &wanted) : OnPayload(rest);
      if (consumed == 0) break;
      rest.remove_prefix(consumed);
      const bool ends_message = was_fragmented && !is_fragmented_;
      if (is_head && payload_left_ == 0 && !ends_message && !is_over_ &&
          ++empty_frames > kEmptyFramesMax)
        Close(kProtocolError);
    }
    if (IsOver()) return {.consumed = bytes.size()};
    return {.consumed = bytes.size() - rest.size(), .wanted = WantsToRead() ? wanted : 0};
  }
  void Flush() override {
    if (inner_ == nullptr) return;
    if (!unread_.empty() && inner_->WantsToRead()) {
      Feed();
      port_.WantsAttention();  // Further frames may have been read already.
    }
    inner_->Flush();
  }
  void TakeOutput(base::BytesChain* out, size_t bytes_max) override {
    if (inner_ != nullptr && !is_over_) {
      if (pong_) AppendFrame(kPong, *std::exchange(pong_, std::nullopt), &output_);
      TakeMessages(bytes_max);
      if (inner_->IsOver()) Close(kNormalClosure);
    }
    out->Append(std::exchange(output_, {}));
  }
  bool WantsToRead() const override {
    return !is_over_ && (inner_ == nullptr || (unread_.empty() && inner_->WantsToRead()));
  }
  bool IsBlocked() const override { return inner_ != nullptr && inner_->IsBlocked(); }
  bool IsAborted() const override { return inner_ != nullptr && inner_->IsAborted(); }
  bool IsOver() const override { return is_over_ || (inner_ != nullptr && inner_->IsOver()); }
  bool IsOpen() const override { return inner_ != nullptr && inner_->IsOpen(); }
  std::optional<base::MonotonicTime> NextDeadline() const override {
    return inner_ == nullptr ? std::nullopt : inner_->NextDeadline();
  }
  void OnDeadline(base::MonotonicTime now) override {
    if (inner_ != nullptr) inner_->OnDeadline(now);
  }
  void OnWritten(size_t bytes, size_t left) override {
    if (inner_ != nullptr) inner_->OnWritten(bytes, left);
  }
  bool OnPeerGone() override { return inner_ != nullptr && !is_over_ && inner_->OnPeerGone(); }
  void OnClosed(const std::string& reason) override {
    if (inner_ != nullptr) inner_->OnClosed(reason);
  }

 private:
  struct Handshake {
    explicit Handshake(Peer client) : peer(std::move(client)) {}
    Peer peer;
    HttpRequestParser parser{kHandshakeLimits};
  };

  size_t OnRequestBytes(std::string_view bytes) {
    HttpRequestParser& parser = handshake_->parser;
    const size_t consumed = parser.Parse(bytes);
    if (parser.state() == HttpRequestParser::State::kRefused)
      Refuse(parser.fault().status, parser.fault().text);
    if (parser.state() != HttpRequestParser::State::kWhole) return consumed;
    OnRequest(parser.request());
    handshake_.reset();
    return consumed;
  }

  void OnRequest(const HttpRequest& request) {
    const HttpHeaders& headers = request.headers;
    if (request.path != settings_.path)
      return Refuse(404, "the path for WebSocket is " + settings_.path);
    if (request.method != "GET" || !ListHas(headers.Get("upgrade"), "websocket") ||
        headers.Get("sec-websocket-version") != "13" || !headers.Has("sec-websocket-key")) {
      return Refuse(426, "expected a WebSocket handshake of version 13");
    }
    if (headers.Has("origin") &&
        std::ranges::count(settings_.origins, headers.Get("origin")) == 0) {
      if (!settings_.origins.empty()) return Refuse(403, "the origin is not allowed");
      handshake_->peer.certificate_name.clear();  // The browser sends it for any web site.
    }
    inner_ = protocol_.begin(handshake_->peer);
    if (inner_ == nullptr) return Refuse(503, "the node accepts no more connections");
    std::string answer = absl::StrCat(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n",
        "Sec-WebSocket-Accept: ", AcceptKey(headers.Get("sec-websocket-key")), "\r\n");
    const auto name = std::ranges::find_if(protocol_.names, [&headers](std::string_view each) {
      return ListHas(headers.Get("sec-websocket-protocol"), each);
    });
    if (name != protocol_.names.end()) {
      absl::StrAppend(&answer, "Sec-WebSocket-Protocol: ", base::Text(*name), "\r\n");
    }
    output_.Append(base::Bytes::Copy(answer + "\r\n"));
  }

  void Refuse(int status, const std::string& why) {
    output_.Append(base::Bytes::Copy(absl::StrCat(
        "HTTP/1.1 ", status, " Refused\r\nConnection: close\r\nContent-Type: text/plain\r\n",
        "Sec-WebSocket-Version: 13\r\nContent-Length: ", why.size() + 1, "\r\n\r\n", why, "\n")));
    is_over_ = true;
  }

  // Returns the number of consumed bytes. If it is 0, sets `wanted`.
  size_t OnFrame(std::string_view bytes, size_t* wanted) {
    const FrameHead head = ParseFrameHead(bytes);
    const bool is_control = head.is_valid && head.opcode >= kClose;
    const size_t size = head.size + (is_control ? head.payload_bytes : 0);
    if (bytes.size() < size) {
      *wanted = size - bytes.size();
      return 0;
    }
    if (!head.is_valid || (!is_control && (head.opcode == kContinuation) != is_fragmented_)) {
      Close(kProtocolError);
      return size;
    }
    mask_ = head.mask;
    unmasked_ = 0;
    if (!is_control) {
      is_fragmented_ = !head.is_last;
      payload_left_ = head.payload_bytes;
    }
    // Only the latest ping is answered, so a client that does not read cannot use up memory.
    if (head.opcode == kPing) pong_ = Unmask(bytes.substr(head.size, head.payload_bytes));
    if (head.opcode == kClose) Close(kNormalClosure);
    return size;
  }

  size_t OnPayload(std::string_view bytes) {
    bytes = bytes.substr(0, payload_left_);
    payload_left_ -= bytes.size();
    unread_ = Unmask(bytes);
    if (missing_bytes_ > 0) {
      incomplete_.Append(std::exchange(unread_, {}).view());
      missing_bytes_ -= std::min(missing_bytes_, bytes.size());
      if (missing_bytes_ == 0) unread_ = std::exchange(incomplete_, base::BytesBuilder()).Freeze();
    }
    Feed();
    return bytes.size();
  }

  base::Bytes Unmask(std::string_view bytes) {
    base::BytesBuilder plain(bytes.size());
    char* at = plain.Extend(bytes.size());
    for (const char each : bytes)
      *at++ = static_cast<char>(each ^ mask_[unmasked_++ % mask_.size()]);
    return plain.Freeze();
  }

  void Feed() {
    if (unread_.empty() || !inner_->WantsToRead()) return;
    const Taken taken = inner_->OnBytes(unread_);
    unread_ = unread_.Slice(taken.consumed);
    if (unread_.empty() || taken.wanted == 0 || !inner_->WantsToRead()) return;
    incomplete_.Append(std::exchange(unread_, {}).view());
    missing_bytes_ = taken.wanted;
  }

  // Browsers close the connection if a text message is not UTF-8.
  void TakeMessages(size_t bytes_max) {
    base::BytesChain taken;
    inner_->TakeOutput(&taken, bytes_max);
    for (base::Bytes rest = taken.Flatten(); !rest.empty();) {
      const base::Bytes message = rest.Slice(0, protocol_.message_size(rest.view()));
      rest = rest.Slice(message.size());
      const bool is_text = !settings_.sends_binary && base::IsUtf8(message.view());
      AppendFrame(is_text ? kText : kBinary, message, &output_);
    }
  }

  void Close(uint16_t code) {
    TakeMessages(SIZE_MAX);
    const std::array<char, 2> payload = {static_cast<char>(code >> 8), static_cast<char>(code)};
    AppendFrame(kClose, base::Bytes::Copy({payload.data(), payload.size()}), &output_);
    is_over_ = true;
  }

  const WebSocketSettings& settings_;
  ConversationPort& port_;
  WebSocketProtocol protocol_;
  std::unique_ptr<Handshake> handshake_;  // Null when the request is complete.
  std::unique_ptr<Conversation> inner_;
  base::BytesChain output_;
  std::optional<base::Bytes> pong_;
  base::Bytes unread_;             // Payload that the inner conversation has not taken yet.
  base::BytesBuilder incomplete_;  // The same, if it has asked for more.
  size_t missing_bytes_ = 0;
  uint64_t payload_left_ = 0;  // Of the current frame, like the next two.
  uint64_t unmasked_ = 0;
  std::array<char, 4> mask_ = {};
  bool is_fragmented_ = false;
  bool is_over_ = false;
};

}  // namespace

std::unique_ptr<Conversation> BeginWebSocket(const WebSocketSettings* settings, Peer peer,
                                             ConversationPort* port, WebSocketProtocol protocol) {
  return std::make_unique<WebSocket>(settings, std::move(peer), port, std::move(protocol));
}

}  // namespace warren::net
