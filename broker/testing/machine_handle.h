#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "broker/ports/queue_handle.h"
#include "broker/testing/machine_handles.h"
#include "queue/machine/machine.h"

namespace warren::broker::testing {

// A queue and its only session. See MachineHandles.
class MachineHandle final : public QueueHandle {
 public:
  MachineHandle(MachineHandles* all, std::shared_ptr<const cluster::Queue> queue);

  const std::shared_ptr<const cluster::Queue>& queue() const override { return queue_; }
  bool IsGone() const override { return gone_; }

  bool Publish(QueuePublisher* publisher, PublishTicket ticket, queue::NewMessage&& message,
               base::BytesChain&& content) override;
  bool BeginBatch(QueuePublisher* publisher) override;
  void EndBatch() override { together_ = false; }
  void Forget(QueuePublisher* publisher) override;
  replication::ConsumerNumber Consume(QueueConsumer* consumer,
                                      const replication::ConsumerOptions& options) override;
  void Cancel(replication::ConsumerNumber consumer) override;
  void Abandon(replication::ConsumerNumber consumer) override;
  void Grant(replication::ConsumerNumber consumer, uint32_t credit) override;
  void Drain(replication::ConsumerNumber consumer, uint32_t credit) override;
  void Get(QueueGetter* getter, bool auto_settle) override;
  void Forget(QueueGetter* getter) override;
  bool Settle(replication::ConsumerNumber consumer, queue::Verdict verdict,
              queue::KeyRange keys) override;

  bool Pump();
  // Executed immediately, before all waiting commands.
  const queue::Effects& Apply(const queue::Command& command);
  void SetQueue(std::shared_ptr<const cluster::Queue> queue) { queue_ = std::move(queue); }
  queue::Machine& machine() { return machine_; }

 private:
  struct Publisher {
    QueuePublisher* user = nullptr;
    PublishTicket ticket;
  };
  struct Batch {
    std::vector<queue::NewMessage> messages;
    std::vector<base::Bytes> contents;
    std::vector<Publisher> publishers;
  };
  using Asked = std::variant<Batch, queue::Command>;

  void Ask(queue::Command command) { asked_.emplace_back(std::move(command)); }
  bool HasRoomFor(QueuePublisher* publisher);
  queue::Stamp Next();
  void RefuseLeaderless(const queue::Command& command);
  void HandOutDeadLetters(const queue::Effects& effects) const;
  void Tell(const queue::Effects& effects);
  void TellPublished(const queue::Effects& effects);
  void NotifyConsumer(queue::ConsumerNumber number, queue::ConsumerEventKind kind);
  void TellDelivered(const queue::Delivery& delivery, const queue::Effects& effects);
  void TellGone();

  MachineHandles* const all_;
  std::shared_ptr<const cluster::Queue> queue_;
  queue::Machine machine_;
  queue::EntryIndex index_;
  queue::SessionNumber number_;
  queue::Effects effects_;
  std::deque<Asked> asked_;
  std::map<queue::EntryIndex, std::vector<base::Bytes>> contents_;
  std::map<queue::SessionNumber, std::vector<Publisher>> unanswered_;
  size_t unanswered_messages_ = 0;
  bool together_ = false;
  std::vector<QueuePublisher*> no_room_;
  std::map<queue::ConsumerNumber, QueueConsumer*> consumers_;  // Null: abandoned.
  std::set<queue::ConsumerNumber> cancelled_;
  uint64_t last_consumer_ = 0;
  std::deque<QueueGetter*> gets_;
  bool gone_ = false;
  bool told_gone_ = true;
};

}  // namespace warren::broker::testing
