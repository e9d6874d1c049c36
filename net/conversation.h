// Conversation: the protocol of one connection, separate from its socket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "base/monotonic_time.h"
#include "net/peer.h"

namespace warren::net {

// ConversationPort: the connection's interface for its conversation.
//
// Thread safety: the loop's thread only.
class ConversationPort {
 public:
  virtual ~ConversationPort() = default;
  // Call when there is output, or when the results of WantsToRead(), IsOver() or NextDeadline()
  // have changed. The connection checks them before the loop waits again. Repeated calls cost
  // little.
  virtual void WantsAttention() = 0;
  // Returns whether the peer is known to have closed its side, even if its last bytes are unread.
  virtual bool HasPeerClosed() const { return false; }
};

// Created when TLS and the PROXY header are complete; destroyed when the socket is closed.
//
// Thread safety: called only on the loop's thread, and never recursively.
class Conversation {
 public:
  virtual ~Conversation() = default;

  struct Taken {
    size_t consumed = 0;  // From the front of `bytes`; the rest is passed again.
    // The number of additional bytes that the conversation needs to continue. 0: it has enough
    // bytes but cannot continue now; it gets them again when WantsToRead() is true.
    size_t wanted = 1;
  };
  // `bytes` begins with the rest of the last call. The conversation may keep slices of it.
  virtual Taken OnBytes(const base::Bytes& bytes) = 0;

  // Called once in each turn of the loop before the other functions, to write collected output.
  virtual void Flush() {}
  // Moves output to `out` in order: all, or about `bytes_max`.
  virtual void TakeOutput(base::BytesChain* out, size_t bytes_max) = 0;
  virtual bool WantsToRead() const = 0;
  // True if the conversation does not read, perhaps for a long time. If the peer closes its side
  // then, the connection is closed immediately, without reading the peer's last bytes.
  virtual bool IsBlocked() const { return false; }
  // The conversation is complete: the socket is closed after the output is written.
  virtual bool IsOver() const = 0;
  // The socket is closed immediately, without writing the output.
  virtual bool IsAborted() const { return false; }

  // The handshake is complete, so its deadline no longer applies.
  virtual bool IsOpen() const = 0;

  virtual std::optional<base::MonotonicTime> NextDeadline() const = 0;
  virtual void OnDeadline(base::MonotonicTime now) = 0;
  // `bytes` were passed to the kernel; `left` bytes of the output were not.
  virtual void OnWritten(size_t bytes, size_t left) = 0;
  // The peer has gone, but its last bytes may be unread. Returns true to get them, and to keep the
  // conversation for some seconds while it does not want to read. Its output may be discarded.
  virtual bool OnPeerGone() { return false; }
  // The last call, however the connection ends. `reason` is for the log, and may be empty.
  virtual void OnClosed(const std::string& reason) = 0;
};

// ConversationFactory: creates a conversation for each new connection, on the connection's loop. If
// it returns null, because the node is full or stopping, the socket is closed.
class ConversationFactory {
 public:
  virtual ~ConversationFactory() = default;
  virtual std::unique_ptr<Conversation> Begin(const Peer& peer, ConversationPort* port) = 0;
};

}  // namespace warren::net
