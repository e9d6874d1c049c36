// Model: a simple implementation of docs/queue-machine.md, used to check the real one.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "chaos/queue_model/consumers.h"
#include "chaos/queue_model/dead_letters.h"
#include "chaos/queue_model/deliveries.h"
#include "chaos/queue_model/messages.h"
#include "chaos/queue_model/producers.h"
#include "chaos/queue_model/sessions.h"
#include "chaos/queue_model/types.h"

namespace warren::queue_model {

// Defines the expected effects of each command. queue::Machine must have the same effects. The
// model shares only the types of commands and effects with the machine. It uses simple maps and
// lists instead of efficient data structures.
//
// Each step of the document is one function, in the same order. model.cc has the section "One
// Apply", model_commands.cc the commands, and model_inspection.cc the views.
// Thread safety: a plain value.
class Model {
 public:
  explicit Model(const QueueConfig& config) : config_(config) {}

  // Like queue::Machine::Apply().
  void Apply(EntryIndex index, Time time, const queue::Command& command, Effects& effects);

  std::optional<Time> NextDeadline() const;  // The exact time; the machine's may be earlier.
  std::set<EntryIndex> LiveEntries() const;
  std::vector<Position> LivePositionsIn(EntryIndex entry) const;

  Time now() const { return now_; }
  EntryIndex applied() const { return index_; }
  const QueueConfig& config() const { return config_; }
  const Sessions& sessions() const { return sessions_; }
  const Consumers& consumers() const { return consumers_; }
  const Messages& messages() const { return messages_; }
  const DeadLetters& dead_letters() const { return dead_letters_; }
  bool removed() const { return removed_; }

  queue::Counts GetCounts() const;
  std::optional<Balance> GetBalance() const;  // nullopt before version 3.
  std::vector<queue::ConsumerView> ListConsumers() const;
  std::vector<queue::SessionView> ListSessions() const;
  std::vector<queue::MessageView> ListMessages(const queue::ListRequest& request) const;
  std::optional<queue::MessageView> Peek(uint64_t place) const;
  std::vector<queue::DelayedView> ListDelayed(DelayKey from, size_t messages_max) const;

 private:
  enum class Back { kReturned, kFailed, kReplaced };

  // ---- Steps of Apply() -----------------------------------------------------------------------
  void Upgrade(uint32_t version);
  void DoDueWork();
  void EndSuspectedSessions();
  void TimeConsumersOut();
  void ExpireReady();
  void ExpireQueue();
  void Serve();
  void VoidDrained();
  void DropHeads();
  void HandOutDeadLetters();
  void AnswerForRemoved(const queue::Command& command);

  // ---- Functions used by several steps --------------------------------------------------------
  void NoteUse() { last_use_ = now_; }
  bool IsUnused() const { return consumers_.CountLive() == 0; }
  bool IsKeptByLeases() const;
  uint64_t CountPresent() const { return messages_.all().size() + messages_.delayed().size(); }
  void ChooseActive() { consumers_.ChooseActive(config_, sessions_, effects_->consumers); }
  // Returns the next ready message. Removes expired messages before it.
  std::optional<OrderKey> TakeNext();
  void HandTo(Consumer& consumer, OrderKey key, bool auto_settle);
  void Return(OrderKey key, Back back, Time not_before);
  uint64_t ReturnAll(Consumer& consumer, Back back);
  void Die(OrderKey key, DeathReason reason);
  void GiveUp(const Letter& letter);  // For a dead message that the queue does not keep.
  void Discard(Position position, Departure why);
  void Tell(const Letter& letter, bool confirm);
  void Cancel(Consumer& consumer, queue::ConsumerEventKind kind);
  uint64_t EndSession(SessionId id, Back back, queue::SessionEventKind kind);
  bool IsWithinLimits(uint64_t more_messages, uint64_t more_bytes) const;
  std::optional<Time> QueueExpiresAt() const;

  // ---- Commands -------------------------------------------------------------------------------
  void Do(const queue::Publish& command);
  void Do(const queue::AttachSession& command);
  void Do(const queue::DetachSession& command);
  void Do(const queue::SuspectSession& command);
  void Do(const queue::TrustSession& command);
  void Do(const queue::AttachConsumer& command);
  void Do(const queue::CancelConsumer& command);
  void Do(const queue::GrantCredit& command);
  void Do(const queue::Get& command);
  void Do(const queue::Settle& command);
  void Do(const queue::ConfirmDeadLetters& command);
  void Do(const queue::ResendDeadLetters& command);
  void Do(const queue::Configure& command);
  void Do(const queue::Purge& command);
  void Do(const queue::CancelDelayed& command);
  void Do(const queue::Remove& command);
  void Do(const queue::Touch& command);
  void Do(const queue::Tick&) {}
  void Do(const queue::CountLostEntries&) {}  // Only the machine counts damage.
  void Do(const queue::Upgrade&) {}           // Takes effect before the due work.

  struct Reception {
    queue::Refusal refusal = queue::Refusal::kNone;
    bool duplicate = false;
  };
  Reception Receive(const queue::NewMessage& message, Position position);
  bool RefuseForLength(const queue::NewMessage& message, Position position);
  Priority LevelOf(std::optional<Priority> wanted) const;
  void Store(const queue::NewMessage& message, Position position);
  void Replace(SessionId session, const queue::LinkClaim& link);
  void Pronounce(const queue::Settlement& settlement, Consumer& consumer, OrderKey key);
  void Compare(ConsumerId id, const std::vector<KeyRange>& held);
  bool MayGet() const;

  QueueConfig config_;
  uint32_t version_ = 1;
  bool begun_ = false;
  bool removed_ = false;
  Time now_;
  EntryIndex index_;
  Time last_use_;
  std::optional<Time> last_expiry_;  // Time of the last event that reported the queue as expired.

  Messages messages_;
  Consumers consumers_;
  Sessions sessions_;
  Producers producers_;
  Deduplication deduplication_;
  DeadLetters dead_letters_;
  Balance balance_;  // Version 3 begins with a new one.

  // Only valid during Apply().
  Effects* effects_ = nullptr;
  Deliveries deliveries_;
  uint64_t expired_ = 0;
};

}  // namespace warren::queue_model
