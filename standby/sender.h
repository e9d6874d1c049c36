// Sender: makes the flow for one connection of a reader.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/time/time.h"

#include "standby/coverage.h"
#include "standby/flow.h"
#include "standby/head_table.h"
#include "standby/planted_bug.h"

namespace warren::standby {

struct SenderConfig {
  // How long a round waits for queues that have no leader or are catching up. Afterwards the rounds
  // name them as incomplete. Meanwhile the reader holds back the removals of all other queues.
  absl::Duration round_timeout = absl::Seconds(30);
  // A round waits at least this long for each such queue, which covers an election. The first round
  // of a connection uses it instead of `round_timeout`, so that short connections get cuts too.
  // At most `round_timeout`.
  absl::Duration grace = absl::Seconds(5);
  PlantedBug planted_bug = PlantedBug::kNone;
  // The second poll of a round sets the targets. When it begins, the host's catalog has all changes
  // that preceded the pieces of earlier rounds.
  bool skips_first_poll = false;
};

// The queues of one lane take turns. The host gives each lane its own share of the connection.
enum class Lane : uint8_t { kOrdinary, kUrgent };

struct ReadRequest {
  GroupId queue;
  raft::NodeId node;
  Position from;
  std::optional<uint64_t> full_entries{};  // See Sender::SetFull().
};

// Runs on any one node of the active cluster. Its host polls the nodes again and again, and reads
// pieces from the leaders while the connection has room.
//
// The first poll that begins in a round sets a *target* for each queue: its head. The round ends
// when all targets have been sent. A slow connection makes rounds longer, but not less safe.
//
// Work: proportional to the queues that have changed or are behind.
//
// Thread safety: one thread.
class Sender {
 public:
  // The reader has these positions already.
  Sender(const SenderConfig& config, const Positions& positions, raft::LogTime now);

  // A poll has three steps, which must not overlap with each other or with another poll:
  //   1. BeginPoll(), and RemoveQueue() for the deletions that are known by now.
  //   2. Ask all nodes.
  //   3. AddQueue() for all queues that were declared before step 1, even if they were deleted
  //      since; if these are unknown, CancelPoll(). Then EndPoll() with the answers.
  // In this order, work that has left a deleted queue is within the heads of the other queues.
  void BeginPoll(raft::LogTime now);
  void RemoveQueue(GroupId queue);  // Both do nothing if they are repeated.
  void AddQueue(GroupId queue);
  void CancelPoll();  // Its answers then set no targets.
  void EndPoll(std::span<const NodeReport> reports);
  // Adds and removes queues, right after BeginPoll(). `queues` are in ascending order.
  void SetQueues(std::span<const GroupId> queues);

  // Queues take turns. Each request must be answered with OnRead(); nullopt if it has failed.
  std::optional<ReadRequest> NextRead(Lane lane = Lane::kOrdinary);
  void OnRead(GroupId queue, std::optional<Piece> piece);

  std::vector<Item> TakeItems() { return std::exchange(items_, {}); }
  // Returns what the reader has when it has stored all items so far. No queue delays another.
  Coverage GetCoverage() const;
  Index SentThrough(GroupId queue) const;  // 0 for an unknown queue.
  std::optional<Position> SentOf(GroupId queue) const;
  raft::LogTime targets_time() const { return targets_time_; }  // Of the last poll that set some.

  void SetLane(GroupId queue, Lane lane);  // From its next turn on.
  Lane LaneOf(GroupId queue) const;
  // The reader has no room for more than the `entries` that it has. The queue is read rarely, and
  // no round waits for it.
  void SetFull(GroupId queue, uint64_t entries);

 private:
  struct Waypoint {  // The head of a queue at a poll.
    Head head;
    raft::LogTime time;
  };
  struct Queue {
    Position sent;
    std::optional<Head> head{};
    bool has_turn = false;  // It is in turns_, or is being read.
    bool has_failed = false;
    bool was_read = false;  // Otherwise only the reader says that the source has had `sent`.
    std::optional<raft::LogTime> held_up_since{};
    Lane lane = Lane::kOrdinary;
    std::optional<uint64_t> full_entries{};
    raft::LogTime next_read_at{};  // If it is full.
    // While it is behind: the time for the Coverage, and the later ones that it has not reached.
    raft::LogTime covered_at{};
    std::vector<Waypoint> waypoints{};

    bool IsHeldUp() const {
      return !head || has_failed || !sent.IsComplete() || full_entries.has_value();
    }
  };
  // nullopt: the head is not known yet. Queues that have reached their targets are removed.
  using Targets = absl::btree_map<GroupId, std::optional<Head>>;

  bool HasReached(const Queue& queue, const Head& target) const;
  void Review(GroupId id, Queue& queue);
  void AddWaypoint(Queue& queue) const;
  void OnSnapshot(GroupId id);
  void MaybeEndRound();
  void EndRound(RoundEnd end);
  bool Excuse(GroupId id);
  bool HasPassed(absl::Duration duration, raft::LogTime since) const;

  const SenderConfig config_;
  HeadTable heads_;
  absl::btree_map<GroupId, Queue> queues_;
  absl::btree_set<GroupId> behind_;   // Not known to be at their heads.
  absl::btree_set<GroupId> excused_;  // Rounds do not wait for these while they are held up.
  std::array<std::deque<GroupId>, 2> turns_;  // By lane.
  std::vector<Item> items_;
  raft::LogTime polled_at_;
  bool is_cancelled_ = false;  // The latest poll.
  raft::LogTime covered_at_;   // Of the last poll that counted. For the queues that are not behind.
  raft::LogTime safe_at_;      // When the last safe round ended, or the connection began.
  absl::Duration round_timeout_;

  // The current round.
  bool has_poll_ = false;  // The latest poll began in this round.
  bool has_skipped_poll_ = false;
  std::optional<Targets> targets_;
  raft::LogTime targets_time_;
  absl::btree_set<GroupId> incomplete_;
};

}  // namespace warren::standby
