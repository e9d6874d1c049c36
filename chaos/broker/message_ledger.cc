#include "chaos/broker/message_ledger.h"

#include <algorithm>

namespace warren::broker_sim {

void MessageLedger::Confirm(MessageId message) {
  ++confirmed_;
  for (const std::string& queue : published_.at(message)) {
    if (forgotten_.contains(queue) || delivered_.contains({queue, message})) continue;
    if (owed_.emplace(queue, message).second) ++histories_[queue].stored;
  }
}

bool MessageLedger::Deliver(const std::string& queue, MessageId message) {
  const auto found = published_.find(message);
  if (found == published_.end()) return false;
  const std::vector<std::string>& queues = found->second;
  if (std::find(queues.begin(), queues.end(), queue) == queues.end()) return false;
  if (!delivered_.emplace(queue, message).second) return true;
  ++histories_[queue].delivered;
  if (owed_.erase({queue, message}) == 0) ++histories_[queue].stored;
  return true;
}

void MessageLedger::Forget(const std::string& queue) {
  forgotten_.insert(queue);
  std::erase_if(owed_, [&queue](const auto& each) { return each.first == queue; });
}

std::map<std::string, QueueHistory> MessageLedger::Histories() const {
  std::map<std::string, QueueHistory> histories = histories_;
  for (const std::string& queue : forgotten_) histories.erase(queue);
  return histories;
}

}  // namespace warren::broker_sim
