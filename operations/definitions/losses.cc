#include "operations/definitions/losses.h"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "broker/catalog/queue_types.h"
#include "broker/ports/group_kinds.h"
#include "broker/streams/replica.h"
#include "operations/context/answers.h"
#include "queue/command_codec.h"
#include "queue/machine/machine.h"
#include "replication/session/queue_replica.h"

namespace warren::operations {
namespace {

constexpr size_t kQueuesPerQuestion = 10'000;
constexpr size_t kQueuesPerVisit = 64;  // The shard serves no clients meanwhile.
constexpr absl::Duration kWorkPerQuestion = absl::Seconds(2);
constexpr absl::Duration kWorkPerPreview = absl::Seconds(10);

uint64_t AllMessages(const queue::Counts& counts) { return counts.total() + counts.delayed; }

// ---- On the queue's shard

// The state of a queue that must be copied to find its loss.
struct Original {
  const PlannedChange* change = nullptr;
  queue::Snapshot snapshot;
  queue::Time now;
};

uint64_t LostByRetention(const broker::streams::Machine& stream, raft::LogTime now,
                         const queue::QueueConfig& config) {
  broker::streams::Segments segments = stream.segments();
  segments.Retain(now, stream.config(), broker::PlantedBug::kNone);
  const stream::Offset first = segments.first().offset;
  segments.Retain(now, config, broker::PlantedBug::kNone);
  return segments.first().offset - first;
}

// Adds to `report` if the loss is cheap to find, otherwise to `originals`.
void Visit(const replication::Group& group, const PlannedChange& change,
           std::vector<Original>* originals, Report* report) {
  const broker::QueueMachineType* const type = broker::FindTypeOf(group);
  if (type == nullptr || !group.leads()) return;
  const bool has_retention = type->kind == broker::kStreamKind;
  if (change.config && broker::IsCopy(type->kind))
    return;  // It has the configuration of its source.
  if (change.config && change.config->stream.has_value() != has_retention) return;
  uint64_t messages = AllMessages(type->counts(*group.machine()));
  if (change.config && has_retention) {
    const auto& replica = static_cast<const broker::streams::Replica&>(*group.machine());
    messages = LostByRetention(replica.machine(), group.Clock(), *change.config);
  } else if (change.config && (messages > 0 || change.config->expires)) {
    const auto& replica = static_cast<const replication::QueueReplica&>(*group.machine());
    originals->push_back({.change = &change,
                          .snapshot = replica.machine().TakeSnapshot(),
                          .now = queue::Time(group.Clock().value())});
    return;
  }
  reports::Loss& loss = *report->add_losses();
  loss.set_group(change.group.value());
  loss.set_messages(messages);
}

void VisitAll(replication::Shard& shard, std::span<const PlannedChange> changes,
              std::vector<Original>* originals, Report* report) {
  for (const PlannedChange& change : changes) {
    const replication::Group* const group = shard.Find(change.group);
    if (group != nullptr) Visit(*group, change, originals, report);
  }
}

// ---- On the caller's thread

// A copy of a queue, whose clock stands still.
class QueueCopy {
 public:
  QueueCopy(queue::Machine machine, queue::Time now) : machine_(std::move(machine)), now_(now) {}

  // Applies the command, and does all work that is due. Returns false if time ran out.
  bool Apply(const queue::Command& command, absl::FunctionRef<bool()> has_time) {
    Step(command);
    while (machine_.NextDeadline().value_or(now_ + 1) <= now_) {
      if (!has_time()) return false;
      Step(queue::Tick{});
    }
    return true;
  }
  queue::Counts counts() const { return machine_.GetCounts(); }

 private:
  void Step(const queue::Command& command) {
    machine_.Apply(machine_.applied() + 1, now_, command, effects_);
  }

