// Consumers: all consumers of a queue, and the order in which they are served.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "queue/config.h"
#include "queue/machine/consumer.h"
#include "queue/planted_bug.h"
#include "queue/types.h"

namespace warren::queue {

// Decides which consumer gets the next message, and which one is the single active consumer. After
// changing a consumer directly, call Update().
//
// Indexes avoid a search through all consumers:
//   waiting_      consumers that can get a message now, by priority, then by order of attachment
//   candidates_   consumers that could become the single active consumer
//   timeouts_     consumers that hold messages, by a lower bound of the time when they time out
//   links_        consumers of links, by link
//   all_          ordered by session
//
// Invariant: waiting_ contains exactly the consumers for which MayBeServed() is true.
class Consumers {
 public:
  Consumers() = default;
  Consumers(const Consumers&) = delete;
  Consumers& operator=(const Consumers&) = delete;
  Consumers(Consumers&&) = default;
  Consumers& operator=(Consumers&&) = default;

  // Adds a consumer and sets its `order`. Requires: the id is not in use.
  Consumer& Attach(Consumer consumer);
  // Adds a consumer from a snapshot and keeps its `order`.
  Consumer& Restore(Consumer consumer);
  // Requires: the consumer holds no messages.
  void Remove(ConsumerId id);
  void Cancel(Consumer& consumer);
  void SetTrusted(SessionId session, bool trusted);

  Consumer* Find(ConsumerId id);
  const Consumer* Find(ConsumerId id) const;
  // Returns the consumers of this session, ascending.
  std::vector<ConsumerId> Of(SessionId session) const;
  // Returns the consumers that a new consumer of a link replaces, ascending.
  std::vector<ConsumerId> ReplacedBy(SessionId session, const LinkClaim& link) const;
  const std::map<ConsumerId, Consumer>& all() const { return all_; }

  uint64_t attached() const { return attached_; }  // Number of consumers that are not cancelled.
  bool HasExclusive() const { return exclusive_ > 0; }

  // Call after the credit or the leases of a consumer have changed.
  void Update(Consumer& consumer, const QueueConfig& config);
  // Call after the configuration has changed.
  void UpdateAll(const QueueConfig& config);

  // The consumer to serve next. If `alone`, no other consumer of the same priority is waiting, so
  // it can get several messages at once.
  struct Turn {
    Consumer* consumer = nullptr;
    bool alone = false;
  };
  Turn Next() const;
  void Served(const Consumer& consumer) { turns_[consumer.priority] = consumer.order; }

  // ---- Single active consumer -------------------------------------------------------------------

  struct Change {
    std::optional<ConsumerId> inactive;  // The previous one, if it still exists.
    std::optional<ConsumerId> active;
  };
  // Selects the single active consumer again and returns the changes.
  Change UpdateActive(const QueueConfig& config);
  std::optional<ConsumerId> active() const { return active_; }
  void RestoreActive(std::optional<ConsumerId> active) { active_ = active; }
  bool MayBeActive(const Consumer& consumer) const;  // For ConsumerView::active.
  void Plant(PlantedBug bug) { planted_bug_ = bug; }

  // ---- Timeouts -------------------------------------------------------------------------------

  // Returns when to call TimedOut() next.
  std::optional<Time> NextTimeout() const;
  // Returns the consumers that have timed out, by id. Call Update() or Remove() for each of them.
  std::vector<ConsumerId> TimedOut(Time now, const QueueConfig& config);

  // ---- Snapshots ------------------------------------------------------------------------------

  uint64_t next_order() const { return next_order_; }
  void set_next_order(uint64_t order) { next_order_ = order; }
  // Returns for each priority the `order` of the consumer that was served last. Omits a priority if
  // all of its current consumers were attached later, because the value then has no effect.
  std::vector<std::pair<int32_t, uint64_t>> Turns() const;
  void RestoreTurn(int32_t priority, uint64_t order) { turns_[priority] = order; }

  size_t MemoryBytes() const;
  void CheckInvariants() const;

 private:
  using Ring = absl::btree_map<uint64_t, Consumer*>;  // By Consumer::order.

  bool MayBeServed(const Consumer& consumer) const;
  void Place(Consumer& consumer);  // Adds the consumer to waiting_ or removes it.
  void AddCandidate(Consumer& consumer);
  void DropCandidate(const Consumer& consumer);

  // Elements must not move, because the indexes point to them.
  std::map<ConsumerId, Consumer> all_;
  absl::btree_map<int32_t, Ring, std::greater<>> waiting_;
  absl::btree_map<int32_t, uint64_t> turns_;
  // Highest priority first, then earliest attached.
  absl::btree_map<std::pair<int64_t, uint64_t>, Consumer*> candidates_;
  absl::btree_set<std::pair<Time, ConsumerId>> timeouts_;
  absl::btree_set<std::pair<LinkId, ConsumerId>> links_;
  absl::btree_set<SessionId> suspected_;
  std::optional<ConsumerId> active_;
  bool single_ = false;
  // The active consumer gets no more messages, because a consumer with a higher priority will
  // replace it once it holds none.
  bool being_replaced_ = false;
  PlantedBug planted_bug_ = PlantedBug::kNone;
  uint64_t next_order_ = 1;
  uint64_t attached_ = 0;
  uint64_t exclusive_ = 0;
};

}  // namespace warren::queue
