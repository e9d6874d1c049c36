// FlowGateway: hands the active role over to the standby.
//
//   kClosing -> kDraining -> kComparing -> kAwaitingReady -> kHandingOver
//
// Until the last step is in the catalog, any node may let the site serve its clients again.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "broker/standby/gateway/flow_gateway.h"

namespace warren::broker {
namespace {

using cluster::SiteRole;

// Commands of former clients get this long to be executed. Their outcomes reach no client anyway.
constexpr absl::Duration kLastCommandsTimeout = absl::Seconds(1);

// A cut may also name queues that were deleted since. A switchover does not need them.
bool LacksQueues(const standby::Cut& cut, const cluster::State& state) {
  return std::ranges::any_of(
      cut.incomplete, [&](raft::GroupId queue) { return state.FindQueue(queue) != nullptr; });
}

}  // namespace

void FlowGateway::OnHandOver(const standby::HandOver& request) {
  const uint64_t timeout_us = std::min<uint64_t>(request.timeout_us, 3600 * queue::kSecond);
  switchover_request_ = {.timeout = absl::Microseconds(timeout_us), .at = context_.shard->Now()};
  TryBeginSwitchover();
}

// The first cuts of a flow or of a new queue are incomplete, and any change of the site's record
// would end the switchover. So the request waits for both, while clients are served.
void FlowGateway::TryBeginSwitchover() {
  const absl::Duration timeout = switchover_request_->timeout;
  const absl::Duration waited = context_.shard->Now() - switchover_request_->at;
  const bool is_complete = cut_ && !LacksQueues(*cut_, context_.state());
  if ((!is_complete || MustRecordStandby()) && waited < timeout / 4) return;
  switchover_request_.reset();
  cluster::Site site = context_.site();
  if (switchover_ || site.role != SiteRole::kActive)
    return reader_.fail("a switchover is under way");
  if (!is_complete) return reader_.fail("the standby does not have all queues yet");
  site.role = SiteRole::kHandingOver;
  site.switchover_timeout =
      static_cast<uint64_t>(std::max<int64_t>(absl::ToInt64Microseconds(timeout - waited), 1));
  switchover_ = {.site_version = site.version + 1, .had_clients_at = context_.shard->Now()};
  context_.Put(std::move(site), lifetime_.Guard([this](const absl::Status& status) {
    if (!status.ok())
      reader_.fail(absl::StrCat("the active site could not begin: ", status.message()));
  }));
}

void FlowGateway::AdvanceSwitchover(const Polling& poll) {
  using Phase = Switchover::Phase;
  Switchover& work = *switchover_;
  const cluster::Site& site = context_.site();
  if (site.version < work.site_version || work.phase == Phase::kHandingOver) return;
  if (site.version > work.site_version || site.role != SiteRole::kHandingOver)
    return reader_.fail("the switchover took too long, so the active site continues");
  if (poll.has_clients) work.had_clients_at = poll.began;
  const absl::Duration timeout = kLastCommandsTimeout * context_.shard->timeout_factor();
  // Shards answer at different moments, so one quiet poll can miss work that moves between them.
  const bool is_busy = !poll.is_quiet && poll.began - work.had_clients_at <= timeout;
  if (is_busy && work.phase != Phase::kAwaitingReady) {
    work = {.site_version = work.site_version, .had_clients_at = work.had_clients_at};
  } else if (work.phase == Phase::kClosing) {
    if (!poll.is_complete) return;
    work.phase = Phase::kDraining;
    work.quiet_at = poll.time;
  } else if (work.phase == Phase::kDraining) {
    if (work.safe_rounds < 2 || !cut_ || cut_->time < work.final_cut) return;
    // The last dead letters may have needed a new queue.
    if (LacksQueues(*cut_, context_.state())) return;
    work.phase = Phase::kComparing;
  } else if (work.phase == Phase::kComparing && poll.wants_digests) {
    work.phase = Phase::kAwaitingReady;
    reader_.send(standby::Digests{poll.digests});
  }
}

// The first round has sent all confirmed messages. The second one lets the standby apply them.
void FlowGateway::CountSafeRound(const standby::RoundEnd& end) {
  Switchover& work = *switchover_;
  if (work.phase != Switchover::Phase::kDraining || end.time <= work.quiet_at ||
      !end.incomplete.empty())
    return;
  if (++work.safe_rounds == 2) work.final_cut = end.time;
  if (work.safe_rounds > 1) return;
  for (const GroupId queue : queues_.copied) work.sent[queue] = sender_.SentThrough(queue);
}

void FlowGateway::OnReady() {
  cluster::Site site = context_.site();
  if (!switchover_ || switchover_->phase != Switchover::Phase::kAwaitingReady ||
      site.version != switchover_->site_version)
    return reader_.fail("the switchover took too long, so the active site continues");
  switchover_->phase = Switchover::Phase::kHandingOver;
  site.role = SiteRole::kReplaced;
  site.is_planned = true;
  if (context_.HasHistories()) site.handed_over = std::move(switchover_->sent);
  site.switchover_timeout = 0;
  ++site.epoch;
  context_.Put(std::move(site), lifetime_.Guard([this](const absl::Status& status) {
    if (!status.ok())
      reader_.fail(absl::StrCat("the active site could not hand over: ", status.message()));
  }));
}

void FlowGateway::Abandon() {
  cluster::Site site = context_.site();
  if (!switchover_ || site.version != switchover_->site_version ||
      site.role != SiteRole::kHandingOver)
    return;
  site.role = SiteRole::kActive;
  site.switchover_timeout = 0;
  context_.Put(std::move(site));
}

}  // namespace warren::broker
