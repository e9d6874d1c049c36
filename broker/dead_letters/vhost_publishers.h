// VhostPublishers: gives the dead letters of each vhost their own line.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/dead_letters/dead_letter_publisher.h"

namespace warren::broker {

// Each publisher has its own room, and its own turns of the shard. So letters that are slow to
// route or to store delay only those of the same vhost.
//
// Thread safety: its shard only. Must outlive the shard.
class VhostPublishers {
 public:
  void Begin(DeadLetterPublisher::Platform platform);
  // Returns false until Begin(), because a queue can get a leader while the broker is starting.
  bool HasRoom(replication::GroupId group) { return platform_ && Of(group).HasRoom(group); }
  DeadLetterPublisher& Of(replication::GroupId group);  // Requires: Begin() was called.
  bool IsBusy() const;
  void OnRestoreProgress();
  void OnVhostDeleted(const std::string& vhost);

 private:
  std::unique_ptr<DeadLetterPublisher> TakeUnused();

  std::optional<DeadLetterPublisher::Platform> platform_;
  std::map<std::string, std::unique_ptr<DeadLetterPublisher>, std::less<>> publishers_;
};

}  // namespace warren::broker
