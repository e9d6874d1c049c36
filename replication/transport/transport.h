// Transport: the messages between nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"

#include "base/bytes.h"
#include "base/bytes_chain.h"
#include "raft/types.h"

namespace warren::replication {

using raft::Incarnation;
using raft::NodeId;

// Each class has its own connection to each peer, so that large transfers never delay small urgent
// messages.
enum class StreamClass : uint8_t {
  kControl = 0,   // Heartbeats, votes, acknowledgements: small and urgent.
  kData = 1,      // Log entries and session messages.
  kSnapshot = 2,  // Snapshots and repair: large and not urgent.
};
inline constexpr size_t kStreamClasses = 3;
inline constexpr StreamClass kAllStreamClasses[kStreamClasses] = {
    StreamClass::kControl, StreamClass::kData, StreamClass::kSnapshot};
std::string_view Name(StreamClass stream);

// The address of another node.
struct PeerAddress {
  NodeId node;
  std::string name;     // As in its certificate, for connections with TLS.
  std::string address;  // host:port
  friend bool operator==(const PeerAddress&, const PeerAddress&) = default;
};

// Receives the messages and events of a transport. Called on the transport's threads, concurrently,
// but sequentially for each peer, class and direction. Must not block. May call Send().
class TransportListener {
 public:
  virtual ~TransportListener() = default;

  // Messages of a peer, in the order in which it sent them on that class. All messages of one frame
  // arrive in one call and share the frame's memory.
  virtual void OnMessages(NodeId from, StreamClass stream,
                          std::span<const base::Bytes> messages) = 0;
  // The peer's stream to this node has ended. The peer may already have opened another one, whose
  // messages arrive after this call.
  virtual void OnStreamLost(NodeId from, StreamClass stream) {
    static_cast<void>(from), static_cast<void>(stream);
  }

  // The stream to the peer works: the peer has accepted this node. Messages on an earlier stream
  // that have not arrived are lost.
  virtual void OnConnected(NodeId peer, StreamClass stream, Incarnation incarnation) = 0;
  // The stream to the peer does not work. `why`:
  //   ABORTED: an open stream broke; messages that had not arrived are lost. The transport opens
  //     it again, and reports the result by OnConnected() or this function.
  //   UNAVAILABLE: the peer does not answer.
  //   PERMISSION_DENIED, UNAUTHENTICATED, FAILED_PRECONDITION: the peer refuses this node, or is
  //     not the expected one.
  // The transport continues to try. It reports the first failure, and after that only a failure
  // whose code differs from that of the previous one.
  virtual void OnDisconnected(NodeId peer, StreamClass stream, const absl::Status& why) = 0;
};

// Counters of one peer and class since the peer was added.
struct StreamStats {
  NodeId peer;
  StreamClass stream = StreamClass::kControl;
  bool connected = false;
  uint32_t protocol_max = 0;  // The peer's latest protocol version at the last connection.
  uint64_t messages_sent = 0;
  uint64_t frames_sent = 0;
  uint64_t bytes_sent = 0;  // Size of the messages.
  uint64_t messages_received = 0;
  uint64_t bytes_received = 0;
  uint64_t dropped = 0;       // Messages that Send() has refused.
  uint64_t queued_bytes = 0;  // Accepted by Send() and not written yet.
};

// Maintains streams to all peers, one for each class and direction. A node sends only on streams
// that it has opened itself, so each direction works or fails independently. The transport opens
// streams, and opens them again after failures.
//
// Messages are packed into frames. A message is sent immediately if its stream is idle; messages
// that arrive while a frame is being written are sent together in the next one. Nothing is sent
// twice: if a stream breaks, the messages on their way are lost, and the sender must handle that.
//
// Thread safety: any thread.
class Transport {
 public:
  virtual ~Transport() = default;

  // Sets the peers. Closes streams to removed peers without telling the listener, and refuses their
  // connections. `peers` may include this node, which is ignored. If a peer's name or address has
  // changed, it is connected again. Must not be called by a listener.
  virtual void SetPeers(std::vector<PeerAddress> peers) = 0;

  // Returns false, and drops the message, if there is no stream, if the stream's queue is full, or
  // if the message is empty or too large (see TransportConfig).
  virtual bool Send(NodeId to, StreamClass stream, base::BytesChain message) = 0;
  // Like Send(), but the message may wait for Flush(), so that several messages share one frame.
  virtual bool Queue(NodeId to, StreamClass stream, base::BytesChain message) {
    return Send(to, stream, std::move(message));
  }
  virtual void Flush(NodeId /*to*/, StreamClass /*stream*/) {}
  // Returns the size of the largest message that Send() accepts.
  virtual size_t message_bytes_max() const = 0;

  // Returns the size of accepted messages that are not written yet.
  virtual size_t QueuedBytes(NodeId to, StreamClass stream) const = 0;

  virtual std::vector<StreamStats> GetStats() const = 0;

  // Closes all streams. No listener is called and nothing is sent after it has returned. Must not
  // be called by a listener.
  virtual void Stop() = 0;
};

}  // namespace warren::replication
