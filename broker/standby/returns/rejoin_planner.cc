#include "broker/standby/returns/rejoin_planner.h"

#include <algorithm>
#include <map>
#include <utility>

#include "broker/standby/returns/request_server.h"
#include "cluster/catalog/standby/copied_definitions.h"

namespace warren::broker {
namespace {

constexpr char kOfAnEarlierVersion[] = "one of the sites has an earlier version";

}  // namespace

void JudgeRejoin(const RejoinEnd& here, const RejoinEnd& there, standby::PlantedBug bug,
                 RejoinPlan::Queue* queue) {
  const raft::Index none;
  // The copy was empty, or the other site has lost the queue.
  if (here.known.last() == none || there.known.last() == none || there.now.shared == none) return;
  if (!there.now.is_gone && !there.now.shared) {
    queue->doubt = "the other site cannot prove that it has kept the messages";
  } else if (!there.now.is_gone && *there.now.shared < there.known.last()) {
    queue->doubt = "its log at the other site has gone backwards";
  } else if (base::IsPlanted<standby::PlantedBug::kRejoinComparesIndexes>(bug)) {
    queue->after = here.known.last();
  } else if (!here.now.shared) {
    queue->doubt = "its log cannot be compared with the one that was copied";
  } else {
    queue->after = std::min(here.known.last(), *here.now.shared);
  }
}

struct RejoinPlanner::Work {
  PlannedFn done;
  standby::TakenLogs taken{};
  bool is_source_here = true;
  // One for each queue of `taken`. The source's site has a further one for its catalog.
  std::vector<standby::LogVerdict> of_source{};
  std::vector<standby::LogVerdict> of_own{};
  absl::Status status{};
  int awaited = 2;
};

RejoinPlanner::RejoinPlanner(const SiteContext* context, AskSiteFn ask_here, AskSiteFn ask_there)
    : context_(*context), ask_here_(std::move(ask_here)), ask_there_(std::move(ask_there)) {}

RejoinPlan RejoinPlanner::PlanWithDoubt(const std::string& doubt) const {
  RejoinPlan plan{.epoch = context_.site().epoch};
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (IsCopied(*queue, cluster::CopiedQueues::kAll))
        plan.queues.push_back({.record = queue, .doubt = doubt});
    }
  }
  return plan;
}

void RejoinPlanner::Plan(PlannedFn done) {
  const auto work = std::make_shared<Work>(Work{std::move(done)});
  auto on_listed = [this, work](absl::StatusOr<standby::SiteResult> listed) {
    if (absl::IsUnimplemented(listed.status()))
      return work->done(PlanWithDoubt(kOfAnEarlierVersion));
    if (!listed.ok()) return work->done(listed.status());
    // A replaced site no longer waits for its standby, so it raises its version within seconds.
    if (!context_.HasHistories())
      return work->done(absl::UnavailableError("a node of this site has an earlier version"));
    Compare(work, std::move(listed->taken));
  };
  ask_there_(standby::ListTaken(), lifetime_.Guard(std::move(on_listed)));
}

void RejoinPlanner::Compare(const std::shared_ptr<Work>& work, standby::TakenLogs of_other_site) {
  const cluster::Site& site = context_.site();
  if (of_other_site.from != site.id) of_other_site.epoch = 0;
  work->is_source_here = site.taken_from != site.peer_id || site.taken_epoch < of_other_site.epoch;
  work->taken = work->is_source_here ? std::move(of_other_site) : TakenLogsOf(site);
  if (work->taken.epoch == 0)
    return work->done(PlanWithDoubt("neither site has a record of the take-over"));
  if (base::IsPlanted<standby::PlantedBug::kRejoinForgetsTakeOver>(context_.sender.planted_bug) &&
      !work->is_source_here)
    work->taken.queues.clear();
  standby::CompareLogs sources;
  standby::CompareLogs own;
  for (const standby::TakenLog& each : work->taken.queues) {
    sources.logs.push_back(each.source);
    own.logs.push_back(each.own);
  }
  sources.logs.push_back({kCatalogGroup, work->taken.catalog});
  const auto ask = [&](bool is_here, const standby::CompareLogs& request, auto* verdicts) {
    auto on_result = [this, work, verdicts,
                      count = request.logs.size()](absl::StatusOr<standby::SiteResult> result) {
      work->status.Update(result.status());
      if (result.ok()) *verdicts = std::move(result->verdicts);
      verdicts->resize(count);
      if (--work->awaited == 0) work->status.ok() ? Decide(*work) : work->done(work->status);
    };
    (is_here ? ask_here_ : ask_there_)(request, lifetime_.Guard(std::move(on_result)));
  };
  ask(work->is_source_here, sources, &work->of_source);
  ask(!work->is_source_here, own, &work->of_own);
}

void RejoinPlanner::Decide(Work& work) const {
  const bool is_here = work.is_source_here;
  // Otherwise the source's site may lack queues that it has had, or have some that it had deleted.
  const bool has_same_catalog = work.of_source.back().shared == work.taken.catalog.last();
  std::map<cluster::GroupId, size_t> places;
  for (size_t i = 0; i < work.taken.queues.size(); ++i)
    places[(is_here ? work.taken.queues[i].source : work.taken.queues[i].own).group] = i;
  RejoinPlan plan = PlanWithDoubt("");
  for (RejoinPlan::Queue& queue : plan.queues) {
    const auto found = places.find(queue.record->group);
    if (found == places.end()) {
      if (is_here && !has_same_catalog)
        queue.doubt = "the definitions of this site have gone backwards";
      continue;
    }
    const standby::TakenLog& taken = work.taken.queues[found->second];
    RejoinEnd source{taken.source.history, work.of_source[found->second]};
    const RejoinEnd own{taken.own.history, work.of_own[found->second]};
    source.now.is_gone = source.now.is_gone && has_same_catalog;
    if (own.known.empty()) {
      queue.doubt = "its copy has not answered at the promotion";
    } else {
      JudgeRejoin(is_here ? source : own, is_here ? own : source, context_.sender.planted_bug,
                  &queue);
    }
  }
  work.done(std::move(plan));
}

}  // namespace warren::broker
