// Client: a client of the broker, independent of its protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "broker/ports/peer.h"
#include "broker/ports/reply_router.h"
#include "broker/ports/rows.h"
#include "broker/ports/user_identity.h"

namespace warren::broker {

// The strings are literals.
struct Protocol {
  std::string_view name;             // "AMQP", "Web STOMP"
  std::string_view version;          // "0-9-1", "1.2"; empty before the handshake.
  std::string_view label;            // In metrics: "amqp091", "stomp".
  bool is_blocked_by_memory = true;  // Otherwise only a disk alarm blocks its publishers.
  // It executes one request of an operator, so the quotas for connections and memory admit it.
  bool is_request = false;
  // It can stop its publishers by itself. So a blocked client is still read, and its consumers
  // continue.
  bool has_windows = false;
};

// Why a node disconnects clients that it can no longer serve.
enum class Outage : uint8_t {
  kPlanned,    // It is drained, or stops.
  kUnplanned,  // For example, it has lost contact with the majority.
};

// ClientContext implements most of this interface. Thread safety: the client's shard only.
class Client {
 public:
  virtual ~Client() = default;

  // Unique on the node until it restarts.
  virtual uint64_t id() const = 0;
  virtual const Protocol& protocol() const = 0;
  virtual const Peer& peer() const = 0;
  // Empty until the client has logged in.
  virtual const std::string& user() const = 0;
  virtual const UserIdentity& identity() const = 0;
  virtual const std::string& vhost() const = 0;

  // Returns all fields except `since`, which ClientList adds.
  virtual ConnectionRow Describe() const = 0;
  virtual void AddTo(std::vector<ChannelRow>* rows) const = 0;
  virtual void AddTo(std::vector<ConsumerRow>* rows) const = 0;
  virtual void AddTo(std::vector<ChannelCountersRow>* rows) const = 0;
  // Adds the counters of all channels.
  virtual void AddTo(Counters* counters) const = 0;

  // Blocks publishing during a memory or disk alarm. An empty reason ends the block.
  virtual void SetBlocked(std::string_view reason) = 0;
  // Sends the reason to the client and disconnects it.
  virtual void Disconnect(std::string_view reason) = 0;
  // Call before Disconnect(). The client's auto-delete queues then wait for its return.
  virtual void OnOutage(Outage /*outage*/) {}
  // Permissions have changed: the client must not use cached answers.
  virtual void OnPermissionsChanged() = 0;
  // Streams were deleted, possibly in another vhost.
  virtual void OnStreamsDeleted() {}
  // The catalog contains an exclusive queue of this client. The client must delete its exclusive
  // queues when it disconnects. This call can arrive during the disconnect, if a declaration was
  // delayed; then the client must delete them once more.
  virtual void OnExclusiveQueue() {}
  // Delivers the answer to a request that was sent with direct reply-to.
  virtual void OnReply(const ReplyAddress& address, const base::Bytes& content) = 0;
};

}  // namespace warren::broker
