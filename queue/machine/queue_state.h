// QueueState: the implementation of Machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/containers/interval_set.h"
#include "queue/command.h"
#include "queue/config.h"
#include "queue/effect.h"
#include "queue/inspection.h"
#include "queue/machine/consumers.h"
#include "queue/machine/dead_letter_queue.h"
#include "queue/machine/deduplication_cache.h"
#include "queue/machine/eras.h"
#include "queue/machine/lazy_value.h"
#include "queue/machine/outbox.h"
#include "queue/machine/producer_table.h"
#include "queue/machine/queue_image.h"
#include "queue/machine/sessions.h"
#include "queue/messages/annotation_table.h"
#include "queue/messages/delivery_counts.h"
#include "queue/messages/message_table.h"
#include "queue/messages/message_totals.h"
#include "queue/messages/ready_set.h"
#include "queue/messages/retry_schedule.h"
#include "queue/planted_bug.h"
#include "queue/salvage.h"
#include "queue/types.h"

namespace warren::queue {

// Owns the parts of a queue's state and moves messages between them. Each part checks its own
// invariants. The rules are specified in docs/queue-machine.md; the source files follow its
// structure:
//   queue_state.cc       one Apply(); transitions of a message
//   timed_work.cc        time-dependent work (step 3)
//   publishing.cc        Publish
//   session_commands.cc  sessions and consumers
//   serving.cc           deliveries (step 5), Get, limits, dead letters
//   settling.cc          Settle: acknowledged and returned messages
//   queue_commands.cc    Configure, Purge, Remove
//   inspecting.cc        read-only queries
//   state_image.cc       snapshots
//
// Invariant: each key below messages_.next() that was not released is in exactly one of: ready_,
// the leases of one consumer, retrying_, dead_letters_. The tallies count the messages in each.
class QueueState {
 public:
  QueueState(const QueueConfig& config, PlantedBug planted_bug);
  QueueState(QueueImage image, PlantedBug planted_bug);

  enum class Drops : uint8_t { kNow, kLater };
  void Apply(EntryIndex index, Time time, const Command& command, Effects& effects,
             Drops drops = Drops::kNow);
  std::optional<Time> NextDeadline() const;

  QueueImage TakeImage() const;
  base::IntervalSet LiveEntries() const;
  std::vector<Position> LivePositionsIn(EntryIndex entry) const;

  EntryIndex applied() const { return applied_; }
  Time now() const { return now_; }
  const QueueConfig& config() const { return config_; }
  uint32_t version() const { return version_; }
  const Balance& balance() const { return balance_; }
  const Eras& eras() const { return eras_; }
  const AnnotationTable& annotations() const { return annotations_; }

  // inspecting.cc
  Counts GetCounts() const;
  std::vector<ConsumerView> ListConsumers() const;
  std::vector<SessionView> ListSessions() const;
  std::vector<ConsumerView> ListConsumers(SessionId session) const;
  std::optional<SessionView> FindSession(SessionId session) const;
  bool HasConsumers() const { return consumers_.attached() > 0; }
  uint64_t LiveBytes() const;
  std::vector<MessageView> ListMessages(const ListRequest& request) const;
  std::optional<MessageView> Peek(uint64_t place) const;
  std::vector<DelayedView> ListDelayed(DelayKey from, size_t messages_max) const;
  size_t MemoryBytes() const;
  void CheckInvariants() const;

 private:
  // Maximum number of messages per kind of due work in one Apply().
  static constexpr size_t kWorkMax = 1024;
  static constexpr Span kExpiryRepeat = 10 * kSecond;  // Between two Effects::queue_expired.

  static constexpr Span kSalvageGrace = 300 * kSecond;

  enum class ReturnKind : uint8_t { kReturned, kFailed, kReplaced };

  void On(const Publish& command);
  void On(const AttachSession& command);
  void On(const DetachSession& command);
  void On(const SuspectSession& command);
  void On(const TrustSession& command);
  void On(const AttachConsumer& command);
  void On(const CancelConsumer& command);
  void On(const GrantCredit& command);
  void On(const Get& command);
  void On(const Settle& command);
  void On(const ConfirmDeadLetters& command);
  void On(const ResendDeadLetters& command);
  void On(const Configure& command);
  void On(const Purge& command);
  void On(const CancelDelayed& command);
  void On(const Remove& command);
  void On(const Touch& command);
  void On(const Tick& command);
  void On(const Upgrade& command);
  void On(const CountLostEntries& command);
  void ReportRemoved(const Command& command);

  // queue_state.cc
  template <PlantedBug kBug>
  bool Planted() const {
    return base::IsPlanted<kBug>(planted_bug_);
  }
  MessageTotals Count(KeyRange keys) const { return {keys.size(), messages_.BytesIn(keys)}; }
  void MakeReady(KeyRange keys);  // Requires: the keys are in no state.
  MessageTotals TakeFromReady(Priority level, KeyRange keys);
  void DeadLetterOrDrop(OrderKey key, DeathReason reason);  // Requires: the key is in no state.
  void ApplyStrategy(OrderKey key, DeathReason reason, DeadLetterStrategy strategy);
  void CountDiscard(Position position, Departure why);
  uint64_t CountPresent() const { return messages_.live() + delayed_.size(); }
  void Free(KeyRange keys);  // Removes messages that are in no state.
  DeadLetter MakeDeadLetter(OrderKey key, DeathReason reason, bool confirm) const;
  DeadLetterStrategy Strategy() const;

