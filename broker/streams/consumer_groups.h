// ConsumerGroups: the consumers of a stream on all nodes, and which of them are active.

#pragma once

#include <vector>

#include "broker/streams/formats.h"

namespace warren::broker::streams {

// The member whose turn it should be is the first one that joined its group. In a partition of a
// super stream it is the member number (partition modulo members), so that the partitions are
// spread over the members. A member gets its turn only after the previous one has given it up:
//
//     waiting --(its turn)--> active --(another one's turn)--> releasing --(released)--> waiting
//
// Thread safety: a plain value.
class ConsumerGroups {
 public:
  ConsumerGroups() = default;
  explicit ConsumerGroups(const Image& image)
      : version_(image.groups_version), attendants_(image.attendants), members_(image.members) {}

  // Replaces the consumers of a shard. `index` is that of the log entry. Requires: the batch has an
  // attendance.
  void Attend(const Appended& batch, raft::Index index);
  void Expel(const Expelled& expelled, raft::Index index);

  uint64_t version() const { return version_; }  // Changes when a WatchResult may change.
  const std::vector<Attendant>& attendants() const { return attendants_; }
  uint64_t CountConsumers() const;
  WatchResult RolesOf(WriterId writer) const;
  std::vector<StreamGroupMember> ListMembers() const;
  void AddTo(Image* image) const;

 private:
  const Attendant* FindAttendant(WriterId writer) const;
  void GiveTurns(raft::Index index);

  uint64_t version_ = 1;
  std::vector<Attendant> attendants_;  // The shards that have consumers.
  std::vector<GroupMember> members_;   // In the order in which they joined.
};

}  // namespace warren::broker::streams
