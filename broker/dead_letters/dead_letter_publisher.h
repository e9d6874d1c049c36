// DeadLetterPublisher: publishes the dead letters of one vhost on a shard.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

#include "base/logging/logger.h"
#include "base/monotonic_time.h"
#include "broker/accounting/loss_ledger.h"
#include "broker/dead_letters/copy_sender.h"
#include "broker/dead_letters/death_headers.h"
#include "broker/dead_letters/release.h"
#include "broker/dead_letters/served_targets.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/messages/message.h"
#include "broker/ports/directory.h"
#include "broker/ports/metrics.h"
#include "broker/ports/queue_handle.h"
#include "broker/publishing/message_router.h"
#include "broker/topology/topology.h"
#include "replication/session/dead_letter_sink.h"

namespace warren::broker {

// Each queue leader on this shard passes its dead letters to this class. It routes them through the
// queue's dead-letter exchange, and publishes them with a new entry in the x-death header.
//
// at-most-once: the dead letter is published without confirms, and dropped if it reaches no queue.
//
// at-least-once: the source queue keeps the message until all target queues have confirmed it. If a
// target queue refuses it, or if there is no target queue, the source queue retries later.
// Targets that have confirmed it get no further copy; see ServedTargets.
//
// A target queue is skipped if the message would cycle forever; see queue::Deaths::IsCycle().
//
// While a target queue has no room, dead letters for it wait here. Once kRoomBytes wait, new ones
// stay in the logs of their source queues, so that a burst loses nothing. At-most-once dead letters
// that wait in such a log are dropped if the queue's leader changes. The letters for a stuck
// target (see CopySender) do not count towards kRoomBytes. Once
// kWaitingBytesMax bytes wait on the shard, and kRoomBytes of them here, new dead letters for stuck
// targets are dropped (at-most-once) or retried by their source queues (at-least-once).
//
// A dead letter is held here while an unfinished restore has not completed its route, or while its
// targets are being polled. The later ones of its source queue stay in the log meanwhile.
//
// A dead letter needs room in its vhost for further copies, and for a move from disk to memory. Its
// headers grow too. Without room, it moves to the waiting queue of its source, which retries later,
// also with at-most-once; see waiting_queue.h.
//
// Stored queues, policies and messages may come from another version of Warren. Invalid data never
// stops the process: the dead letter is published or dropped.
//
// Thread safety: its shard only. Must outlive the shard.
class DeadLetterPublisher final : public QueuePublisher {
 public:
  static constexpr size_t kRoomBytes = size_t{4} << 20;
  static constexpr size_t kWaitingBytesMax = size_t{64} << 20;
  // For the contents that are being read, and the copies that their queues have not stored yet.
  static constexpr size_t kMovingBytesMax = size_t{32} << 20;

  struct Platform {
    // Returns the latest topology.
    std::function<const std::shared_ptr<const Topology>&()> topology;
    QueueHandles* handles = nullptr;
    MessageRouter* router = nullptr;
    Counters* counters = nullptr;
    // Returns the record of a queue whose group is on this shard, or null.
    std::function<std::shared_ptr<const cluster::Queue>(replication::GroupId)> find_queue;
    // Tells a queue which of its dead letters their targets have confirmed or refused.
    std::function<void(replication::GroupId, queue::ConfirmDeadLetters)> answer;
    std::function<queue::Time()> wall_now;
    std::function<base::MonotonicTime()> now;
    // Runs the task in a later turn of the shard.
    std::function<void(absl::AnyInvocable<void()>)> defer;
    base::Logger logger;
    LossLedger* losses = nullptr;
    const VhostQuotas* quotas = nullptr;  // If it is null, the next two are not used.
    Directory* directory = nullptr;
    // Releases the charge when the queue's size includes the messages that were sent to it.
    std::function<void(replication::GroupId, QuotaCharge)> keep_until_measured = nullptr;
    // The sum of delayed_bytes() of all publishers of the shard. Null if this is the only one.
    std::function<size_t()> delayed_bytes_of_shard = nullptr;
  };
  DeadLetterPublisher() = default;
  // Starts publishing. HasRoom() returns false until this call.
  void Begin(Platform platform);

  // Returns whether queues may pass further dead letters.
  bool HasRoom() const;
  bool HasRoom(replication::GroupId group) const { return HasRoom() && !held_.contains(group); }
  std::shared_ptr<void> Reserve(uint64_t bytes);  // See DeadLetterSink::Reserve().
  // Returns whether letters have not been stored yet, apart from those that are held.
  bool IsBusy() const;
  size_t delayed_bytes() const { return held_bytes_ + sender_.waiting_bytes(); }
  // Call after each change of a topology that had an unfinished restore.
  void OnRestoreProgress();
  void OnVhostDeleted(const std::string& vhost);  // Its letters are then unroutable.
  // Receives the dead letters of a queue, which are published in a later turn of the shard.
  void Take(replication::GroupId group,
            std::span<const replication::DeadLetterWithContent> letters);