  // salvage.cc
  bool IsSalvaging() const {
    return !sessions_.all().empty() && sessions_.all().rbegin()->first == kSalvageSession;
  }
  void BeginSalvage();
  void BeginSalvageEra(Era logged);
  void Salvage(const Command& command);
  void EndSalvage();
  void ExtendSalvagedTtl(const QueueConfig& next);

  // timed_work.cc
  void DoDueWork();
  void EndSuspectedSessions();
  void EndTimedOutConsumers();
  void MakeDelayedAvailable();
  void ExpireReady();
  void ExpireQueue();
  bool IsQueueExpired() const;
  bool IsUsedByLeases() const;
  std::optional<Time> QueueExpiresAt() const;

  // publishing.cc
  const PublishResult& AcceptAll(const Publish& command);
  bool MustRefuseForLength(uint32_t size) const;
  Refusal Accept(const NewMessage& message, uint32_t slot, PublishResult& result);
  void Store(const NewMessage& message, Position position);
  Priority LevelOf(const NewMessage& message) const;
  MessageRecord RecordOf(const NewMessage& message, Position position) const;
  void RepeatResult(const SessionState& session, const Stamp& stamp);

  // Checks the session, epoch and number of a command. Returns the session if the command must be
  // applied. For a repeated command returns nullptr, or sets `repeated` if it is not null and
  // returns the session.
  SessionState* Admit(const Stamp& stamp, bool* repeated = nullptr);
  void Report(SessionEventKind kind, SessionId session, SessionEpoch epoch, SessionNumber number);
  void Report(ConsumerEventKind kind, ConsumerId consumer);
  // Cancels the consumer, unless it is cancelled already, and reports the event.
  void Cancel(Consumer& consumer, ConsumerEventKind kind);
  // Ends the consumer and returns its messages.
  void Evict(Consumer& consumer, ReturnKind how);
  // Returns the number of messages that the session held.
  uint64_t EndSession(SessionId id, SessionEventKind kind, ReturnKind how);
  void UpdateActive();
  void Redeliver(Consumer& consumer, const base::IntervalSet& held);

  // serving.cc
  bool HasExpired(OrderKey key) const;
  std::optional<ReadySet::Run> NextToServe();
  void Serve();
  void LimitBytes(uint64_t bytes_max, KeyRange& keys) const;
  void Deliver(Consumer& consumer, const ReadySet::Run& run);
  void Send(KeyRange keys, uint32_t delivery);
  bool IsOverLimits() const;
  void EnforceLimits();
  void HandOutDeadLetters();
  void RemoveDrainedCredit();

  // settling.cc
  static ReturnKind KindFor(const Consumer& consumer, ReturnKind how);
  void Settled(const Settlement& settlement, Consumer& consumer);
  void Annotate(const std::vector<KeyRange>& ranges, const base::Bytes& annotations);
  void Return(KeyRange keys, ReturnKind how, Time not_before);
  void ReturnPiece(KeyRange keys, const DeliveryCounts& tries, ReturnKind how, Time not_before);
  void ReturnAll(Consumer& consumer, ReturnKind how);
  bool ReturnTogether(const base::IntervalSet& keys, const MessageTotals& tally, ReturnKind how);
  void RemoveIfDone(Consumer& consumer);
  Span RetryDelay(const DeliveryCounts& tries, ReturnKind how) const;

  // inspecting.cc
  base::IntervalSet KeysIn(std::optional<MessageState> state) const;
  MessageView View(OrderKey key) const;
  ConsumerView View(const Consumer& consumer) const;
  bool IsLive(OrderKey key) const;

  // queue_commands.cc, state_image.cc
  void FreeDelayed(OrderKey key);
  void SetState(QueueImage image);
  void CountAll();

  const PlantedBug planted_bug_;
  QueueConfig config_;
  uint32_t version_ = 1;
  EntryIndex applied_;
  Time now_;
  Time previous_now_;  // Before the current Apply().
  bool removed_ = false;
  struct Use {             // For QueueConfig::expires.
    Time last;             // 0 until the first Apply().
    Time expiry_reported;  // When Effects::queue_expired was last set; 0 if never.
  };
  Use use_;

  OrderKey salvaged_;  // Messages up to this one do not count for drop-head.

  MessageTable messages_;
  Eras eras_;
  ReadySet ready_;
  DeliveryCountMap tries_;
  AnnotationTable annotations_;
  Consumers consumers_;
  Sessions sessions_;
  RetrySchedule retrying_;
  DeadLetterQueue dead_letters_;
  LazyValue<MessageTable> delayed_messages_;  // Indexed by delay key.
  RetrySchedule delayed_;                     // Due times, by the same keys.
  ProducerTable producers_;
  DeduplicationCache deduplication_;

  struct Tallies {  // Each message is in one of the first five.
    MessageTotals ready;
    MessageTotals leased;
    MessageTotals retrying;
    MessageTotals dead;
    MessageTotals delayed;
    MessageTotals persistent;
  };
  Tallies tallies_;
  Balance balance_;  // Meaningless before Machine::kBalanceVersion.

  // State of the current Apply().
  Effects* effects_ = nullptr;
  Outbox outbox_;
  size_t expired_now_ = 0;  // Counts towards kWorkMax.
  std::vector<ConsumerId> drained_;
  std::vector<KeyRange> scratch_ranges_;
  std::vector<OrderKey> scratch_keys_;
};

}  // namespace warren::queue
