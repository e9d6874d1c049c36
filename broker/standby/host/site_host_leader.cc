// SiteHost: the tasks of the catalog's leader.
#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"

#include "broker/messages/message_position.h"
#include "broker/ports/availability.h"
#include "broker/standby/host/site_host.h"
#include "cluster/parameters/link_position.h"

namespace warren::broker {
namespace {

// A copy that needs longer does not delay the others. It is asked again.
constexpr absl::Duration kTakeOverTimeout = absl::Seconds(20);
// The standby waits a little longer than the active site, which knows the outcome.
constexpr absl::Duration kSwitchoverAnswerTakes = absl::Seconds(2);
// Consumers have this long to take the messages that a take-over has returned to a full queue.
constexpr absl::Duration kRaisedLimitsLast = absl::Minutes(5);
// A rejoin needs the branches back to a fork, but the record of the site must stay small.
constexpr size_t kTakenBranchesMax = 16;
constexpr size_t kTakenBranchesOfAllMax = 65'536;

cluster::TakenQueue TakenOf(const cluster::Queue& copy, standby::CopyAnswer answer, size_t queues) {
  cluster::TakenQueue taken{.group = copy.copy_of->source, .through = answer.kept};
  if (answer.own_history.empty()) return taken;
  const size_t branches =
      std::clamp<size_t>(kTakenBranchesOfAllMax / (queues + 1), 1, kTakenBranchesMax);
  answer.history.SetLast(answer.kept);
  taken.history = answer.history.Tail(branches).Encode();
  taken.own_history = answer.own_history.Tail(1).Encode();
  return taken;
}

}  // namespace

struct SiteHost::TakingOver {
  size_t awaited = 1;
  bool is_complete = true;
  bool knows_taken = true;  // False if an earlier attempt has taken over some of the copies.
  std::vector<cluster::GroupId> done{};
  std::map<cluster::GroupId, cluster::TakenQueue> taken{};  // By the group of the copy.
};

void SiteHost::Lead() {
  const cluster::Site& site = context_.site();
  const bool leads = context_.catalog->leads();
  const bool is_paired = site.role != cluster::SiteRole::kAlone;
  const bool is_cut_off = site.role == cluster::SiteRole::kActive && context_.catalog->is_alone();
  if (!is_paired || (!leads && !is_cut_off)) {
    Close(outgoing_, "");
    problem_.clear();
  } else if (outgoing_.IsNone() && context_.shard->Now() >= connect_at_ &&
             !site.peer_addresses.empty()) {
    outgoing_ = Add(Peer::kSite);
    Connect(*links_.at(outgoing_), next_address_);
  }
  if (!leads || !is_paired) may_have_copies_ = true;
  if (!leads) return;
  if (site.version == 0) return TakeFirstRole();
  TakeOver();
  EndLateSwitchover();
}

void SiteHost::Connect(Link& link, size_t address) {
  const cluster::Site& site = context_.site();
  link.address = site.peer_addresses[address % site.peer_addresses.size()];
  link.transport = context_.platform.connect(link.id, link.address, site.secret);
  Greet(link);
}

void SiteHost::TakeFirstRole() {
  const cluster::State& state = context_.state();
  if (first_role_.role == cluster::SiteRole::kAlone || is_reacting_ ||
      state.settings().protocol < replication::kProtocolCopies)
    return;
  const bool follows = first_role_.role == cluster::SiteRole::kStandby;
  if (!follows && !first_role_.standby_mark.empty()) return;  // The roles have changed since.
  // A setting alone must never delete messages.
  if (follows && state.queues() > 0) {
    problem_ =
        "warren.standby.first_role is standby, but the cluster has queues. To delete them, "
        "run `warrenctl standby follow --force`";
    return;
  }
  auto site = (follows ? FollowActiveSite : AllowStandby)(context_.site(), first_role_.pairing,
                                                          context_.random() | 1);
  if (!site.ok()) {
    problem_ = std::string(site.status().message());
    return;
  }
  is_reacting_ = true;
  context_.Put(*std::move(site), lifetime_.Guard([this](const auto&) { is_reacting_ = false; }));
}

void SiteHost::EndLateSwitchover() {
  const cluster::Site& site = context_.site();
  if (site.switchover_timeout == 0 || seen_.switchover_timeout == 0) return;
  const absl::Duration late =
      context_.shard->Now() - switchover_since_ - absl::Microseconds(site.switchover_timeout);
  if (site.role == cluster::SiteRole::kHandingOver && late > absl::ZeroDuration()) {
    cluster::Site next = site;
    next.role = cluster::SiteRole::kActive;
    next.switchover_timeout = 0;
    context_.Put(std::move(next));
  } else if (late > kSwitchoverAnswerTakes) {
    FailSwitchover(
        "the active site has not answered in time. If it has handed over nevertheless, the "
        "promotion follows when the sites are connected again");
  }
}

void SiteHost::FailSwitchover(const std::string& why) {
  cluster::Site site = context_.site();
  if (site.role != cluster::SiteRole::kStandby || site.switchover_timeout == 0) return;
  site.switchover_timeout = 0;
  site.switchover_failure = why;
  context_.Put(std::move(site));
}

// The site becomes active without the copies that do not answer. They follow when they can.
void SiteHost::TakeOver() {
  const cluster::Site& site = context_.site();
  const bool is_promoted = site.role == cluster::SiteRole::kTakingOver || site.ServesClients();
  if (!is_promoted || !may_have_copies_ || std::exchange(is_taking_over_, true)) return;
  standby::CopyCall call{
      .release = context_.RecordedRound(),
      .take_over = standby::TakeOverOptions{.now = context_.Now(), .is_planned = site.is_planned},
      .wants_histories = context_.HasHistories()};
  const auto work = std::make_shared<TakingOver>();
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!queue->copy_of || queue->copy_of->origin != site.origin) continue;
      work->taken[queue->group] = {.group = queue->copy_of->source, .through = {}};
      if (!HasReachableMajority(*queue, *context_.shard)) {
        work->is_complete = false;
        continue;
      }
      ++work->awaited;
      call.keeps_removals = !site.is_planned && context_.LacksOtherQueue(queue->copy_of->source);
      auto on_answer = [this, work,
                        copy = queue](const absl::StatusOr<standby::CopyAnswer>& answer) {
        if (answer.ok())
          work->taken[copy->group] = TakenOf(*copy, *answer, context_.state().queues());
        const bool is_done = answer.ok() || absl::IsInvalidArgument(answer.status());
        if (is_done) work->done.push_back(copy->group);
        work->knows_taken = work->knows_taken && (answer.ok() || !is_done);
        work->is_complete = work->is_complete && is_done;
        if (--work->awaited == 0) OnTakenOver(*work);
      };
      context_.Call(*queue, call, kTakeOverTimeout, lifetime_.Guard(std::move(on_answer)));
    }
  }
  if (--work->awaited == 0) OnTakenOver(*work);
}