  queue::Machine machine_;
  const queue::Time now_;
  queue::Effects effects_;
};

void TryOnCopy(const Original& original, const queue::QueueConfig& config,
               absl::FunctionRef<bool()> has_time, Report* report) {
  absl::StatusOr<queue::Machine> machine = queue::Machine::Restore(original.snapshot.Serialize());
  if (!machine.ok()) return;
  QueueCopy copy(*std::move(machine), original.now);
  if (!copy.Apply(queue::Tick{}, has_time)) return;  // This work is due without the change, too.
  const queue::Counts before = copy.counts();
  if (!copy.Apply(queue::Touch{}, has_time)) return;  // As the queue's leader does.
  const bool is_complete = copy.Apply(queue::Configure{config}, has_time);
  const queue::Counts after = copy.counts();
  reports::Loss& loss = *report->add_losses();
  loss.set_group(original.change->group.value());
  // Dead letters that wait for their target are lost if they stop waiting: it does not take them.
  const uint64_t waiting = before.dead_letters - std::min(before.dead_letters, after.dead_letters);
  loss.set_messages(before.ready - std::min(before.ready, after.ready) + waiting);
  loss.set_is_lower_bound(!is_complete);
  if (config.expires && after.consumers == 0) loss.set_messages_if_unused(AllMessages(after));
}

absl::StatusOr<PlannedChange> Decode(const reports::PlannedChange& planned) {
  PlannedChange change{.group = cluster::GroupId(planned.group()), .config = std::nullopt};
  if (planned.configure().empty()) return change;
  WARREN_ASSIGN_OR_RETURN(const queue::Command command, queue::DecodeCommand(planned.configure()));
  const auto* const configure = std::get_if<queue::Configure>(&command);
  if (configure == nullptr) return absl::InvalidArgumentError("expected a queue's configuration");
  WARREN_RETURN_IF_ERROR(configure->config.Validate());
  change.config = configure->config;
  return change;
}

}  // namespace

absl::Status ReportLosses(const Context& context, const Question& question, Report* report) {
  replication::Node& node = context.broker.node();
  std::map<replication::ShardNo, std::vector<PlannedChange>> by_shard;
  for (const reports::PlannedChange& planned : question.planned()) {
    WARREN_ASSIGN_OR_RETURN(const PlannedChange change, Decode(planned));
    by_shard[node.ShardOfGroup(change.group)].push_back(change);
  }
  const base::MonotonicTime until = context.clock.Now() + kWorkPerQuestion;
  const auto has_time = [&] { return context.clock.Now() < until; };
  for (const auto& of_shard : by_shard) {
    const std::vector<PlannedChange>& changes = of_shard.second;
    for (size_t begin = 0; begin < changes.size() && has_time(); begin += kQueuesPerVisit) {
      std::vector<Original> originals;
      node.Do(of_shard.first, [&](replication::Shard& shard) {
        const size_t count = std::min(kQueuesPerVisit, changes.size() - begin);
        VisitAll(shard, std::span(changes).subspan(begin, count), &originals, report);
      });
      for (const Original& each : originals) {
        if (each.change->config && has_time())
          TryOnCopy(each, *each.change->config, has_time, report);
      }
    }
  }
  return absl::OkStatus();
}

Losses AskForLosses(const Context& context, const std::vector<PlannedChange>& changes) {
  Context longer = context;
  longer.node_timeout = 5 * kWorkPerQuestion;
  const base::MonotonicTime until = context.clock.Now() + kWorkPerPreview;
  Losses losses;
  for (size_t begin = 0; begin < changes.size(); begin += kQueuesPerQuestion) {
    if (context.clock.Now() >= until || context.is_cancelled()) break;
    Question question;
    question.set_topic(Question::LOSSES);
    for (size_t i = begin; i < std::min(begin + kQueuesPerQuestion, changes.size()); ++i) {
      const PlannedChange& change = changes[i];
      reports::PlannedChange& planned = *question.add_planned();
      planned.set_group(change.group.value());
      if (change.config)
        queue::EncodeCommand(queue::Configure{*change.config}, planned.mutable_configure());
    }
    const ClusterReport report = longer.AskAll(question);
    for (const reports::Loss& loss : report.all.losses())
      losses[cluster::GroupId(loss.group())] = loss;
  }
  return losses;
}

}  // namespace warren::operations
