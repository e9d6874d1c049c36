// Machine: the state machine of a queue, for all queue types.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/containers/interval_set.h"
#include "queue/command.h"
#include "queue/config.h"
#include "queue/effect.h"
#include "queue/inspection.h"
#include "queue/machine/eras.h"
#include "queue/planted_bug.h"
#include "queue/types.h"

namespace warren::queue {

class QueueState;
class Snapshot;
struct QueueImage;

// A queue as a function of its log. Replicas that apply the same commands at the same indexes and
// times have the same state and produce the same effects.
//
//      log entry (index, time, command)  --Apply-->  state + effects  -->  the host
//
// The rules are specified in docs/queue-machine.md. Out of scope: the content of messages, the
// execution of effects, writing the log, exchanges and routing.
//
// Memory: proportional to the number of gaps and irregularities, not to the number of messages (see
// queue/messages/message_table.h).
//
// Work: each Apply() does a bounded amount of work, regardless of the backlog. If work is left
// over, NextDeadline() returns a time that has passed.
//
// Errors: commands are derived from client requests, so no command can stop the process. Invalid
// commands produce an effect that refuses them, or none.
//
// Thread safety: belongs to one shard; call it only on that shard's thread. A Snapshot may be used
// on any thread.
class Machine {
 public:
  // The newest behaviour version that this program supports. A machine starts with version 1 and
  // changes with Upgrade commands, up to this version. Version 2 differs in the expiry of the queue
  // and in low priorities. Version 3 has a balance, version 4 has eras, and version 5 annotations.
  // Version 6 counts damaged messages.
  static constexpr uint32_t kVersionMax = 6;
  static constexpr uint32_t kBalanceVersion = 3;
  static constexpr uint32_t kErasVersion = 4;
  static constexpr uint32_t kAnnotationsVersion = 5;
  static constexpr uint32_t kDamageVersion = 6;

  // Requires: config.Validate().ok().
  explicit Machine(const QueueConfig& config, PlantedBug planted_bug = PlantedBug::kNone);
  Machine(Machine&&) noexcept;
  Machine& operator=(Machine&&) noexcept;
  ~Machine();

  // Applies `command`, which is the entry at `index` with log time `time`, and stores the results
  // in `effects`. If `time` is lower than before, the machine's clock stays as it is. Requires:
  // `index` increases with each call.
  void Apply(EntryIndex index, Time time, const Command& command, Effects& effects);
  // For a host that cannot publish dead letters. Ready messages that have expired or exceed a
  // length limit are left to the next Apply(). Requires: no consumer can get a message.
  void ApplyWithoutDrops(EntryIndex index, Time time, const Command& command, Effects& effects);

  // Returns when time-dependent work is due. The host must then apply a Tick with this time or a
  // later one. Returns nullopt if no work is scheduled, and a time that has passed if work is left
  // over.
  std::optional<Time> NextDeadline() const;

  // Returns the log entries that must be kept: those with at least one message that is still in the
  // queue, in any state.
  base::IntervalSet LiveEntries() const;
  // Returns the positions of the live messages in `entry`, for rewriting an entry of which most
  // messages are gone.
  std::vector<Position> LivePositionsIn(EntryIndex entry) const;

  // Returns a copy of the current state. Costs O(gaps + consumers + producers + irregularities);
  // larger parts are shared until they change.
  Snapshot TakeSnapshot() const;
  // Restores a machine from Snapshot::Serialize(). Returns DATA_LOSS if the bytes are damaged, and
  // UNIMPLEMENTED if a later version wrote them.
  static absl::StatusOr<Machine> Restore(std::string_view bytes,
                                         PlantedBug planted_bug = PlantedBug::kNone);

  // Prepares the state for another log, in which the same contents are in other entries. Costs
  // O(messages). Requires: no session, and `entry_of` returns at most `applied`.
  struct Move {
    absl::FunctionRef<EntryIndex(EntryIndex)> entry_of;  // Also called for entries that are dead.
    EntryIndex applied;
    Time now;  // Counts as a use of the queue. The work that is due by then is left to Apply().
    Span ttl_extension = 0;
    bool marks_as_delivered = false;  // Each message then counts as acquired at least once.
  };
  void MoveToOtherLog(const Move& move);
  // Returns the state for a log whose clock is `shift_us` ahead, so that all ages stay the same.
  // Costs O(messages). Requires: no session.
  Snapshot TakeShiftedSnapshot(int64_t shift_us) const;

  // A hash of the state. If the digests of two replicas differ at the same index, the replicas have
  // diverged.
  uint64_t Digest() const;

  EntryIndex applied() const;
  Time now() const;
  const QueueConfig& config() const;
  uint32_t version() const;
  const Eras& eras() const;

  // Read-only queries; see queue/inspection.h.
  Counts GetCounts() const;
  const Balance* GetBalance() const;  // Null before kBalanceVersion. Valid until the next change.
  std::vector<ConsumerView> ListConsumers() const;
  std::vector<SessionView> ListSessions() const;
  // The same queries for one session. Their cost does not depend on the number of other sessions.
  std::vector<ConsumerView> ListConsumers(SessionId session) const;
  std::optional<SessionView> FindSession(SessionId session) const;
  bool HasConsumers() const;   // GetCounts().consumers > 0. O(1).
  uint64_t LiveBytes() const;  // Size of the messages in all states. O(1).
  std::vector<MessageView> ListMessages(const ListRequest& request) const;
  // `place` 0 is the message that would be delivered next.
  std::optional<MessageView> Peek(uint64_t place) const;
  base::Bytes AnnotationsOf(OrderKey key) const;  // Empty if the message has none.
  std::vector<DelayedView> ListDelayed(DelayKey from, size_t messages_max) const;

  size_t MemoryBytes() const;
  // Stops the process if an internal invariant is violated. Costs O(state). For tests.
  void CheckInvariants() const;

 private:
  explicit Machine(std::unique_ptr<QueueState> state);

  std::unique_ptr<QueueState> state_;
};

// The immutable state of a machine at one point of its log.
class Snapshot {
 public:
  explicit Snapshot(std::shared_ptr<const QueueImage> image) : image_(std::move(image)) {}
  // The format is specified in docs/formats/queue_snapshot.md. Equal states produce equal bytes.
  std::string Serialize() const;
  EntryIndex applied() const;

 private:
  std::shared_ptr<const QueueImage> image_;
};

}  // namespace warren::queue
