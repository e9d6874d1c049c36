#include "broker/catalog/queue_states.h"

namespace warren::broker {

const QueueStates::QueuePointer* QueueStates::FindRecord(GroupId group) const {
  const auto found = states_.find(group);
  const bool has_record = found != states_.end() && found->second.record != nullptr;
  return has_record ? &found->second.record : nullptr;
}

QueueStates::QueuePointer QueueStates::SetRecord(GroupId group, QueuePointer record) {
  if (record != nullptr) ++records_;
  QueuePointer previous = std::exchange(states_[group].record, std::move(record));
  if (previous != nullptr) --records_;
  EraseIfUnused(group);
  return previous;
}

void QueueStates::ClearRecords() {
  for (auto& [group, state] : states_) state.record = nullptr;
  absl::erase_if(states_, [](const auto& entry) { return entry.second.IsUnused(); });
  records_ = 0;
}

void QueueStates::ForEachRecord(absl::FunctionRef<void(const QueuePointer&)> visit) const {
  for (const auto& [group, state] : states_) {
    if (state.record != nullptr) visit(state.record);
  }
}

bool QueueStates::BeginConfiguring(GroupId group) {
  Configuring& configuring = states_[group].configuring;
  configuring = configuring == Configuring::kNo ? Configuring::kPending : Configuring::kOutdated;
  return configuring == Configuring::kPending;
}

bool QueueStates::EndConfiguring(GroupId group) {
  const Configuring before = std::exchange(states_.at(group).configuring, Configuring::kNo);
  EraseIfUnused(group);
  return before == Configuring::kOutdated;
}

void QueueStates::EraseIfUnused(GroupId group) {
  if (states_.at(group).IsUnused()) states_.erase(group);
}

}  // namespace warren::broker
