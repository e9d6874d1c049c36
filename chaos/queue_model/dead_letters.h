// DeadLetters: the model's dead letters that the target queue has not confirmed yet.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "chaos/queue_model/types.h"

namespace warren::queue_model {

// Returns the strategy in effect. With the overflow policy kDropHead, at-least-once has the effect
// of at-most-once: waiting dead letters would occupy the space that dropping messages should free.
inline queue::DeadLetterStrategy StrategyOf(const QueueConfig& config) {
  const bool too_much = config.overflow == queue::Overflow::kDropHead &&
                        config.dead_letter == queue::DeadLetterStrategy::kAtLeastOnce;
  return too_much ? queue::DeadLetterStrategy::kAtMostOnce : config.dead_letter;
}

struct Letter {
  enum class Progress { kWaiting, kHandedOut, kRefused };
  OrderKey key{};
  DeathReason reason = DeathReason::kRejected;
  Progress progress = Progress::kWaiting;
  Time due{};  // Only for kRefused.
  uint32_t refusals = 0;

  Departure departure() const;
};

class DeadLetters {
 public:
  void Add(OrderKey key, DeathReason reason);  // Appends it to the waiting dead letters.

  // Appends refused dead letters to the waiting ones when their retry is due.
  void RequeueDue(Time now);
  // Returns the next dead letters to send, in the order of waiting. `dead_letter_window` limits the
  // number of unconfirmed ones.
  std::vector<Letter> HandOut(const QueueConfig& config);

  // Returns the dead letters that were sent and not answered, in the order in which they died.
  std::vector<Letter> Unanswered() const;
  void Refuse(OrderKey key, const QueueConfig& config, Time now);
  void Erase(OrderKey key);

  // Removes and returns all dead letters, in the order in which they died.
  std::vector<Letter> TakeAll();
  size_t size() const { return letters_.size(); }
  // The time of the next retry. nullopt if there is none or the window is full.
  std::optional<Time> NextDue(const QueueConfig& config) const;

 private:
  std::vector<Letter> letters_;   // In the order in which they died.
  std::deque<OrderKey> waiting_;  // In the order in which they will be sent.
};

}  // namespace warren::queue_model
