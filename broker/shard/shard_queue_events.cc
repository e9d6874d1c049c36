// ShardBroker: the dead letters and other events of the shard's queues.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>

#include "broker/catalog/queue_types.h"
#include "broker/dead_letters/waiting_queue.h"
#include "broker/shard/shard_broker.h"
#include "broker/standby/flow_source.h"
#include "broker/topology/migrating_queue.h"

namespace warren::broker {

using replication::GroupId;
using replication::Shard;

namespace {

constexpr absl::Duration kTouchTimeout = absl::Seconds(30);

bool MayHaveMessages(replication::Group* group) {
  const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
  if (type == nullptr) return true;
  const queue::Counts counts = type->counts(*group->machine());
  return counts.ready + counts.leased + counts.delayed + counts.retrying > 0;
}

bool HasDeadLetters(replication::Group* group) {
  const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
  return type != nullptr && type->counts(*group->machine()).dead_letters > 0;
}

// Returns whether further dead letters may be on their way to the waiting queue.
bool HasSource(const Topology& topology, const cluster::Queue& waiting) {
  const VhostView* const vhost = topology.FindVhost(waiting.vhost);
  const QueuePointer* const source =
      vhost == nullptr ? nullptr : vhost->FindQueue(SourceOfLettersIn(waiting).name);
  return source != nullptr && TakesLettersOf(waiting, **source);
}

bool SendsLettersOnce(const QueuePointer& queue) {
  return queue != nullptr && queue->config.dead_letter == queue::DeadLetterStrategy::kAtMostOnce;
}

LossSite SiteOfDiscard(const cluster::Queue& queue, queue::Departure why) {
  if (!queue::IsDeath(why)) return {queue.vhost, LossReason::kRefusedByQueue, queue.name};
  return {.vhost = queue.vhost,
          .reason = LossReasonOf(static_cast<queue::DeathReason>(why)),
          .queue = queue.name,
          .detail = NameOf(queue::Fate::kNoExchange)};
}

LossSite SiteOfDeletion(const cluster::Queue& queue, bool has_expired) {
  return {.vhost = queue.vhost,
          .reason = has_expired ? LossReason::kQueueExpired : LossReason::kQueueDeleted,
          .queue = queue.name,
          .detail = queue.owner         ? "exclusive"
                    : queue.auto_delete ? "auto-delete"
                                        : ""};
}

bool ReachesMajority(const Shard& shard) {
  int surplus = 0;
  shard.ForEachNode([&](replication::NodeId node, replication::NodeNews, replication::Incarnation) {
    if (!shard.IsRemoved(node)) surplus += shard.Trusts(node) ? 1 : -1;
  });
  return surplus > 0;
}

}  // namespace

QueuePointer ShardBroker::FindQueueOrEnding(GroupId group) const {
  const auto ending = ending_queues_.find(group);
  return ending == ending_queues_.end() ? FindQueue(group) : ending->second;
}

// At-most-once letters have left their queues, so the standby gets them only in their targets.
bool ShardBroker::HasLettersToHandOver() {
  if (topology_->Current()->site().role != cluster::SiteRole::kHandingOver) return false;
  bool has_any = dead_letters_.IsBusy();
  shard_->ForEachGroup([&](const replication::Group& group) {
    const bool has_proposed =
        group.leads() && group.last_applied().id.index < group.core()->last().index;
    has_any = has_any || (has_proposed && SendsLettersOnce(FindQueue(group.group())));
    const uint64_t letters = PendingLettersOf(group);
    const QueuePointer queue = letters == 0 ? nullptr : FindQueueOrEnding(group.group());
    if (queue == nullptr) return;
    has_any = true;
    shared_->logger.Info("standby.switchover_awaits_letters",
                         {{"queue", queue->name}, {"vhost", queue->vhost}, {"messages", letters}});
  });
  return has_any;
}

// A message that expires now could leave the copy of its queue, and not reach that of its target.
// It expires at the new site instead.
bool ShardBroker::PostponesTicks(GroupId group) const {
  if (!serves_) return false;
  const std::shared_ptr<const Topology> topology = topology_->Current();
  const cluster::Site& site = topology->site();
  if (site.ServesClients()) return false;
  const QueuePointer queue = FindQueue(group);
  return SendsLettersOnce(queue) &&
         (site.role == cluster::SiteRole::kHandingOver || site.HasHandedOver() || queue->copy_of);
}

// Cancels the consumers of deleted queues whose groups still publish dead letters. The delay lets
// the other groups end their sessions themselves. The cluster may adopt a provisional group.
void ShardBroker::LeaveEndingQueues(const std::vector<cluster::Change>& changes) {
  std::set<GroupId> groups;
  for (const cluster::Change& change : changes) {
    const auto* const gone = std::get_if<cluster::QueueGone>(&change);
    if (gone != nullptr && gone->cause == cluster::DeletionCause::kRequest &&
        gone->queue->dead_letter.enabled && gone->queue->group < cluster::kFirstProvisionalGroup)
      groups.insert(gone->queue->group);
  }
  if (groups.empty()) return;
  shard_->CallAt(shard_->Now() + absl::Seconds(1), [this, groups = std::move(groups)] {
    shard_->EndSessionsTo([&groups](GroupId group) { return groups.contains(group); });
  });
}

// A new vhost with that name must not get them.
void ShardBroker::DropLettersOf(const std::string& deleted_vhost) {
  std::erase_if(ending_queues_, [&](const auto& each) {
    quota_meter_->OnQueueChanged(each.first);
    return each.second->vhost == deleted_vhost;
  });
  dead_letters_.OnVhostDeleted(deleted_vhost);
}

void ShardBroker::AnswerDeadLetters(GroupId group, queue::ConfirmDeadLetters answers) {
  replication::Group* const found = shard_->Find(group);
  if (found == nullptr) return;
  const QueueMachineType* const type = FindTypeOf(*found);
  if (type == nullptr) return;
  type->confirm_dead_letters(*found->machine(), std::move(answers));
  shard_->Touch(group);
}

void ShardBroker::OnDeadLettersLost(GroupId group, uint64_t letters) {
  counters_.dead_letters_unroutable += letters;
  const auto queue = FindQueueOrEnding(group);
  if (queue == nullptr)  // Its vhost was deleted.
    return shared_->logger.Warning("dead_letter.lost",
                                   {{"group", group.value()}, {"messages", letters}});
  shared_->logger.Warning("dead_letter.lost",
                          {{"queue", queue->name}, {"vhost", queue->vhost}, {"messages", letters}});
}

uint64_t ShardBroker::OnDiscarded(GroupId group, queue::Departure why, uint64_t messages) {
  const auto queue = FindQueue(group);
  if (queue == nullptr) return 0;
  if (why == queue::Departure::kDuplicate) {  // Only of streams, which keep no content for it.
    LossSite site = SiteOfDiscard(*queue, why);
    site.detail = "its publishing id is not above the last one of its publisher";
    shared_->losses.Record(site, {.messages = messages});
    return 0;
  }
  if (queue::IsDeath(why)) {
    shared_->losses.CountDeaths(*queue, queue::DeadLetterStrategy::kNone,
                                static_cast<queue::DeathReason>(why), messages);
  }
  return shared_->losses.Count(SiteOfDiscard(*queue, why), messages);
}

bool ShardBroker::MayReadDiscarded(GroupId group, uint64_t bytes) {
  const auto queue = FindQueue(group);
  return queue != nullptr && shared_->losses.MayRead(queue->vhost, bytes);
}

void ShardBroker::OnDiscardedContent(GroupId group, queue::Departure why,
                                     const base::Bytes& content) {
  if (const auto queue = FindQueue(group))
    shared_->losses.NameStored(SiteOfDiscard(*queue, why), content);
}

// A site that serves no clients deletes its durable queues to replace them by copies.
void ShardBroker::OnDeleted(GroupId group, uint64_t messages, bool has_expired) {
  const auto queue = FindQueue(group);
  if (queue == nullptr || queue->copy_of) return;
  if (queue->is_on_disk() && !queue->owner && !topology_->Current()->site().ServesClients()) return;
  shared_->losses.Record(SiteOfDeletion(*queue, has_expired), {.messages = messages});
}

// For a queue that ends without a queue::Remove, such as an exclusive one. Its dead letters still
// leave.
void ShardBroker::CountMessagesOfGone(const cluster::Queue& queue) {
  const replication::Group* const group = shard_->Find(queue.group);
  const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
  if (type == nullptr || !group->leads()) return;
  const queue::Counts counts = type->counts(*group->machine());
  const uint64_t messages = counts.total() + counts.delayed - counts.dead_letters;
  if (queue.group < cluster::kFirstProvisionalGroup) return OnDeleted(queue.group, messages, false);
  // A merge after a partition adopts such a group, or moves its messages, unless it is exclusive.
  if (!queue.owner || messages == 0) return;
  constexpr absl::Duration kAdoptedWithin = absl::Seconds(5);
  shard_->CallAt(shard_->Now() + kAdoptedWithin, [this, queue, messages] {
    if (shard_->Find(queue.group) == nullptr)
      shared_->losses.Record(SiteOfDeletion(queue, false), {.messages = messages});
  });
}

void ShardBroker::OnNotAnnotated(GroupId group, uint64_t messages) {
  const auto queue = FindQueue(group);
  if (queue == nullptr) return;
  shared_->logger.Warning(
      "queue.annotations_dropped",
      {{"queue", queue->name}, {"vhost", queue->vhost}, {"messages", messages}});
}

void ShardBroker::OnDeliveryLimit(GroupId group, uint64_t messages) {
  const auto queue = FindQueue(group);
  if (queue == nullptr) return;
  shared_->losses.Note({queue->vhost, Recurrences::kPoison, queue->name}, messages);
  shared_->logger.Warning("queue.delivery_limit_reached",
                          {{"queue", queue->name},
                           {"vhost", queue->vhost},
                           {"messages", messages},
                           {"limit", queue->config.delivery_limit.value_or(0)},
                           {"outcome", queue->dead_letter.enabled ? "dead-lettered" : "dropped"}});
}

// With pause_minority, a node that is suspected for long has lost its lease, and so its clients.
// In the other modes its consumers may continue, as do those of RabbitMQ's quorum queues.
replication::FailoverRules ShardBroker::FailoverRulesOf(GroupId group) const {
  const auto queue = FindQueue(group);
  if (queue == nullptr) return {};
  replication::FailoverRules rules{.awaits_consumers = queue->auto_delete && queue->is_mirrored(),
                                   .keeps_messages = queue->is_durable(),
                                   .is_cut_off = queue->auto_delete && !ReachesMajority(*shard_)};
  if (queue->is_mirrored() && !shared_->config->cluster.serves_in_minority)
    rules.detach_after = TemporaryQueueRemover::kDelay * shard_->timeout_factor();
  return rules;
}

// Before the broker serves clients, this event is about consumers of the previous process. An
// auto-delete queue then waits for new consumers.
void ShardBroker::OnUnused(GroupId group) {
  const auto queue = FindQueue(group);
  if (!serves_ || queue == nullptr || !queue->auto_delete) return;
  if (IsMigrating(*topology_->Current(), *queue) && MayHaveMessages(shard_->Find(group))) return;
  DeleteIfUnused(group, {.if_unused = true});
}

// A restored directory may have lost the last uses of a queue, and messages that only the standby
// has. So the standby first reads the queue once after each start. The event is repeated.
void ShardBroker::OnExpired(GroupId group) {
  const auto queue = FindQueue(group);
  if (!serves_ || queue == nullptr) return;
  const auto topology = topology_->Current();
  const bool is_awaited = IsWaitingQueue(*queue) &&
                          (HasDeadLetters(shard_->Find(group)) || HasSource(*topology, *queue));
  // The consumers of a migrating queue may be in the other cluster. So may a link of another site.
  const bool is_of_link = queue->arguments.view().Has("x-internal-purpose");
  if (is_awaited ||
      (IsMigrating(*topology, *queue) && (is_of_link || MayHaveMessages(shard_->Find(group))))) {
    shard_->Ask(group, queue->members, queue::Touch{}, kTouchTimeout,
                [](const replication::Reply&) {});
    return;
  }
  const StandbyLag& lag = flow_source_->lag();
  const bool is_copied = topology->site().HasStandby() && topology->site().WaitsForStandby() &&
                         queue->is_on_disk() &&
                         queue->standby_mode != cluster::StandbyMode::kExcluded;
  // The first news may be from before the start.
  if (!is_copied || lag.coverage().TimeOf(group) > lag.known_since())
    DeleteIfUnused(group, {.if_unused = true, .if_expired = true});
}

void ShardBroker::DeleteIfUnused(GroupId group, DeleteConditions conditions) {
  shared_->node->Post(shared_->catalog->shard(),
                      [reconciler = shared_->reconciler, group, conditions](Shard&) {
                        reconciler->DeleteIfUnused(group, conditions);
                      });
}

void ShardBroker::BeginDeadLetters() {
  serves_ = true;
  FollowSite();
  StartQuotas();
  if (shared_->catalog->shard() == number_) {
    event_publisher_.OnChanges(topology_->Current(), {}, /*leads=*/false);
  }
  dead_letters_.Begin(
      {.topology = [this]() -> const std::shared_ptr<const Topology>& {
         return topology_->Current();
       },
       .handles = handles_.get(),
       .router = router_.get(),
       .counters = &counters_,
       .find_queue = [this](replication::GroupId group) { return FindQueueOrEnding(group); },
       .answer =
           [this](replication::GroupId group, queue::ConfirmDeadLetters answers) {
             AnswerDeadLetters(group, std::move(answers));
           },
       .wall_now =
           [this] {
             const int64_t now = absl::ToUnixMicros(shard_->clock().WallNow());
             return queue::Time(static_cast<uint64_t>(std::max<int64_t>(now, 0)));
           },
       .now = [this] { return shard_->Now(); },
       .defer = [this](absl::AnyInvocable<void()> task) { Defer(std::move(task)); },
       .logger = shared_->logger,
       .losses = &shared_->losses,
       .quotas = &shared_->quotas,
       .directory = directory_.get(),
       .keep_until_measured =
           [this](replication::GroupId group, QuotaCharge charge) {
             quota_meter_->KeepUntilMeasured(group, std::move(charge));
           }});
}

}  // namespace warren::broker
