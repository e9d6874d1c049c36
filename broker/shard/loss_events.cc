#include "broker/shard/loss_events.h"

#include <string>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/crc32c.h"
#include "broker/settings/lost_nodes.h"
#include "cluster/catalog/records/site.h"

namespace warren::broker {
namespace {

// Only the nodes that are gone knew how many messages they had.
void AddToVhostsWithQueues(const Topology& before, const std::string& event, const char* detail,
                           LossLedger* ledger) {
  before.ForEachVhost([&](const VhostView& vhost) {
    if (vhost.queue_count() > 0)
      ledger->AddEvent(vhost.record().name, {.detail = detail, .event = event});
  });
}

void AddIfLost(const cluster::Queue& queue, const cluster::State& state, LossLedger* ledger) {
  if (queue.copy_of || !state.lost_groups().contains(queue.group)) return;
  ledger->AddEvent(
      queue.vhost,
      {.queue = queue.name,
       .detail = "the queue was lost with its node or disk, or deleted while it was unavailable",
       .event = absl::StrCat("group ", queue.group.value())});
}

// A node may have thousands of them, so they share an entry. Only their own node can tell a restart
// from a deletion on request.
void AddIfTemporary(const cluster::QueueGone& gone, const cluster::State& state,
                    const ThisProcess& process, LossLedger* ledger) {
  const cluster::Queue& queue = *gone.queue;
  if (queue.copy_of || queue.members.empty() || (queue.is_durable() && !queue.owner)) return;
  const cluster::NodeId home = queue.owner ? queue.owner->node : queue.members.front();
  const cluster::Incarnation born = queue.owner ? queue.owner->incarnation : queue.born;
  const bool has_restarted =
      home == process.node && born != process.incarnation && (queue.owner || !queue.is_on_disk());
  const bool is_removed =
      home != process.node && !state.members().contains(home) && !queue.is_replicated();
  if (gone.cause == cluster::DeletionCause::kRequest && !has_restarted && !is_removed) return;
  ledger->AddEvent(
      queue.vhost,
      {.detail = "temporary queues have ended with their node, with any messages in them",
       .event = absl::StrCat(LossLedger::kMinorEvent, home.value(), " ", born.value())});
}

// A snapshot of the catalog is reported as its content, without what is gone.
void CompareWithSnapshot(const Topology& before, const cluster::State& state, LossLedger* ledger) {
  before.ForEachVhost([&](const VhostView& vhost) {
    if (!state.vhosts().contains(vhost.record().name)) return ledger->Close(vhost.record().name);
    if (state.lost_groups().empty()) return;
    vhost.ForEachQueue([&](const QueuePointer& queue) { AddIfLost(*queue, state, ledger); });
  });
}

bool IsFailover(const cluster::Site& before, const cluster::Site& now) {
  return (before.role == cluster::SiteRole::kStandby ||
          before.role == cluster::SiteRole::kTakingOver) &&
         now.role == cluster::SiteRole::kActive && !now.is_planned;
}

}  // namespace

void FollowLosses(const Topology& before, const cluster::State& state,
                  std::span<const cluster::Change> changes, const ThisProcess& process,
                  LossLedger* ledger) {
  std::string_view user;
  for (const cluster::Change& change : changes) {
    if (const auto* const acting = std::get_if<cluster::ActingUser>(&change)) user = acting->name;
    if (const auto* const put = std::get_if<cluster::VhostPut>(&change))
      ledger->Open(put->vhost->name);
    if (const auto* const gone = std::get_if<cluster::VhostGone>(&change))
      ledger->Close(gone->vhost->name);
    if (const auto* const gone = std::get_if<cluster::QueueGone>(&change)) {
      ledger->OnQueueDeleted(*gone->queue, user);
      AddIfLost(*gone->queue, state, ledger);
      AddIfTemporary(*gone, state, process, ledger);
    }
    if (std::holds_alternative<cluster::SettingsPut>(change))
      CompareWithSnapshot(before, state, ledger);
    const auto* const put = std::get_if<cluster::GlobalParameterPut>(&change);
    if (put == nullptr || put->parameter->name != kLostNodesParameter) continue;
    const cluster::GlobalParameter* const known = before.FindGlobalParameter(kLostNodesParameter);
    if (known != nullptr && *known == *put->parameter) continue;
    AddToVhostsWithQueues(
        before, absl::StrCat("recovery ", base::Crc32c(put->parameter->value_json)),
        "recover_majority: messages that only the lost nodes had are gone", ledger);
  }
  const cluster::Site& site = *state.site();
  if (site.role == cluster::SiteRole::kReplaced && !site.is_planned &&
      before.site().role != site.role) {
    AddToVhostsWithQueues(
        before, absl::StrCat("replaced ", site.epoch),
        "failover: the other site has taken over, possibly without this site's latest messages",
        ledger);
  }
  if (IsFailover(before.site(), site)) {
    AddToVhostsWithQueues(before, absl::StrCat("failover ", site.epoch),
                          "failover: messages that the other site had not copied yet are missing",
                          ledger);
  }
}

}  // namespace warren::broker
