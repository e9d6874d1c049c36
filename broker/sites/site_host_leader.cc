// SiteHost: the tasks of the catalog's leader.
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/messages/message_position.h"
#include "broker/ports/availability.h"
#include "broker/sites/site_host.h"

namespace warren::broker {
namespace {

// A copy that needs longer does not delay the others. It is asked again.
constexpr absl::Duration kTakeOverTimeout = absl::Seconds(20);
// The standby waits a little longer than the active site, which knows the outcome.
constexpr absl::Duration kSwitchoverAnswerTakes = absl::Seconds(2);
// Consumers have this long to take the messages that a take-over has returned to a full queue.
constexpr absl::Duration kRaisedLimitsLast = absl::Minutes(5);

}  // namespace

struct SiteHost::TakingOver {
  size_t awaited = 1;
  bool is_complete = true;
  bool knows_taken = true;  // False if an earlier attempt has taken over some of the copies.
  std::vector<cluster::GroupId> done{};
  std::vector<cluster::TakenQueue> taken{};
};

void SiteHost::Lead() {
  const cluster::Site& site = context_.site();
  const bool leads = context_.catalog->leads();
  const bool is_paired = site.role != cluster::SiteRole::kAlone;
  const bool is_cut_off = site.role == cluster::SiteRole::kActive && context_.catalog->is_alone();
  if (!is_paired || (!leads && !is_cut_off)) {
    Close(outgoing_, "");
    problem_.clear();
  } else if (outgoing_.IsNone() && context_.shard->Now() >= connect_at_) {
    Connect();
  }
  if (!leads || !is_paired) may_have_copies_ = true;
  if (!leads) return;
  if (site.version == 0) return TakeFirstRole();
  TakeOver();
  EndLateSwitchover();
}

void SiteHost::Connect() {
  const cluster::Site& site = context_.site();
  if (site.peer_addresses.empty()) return;
  Link& link = *links_.at(outgoing_ = Add(Peer::kSite));
  link.address = site.peer_addresses[next_address_ % site.peer_addresses.size()];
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
  const standby::CopyCall call{
      .release = site.cut
                     ? standby::Round{standby::Generation(site.cut->generation), site.cut->round}
                     : standby::Round(),
      .take_over = standby::TakeOverOptions{.now = context_.Now(), .is_planned = site.is_planned}};
  const auto work = std::make_shared<TakingOver>();
  for (const auto& [name, vhost] : context_.state().vhosts()) {
    for (const auto& [queue_name, queue] : vhost.queues) {
      if (!queue->copy_of || queue->copy_of->origin != site.origin) continue;
      if (!HasReachableMajority(*queue, *context_.shard)) {
        work->is_complete = false;
        continue;
      }
      ++work->awaited;
      auto on_answer = [this, work,
                        copy = queue](const absl::StatusOr<standby::CopyAnswer>& answer) {
        if (answer.ok()) work->taken.push_back({copy->copy_of->source, answer->kept});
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
  if (queue.config.overflow != queue::Overflow::kDropHead || queue.traits().is_stream ||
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

void SiteHost::OnTakenOver(const TakingOver& work) {
  cluster::Batch batch;
  if (!work.done.empty()) batch.steps.emplace_back(cluster::MarkTakenOver{work.done});
  if (cluster::Site site = context_.site(); site.role == cluster::SiteRole::kTakingOver) {
    ++site.version;
    site.role = cluster::SiteRole::kActive;
    if (!site.is_planned) site.taken = work.taken;
    if (!work.knows_taken) site.taken_from = 0;
    batch.steps.emplace_back(cluster::PutSite{std::move(site)});
    // The queues know the other site's producers, whose names contain its groups.
    batch.steps.emplace_back(cluster::PutGlobalParameter{
        {.name = kHistoryParameter,
         .value_json = absl::StrCat("\"", context_.Now().value(), "\"")}});
  }
  auto finish = [this, is_complete = work.is_complete](const cluster::Outcome& outcome) {
    is_taking_over_ = false;
    may_have_copies_ = !is_complete || !outcome.ok();
  };
  if (batch.steps.empty()) return finish(cluster::Outcome());
  context_.catalog->SubmitHere(std::move(batch), lifetime_.Guard(finish));
}

}  // namespace warren::broker
