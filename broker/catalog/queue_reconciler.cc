#include "broker/catalog/queue_reconciler.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/catalog/queue_types.h"
#include "broker/catalog/temporary_queue_remover.h"
#include "broker/ports/availability.h"
#include "fmt/format.h"

namespace warren::broker {

using cluster::GroupId;
using cluster::NodeId;
using replication::Reply;
using replication::Shard;
using replication::ShardNo;

namespace {

// Timeout for commands that are written to a queue's log.
constexpr absl::Duration kAskTimeout = absl::Seconds(30);
// Between two requests to remove a group that still publishes dead letters.
constexpr absl::Duration kLastLettersPause = absl::Milliseconds(200);

// Interval of the search for groups without a leader. Ordinary elections take less time.
constexpr uint64_t kLeaderlessTicks = 5;

// A node that has just left the group may still have its replica, and no member would tell it.
void DeleteFormerReplica(replication::ShardedNode& node, const cluster::Tombstone& tombstone) {
  if (std::ranges::count(tombstone.members, node.identity().node) > 0) return;
  node.Post(node.ShardOfGroup(tombstone.group), [id = tombstone.group](Shard& shard) {
    replication::Group* const group = shard.Find(id);
    if (group == nullptr || group->leads()) return;
    group->Removed();
    shard.Touch(id);
  });
}

}  // namespace

void QueueReconciler::Begin(Platform platform) {
  platform_ = std::move(platform);
  news_.resize(platform_.node->shards());
  queues_.ForEachRecord([this](const QueuePointer& queue) {
    news_[platform_.node->ShardOfGroup(queue->group)].push_back({.queue = queue, .gone = false});
  });
  begun_ = true;
  NotifyShards();
  trusted_ = Trusted();
  Start();
}

// Runs the task in a later turn of this shard.
void QueueReconciler::RunSoon(absl::AnyInvocable<void()> task) {
  platform_.node->Post(platform_.catalog->shard(),
                       [task = std::move(task)](Shard&) mutable { task(); });
}

// ---- Changes of the catalog -------------------------------------------------------------------

void QueueReconciler::OnRestored(std::span<const cluster::Change> changes) {
  const std::vector<QueuePointer> reconfigured = FindReconfigured(changes);
  queues_.ClearRecords();
  loads_.clear();
  for (const cluster::Change& change : changes) Note(change);
  absl::erase_if(unconfirmed_,
                 [this](const auto& each) { return queues_.FindRecord(each.first) == nullptr; });
  if (!begun_) return;
  NotifyShards();
  platform_.follow(changes);
  for (const QueuePointer& queue : reconfigured) OnConfigChanged(*queue);
  trusted_.clear();  // So that Tick() compares: this node has not seen each change.
}

void QueueReconciler::OnChanged(std::span<const cluster::Change> changes) {
  std::vector<GroupId> made;
  for (const cluster::Change& change : changes) {
    const auto* const put = std::get_if<cluster::QueuePut>(&change);
    const bool may_be_new = put != nullptr && !put->queue->set_aside;  // That is only renamed.
    if (may_be_new && !queues_.FindRecord(put->queue->group)) made.push_back(put->queue->group);
    Note(change);
  }
  if (!begun_) return;
  NotifyShards();
  platform_.follow(changes);
  if (!is_current_) return;  // Queues and groups will be compared later.
  LogLostQueues(changes);
  for (const GroupId group : made) {
    const QueuePointer* queue = queues_.FindRecord(group);
    if (queue == nullptr) continue;
    if (IsResponsibleFor((*queue)->members)) Create(*queue, Origin::kDeclared);
    const auto& owner = (*queue)->owner;
    if (owner && owner->node == platform_.shard->self()) platform_.check_owner(*owner);
  }
  for (const cluster::Change& change : changes) {
    if (const auto* put = std::get_if<cluster::QueuePut>(&change)) {
      if (put->config_changed) OnConfigChanged(*put->queue);
    } else if (const auto* deleted = std::get_if<cluster::GroupToDelete>(&change)) {
      if (IsResponsibleFor(deleted->tombstone.members)) DeleteGroup(deleted->tombstone);
      DeleteFormerReplica(*platform_.node, deleted->tombstone);
    }
  }
}

void QueueReconciler::Note(const cluster::Change& change) {
  const auto notify = [this](const QueuePointer& queue, bool gone) {
    if (!begun_) return;
    news_[platform_.node->ShardOfGroup(queue->group)].push_back({.queue = queue, .gone = gone});
  };
  const auto count = [this](const cluster::Queue& queue, uint64_t more) {
    for (const cluster::NodeId member : queue.members) loads_[member].members += more;
    loads_[queue.members.front()].homes += more;
  };
  if (const auto* put = std::get_if<cluster::QueuePut>(&change)) {
    const QueuePointer previous = queues_.SetRecord(put->queue->group, put->queue);
    // Removes the previous record from the counts.
    if (previous != nullptr) count(*previous, UINT64_MAX);
    count(*put->queue, 1);
    notify(put->queue, false);
  } else if (const auto* gone = std::get_if<cluster::QueueGone>(&change)) {
    if (queues_.SetRecord(gone->queue->group, nullptr) != nullptr) count(*gone->queue, UINT64_MAX);
    deleted_.push_back(gone->queue->group);
    unconfirmed_.erase(gone->queue->group);
    // Entries that are replayed at startup were already counted before.
    if (is_current_) ++stats_.queues_gone;
    notify(gone->queue, true);
  }
}

void QueueReconciler::NotifyShards() {
  for (ShardNo shard = 0; shard < news_.size(); ++shard) {
    if (!news_[shard].empty()) platform_.notify(shard, std::exchange(news_[shard], {}));
  }
}

// ---- Responsible nodes ------------------------------------------------------------------------

bool QueueReconciler::IsResponsibleFor(const std::vector<NodeId>& members) const {
  for (const NodeId member : members) {
    if (member == platform_.shard->self()) return true;
    const bool leaves_it = !base::IsPlanted<PlantedBug::kQueueCreatedTwice>(platform_.planted_bug);
    if (leaves_it && platform_.shard->Trusts(member)) return false;
  }
  return false;
}

std::vector<NodeId> QueueReconciler::Trusted() const {
  std::vector<NodeId> trusted;
  // The node has not joined the cluster yet.
  if (platform_.catalog->catalog() == nullptr) return trusted;
  for (const auto& [node, member] : platform_.catalog->catalog()->state().members()) {
    if (node == platform_.shard->self() || platform_.shard->Trusts(node)) trusted.push_back(node);
  }
  return trusted;
}

void QueueReconciler::Tick() {
  if (!started_) return;
  RecordDeleted();
  for (Declaration& each : std::exchange(postponed_, {})) Submit(std::move(each));
  if (++ticks_ % kLeaderlessTicks == 0) {
    CollectLeaderless();
    if (HasInterruptedDeletion()) CollectGroups();
    if (std::exchange(must_compare_again_, false)) trusted_.clear();
  }
  if (!platform_.catalog->is_alone()) {
    for (const GroupId group : std::exchange(to_delete_, {})) DeleteIfUnused(group);
  }
  std::vector<NodeId> trusted = Trusted();
  if (trusted == trusted_) return;
  trusted_ = std::move(trusted);
  CollectGroups();
}

// ---- Creating queues --------------------------------------------------------------------------

void QueueReconciler::Declare(cluster::DeclareQueue command, DeclaredFn done) {
  const absl::Duration wait = 5 * TemporaryQueueRemover::kDelay * platform_.shard->timeout_factor();
  Submit({.command = std::move(command),
          .done = std::move(done),
          .deadline = platform_.shard->Now() + wait});
}

// A client of a crashed node declares its queue again before the old one is deleted. An error would
// end many applications, so the declaration waits.
void QueueReconciler::Submit(Declaration declaration) {
  cluster::DeclareQueue& command = declaration.command;
  const QueuePointer* const known =
      platform_.catalog->catalog()->state().FindQueue(command.vhost, command.name);
  if (known != nullptr && (*known)->is_temporary() && IsDown(**known, *platform_.shard) &&
      !platform_.catalog->is_alone()) {
    if (platform_.shard->Now() >= declaration.deadline)
      return declaration.done(HomeIsDown(**known));
    return postponed_.push_back(std::move(declaration));
  }
  command.members = Place(command);
  command.home_incarnation = platform_.node->identity().incarnation;
  const cluster::Command submitted = command;
  platform_.catalog->SubmitHere(
      submitted, [this, declaration = std::move(declaration)](cluster::Outcome outcome) mutable {
        DeclaredFn& done = declaration.done;
        if (outcome.error) return done(*std::move(outcome.error));
        const bool has_just_ended = outcome.queue == nullptr && !outcome.made;
        if (has_just_ended && !declaration.command.exclusive &&
            platform_.shard->Now() < declaration.deadline)
          return postponed_.push_back(std::move(declaration));
        if (outcome.queue == nullptr) {
          return done(amqp::Refuse(amqp::ReplyCode::kInternalError,
                                   "the queue could not be created, or was deleted immediately"));
        }
        Creating* const creating = queues_.Find<Creating>(outcome.queue->group);
        // All nodes know the queue when the answer arrives, so the responsible node may already
        // have created the group.
        const bool is_at_home = outcome.queue->members.front() == platform_.shard->self();
        if (creating != nullptr) {
          creating->waiting.emplace_back(std::move(done), outcome.made);
        } else if (outcome.made && !(is_at_home && is_current_)) {
          AwaitLeader(outcome.queue, std::move(done), outcome.made);
        } else {
          done(Declared{.queue = std::move(outcome.queue), .made = outcome.made});
        }
      });
}

// A single member leads immediately; others must hold an election first.
void QueueReconciler::AwaitLeader(const QueuePointer& queue, DeclaredFn done, bool made) {
  if (queue->members.size() == 1 && queue->members.front() == platform_.shard->self()) {
    return done(Declared{.queue = queue, .made = made});
  }
  ++stats_.awaited;
  platform_.shard->Ask(queue->group, queue->members, replication::GetStats{},
                       platform_.create_timeout,
                       [queue, done = std::move(done), made](const Reply& reply) mutable {
                         if (reply.code != absl::StatusCode::kOk) {
                           return done(Unreachable(*queue, reply.text));
                         }
                         done(Declared{.queue = queue, .made = made});
                       });
}

void QueueReconciler::Create(const QueuePointer& queue, Origin origin) {
  const GroupId group = queue->group;
  if (!queues_.Begin(group, Creating{.queue = queue, .origin = origin})) return;
  replication::GroupSpec spec;
  spec.group = group;
  const QueueMachineType& type = TypeOf(*queue);
  spec.kind = type.kind;
  for (const cluster::NodeId member : queue->members) spec.voters.Insert(member);
  if (base::IsPlanted<PlantedBug::kQueueCreatedTwice>(platform_.planted_bug)) {
    spec.voters = {platform_.shard->self()};
  }
  spec.durability = queue->durability();
  if (const absl::Status valid = queue->config.Validate(); !valid.ok()) {
    return RunSoon([this, group, valid] { OnCreated(group, valid); });
  }
  spec.state = type.initial_state(queue->config);
  if (const absl::Status valid = replication::Validate(spec); !valid.ok()) {
    return RunSoon([this, group, valid] { OnCreated(group, valid); });
  }
  platform_.shard->CreateOnAll(
      std::move(spec), platform_.create_timeout,
      [this, group](const absl::Status& status) { OnCreated(group, status); });
}

QueueReconciler::Creating QueueReconciler::TakeCreating(GroupId group) {
  Creating creating = queues_.End<Creating>(group).value();
  if (creating.tombstone) DeleteGroup(*creating.tombstone);
  return creating;
}

void QueueReconciler::OnCreated(GroupId group, const absl::Status& status) {
  if (queues_.Find<Creating>(group) == nullptr) return;
  if (status.ok()) {
    ++stats_.created;
    Creating creating = TakeCreating(group);
    const cluster::Queue& queue = *creating.queue;
    // A leader of an earlier version does not begin the period of `expires` by itself.
    if (queue.config.expires && !queue.copy_of) {
      platform_.shard->Ask(group, queue.members, queue::Touch{}, kAskTimeout, [](const Reply&) {});
    }
    // The group has no leader yet. This node has created it and need not wait for an election
    // timeout.
    if (queue.members.size() > 1) {
      platform_.node->Post(platform_.node->ShardOfGroup(group), [group](Shard& shard) {
        if (replication::Group* const made = shard.Find(group)) made->StandForElection();
      });
    }
    // Do not wait for the election of the leader. Clients wait for it when they use the queue,
    // which takes milliseconds, but declaring thousands of queues would take long.
    for (auto& [done, made] : creating.waiting) {
      done(Declared{.queue = creating.queue, .made = made});
    }
    if (starting_) FinishStart();
    return;
  }
  ++stats_.failed;
  OnNotCreated(group, status);
}

// Deletes the record, unless the group may exist on other members that are unreachable, with
// messages. In that case, Tick() retries when they are back. Members that are only slow may still
// create the group, so the record stays too, and the next Tick() retries.
void QueueReconciler::OnNotCreated(GroupId group, const absl::Status& status) {
  const Creating& creating = *queues_.Find<Creating>(group);
  const cluster::Queue& queue = *creating.queue;
  // The queue was deleted at the same time, which is normal.
  const bool was_deleted = absl::IsFailedPrecondition(status);
  const bool is_slow =
      absl::IsDeadlineExceeded(status) && HasReachableMajority(queue, *platform_.shard);
  const bool may_exist = (creating.origin == Origin::kMissing || is_slow) && !was_deleted;
  if (is_slow) trusted_.clear();  // So that Tick() compares.
  const base::Logger log = logger_.With({{"vhost", queue.vhost}, {"queue", queue.name}});
  if (was_deleted || may_exist) {
    log.Info("queue.create_failed", {{"group", group.value()}, {"why", status.ToString()}});
  } else {
    log.Error("queue.create_failed", {{"group", group.value()}, {"why", status.ToString()}});
  }
  const auto finish =
      [this, group,
       error =
           amqp::Refuse(amqp::ReplyCode::kInternalError,
                        fmt::format("queue '{}' in vhost '{}' could not be created: {}", queue.name,
                                    queue.vhost, std::string(status.message())))](bool may_stay) {
        for (auto& [done, made] : TakeCreating(group).waiting) {
          done(may_stay ? amqp::WithUnknownOutcome(error) : error);
        }
        if (starting_) FinishStart();
      };
  if (may_exist) return finish(true);
  platform_.catalog->SubmitHere(
      cluster::DeleteQueue{.vhost = queue.vhost, .name = queue.name, .group = group},
      [this, group, was_deleted, finish](const cluster::Outcome& outcome) {
        if (outcome.error && was_deleted) to_delete_.push_back(group);
        finish(outcome.error.has_value());
      });
}

// ---- Deleting groups --------------------------------------------------------------------------

void QueueReconciler::DeleteGroup(cluster::Tombstone tombstone) {
  const GroupId group = tombstone.group;
  if (queues_.End<QueueStates::DeletingRecord>(group)) return DeleteTombstone(group);
  if (Creating* const creating = queues_.Find<Creating>(group)) {
    creating->tombstone = std::move(tombstone);
    return;
  }
  if (!queues_.Begin(group, QueueStates::DeletingGroup{})) return;
  const ShardNo home = platform_.node->ShardOfGroup(group);
  platform_.node->Post(home, [this, tombstone = std::move(tombstone)](Shard& shard) mutable {
    const auto answer = [this, tombstone](const absl::Status& status) {
      RunSoon([this, tombstone, status] { OnGroupDeleted(tombstone, status); });
    };
    // The group existed only in memory before a restart, or was never created.
    const bool alone = tombstone.members.size() <= 1;
    if (alone && shard.Find(tombstone.group) == nullptr) return answer(absl::OkStatus());
    const auto on_reply = [answer, tombstone, &shard](const Reply& reply) {
      if (reply.code == absl::StatusCode::kCancelled)
        return shard.CallAt(shard.Now() + kLastLettersPause,
                            [answer] { answer(absl::CancelledError()); });
      // The queue was deleted before any node had created its group, which will never answer.
      const bool was_never_created = reply.code == absl::StatusCode::kDeadlineExceeded &&
                                     shard.Find(tombstone.group) == nullptr &&
                                     std::ranges::all_of(tombstone.members, [&](NodeId node) {
                                       return node == shard.self() || shard.Trusts(node);
                                     });
      answer(was_never_created ? absl::OkStatus() : absl::Status(reply.code, reply.text));
    };
    shard.Ask(tombstone.group, tombstone.members, queue::Remove{}, kAskTimeout, on_reply);
  });
}

void QueueReconciler::OnGroupDeleted(const cluster::Tombstone& tombstone,
                                     const absl::Status& status) {
  queues_.End<QueueStates::DeletingGroup>(tombstone.group);
  if (status.ok() || absl::IsNotFound(status)) {
    ++stats_.deleted;
    return DeleteTombstone(tombstone.group);
  }
  if (absl::IsCancelled(status)) return DeleteGroup(tombstone);
  logger_.Info("queue.delete_failed",
               {{"group", tombstone.group.value()}, {"why", status.ToString()}});
  DeleteGroup(tombstone);
}

// Each node records the numbers of all deleted queues: those of its own queues alone would have a
// gap for each queue of another node. A queue that was declared during a network partition is not
// recorded, because the cluster may adopt it with its number.
void QueueReconciler::RecordDeleted() {
  const cluster::State& state = platform_.catalog->catalog()->state();
  std::erase_if(deleted_, [&](GroupId group) {
    if (state.groups_to_delete().contains(group)) return false;  // Members still have its data.
    const bool is_final = group < cluster::kFirstProvisionalGroup;
    if (is_final && state.FindQueue(group) == nullptr) platform_.shard->AddRemoved(group);
    return true;
  });
}

void QueueReconciler::DeleteTombstone(GroupId group) {
  to_forget_.push_back(group);
  if (to_forget_.size() > 1) return;
  RunSoon([this] {
    platform_.catalog->SubmitHere(cluster::ForgetGroups{.groups = std::exchange(to_forget_, {})},
                                  nullptr);
  });
}

}  // namespace warren::broker
