// Quiescence: decides when the shards of a site that hands over have finished their work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "raft/types.h"

namespace warren::broker {

// Work on one shard causes work on others: the end of a consumer returns messages, these die, and
// their letters overflow a queue. But messages may go on expiring, so there may be no poll in which
// all shards are quiet. A pass therefore ends when each shard has been quiet once, and the next
// pass waits for the work that this has caused.
class Quiescence {
 public:
  static constexpr int kPassesMax = 4;
  enum class Work : uint8_t { kClientsOrLetters, kOnlyCommands };
  using ShardOfNode = std::pair<raft::NodeId, size_t>;
  using BusyShards = std::map<ShardOfNode, Work>;

  // Call for each complete poll. A pass waits for a shard's commands only for `patience`, because
  // their queue may never answer.
  void OnPoll(const BusyShards& busy, base::MonotonicTime now, absl::Duration patience);
  // One quiet poll is not enough, because the shards answer at different moments.
  bool is_reached() const { return quiet_polls_ >= 2 || passes_ >= kPassesMax; }

 private:
  // The shards for which this pass waits, each with the first time that it had only commands.
  std::map<ShardOfNode, std::optional<base::MonotonicTime>> awaited_;
  int passes_ = 0;
  int quiet_polls_ = 0;  // In a row.
};

}  // namespace warren::broker
