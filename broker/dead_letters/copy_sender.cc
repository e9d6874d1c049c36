#include "broker/dead_letters/copy_sender.h"

#include "broker/limits/message_memory.h"

namespace warren::broker {

void CopySender::Send(const QueuePointer& target, Copy copy,
                      const std::shared_ptr<VhostQuota>& quota) {
  std::shared_ptr<QueueHandle> handle = platform_.handles->Open(target);
  const size_t bytes = copy.content.size();
  if (quota != nullptr) {
    StoreDemand demand = DemandIn(*target, bytes);
    demand.in_memory += kMemoryPerMessage;
    copy.charge = ChargeSent(quota, demand);
  }
  if (!waiting_.contains(target->group) && TrySend(*handle, copy)) return;
  waiting_bytes_ += bytes;
  Line& line = waiting_[target->group];
  if (line.copies.empty()) line.moved_at = platform_.now();
  // A stuck copy counts as stored. Otherwise it would block the publishers of healthy queues.
  if (IsOverdue(line.moved_at) && copy.charge.gauge() == VhostQuota::Gauge::kUnmeasured)
    copy.charge = QuotaCharge(quota, VhostQuota::Gauge::kStored, bytes);
  line.handle = std::move(handle);
  line.bytes += bytes;
  line.copies.push_back(std::move(copy));
}

bool CopySender::TrySend(QueueHandle& handle, Copy& copy) {
  const size_t bytes = copy.content.size();
  if (!handle.Publish(platform_.publisher, copy.ticket, std::move(copy.message),
                      std::move(copy.content)))
    return false;
  while (IsOldestSentStuck()) OnOutcome(sent_.begin()->first, sent_.begin()->first);
  sent_[copy.ticket] = {.bytes = bytes, .at = platform_.now()};
  sent_bytes_ += bytes;
  if (copy.charge.quota() != nullptr)
    platform_.keep_until_measured(handle.queue()->group, std::move(copy.charge));
  return true;
}

void CopySender::OnRoom(QueueHandle& handle) {
  const auto found = waiting_.find(handle.queue()->group);
  if (found == waiting_.end()) return;
  Line& line = found->second;
  while (!line.copies.empty()) {
    Copy& copy = line.copies.front();
    const size_t bytes = copy.content.size();
    if (!TrySend(handle, copy)) return;
    waiting_bytes_ -= bytes;
    line.bytes -= bytes;
    line.moved_at = platform_.now();
    line.copies.pop_front();
  }
  waiting_.erase(found);
}

void CopySender::OnOutcome(PublishTicket first, PublishTicket last) {
  for (auto each = sent_.lower_bound(first); each != sent_.end() && each->first <= last;) {
    sent_bytes_ -= each->second.bytes;
    each = sent_.erase(each);
  }
}

bool CopySender::IsBusy() const {
  return !waiting_.empty() || (!sent_.empty() && !IsOverdue(sent_.rbegin()->second.at));
}

bool CopySender::IsStuck(replication::GroupId target) const {
  const auto line = waiting_.find(target);
  return line != waiting_.end() && IsOverdue(line->second.moved_at);
}

size_t CopySender::CountStuckBytes() const {
  size_t bytes = 0;
  for (const auto& [group, line] : waiting_) bytes += IsOverdue(line.moved_at) ? line.bytes : 0;
  return bytes;
}

}  // namespace warren::broker
