// MachineFixture: a queue machine with a publisher and consumers, for behaviour tests:
//
//   MachineFixture queue;
//   queue.Publish({{.priority = 1}, {.priority = 9}});
//   queue.Attach(kAnna, {.prefetch = 10});
//   EXPECT_THAT(queue.Holds(kAnna), ElementsAre(2, 1));
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "queue/machine/machine.h"

namespace warren::queue::testing {

// The publisher and three consumers, each in its own session.
inline constexpr SessionId kPublisher{100};
inline constexpr ConsumerId kAnna{SessionId(1), ConsumerNumber(1)};
inline constexpr ConsumerId kBob{SessionId(2), ConsumerNumber(1)};
inline constexpr ConsumerId kCarl{SessionId(3), ConsumerNumber(1)};

// The properties of a message to publish.
struct Message {
  std::optional<Priority> priority = std::nullopt;
  std::optional<Span> ttl = std::nullopt;
  Span delay = 0;
  uint32_t size = 1;
  bool persistent = false;
  std::optional<ProducerStamp> producer = std::nullopt;
  std::string id = "";  // Deduplication id.
};
// Returns the stamp of a message from `producer`.
ProducerStamp From(std::string_view producer, uint64_t sequence, uint64_t epoch = 1,
                   uint64_t floor = 0);

bool AreSame(const Effects& a, const Effects& b);

struct ConsumerOptions {
  int32_t priority = 0;
  bool exclusive = false;
  bool auto_settle = false;
  uint32_t prefetch = 0;
  std::optional<Span> timeout = std::nullopt;
  std::optional<LinkClaim> link = std::nullopt;
};

// Keys are plain numbers in these tests. Messages published without a delay get the keys 1, 2, 3,
// ...
using Keys = std::vector<uint64_t>;

// Does the bookkeeping of the machine's host: log index, log time, the epoch and command number of
// each session, and the messages that each consumer holds. After each Apply() it checks the
// machine's invariants, and compares the machine's leases with these records. It also checks that a
// machine restored from the previous snapshot behaves in the same way. A difference stops the
// process.
class MachineFixture {
 public:
  explicit MachineFixture(const QueueConfig& config = QueueConfig());

  // Applies any command at the next index and the current time. The returned reference is valid
  // until the next call, as for all functions below.
  const Effects& Apply(const Command& command);
  const Effects& effects() const { return effects_; }
  // Returns the next stamp of the session. Opens the session if necessary.
  Stamp Next(SessionId session);

  // ---- Publishing (by kPublisher) -------------------------------------------------------------

  const Effects& Publish(const std::vector<Message>& messages);
  // Publishes `count` default messages in as few batches as possible.
  const Effects& PublishMany(size_t count);

  // ---- Sessions -------------------------------------------------------------------------------

  const Effects& Open(SessionId session);
  // Attaches the session again with the next epoch. By default, it reports all messages that it
  // holds.
  const Effects& OpenAgain(SessionId session, const std::vector<HeldKeys>& held);
  const Effects& OpenAgain(SessionId session);
  const Effects& Detach(SessionId session);
  const Effects& Suspect(SessionId session);
  const Effects& Trust(SessionId session);

  // ---- Consumers ------------------------------------------------------------------------------

  const Effects& Attach(ConsumerId consumer, const ConsumerOptions& options);
  const Effects& Cancel(ConsumerId consumer);
  const Effects& Grant(ConsumerId consumer, uint32_t credit);
  const Effects& Drain(ConsumerId consumer, uint32_t credit);

  const Effects& Settle(ConsumerId consumer, const Keys& keys);
  const Effects& Return(ConsumerId consumer, const Keys& keys, Time not_before = Time());
  const Effects& Fail(ConsumerId consumer, const Keys& keys, Time not_before = Time());
  const Effects& Reject(ConsumerId consumer, const Keys& keys);  // Dead-letters them.
  const Effects& ReturnUndelivered(ConsumerId consumer, const Keys& keys);
  const Effects& SettleAs(ConsumerId consumer, Verdict verdict, const Keys& keys, Time not_before,
                          const base::Bytes& annotations = {});

  // Returns the key of the message, if any.
  std::optional<uint64_t> Get(SessionId session, bool auto_settle = false);

  // ---- Dead letters ---------------------------------------------------------------------------

  const Effects& ConfirmDeadLetters(const Keys& keys);
  const Effects& RefuseDeadLetters(const Keys& keys);

  // ---- Time and queue -------------------------------------------------------------------------

  const Effects& Advance(Span span);  // Advances the time and applies a Tick.
  void AdvanceWithoutTick(Span span) { now_ = After(now_, span); }
  const Effects& Configure(const QueueConfig& config);
  // Replaces the machine by one that is restored from its snapshot.
  void Restore();

  // ---- Queries --------------------------------------------------------------------------------

  Machine& machine() { return machine_; }
  const Machine& machine() const { return machine_; }
  QueueConfig config() const { return machine_.config(); }
  Counts counts() const { return machine_.GetCounts(); }
  Time now() const { return now_; }
  EntryIndex last_index() const { return index_; }
  // The position of a message in slot `slot` of the last entry.
  Position Here(uint32_t slot) const { return {.entry = index_, .slot = slot}; }

  Keys Holds(ConsumerId consumer) const;     // In delivery order.
  Keys Received(ConsumerId consumer) const;  // All messages ever delivered, in delivery order.
  Keys In(MessageState state) const;         // Ascending.
  Keys Ready() const;                        // In delivery order.
  std::optional<MessageView> Find(uint64_t key) const;
  bool IsActive(ConsumerId consumer) const;

  // Results of the last Apply().
  Keys Sent(ConsumerId consumer) const;
  Keys DeadLetters() const;
  std::vector<Refusal> Refusals() const;
  bool Reported(ConsumerEventKind kind, ConsumerId consumer) const;
  bool Reported(SessionEventKind kind, SessionId session) const;

 private:
  struct SessionRecord {
    SessionEpoch epoch;
    SessionNumber last;
  };

  Machine Restored() const;
  void ProcessEffects();
  void CheckRecords() const;
  void Drop(ConsumerId consumer, uint64_t key);

  Machine machine_;
  EntryIndex index_;
  Time now_{1'000'000 * kSecond};
  Effects effects_;
  std::map<SessionId, SessionRecord> sessions_;
  std::map<ConsumerId, Keys> held_;
  std::map<ConsumerId, Keys> got_;
  std::set<ConsumerId> auto_settling_;
};

}  // namespace warren::queue::testing
