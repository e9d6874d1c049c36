// MessageLedger: records confirmed and delivered messages.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/broker/queue_history.h"

namespace warren::broker_sim {

using MessageId = uint64_t;

// Each message is published to known queues. After a confirm, each of these queues must deliver it.
// Without a confirm, a queue may have the message or not.
//
// Thread safety: a plain value.
class MessageLedger {
 public:
  MessageId Publish(std::vector<std::string> queues) {
    for (const std::string& queue : queues) ++histories_[queue].sent;
    published_.emplace(++last_, std::move(queues));
    return last_;
  }
  void Confirm(MessageId message);
  // Returns false if this message was never published to the queue.
  bool Deliver(const std::string& queue, MessageId message);
  // Call when the queue is being deleted with its messages.
  void Forget(const std::string& queue);

  // Returns the messages that are confirmed but not delivered, with their queues.
  const std::set<std::pair<std::string, MessageId>>& owed() const { return owed_; }
  // For a user whose messages are not consumed.
  QueueHistory& HistoryOf(const std::string& queue) { return histories_[queue]; }
  std::map<std::string, QueueHistory> Histories() const;  // Omits the forgotten queues.
  uint64_t published() const { return last_; }
  uint64_t confirmed() const { return confirmed_; }

 private:
  std::map<MessageId, std::vector<std::string>> published_;
  std::set<std::pair<std::string, MessageId>> delivered_;
  std::set<std::pair<std::string, MessageId>> owed_;
  std::set<std::string> forgotten_;
  std::map<std::string, QueueHistory> histories_;
  MessageId last_ = 0;
  uint64_t confirmed_ = 0;
};

}  // namespace warren::broker_sim
