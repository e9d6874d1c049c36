// MoveStop: ends a MoveLink whose source queue must not be left without a consumer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/callback.h"
#include "federation/handover.h"
#include "federation/link_data.h"
#include "federation/queue_hold.h"
#include "links/command_channel.h"
#include "links/link_logic.h"
#include "links/transfer.h"

namespace warren::federation {

// A link that is paused, reversed, deleted or handed to another node goes through up to three
// phases:
//
//   AwaitDeliveries  It waits for the messages that are on their way from a quorum queue, and ends
//                    unless one of them is near its delivery limit.
//   AwaitSuccessor   It goes on until the next run is ready, and forwards all that it has taken.
//                    If only a delivery limit is near, it does the latter at once.
//   TakeRest         RabbitMQ deletes an auto-delete queue with a hold that is its last consumer.
//                    So the link goes on until the queue is empty, or has another consumer. It
//                    gives up only if the queue here has ended, which would have ended the
//                    messages.
//
// Threads: the links' thread. Must live until the connections are closed.
class MoveStop {
 public:
  struct Link {  // The parts of the link, which must outlive this object.
    links::LinkRun* run = nullptr;
    const std::shared_ptr<const QueueLinkData>* data = nullptr;  // The latest ones.
    std::string source_queue;
    links::Transfer* transfer = nullptr;
    Handover* handover = nullptr;
    QueueHold* hold = nullptr;  // May be null.
    MoveTally* tally = nullptr;
    links::CommandChannel* source_commands = nullptr;
    links::CommandChannel* local_commands = nullptr;
    std::function<bool()> has_demand;  // Whether the link would take messages now.
    std::function<bool()> has_lost_destination;
  };
  MoveStop(Link link, base::Callback<void()> done);

  // `could_drop`: the source could drop messages while no node runs the link.
  void Begin(bool could_drop);
  void OnWake();
  void OnMoved();  // The destination has accepted messages.
  bool OnSuccessor(links::Successor successor);
  std::string WhyLingering() const;  // Empty if the link is about to end.

 private:
  const QueueLinkData& data() const { return **link_.data; }
  const links::SourceConsumer& source() const { return link_.transfer->source(); }
  bool MustTakeRest() const { return link_.hold != nullptr && link_.hold->can_delete(); }
  bool IsNearDeliveryLimit() const;
  bool ExpectsDeliveries() const;
  void LookForDeliveries();
  void AwaitDeliveries();
  void BeginHandover(bool could_drop);
  bool ExpectsSuccessor() const;
  bool HasMovedAllTaken() const;
  bool HoldsOnlyRefused() const;
  bool MustNotReturn() const;
  void AwaitSuccessor();
  bool WaitsForRoomBeforeSuccessor() const;
  void LookForSuccessor();
  void EndWaitForSuccessor();
  bool MustKeepEmptyQueue() const;
  void TakeRest();
  bool ShouldRelease(bool has_others);
  void CountRest();

  const Link link_;
  links::LinkRun* const run_;
  const base::MonotonicTime begun_at_;
  base::Callback<void()> done_;       // Null after its call.
  bool can_be_followed_ = true;       // Until the first OnSuccessor().
  bool may_have_publishers_ = false;  // At the source, during a migration that goes on.

  bool awaits_deliveries_ = false;
  std::optional<base::MonotonicTime> unwanted_at_;  // Since then, it wants no further messages.
  bool is_quiet_ = false;  // No message has arrived during the latest look since then.

  bool awaits_successor_ = false;
  bool keeps_taking_ = false;  // From a busy auto-delete queue that has no other consumer.
  bool has_cancelled_ = false;
  bool was_near_limit_ = false;
  bool is_overtaken_ = false;     // A successor has subscribed, even if it has ended since.
  base::MonotonicTime moved_at_;  // Or when the link last had a good reason not to move.
  absl::Duration look_pause_;     // It grows while no message moves.

  base::MonotonicTime expected_at_;  // When ExpectsSuccessor() was last true.
  base::MonotonicTime next_local_look_;
  bool has_ended_here_ = false;  // The queue of this cluster was deleted.
  std::optional<bool> is_consumed_here_;
  std::optional<uint64_t> taken_at_end_;  // When it has taken the messages that it has counted.
  base::MonotonicTime counted_at_;
  bool was_alone_ = false;  // As a consumer of the source.
  std::optional<base::MonotonicTime> release_at_;
};

}  // namespace warren::federation
