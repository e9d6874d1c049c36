#include "standby/take_over.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "queue/command_codec.h"
#include "replication/session/queue_entry.h"

namespace warren::standby {
namespace {

using Steps = std::vector<TakeOverStep>;

constexpr queue::SessionEpoch kEpoch(1);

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

std::optional<queue::Command> CommandIn(const raft::Entry& entry) {
  const auto head = replication::QueueEntry::OpenHead(entry.payload);
  queue::Command command;
  const bool is_valid = entry.type == raft::EntryType::kNormal && head.ok() &&
                        queue::DecodeCommandInto(head->command, command).ok();
  return is_valid ? std::optional(std::move(command)) : std::nullopt;
}

// The removals that made room for the held messages are not applied.
queue::Configure WithoutLimits(queue::QueueConfig config, PlantedBug bug) {
  if (base::IsPlanted<PlantedBug::kLimitsKept>(bug)) return {config};
  config.max_length.reset();
  config.max_length_bytes.reset();
  return {config};
}

// Applies the held entries to a clone of the machine, to learn what the other site has done with
// them, and adds the steps that repeat its publishes and changes of the configuration.
class Replay {
 public:
  Replay(const queue::Machine& machine, queue::SessionId session, PlantedBug bug, Steps* steps)
      : clone_(*queue::Machine::Restore(machine.TakeSnapshot().Serialize())),
        stamp_{session, kEpoch, {}, {}},
        bug_(bug),
        steps_(*steps),
        extra_messages_(machine.GetCounts().leased),
        extra_bytes_(machine.GetCounts().leased_bytes) {}

  void Add(const raft::Entry& entry) {
    std::optional<queue::Command> command = CommandIn(entry);
    if (!command) return;
    auto* const publish = std::get_if<queue::Publish>(&*command);
    const bool is_repeated = publish != nullptr && IsRepeated(publish->stamp);
    const queue::Time time(entry.time.value());
    clone_.Apply(queue::EntryIndex(entry.id.index.value()), time, *command, effects_);
    if (std::holds_alternative<queue::Configure>(*command))
      steps_.push_back({WithoutLimits(clone_.config(), bug_), time});
    if (publish == nullptr || is_repeated || effects_.published.empty()) return;
    // A batch cannot have gaps. So a refused message stays, but must not hide a later one.
    for (const queue::RefusedMessage& refused : effects_.refused) {
      publish->messages[refused.slot].producer.reset();
      publish->messages[refused.slot].deduplication_id = {};
    }
    extra_messages_ += publish->messages.size();
    for (const queue::NewMessage& message : publish->messages) extra_bytes_ += message.size;
    stamp_.answered = stamp_.number;
    stamp_.number = stamp_.number + 1;
    publish->stamp = stamp_;
    steps_.push_back({*std::move(command), time, entry.id.index});
  }

  // With its usual limits, the queue would drop messages that the other site has never dropped.
  queue::QueueConfig FinalConfig() const {
    queue::QueueConfig config = clone_.config();
    if (config.overflow != queue::Overflow::kDropHead) return config;
    Raise(config.max_length, extra_messages_);
    Raise(config.max_length_bytes, extra_bytes_);
    return config;
  }

 private:
  // After a change of leader, a batch can be in the log twice.
  bool IsRepeated(const queue::Stamp& stamp) const {
    const std::optional<queue::SessionView> known = clone_.FindSession(stamp.session);
    return known && stamp.number <= known->last &&
           !base::IsPlanted<PlantedBug::kRepeatedBatchAdded>(bug_);
  }

  static void Raise(std::optional<uint64_t>& limit, uint64_t by) {
    if (limit && *limit <= queue::kCommandOrdinalMax - by) *limit += by;
  }

  queue::Machine clone_;
  queue::Effects effects_;
  queue::Stamp stamp_;
  const PlantedBug bug_;
  Steps& steps_;
  uint64_t extra_messages_;  // That become ready.
  uint64_t extra_bytes_;
};

}  // namespace

std::vector<TakeOverStep> PlanTakeOver(const queue::Machine& machine,
                                       std::span<const raft::Entry> held, queue::SessionId session,
                                       queue::Time now, PlantedBug bug) {
  Steps steps = {{WithoutLimits(machine.config(), bug), machine.now()}};
  EndSessions(machine, &steps);
  steps.push_back({queue::AttachSession{session, kEpoch, {}}, machine.now()});
  Replay replay(machine, session, bug, &steps);
  for (const raft::Entry& entry : held) replay.Add(entry);
  steps.push_back({queue::DetachSession{session, kEpoch}, now});
  steps.push_back({queue::Configure{replay.FinalConfig()}, now});
  steps.push_back({queue::Touch(), now});
  return steps;
}

}  // namespace warren::standby
