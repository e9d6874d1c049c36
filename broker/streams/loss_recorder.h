// LossRecorder: writes to the log which messages of a stream no replica has any more.

#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "broker/ports/lifetime.h"
#include "broker/streams/leader.h"
#include "broker/streams/machine.h"
#include "replication/host/group/group.h"

namespace warren::broker::streams {

// The group knows only the indexes of lost entries. The offsets of their messages are those between
// the nearest readable entries on both sides. Each leader looks at all entries that its replica has
// noticed, so a loss is recorded even if the leader fails first.
//
// It also ends a loss whose file was put back, once the stream has no other replica: those would
// still lack the messages.
//
// Thread safety: owned by the group's shard.
class LossRecorder {
 public:
  // All pointers must outlive it.
  LossRecorder(replication::Group* group, const Machine* machine, Leader* leader)
      : group_(group), machine_(*machine), leader_(*leader), returned_(group->ReturnedEntries()) {}

  void Poll();  // Call at the end of each pass.
  std::optional<raft::LogTime> NextDeadline() const { return retry_at_; }

 private:
  enum class Side : uint8_t { kBefore, kAfter };
  struct Search {
    base::IntervalSet::Run entries;
    base::IntervalSet candidates;  // The entries that may be readable.
    Lost lost;                     // Begins as the whole stream.
  };
  struct Return {
    base::IntervalSet::Run entries;  // Shrinks until both ends are entries of the stream.
    std::optional<stream::Offset> first = {};
  };

  uint64_t CountRecorded(stream::Offset first, stream::Offset end) const;
  void BeginSearch();
  void BeginReturn();
  void ReadReturned();
  void OnReturnedRead(const absl::StatusOr<std::vector<raft::Entry>>& read);
  void Look(Side side);
  void OnRead(Side side, raft::Index index, const absl::StatusOr<std::vector<raft::Entry>>& read);

  replication::Group* const group_;
  const Machine& machine_;
  Leader& leader_;
  base::IntervalSet examined_;  // A part of Group::lost().
  std::optional<Search> search_;
  base::IntervalSet returned_;  // Not examined yet.
  std::optional<Return> return_;
  std::optional<Change> result_;  // Until it is proposed.
  std::optional<raft::LogTime> retry_at_;
  Lifetime lifetime_;
};

}  // namespace warren::broker::streams
