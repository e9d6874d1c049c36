// The messages that only this site has: those of a replaced site, and copies that were set aside.
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

#include "base/status_macros.h"
#include "base/threads/awaited.h"
#include "broker/standby/host/site_host.h"
#include "broker/standby/roles.h"
#include "operations/standby/standby.h"

namespace warren::operations {
namespace {

// After a restart, the sites need a moment to raise their versions and to elect their leaders.
constexpr absl::Duration kRejoinAsksFor = absl::Seconds(5);
constexpr absl::Duration kSitesLookInterval = absl::Milliseconds(100);

// Calls start(sites, done) on the catalog's shard, and returns what it passes to done().
template <typename Result, typename StartFn>
absl::StatusOr<Result> AwaitSites(const Context& context, StartFn start) {
  base::Awaited<absl::StatusOr<Result>> awaited;
  const base::MonotonicTime begin = context.clock.Now();
  context.broker.WithSites([&](broker::SiteHost& sites) { start(sites, awaited.Callback()); });
  while (true) {
    if (auto result = awaited.WaitFor(kSitesLookInterval)) return *std::move(result);
    if (context.is_cancelled() || context.clock.Now() - begin >= context.time_left)
      return absl::DeadlineExceededError("it has not ended yet; repeat the request");
  }
}

absl::StatusOr<broker::RejoinPlan> AskForRejoinPlan(const Context& context) {
  absl::StatusOr<broker::RejoinPlan> plan;
  context.PollUntil({.within = kRejoinAsksFor, .every = 5 * kSitesLookInterval}, [&] {
    plan = AwaitSites<broker::RejoinPlan>(
        context, [](broker::SiteHost& sites, auto done) { sites.rejoin().Plan(std::move(done)); });
    return !absl::IsUnavailable(plan.status());
  });
  return plan;
}

absl::StatusOr<broker::QueuePointer> FindSetAside(const Context& context, uint64_t id) {
  broker::QueuePointer copy;
  if (context.host.HasStarted()) {
    context.broker.WithSites([&](const broker::SiteHost& sites) {
      const auto* const found = sites.context().state().FindQueue(replication::GroupId(id));
      if (found != nullptr && (*found)->set_aside) copy = *found;
    });
  }
  if (copy != nullptr) return copy;
  return absl::NotFoundError(absl::StrCat("this site has no copy ", id, " that was set aside"));
}

}  // namespace

absl::StatusOr<api::RejoinPlan> PlanRejoin(const Context& context) {
  const cluster::Site site = OwnSiteStatus(context).site;
  WARREN_RETURN_IF_ERROR(broker::Rejoin(site, /*random=*/1).status());
  absl::StatusOr<broker::RejoinPlan> planned = AskForRejoinPlan(context);
  api::RejoinPlan plan;
  plan.set_epoch(site.epoch);
  plan.set_knows_taken(planned.ok());
  if (!planned.ok()) {
    plan.set_problem(std::string(planned.status().message()));
    context.broker.WithSites([&planned](broker::SiteHost& sites) {
      planned = sites.rejoin().PlanWithDoubt("the sites could not be compared");
    });
  }
  for (const broker::RejoinPlan::Queue& queue : planned->queues) {
    const uint64_t group = queue.record->group.value();
    if (queue.after != raft::Index()) (*plan.mutable_taken())[group] = queue.after.value();
    api::StandbyStatus::IncompleteQueue row;
    row.set_vhost(queue.record->vhost);
    row.set_name(queue.record->name);
    row.set_group(group);
    *plan.add_queues() = row;
    row.set_why(queue.doubt);
    if (!queue.doubt.empty()) *plan.add_doubted() = std::move(row);
  }
  return plan;
}

absl::StatusOr<api::ReturnedCopy> ReturnCopy(const Context& context,
                                             const api::SetAsideRequest& request, Effect effect) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer copy, FindSetAside(context, request.id()));
  const broker::ReturnOptions options{.accepts_duplicates = request.force(),
                                      .is_dry_run = effect == Effect::kPreview,
                                      .only_if_small = request.only_if_small()};
  const auto start = [&](broker::SiteHost& sites, auto done) {
    sites.set_aside().Return(copy->group, options, std::move(done));
  };
  WARREN_ASSIGN_OR_RETURN(const auto result, AwaitSites<broker::ReturnResult>(context, start));
  api::ReturnedCopy reply;
  reply.set_messages(result.messages);
  reply.set_is_exact(result.is_exact);
  return reply;
}

absl::Status DiscardCopy(const Context& context, uint64_t id) {
  WARREN_ASSIGN_OR_RETURN(const broker::QueuePointer copy, FindSetAside(context, id));
  return context.broker.Submit(cluster::DeleteQueue{copy->vhost, copy->name, copy->group});
}

}  // namespace warren::operations
