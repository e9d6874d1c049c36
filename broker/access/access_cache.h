// AccessCache: caches the permissions of one user.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"

#include "amqp/packed_table.h"
#include "amqp/reply.h"
#include "amqp/table.h"
#include "broker/access/authorizer.h"

namespace warren::broker {

enum class ResourceKind : uint8_t { kExchange, kQueue };

// Caches the authorizer's answers while the topology is unchanged, because a publisher needs the
// same permission for each message. The size is limited.
//
// Thread safety: a plain value.
class AccessCache {
 public:
  explicit AccessCache(Authorizer* authorizer) : authorizer_(authorizer) {}

  bool Allows(const Topology& topology, const Actor& actor, Right right, ResourceKind kind,
              std::string_view name);
  // Returns the error for the client if it does not have the permission.
  std::optional<amqp::ReplyError> Check(const Topology& topology, const Actor& actor, Right right,
                                        ResourceKind kind, std::string_view name);
  // The same for the routing key `key` and the topic exchange `exchange`.
  std::optional<amqp::ReplyError> CheckTopic(const Topology& topology, const Actor& actor,
                                             Right right, std::string_view exchange,
                                             std::string_view key);
  // For a client that makes the broker publish to `exchange` on its behalf, such as dead letters.
  // Checks the topic permission for `key`; without a key, the permission must allow all keys.
  std::optional<amqp::ReplyError> CheckForwarding(const Topology& topology, const Actor& actor,
                                                  std::string_view exchange,
                                                  const std::string* key);

 private:
  static constexpr size_t kEntriesMax = 64;
  void Renew(const Topology& topology);
  bool AllowsTopic(const Topology& topology, const Actor& actor, Right right,
                   std::string_view exchange, std::string_view key);

  Authorizer* const authorizer_;
  const Topology* topology_ = nullptr;  // Only compared, never dereferenced.
  uint64_t version_ = 0;
  absl::flat_hash_map<std::string, bool> known_;
  std::string key_;  // A member to reuse its memory.
};

// Returns the exchange that a declaration names in `argument` (a dead-letter or alternate
// exchange), if the client's permissions for it must be checked. Returns null if there is none, or
// if the object exists and has the same argument, which was checked before. `known` contains the
// arguments of the existing object; null if there is none.
const std::string* NewTarget(const amqp::Table& wanted, const amqp::PackedTable* known,
                             std::string_view argument);

}  // namespace warren::broker
