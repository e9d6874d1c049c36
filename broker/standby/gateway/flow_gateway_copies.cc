// FlowGateway: the cuts of a backup that is taken from a standby.
//
// The flow has the own logs of the copies. A cut that the standby had recorded before a poll has
// all its pieces within the heads of that poll. So a safe round can promise what that cut promises.
//
// An earlier cut would not be safe. The snapshot of a copy does not name the cut that it has
// released, and another copy needs that cut to release the messages that have moved there. So each
// round begins with a poll that only brings this node's catalog up to date.
#include <algorithm>
#include <optional>
#include <utility>

#include "broker/standby/gateway/flow_gateway.h"
#include "broker/standby/site_status.h"

namespace warren::broker {

bool FlowGateway::HasSameCopies() const {
  return context_.site().role == cluster::SiteRole::kStandby && context_.site().origin == origin_;
}

// Returns the round of the standby's cut, unless `end` is not safe afterwards.
std::optional<standby::Round> FlowGateway::UseStandbyCut(standby::RoundEnd* end) {
  if (!std::exchange(end->is_safe, false) || !standby_cut_ || !HasSameCopies()) return std::nullopt;
  const cluster::SiteCut& cut = *standby_cut_;
  const raft::LogTime time(cut.time.value());
  // While the standby follows, a backup has all messages that were confirmed before it began.
  const bool is_recent =
      end->time < time + static_cast<uint64_t>(absl::ToInt64Microseconds(kFollowingLagMax));
  if (time < began_at_ && is_recent) return std::nullopt;

  // A copy may have begun again since that cut.
  absl::btree_set<GroupId> sources(cut.incomplete.begin(), cut.incomplete.end());
  if (const auto& latest = context_.site().cut)
    sources.insert(latest->incomplete.begin(), latest->incomplete.end());
  for (auto copy = queues_.copied.begin(); !sources.empty() && copy != queues_.copied.end();
       ++copy) {
    const auto* const queue = context_.state().FindQueue(*copy);
    if (queue != nullptr && (*queue)->copy_of && sources.contains((*queue)->copy_of->source) &&
        std::ranges::count(end->incomplete, *copy) == 0)
      end->incomplete.push_back(*copy);
  }
  end->is_safe = true;
  end->time = time;
  return standby::Round{standby::Generation(cut.generation), cut.round};
}

}  // namespace warren::broker
