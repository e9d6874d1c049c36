#include "standby/take_over.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/container/btree_set.h"

#include "queue/command_codec.h"
#include "replication/session/queue_entry.h"

namespace warren::standby {
namespace {

using Steps = std::vector<TakeOverStep>;

void ReturnLeases(const queue::Machine& machine, const queue::SessionView& session, Steps* steps) {
  std::vector<queue::ConsumerNumber> holders = {queue::ConsumerNumber()};  // For basic.get.
  for (const queue::ConsumerView& view : machine.ListConsumers(session.session)) {
    if (view.unsettled > 0) holders.push_back(view.consumer.number);
  }
  queue::Stamp stamp{session.session, session.epoch, session.last, session.last};
  for (const queue::ConsumerNumber holder : holders) {
    stamp.number = stamp.number + 1;
    const queue::Settlement all{
        .consumer = holder,
        .verdict = queue::Verdict::kUndelivered,
        .keys = {.first = queue::OrderKey(1), .last = queue::OrderKey(queue::kCommandOrdinalMax)},
        .not_before = {}};
    steps->push_back({queue::Settle{.stamp = stamp, .settlements = {all}}, machine.now()});
  }
}

// No consumer may get a message meanwhile: one without acknowledgements would remove it. So all
// sessions are suspected first, and that of a single active consumer after those that wait.
void EndSessions(const queue::Machine& machine, Steps* steps) {
  std::vector<queue::SessionView> sessions = machine.ListSessions();
  std::stable_partition(sessions.begin(), sessions.end(), [&](const queue::SessionView& view) {
    return std::ranges::none_of(machine.ListConsumers(view.session), &queue::ConsumerView::active);
  });
  for (const queue::SessionView& view : sessions)
    steps->push_back({queue::SuspectSession{view.session}, machine.now()});
  for (const queue::SessionView& view : sessions) {
    ReturnLeases(machine, view, steps);
    steps->push_back({queue::DetachSession{view.session, view.epoch}, machine.now()});
  }
}

std::optional<queue::Publish> PublishIn(const raft::Entry& entry) {
  const auto head = replication::QueueEntry::OpenHead(entry.payload);
  queue::Command command;
  if (entry.type != raft::EntryType::kNormal || !head.ok() ||
      !queue::DecodeCommandInto(head->command, command).ok() ||
      !std::holds_alternative<queue::Publish>(command)) {
    return std::nullopt;
  }
  return std::get<queue::Publish>(std::move(command));
}

// After a change of leader, a batch can be in the log twice.
void AddMessages(const queue::Machine& machine, std::span<const raft::Entry> held,
                 queue::Stamp stamp, PlantedBug bug, Steps* steps) {
  absl::btree_set<std::pair<queue::SessionId, queue::SessionNumber>> added;
  for (const raft::Entry& entry : held) {
    std::optional<queue::Publish> publish = PublishIn(entry);
    if (!publish) continue;
    const queue::Stamp original = publish->stamp;
    const std::optional<queue::SessionView> known = machine.FindSession(original.session);
    const bool is_repeated = (known && original.number <= known->last) ||
                             !added.emplace(original.session, original.number).second;
    if (is_repeated && !base::IsPlanted<PlantedBug::kRepeatedBatchAdded>(bug)) continue;
    stamp.answered = stamp.number;
    stamp.number = stamp.number + 1;
    publish->stamp = stamp;
    steps->push_back({*std::move(publish), queue::Time(entry.time.value()), entry.id.index});
  }
}

}  // namespace

std::vector<TakeOverStep> PlanTakeOver(const queue::Machine& machine,
                                       std::span<const raft::Entry> held, queue::SessionId session,
                                       queue::Time now, PlantedBug bug) {
  // The removals that made room for the held messages are not applied.
  queue::QueueConfig unlimited = machine.config();
  if (!base::IsPlanted<PlantedBug::kLimitsKept>(bug)) {
    unlimited.max_length.reset();
    unlimited.max_length_bytes.reset();
  }
  const queue::SessionEpoch epoch(1);
  Steps steps = {{queue::Configure{unlimited}, machine.now()}};
  EndSessions(machine, &steps);
  steps.push_back({queue::AttachSession{session, epoch, {}}, machine.now()});
  AddMessages(machine, held, {session, epoch, {}, {}}, bug, &steps);
  steps.push_back({queue::DetachSession{session, epoch}, now});
  steps.push_back({queue::Configure{machine.config()}, now});
  steps.push_back({queue::Touch(), now});
  return steps;
}

}  // namespace warren::standby
