// Consumers: the consumers of the model, and the order in which they receive messages.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "chaos/queue_model/sessions.h"
#include "chaos/queue_model/types.h"

namespace warren::queue_model {

// Consumer 0 of a session holds the messages that were fetched by Get. It is treated like a
// cancelled consumer.
struct Consumer {
  ConsumerId id;
  uint64_t joined = 0;  // Position in the order of attaching, from 1.
  int32_t priority = 0;
  bool exclusive = false;
  bool auto_settle = false;
  bool cancelled = false;
  bool draining = false;  // Unused credit is removed at the end of Apply().
  uint32_t prefetch = 0;
  uint64_t credit = 0;      // Granted but not used.
  uint64_t sent_bytes = 0;  // Since the last grant of credit.
  std::optional<Span> timeout;
  std::optional<queue::LinkClaim> link;
  std::map<OrderKey, Time> leases;  // The messages that it holds, and the time of each delivery.

  bool HasCredit() const;
  uint64_t CreditLeft() const;
  std::optional<Time> OldestLease() const;
  std::optional<Time> TimesOutAt(const QueueConfig& config) const;
};

class Consumers {
 public:
  using Map = std::map<ConsumerId, Consumer>;
  using Events = std::vector<queue::ConsumerEvent>;

  Consumer* Find(ConsumerId id);
  Consumer& Attach(const queue::AttachConsumer& command);
  Consumer& OfSession(SessionId session);  // Its consumer 0; creates it if necessary.
  // Removes the consumer if it is cancelled and holds no messages.
  void ForgetIfGone(ConsumerId id);
  void Clear();

  Map& all() { return all_; }
  const Map& all() const { return all_; }
  std::vector<ConsumerId> IdsOf(SessionId session) const;
  std::vector<ConsumerId> Ids() const;
  uint64_t CountLive() const;  // The number of consumers that are not cancelled.
  bool HasExclusive() const;

  // True if a consumer can receive a message now.
  bool CanServe(const QueueConfig& config, const Sessions& sessions);
  // Selects the consumer that receives the next message. Requires: CanServe().
  Consumer& TakeTurn(const QueueConfig& config, const Sessions& sessions);

  // Updates the single active consumer, if the queue has this setting.
  void ChooseActive(const QueueConfig& config, const Sessions& sessions, Events& events);
  bool IsActive(const Consumer& consumer, const QueueConfig& config) const;

 private:
  using InTurn = std::map<uint64_t, Consumer*>;  // Key: the order of attaching.
  // Of all consumers that can receive a message, those with the highest priority.
  InTurn Servable(const QueueConfig& config, const Sessions& sessions);
  // The consumer that should be the single active one; nullptr if there is none.
  Consumer* Best(const Sessions& sessions);
  bool MayServe(const Consumer& consumer, const Sessions& sessions) const;

  Map all_;
  uint64_t last_joined_ = 0;
  // For each priority, the consumer that was served last, by its order of attaching.
  std::map<int32_t, uint64_t> last_served_;
  std::optional<ConsumerId> active_;
};

}  // namespace warren::queue_model
