#pragma once

#include <atomic>
#include <cstdint>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"

#include "broker/clients/client_context.h"

namespace warren::broker {

// UnfinishedBodies: counts the received parts of incomplete message bodies of all connections of a
// shard.
//
// A client can start a large message on each of its channels and complete none of them. A limit on
// the size of single messages does not prevent that. During a memory alarm, such bodies would never
// be completed, and the alarm would never end. So there are limits per connection and per shard.
// Beyond a limit, the oldest incomplete body is refused, because normal publishers complete their
// messages quickly.
//
// Bodies that arrive in one frame are not counted. Thread safety: its shard only.
class UnfinishedBodies {
 public:
  using BodyId = uint64_t;  // Never 0. Later bodies have higher ids.

  class Receiver {  // The part of a protocol that collects a body.
   public:
    virtual ~Receiver() = default;
    // Must call End(), drop the body, and report the error to the client.
    virtual void RefuseUnfinished(const amqp::ReplyError& error) = 0;
  };

  // `node_bytes` is the sum of all shards, and must outlive this object.
  explicit UnfinishedBodies(std::atomic<uint64_t>* node_bytes) : node_bytes_(*node_bytes) {}

  // Adds received bytes to the body `*body`, or begins one if it is 0. If that exceeds a limit,
  // refuses bodies, possibly this one.
  void Grow(BodyId* body, uint64_t bytes, const ClientContext& client, Receiver* receiver);
  void End(BodyId* body);  // Sets it to 0. Has no effect if it is 0.

  uint64_t bytes() const { return bytes_; }

 private:
  struct Body {
    uint64_t connection = 0;
    Receiver* receiver = nullptr;
    QuotaCharge memory = {};
  };
  // Returns null if the connection and the shard are within their limits.
  Receiver* FindExcess(uint64_t connection, const UnfinishedLimits& limits) const;

  std::atomic<uint64_t>& node_bytes_;
  absl::btree_map<BodyId, Body> bodies_;
  // Only connections with an incomplete body.
  absl::flat_hash_map<uint64_t, uint64_t> bytes_of_;
  uint64_t bytes_ = 0;
  BodyId last_id_ = 0;
};

}  // namespace warren::broker
