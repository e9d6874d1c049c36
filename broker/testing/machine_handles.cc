#include "broker/testing/machine_handles.h"

#include <utility>

#include "broker/testing/machine_handle.h"

namespace warren::broker::testing {

MachineHandles::MachineHandles() = default;
MachineHandles::~MachineHandles() = default;

MachineHandle& MachineHandles::At(const std::shared_ptr<const cluster::Queue>& queue) {
  std::shared_ptr<MachineHandle>& handle = handles_[queue->group];
  if (handle == nullptr) handle = std::make_shared<MachineHandle>(this, queue);
  return *handle;
}

std::shared_ptr<QueueHandle> MachineHandles::Open(
    const std::shared_ptr<const cluster::Queue>& queue) {
  At(queue);
  return handles_.at(queue->group);
}

bool MachineHandles::Pump() {
  std::vector<std::shared_ptr<MachineHandle>> handles;  // Answers may open further handles.
  for (const auto& [group, handle] : handles_) handles.push_back(handle);
  bool did = false;
  for (const auto& handle : handles) did = handle->Pump() || did;
  return did;
}

void MachineHandles::Pass(queue::Span span) {
  now_ = queue::After(now_, span);
  for (const auto& [group, handle] : handles_) {
    if (!handle->IsGone()) handle->Apply(queue::Tick());
  }
}

queue::Machine* MachineHandles::Find(cluster::GroupId group) {
  const auto found = handles_.find(group);
  return found == handles_.end() || found->second->IsGone() ? nullptr : &found->second->machine();
}

void MachineHandles::Make(const std::shared_ptr<const cluster::Queue>& queue) {
  At(queue).SetQueue(queue);
}

void MachineHandles::Configure(const cluster::Queue& queue) {
  if (Find(queue.group) != nullptr) {
    handles_.at(queue.group)->Apply(queue::Configure{.config = queue.config});
  }
}

queue::RemoveResult MachineHandles::Remove(cluster::GroupId group, bool if_unused, bool if_empty) {
  if (Find(group) == nullptr) return queue::RemoveResult::kNotAsked;
  return handles_.at(group)
      ->Apply(queue::Remove{.if_unused = if_unused, .if_empty = if_empty})
      .remove;
}

void MachineHandles::Purge(cluster::GroupId group) {
  if (Find(group) != nullptr) handles_.at(group)->Apply(queue::Purge{});
}

void MachineHandles::ConfirmDeadLetters(cluster::GroupId group,
                                        const queue::ConfirmDeadLetters& answers) {
  if (Find(group) != nullptr) handles_.at(group)->Apply(answers);
}

}  // namespace warren::broker::testing