  void OnOutcome(QueueHandle& handle, PublishTicket first, PublishTicket last,
                 replication::PublishOutcome::Kind kind, queue::Refusal reason) override;
  void OnRoom(QueueHandle& handle) override { sender_.OnRoom(handle); }
  bool MovesProtected(PublishTicket first, PublishTicket last) const override;

 private:
  using GroupId = replication::GroupId;
  struct Letter {
    GroupId group;
    QueuePointer source;  // As at the letter's arrival, in case the queue is deleted. May be null.
    replication::DeadLetterWithContent dead;
    uint64_t answer_count = 0;  // Of `targets_`, when the letter arrived.
  };
  struct Unconfirmed {  // A letter whose copies are pending.
    GroupId group;
    queue::OrderKey key;
    queue::DeathReason reason = queue::DeathReason::kRejected;
    uint32_t copies = 0;  // Copies without an outcome.
    bool failed = false;
    bool is_counted = true;   // False for a move to the waiting queue, which counts the letter.
    bool is_kept = true;      // By its queue, until it is confirmed.
    bool is_refused = false;  // By a target, for good.
    bool is_unknown = false;  // Whether a target has got it.
    // Only for a kept letter that has several targets, or has had them.
    uint64_t digest = 0;
    uint64_t first_ticket = 0;
    ServedTargets::Targets targets{};  // In the order of their tickets.
    std::set<GroupId> failed_targets{};
  };
  using Copy = CopySender::Copy;

  void WakeUp();
  void Run();
  void RetryHeld(GroupId source);
  // Returns false if the letter must be held.
  bool Publish(const Letter& letter);
  enum class Routed : uint8_t { kSent, kNowhere, kHeld, kPutAside };
  // Sets `fate` for kNowhere.
  Routed Route(const Letter& letter, const cluster::Queue& queue, queue::Fate* fate);
  void NoteRetries(const cluster::Queue& queue, const Dead& dead) const;
  bool HasDelayedSwitchover(const Topology& topology);
  Routed SendWithinRates(const Letter& letter, const cluster::Queue& source,
                         const RoutingResult& routed);
  Routed SendWithinQuota(const Letter& letter, const cluster::Queue& source,
                         const RoutingResult& routed);
  std::shared_ptr<VhostQuota> QuotaOf(const cluster::Queue& queue) const;  // Null: unlimited.
  bool FitsQuota(const Letter& letter, const cluster::Queue& source,
                 const RoutingResult& routed) const;
  void PutAside(const Letter& letter, const QueuePointer& source);
  // `waiting` is null if the source has no suitable waiting queue.
  void SendAside(const QueuePointer& source, const QueuePointer* waiting, Copy copy);
  void Return(const QueuePointer& source, Copy copy);  // The source retries the letter later.
  void OnWaitingQueue(const QueuePointer& source, const DirectoryResult<QueueDeclared>& result);
  Dead AddDeath(const Letter& letter, const cluster::Queue& queue, const Message& stored) const;
  void SendAll(const Letter& letter, const RoutingResult& routed);
  void Send(const QueuePointer& target, Copy copy);
  bool ExceedsShare(size_t bytes) const;  // For the bytes that are held or wait.
  // Counts and logs at-most-once dead letters that the queue has not accepted.
  void Drop(const cluster::Queue& target, uint64_t letters);
  // Records the outcome of a copy. Returns false unless its queue keeps the letter.
  enum class Result : uint8_t { kConfirmed, kRefused, kDropped, kUnknown };
  bool Resolve(PublishTicket ticket, Result result);
  void CountDeath(const cluster::Queue& queue, queue::DeathReason reason, bool is_kept) const;
  void ReportFate(GroupId group, queue::Fate fate);
  void Answer(GroupId group, queue::OrderKey key, bool confirmed);
  void SendAnswers();

  Platform platform_;
  bool begun_ = false;
  bool woken_ = false;
  std::deque<Letter> letters_;
  size_t letter_bytes_ = 0;
  uint64_t route_steps_ = 0;                            // In this turn.
  absl::btree_map<GroupId, std::vector<Letter>> held_;  // By source queue. None is empty.
  // By source queue, while its waiting queue is being declared.
  absl::flat_hash_map<GroupId, std::vector<Copy>> parked_;
  size_t held_bytes_ = 0;       // Of both.
  std::set<GroupId> to_retry_;  // Sources whose held letters may be able to leave.
  TargetPoll targets_;
  ServedTargets served_;
  uint64_t switchover_version_ = 0;  // Of the site, during the latest switchover.
  base::MonotonicTime switchover_seen_at_;

  uint64_t last_ticket_ = 0;
  uint64_t last_letter_ = 0;
  absl::flat_hash_map<uint64_t, uint64_t> letter_of_;  // By ticket.
  absl::flat_hash_map<uint64_t, Unconfirmed> unconfirmed_;
  CopySender sender_;
  const std::shared_ptr<uint64_t> reserved_bytes_ = std::make_shared<uint64_t>(0);
  absl::btree_map<GroupId, queue::ConfirmDeadLetters> answers_;
};

}  // namespace warren::broker
