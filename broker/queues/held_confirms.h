// HeldConfirms: the confirms of a shard that wait until the standby has their messages.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"

#include "broker/ports/queue_handle.h"
#include "broker/queues/publish_runs.h"

namespace warren::broker {

// Needs no positions of messages. Each poll for the standby takes a *mark*. The messages that were
// stored before a mark are within the heads of any later poll (standby/sender.h).
//
//     outcome --> held --> a poll takes its mark --> the standby has the queue up to a later poll
//
// Thread safety: its shard only. Publishers may call back.
class HeldConfirms {
 public:
  // Sets the function that tells whether the policy standby-confirm is in force.
  void SetWaitsForStandby(std::function<bool()> waits) { waits_for_standby_ = std::move(waits); }
  // Sets the function that tells whether the node has queues that the catalog may still lack. Polls
  // do not know these, so their confirms get marks only afterwards.
  void SetHasOwnDefinitions(std::function<bool()> has) { has_own_definitions_ = std::move(has); }
  // Sets the function Shard::InterruptionsOf(). The only node of a queue may return with an earlier
  // log, and a stream has no session that would notice it. So such an interruption refuses the
  // messages whose confirms are held.
  using InterruptionsFn = std::function<uint64_t(cluster::NodeId)>;
  void SetInterruptionsOf(InterruptionsFn count) { interruptions_of_ = std::move(count); }

  // Tells the publisher the outcome, now or later.
  void Tell(QueueHandle& handle, const PublishRuns::Told& told,
            replication::PublishOutcome::Kind kind, queue::Refusal reason) {
    const bool is_held = kind == replication::PublishOutcome::Kind::kConfirmed &&
                         MustWait(handle, told) && told.publisher->WaitsForStandby();
    if (is_held) return Hold(handle, told);
    told.publisher->OnOutcome(handle, told.first, told.last, kind, reason);
  }
  void Forget(const QueueHandle& handle, const QueuePublisher* publisher);
  bool HasAnyOf(const QueueHandle& handle) const { return counts_.contains(&handle); }
  bool empty() const { return counts_.empty(); }

  uint64_t TakeMark() { return next_mark_++; }
  // Sends the confirms up to the mark, except those of the queues `incomplete` (ascending), and
  // those that no policy holds any more.
  void Release(uint64_t mark, std::span<const cluster::GroupId> incomplete);
  // The same with a mark for each queue.
  void ReleaseEach(absl::FunctionRef<uint64_t(cluster::GroupId queue)> safe_mark);
  // Refuses the messages that these queues may have lost since they stored them. Otherwise a later
  // cut would confirm them, although no site has them.
  void RefuseIf(absl::FunctionRef<bool(cluster::GroupId queue)> has_lost);

 private:
  struct Held {
    QueueHandle* handle = nullptr;  // Null: it was sent or forgotten.
    PublishRuns::Told told;
    uint64_t mark = 0;
    uint64_t interruptions = 0;  // When the queue confirmed the messages.
  };

  bool MustWait(const QueueHandle& handle, const PublishRuns::Told& told) const {
    const cluster::Queue& queue = *handle.queue();
    const bool is_protected = queue.standby_mode == cluster::StandbyMode::kBoth ||
                              (queue.standby_mode == cluster::StandbyMode::kLocal &&
                               told.publisher->MovesProtected(told.first, told.last));
    return is_protected && queue.is_on_disk() && waits_for_standby_();
  }
  uint64_t MarkFor(const QueueHandle& handle) const;
  uint64_t InterruptionsOf(const QueueHandle& handle) const;
  void Hold(QueueHandle& handle, const PublishRuns::Told& told);
  void Drop(Held& held);

  std::function<bool()> waits_for_standby_ = [] { return false; };
  std::function<bool()> has_own_definitions_ = [] { return false; };
  InterruptionsFn interruptions_of_ = [](cluster::NodeId) { return uint64_t{0}; };
  std::vector<Held> held_;
  absl::flat_hash_map<const QueueHandle*, size_t> counts_;
  uint64_t next_mark_ = 1;
};

}  // namespace warren::broker