// A take-over raises the limits of such a queue; see standby::PlanTakeOver(). If the leader changes
// meanwhile, the QueueReconciler lowers them.
void SiteHost::WatchLimits(const cluster::Queue& queue) {
  if (queue.config.overflow != queue::Overflow::kDropHead || queue.traits().keeps_delivered ||
      (!queue.config.max_length && !queue.config.max_length_bytes))
    return;
  if (queue.copy_of) limited_copies_.insert(queue.group);
  if (queue.copy_of || limited_copies_.erase(queue.group) == 0) return;
  context_.platform.after(kRaisedLimitsLast, lifetime_.Guard([this, group = queue.group] {
    const auto* const found = context_.state().FindQueue(group);
    if (found == nullptr || !context_.catalog->leads()) return;
    context_.shard->Configure(group, (*found)->members,
                              {(*found)->config, context_.catalog->state_index().value()},
                              kRaisedLimitsLast, nullptr);
  }));
}

// Without histories, the list is only for a site of an earlier version, and only after a failover.
void SiteHost::RecordTakeOver(const TakingOver& work, cluster::Site* site) const {
  const bool has_histories = context_.HasHistories();
  if (!has_histories && site->is_planned) return;
  if (!has_histories && !work.knows_taken) site->taken_from = 0;
  if (has_histories) site->taken_epoch = site->epoch;
  if (site->is_planned) site->taken_from = site->peer_id;
  site->taken.clear();
  for (const auto& [own, queue] : work.taken)
    site->taken.emplace_back(queue).own = has_histories ? own : cluster::GroupId();
}

void SiteHost::OnTakenOver(const TakingOver& work) {
  cluster::Batch batch;
  if (!work.done.empty()) batch.steps.emplace_back(cluster::MarkTakenOver{work.done});
  if (cluster::Site site = context_.site(); site.role == cluster::SiteRole::kTakingOver) {
    site.role = cluster::SiteRole::kActive;
    RecordTakeOver(work, &site);
    const bool is_failover = !site.is_planned && !IsSplitting(site);
    // Links compare it with the times in streams of other clusters.
    const absl::Time wall = site.cut
                                ? context_.shard->WallTimeOf(raft::LogTime(site.cut->time.value()))
                                : absl::UnixEpoch();
    const queue::Time copied(static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMicros(wall), 0)));
    if (IsSplitting(site)) site = *EndPairing(std::move(site));
    site.version = context_.site().version + 1;
    batch.steps.emplace_back(cluster::PutSite{std::move(site)});
    if (is_failover) {
      batch.steps.emplace_back(cluster::JoinWithEarlierLoss(
          cluster::RecordOfLoss(std::nullopt, copied, queue::Time(context_.Now().value())),
          context_.state()));
    }
    // The queues know the other site's producers, whose names contain its groups. Links look for
    // the last word.
    batch.steps.emplace_back(cluster::PutGlobalParameter{
        {.name = kHistoryParameter,
         .value_json = absl::StrCat("\"", context_.Now().value(),
                                    context_.site().is_planned ? " switchover\"" : "\"")}});
  } else if (site.taken_epoch != 0 && !work.done.empty()) {  // These copies were late.
    ++site.version;
    for (cluster::TakenQueue& queue : site.taken) {
      const auto late = work.taken.find(queue.own);
      if (late == work.taken.end() || late->second.own_history.empty()) continue;
      queue = late->second;
      queue.own = late->first;
    }
    batch.steps.emplace_back(cluster::PutSite{std::move(site)});
  }
  auto finish = [this, is_complete = work.is_complete](const cluster::Outcome& outcome) {
    is_taking_over_ = false;
    may_have_copies_ = !is_complete || !outcome.ok();
  };
  if (batch.steps.empty()) return finish(cluster::Outcome());
  context_.catalog->SubmitHere(std::move(batch), lifetime_.Guard(finish));
}

}  // namespace warren::broker
