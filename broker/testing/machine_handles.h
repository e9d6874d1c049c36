// MachineHandles: handles to queue machines in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "broker/ports/queue_handle.h"
#include "queue/machine/machine.h"
#include "replication/session/dead_letter_sink.h"

namespace warren::broker::testing {

class MachineHandle;

// Commands of handles wait until Pump(), so that a test can check the state of a connection in
// between. They are executed in the order of the calls.
//
// Thread safety: one thread.
class MachineHandles final : public QueueHandles {
 public:
  MachineHandles();
  ~MachineHandles() override;

  std::shared_ptr<QueueHandle> Open(const std::shared_ptr<const cluster::Queue>& queue) override;
  // Calls `then` immediately: MachineDirectory executes requests after earlier commands of handles.
  void CatchUp(cluster::GroupId /*group*/, CaughtUpFn then) override {
    if (!stalls_settlements_) then(loses_settlements_ ? CaughtUp::kLost : CaughtUp::kExecuted);
  }

  // Executes one command and delivers its answers. Returns false if there was none.
  bool Pump();
  // Advances the log time and does the work that is due.
  void Pass(queue::Span span);

  // ---- For the directory

  queue::Machine* Find(cluster::GroupId group);  // Returns null if there is no such queue.
  void Make(const std::shared_ptr<const cluster::Queue>& queue);
  void Configure(const cluster::Queue& queue);
  queue::RemoveResult Remove(cluster::GroupId group, bool if_unused, bool if_empty);
  void Purge(cluster::GroupId group);

  // ---- For the publisher of dead letters

  using DeadLetters = std::span<const replication::DeadLetterWithContent>;
  void SetDeadLetterTaker(std::function<void(cluster::GroupId, DeadLetters)> taker) {
    take_dead_letters_ = std::move(taker);
  }
  void TakeDeadLetters(cluster::GroupId group, DeadLetters letters) const {
    if (take_dead_letters_) take_dead_letters_(group, letters);
  }
  void ConfirmDeadLetters(cluster::GroupId group, const queue::ConfirmDeadLetters& answers);

  // ---- For tests

  // From now on, CatchUp() reports lost settlements, as if the queue's node had failed.
  void LoseSettlements() { loses_settlements_ = true; }
  // Meanwhile, settlements never reach their queue, and CatchUp() never answers.
  void StallSettlements(bool stalls) { stalls_settlements_ = stalls; }
  bool stalls_settlements() const { return stalls_settlements_; }
  // From now on, gets and new consumers are refused, as if the queues had no leader.
  void LoseLeaders() { has_leaders_ = false; }
  bool has_leaders() const { return has_leaders_; }
  // Handles have no room while this many messages are pending.
  void SetRoom(size_t messages) { room_ = messages; }
  size_t room() const { return room_; }
  queue::Time now() const { return now_; }

 private:
  MachineHandle& At(const std::shared_ptr<const cluster::Queue>& queue);

  std::map<cluster::GroupId, std::shared_ptr<MachineHandle>> handles_;
  queue::Time now_{1'000'000 * queue::kSecond};
  size_t room_ = SIZE_MAX;
  std::function<void(cluster::GroupId, DeadLetters)> take_dead_letters_;
  bool loses_settlements_ = false;
  bool stalls_settlements_ = false;
  bool has_leaders_ = true;
};

}  // namespace warren::broker::testing
