// SocketShard: the connections of one loop.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/any_invocable.h"

#include "base/bytes.h"
#include "base/logging/logger.h"
#include "net/address.h"
#include "net/conversation.h"
#include "net/descriptor.h"
#include "net/loop.h"
#include "net/settings.h"
#include "net/sockets/half_open.h"
#include "net/tls_context.h"

namespace warren::net {

class SocketConnection;

// Settings that all loops share. Must outlive them.
struct SocketPlan {
  SocketSettings settings;
  TlsSlot* tls = nullptr;  // Null: no listener uses TLS.
  HalfOpenLimiter* half_open = nullptr;
  base::Logger log;
  // While this many descriptors are open, a new connection replaces a half-open one, or is refused.
  // See base/process/descriptor_limit.h.
  uint64_t descriptors_max = UINT64_MAX;
};

// What the connections of a listener are for. Both pointers must outlive them.
struct Service {
  const SocketPlan* plan = nullptr;
  ConversationFactory* factory = nullptr;
};

struct AcceptedSocket {
  Descriptor socket;
  SocketAddress peer;
  bool tls = false;
};

// Written by the shard; any thread may read them.
struct SocketCounters {
  std::atomic<uint64_t> accepted = 0;
  std::atomic<uint64_t> refused = 0;  // Because of a limit, or because the node is stopping.
  std::atomic<uint64_t> handshakes_failed = 0;  // PROXY header, TLS or timeout.
  std::atomic<uint64_t> open = 0;
  std::atomic<uint64_t> received_bytes = 0;
  std::atomic<uint64_t> sent_bytes = 0;
};

// Owns the connections of a loop. They share one read buffer, so idle connections need none.
//
// Thread safety: the loop's thread only, except counters().
class SocketShard {
 public:
  // Calls Loop::SetBeforeWait(). All pointers are borrowed.
  SocketShard(Loop* loop, const SocketPlan* plan, ConversationFactory* factory);
  ~SocketShard();
  SocketShard(const SocketShard&) = delete;
  SocketShard& operator=(const SocketShard&) = delete;

  // Without `service`, the plan and the factory of the constructor apply.
  void Take(AcceptedSocket accepted, std::optional<Service> service = std::nullopt);

  // Closes all connections immediately, and refuses new ones.
  void CloseAll();

  size_t size() const { return connections_.size(); }
  const SocketCounters& counters() const { return counters_; }
  Loop& loop() { return *loop_; }

 private:
  friend class SocketConnection;

  // Attends to all connections that requested it. Returns false if some have requested it again.
  bool Attend();
  bool HasDescriptorFor(const AcceptedSocket& accepted, const std::string& address);
  // Returns a ticket for a handshake with this address: see HalfOpenLimiter::Enter().
  HalfOpenLimiter::Ticket Enter(const std::string& address, int socket);
  void Forget(SocketConnection* connection);

  Loop* const loop_;
  const SocketPlan* const plan_;
  ConversationFactory* const factory_;
  bool closing_ = false;

  absl::flat_hash_set<std::unique_ptr<SocketConnection>> connections_;
  // Connections to attend to, each at most once. Closed connections are destroyed only when they
  // are no longer in these lists, and none of their functions is running.
  std::vector<SocketConnection*> attention_;
  std::vector<SocketConnection*> attended_;
  std::vector<std::unique_ptr<SocketConnection>> forgotten_;
  base::BytesBuilder block_;
  SocketCounters counters_;
};

}  // namespace warren::net
