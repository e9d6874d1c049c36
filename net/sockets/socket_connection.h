// SocketConnection: one client's socket, from accepting to closing it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "net/conversation.h"
#include "net/loop.h"
#include "net/sockets/socket_shard.h"
#include "net/stream.h"

namespace warren::net {

// Passes through these stages:
//
//   PROXY header -> TLS -> talking -> ending (our side is closed; received data is ignored)
//        \___________\_________\____________\___> gone
//
// If the peer goes while it is talking, the conversation may finish its input first.
// The PROXY header and TLS are optional. handshake_timeout applies until the conversation is open.
// Reads once for each event. Writes output before the loop waits, as far as the socket accepts it.
class SocketConnection final : public DescriptorListener, public ConversationPort {
 public:
  SocketConnection(SocketShard* shard, Service service, AcceptedSocket accepted,
                   HalfOpenLimiter::Ticket ticket);
  ~SocketConnection() override;

  // Returns false on failure; then call Break().
  bool Start();
  void OnReady(uint32_t events) override;
  void WantsAttention() override;
  bool HasPeerClosed() const override;
  // Writes output, and does what the conversation requests: read, wait or close.
  void Attend();
  bool IsGone() const { return stage_ == Stage::kGone; }
  // Closes the socket, and passes the reason to the conversation.
  void Break(const std::string& reason);

 private:
  friend class SocketShard;
  enum class Stage : uint8_t { kProxyHeader, kTls, kConversation, kFinishing, kEnding, kGone };

  void Advance();  // Continues with the next stages, as far as possible without waiting.
  bool ReadProxyHeader();
  bool RunHandshake();
  bool BeginConversation();

  void Read();
  void Feed(const base::Bytes& bytes);
  bool BeginFinishing();  // Returns false if the caller must call Break().
  void Finish();
  void Drain();
  size_t Write();  // Returns the number of bytes.
  void End();

  void WatchSocket();
  void SetTimer();
  void OnTimer();
  std::optional<base::MonotonicTime> NextDeadline() const;
  void Fail(const std::string& reason);  // Only before there is a conversation.

  SocketShard* const shard_;
  const Service service_;
  Descriptor socket_;
  std::unique_ptr<Stream> stream_;
  std::unique_ptr<Conversation> conversation_;
  std::unique_ptr<Peer> peer_;      // Null after the conversation has been created.
  HalfOpenLimiter::Ticket ticket_;  // Until the conversation is open. Destroyed before socket_.
  DescriptorSlot slot_ = kNoSlot;

  Stage stage_ = Stage::kConversation;
  bool tls_ = false;
  bool wants_attention_ = false;
  bool waits_for_writing_ = false;  // The kernel did not accept all output, or TLS must write.
  bool waits_for_list_ = false;     // The handshake waits for a certificate revocation list.
  bool reads_by_writing_ = false;   // TLS must write before it can read.
  // The conversation is complete, but its last output may not be written yet.
  bool is_over_ = false;
  bool read_more_ = false;  // The stream has buffered data, for which there will be no event.

  // The received part of an incomplete frame, and the size that the conversation needs.
  base::BytesBuilder tail_;
  size_t tail_wanted_ = 0;
  // Instead of tail_: bytes that are sufficient, while the conversation does not want to read.
  base::Bytes ready_;
  base::BytesChain out_;  // Taken from the conversation, but not written yet.

  base::MonotonicTime deadline_;      // For the handshake, then for closing the connection.
  base::MonotonicTime tls_deadline_;  // For the TLS handshake, or the next look for its list.
  Timer timer_;
};

}  // namespace warren::net
