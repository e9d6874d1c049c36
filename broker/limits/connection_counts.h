// ConnectionCounts: the number of connections and channels, for enforcing limits.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/synchronization/mutex.h"

#include "replication/protocol/types.h"

namespace warren::broker {

// The limit that would be exceeded.
enum class OverLimit : uint8_t { kNone, kNode, kVhost, kUser };

// Number of connections of a vhost or a user on one node.
struct NamedCount {
  enum class Kind : uint8_t { kVhost = 0, kUser = 1 };
  Kind kind = Kind::kVhost;
  std::string name;
  uint64_t connections = 0;
  friend bool operator==(const NamedCount&, const NamedCount&) = default;
};

// Shared by all shards. The connection limits of vhosts and users apply to the whole cluster:
// CountExchange provides the counts of other nodes. All other limits, also those of a user's
// channels, apply to this node. Never called for individual messages.
//
// Thread safety: any thread.
class ConnectionCounts {
 public:
  struct Limits {  // nullopt: no limit.
    std::optional<uint64_t> node;
    std::optional<uint64_t> vhost;
    std::optional<uint64_t> user;
  };

  // Counts an accepted socket. Returns false, without counting it, if the node has reached its
  // limit.
  bool AddSocket(std::optional<uint64_t> max);
  void RemoveSocket();
  uint64_t sockets() const;

  // Counts a connection of `user` to `vhost`, unless a limit is reached. If the result is kNone,
  // call Remove() when the connection ends.
  OverLimit Add(std::string_view vhost, std::string_view user, const Limits& limits);
  void Remove(std::string_view vhost, std::string_view user);
  uint64_t InVhost(std::string_view vhost) const;  // On all nodes.
  uint64_t OfUser(std::string_view user) const;

  // ---- Other nodes

  // Returns all counts of this node.
  std::vector<NamedCount> All() const;
  // Returns the counts that have changed since the last call. They may be 0.
  std::vector<NamedCount> TakeChanges();
  // Replaces the counts of another node for these names.
  void SetCountsOf(replication::NodeId node, const std::vector<NamedCount>& counts);
  void ForgetCountsOf(replication::NodeId node);

  // Counts a channel of this node, unless the limit of the node or the user is reached.
  OverLimit AddChannel(std::string_view user, const Limits& limits);
  void RemoveChannels(std::string_view user, uint64_t count);
  uint64_t channels() const;

 private:
  using Counts = absl::btree_map<std::string, uint64_t, std::less<>>;
  struct Connections {
    Counts in_vhost;
    Counts of_user;
    Counts& Of(NamedCount::Kind kind) {
      return kind == NamedCount::Kind::kVhost ? in_vhost : of_user;
    }
  };
  static uint64_t Of(const Counts& counts, std::string_view name);
  static void Subtract(Counts& counts, std::string_view name, uint64_t count);
  uint64_t InVhostOfAll(std::string_view vhost) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  uint64_t OfUserOfAll(std::string_view user) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  void NoteChange(std::string_view vhost, std::string_view user)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  mutable absl::Mutex mutex_;
  uint64_t sockets_ ABSL_GUARDED_BY(mutex_) = 0;
  Connections own_ ABSL_GUARDED_BY(mutex_);
  std::map<replication::NodeId, Connections> others_ ABSL_GUARDED_BY(mutex_);
  absl::btree_set<std::string> changed_vhosts_ ABSL_GUARDED_BY(mutex_);
  absl::btree_set<std::string> changed_users_ ABSL_GUARDED_BY(mutex_);
  Counts channels_of_user_ ABSL_GUARDED_BY(mutex_);
  uint64_t connections_ ABSL_GUARDED_BY(mutex_) = 0;
  uint64_t channels_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace warren::broker
