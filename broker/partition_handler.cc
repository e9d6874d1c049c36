#include "broker/partition_handler.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace warren::broker {
namespace {

constexpr absl::Duration kMembersInterval = absl::Seconds(1);

}  // namespace

PartitionHandler::PartitionHandler(cluster::PartitionPolicy policy, Platform platform)
    : platform_(std::move(platform)),
      core_(*platform_.core),
      guard_(std::move(policy), core_.shared().node->identity().node,
             core_.shared().node->identity().incarnation, platform_.planted_bug) {}

absl::Duration PartitionHandler::Look() {
  const SharedState& shared = core_.shared();
  const base::MonotonicTime now = shared.clock->Now();
  if (now >= members_again_) {
    members_again_ = now + kMembersInterval;
    FetchMembers();
  }
  const std::vector<cluster::Member> members = this->members();
  const replication::Matrix matrix = shared.node->Reachability();
  const std::shared_ptr<const cluster::Healing> healing = core_.catalog().healing();
  const OverlayHost::Status own = core_.catalog().own_definitions();
  cluster::Observation seen{.now = now,
                            .matrix = matrix,
                            .holds_lease = platform_.holds_lease(),
                            .members = members,
                            .healing = *healing,
                            .is_started = true,
                            // The clients of a fenced node were disconnected by an earlier call,
                            // and their last messages have reached the queues.
                            .is_quiet = cluster::IsFenced(guard_.service_state()),
                            .connections = shared.counts.sockets(),
                            .provisional = own.size,
                            .seal = own.seal};
  {
    const absl::MutexLock lock(&from_catalog_->mutex);
    seen.caught_up = from_catalog_->caught_up;
  }
  for (const cluster::Order& order : guard_.Observe(seen)) Execute(order);
  const bool is_calm = guard_.service_state() == cluster::ServiceState::kServing &&
                       std::holds_alternative<cluster::Healing::Idle>(healing->phase()) &&
                       own.size == 0 && guard_.NextDeadline() > now + kMembersInterval;
  return is_calm ? kMembersInterval : kLookInterval;
}

std::vector<cluster::Member> PartitionHandler::members() const {
  const absl::MutexLock lock(&from_catalog_->mutex);
  return from_catalog_->members;
}

void PartitionHandler::FetchMembers() {
  CatalogHost* const catalog = &core_.catalog();
  core_.shared().node->Post(catalog->shard(), [catalog, to = from_catalog_](replication::Shard&) {
    std::vector<cluster::Member> members;
    for (const auto& [node, member] : catalog->catalog()->state().members()) {
      members.push_back({.node = node, .name = member->name});
    }
    const absl::MutexLock lock(&to->mutex);
    to->members = std::move(members);
  });
}

void PartitionHandler::Execute(const cluster::Order& order) {
  if (const auto* const change = std::get_if<cluster::ChangeServiceState>(&order)) {
    core_.catalog().SetServiceState(change->service_state);
    platform_.serve(change->service_state);
  } else if (const auto* const catch_up = std::get_if<cluster::CatchUp>(&order)) {
    const cluster::ForgetGroups nothing;
    core_.catalog().Submit(0, nothing,
                           [to = from_catalog_, number = catch_up->number](const auto& outcome) {
                             const absl::MutexLock lock(&to->mutex);
                             if (!outcome.error) to->caught_up = std::max(to->caught_up, number);
                           });
  } else {
    core_.catalog().Execute(order);
  }
}

}  // namespace warren::broker
