// Messages: the messages of the model, by state.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chaos/queue_model/types.h"

namespace warren::queue_model {

// A message that has an order key. Consumers and DeadLetters store the details of leased messages
// and dead letters.
struct Message {
  Position position{};
  MessageState state = MessageState::kReady;
  Priority level = 0;
  uint32_t size = 0;
  bool persistent = false;
  uint32_t acquired = 0;  // Number of deliveries that were returned.
  uint32_t failed = 0;    // Those of them that count as failed.
  std::optional<Time> expires{};
  Time accepted{};
  Time due{};           // Only for kRetrying.
  ConsumerId holder{};  // Only for kLeased.
  base::Bytes annotations{};
};

// A delayed message has no order key yet.
struct Delayed {
  Time due;
  Message message;  // Its state after the delay.
};

class Messages {
 public:
  using Map = std::map<OrderKey, Message>;

  OrderKey Add(const Message& message);  // The message becomes ready and gets the next order key.
  void Delay(const Delayed& delayed);    // The message gets the next delay key.
  // Makes the delayed messages ready that are due at `now`, in the order of their due times.
  void ReleaseDelayed(Time now);
  void ReleaseRetrying(Time now);

  void MakeReady(OrderKey key);
  void MakeLeased(OrderKey key, ConsumerId holder);
  void MakeRetrying(OrderKey key, Time due);
  void MakeDeadLetter(OrderKey key);
  void Count(OrderKey key, uint32_t acquired, uint32_t failed);
  bool Annotate(OrderKey key, const base::Bytes& added);  // Returns false beyond a limit.
  void Free(OrderKey key);
  bool FreeDelayed(DelayKey key);  // Returns false if there is no such message.
  void FreeAll();

  const Message& At(OrderKey key) const { return all_.at(key); }
  const Map& all() const { return all_; }
  const std::map<DelayKey, Delayed>& delayed() const { return delayed_; }

  // The ready messages in the order of delivery.
  std::vector<OrderKey> Ready() const;
  bool HasReady(Priority level) const;
  std::optional<OrderKey> NextReady() const;
  std::optional<OrderKey> OldestOfLowestLevel() const;
  // The expired ready message with the lowest key that is at least `from`.
  std::optional<OrderKey> FirstExpired(OrderKey from, Time now) const;
  size_t ready_count() const { return ready_.size(); }
  uint64_t BytesIn(MessageState state) const;

  // The earliest time at which a delayed message, a retry or the expiry of a ready message is due.
  std::optional<Time> NextDue() const;

 private:
  struct ReadyPlace {  // Higher priority levels come first.
    int level_below_top = 0;
    OrderKey key;
    friend auto operator<=>(const ReadyPlace&, const ReadyPlace&) = default;
  };
  static ReadyPlace PlaceOf(OrderKey key, const Message& message) {
    return {.level_below_top = 255 - message.level, .key = key};
  }
  // Removes the message from the indexes of its state. Call Enter() afterwards, unless the message
  // is freed.
  void Leave(OrderKey key);
  void Enter(OrderKey key, MessageState state);

  Map all_;
  std::map<MessageState, uint64_t> bytes_;
  std::set<ReadyPlace> ready_;
  std::map<OrderKey, Time> perishable_;  // Ready messages with an expiry time.
  std::set<std::pair<Time, OrderKey>> retrying_;
  std::map<DelayKey, Delayed> delayed_;
  OrderKey last_key_;
  DelayKey last_delay_key_;
};

}  // namespace warren::queue_model
