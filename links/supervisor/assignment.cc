#include "links/supervisor/assignment.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "links/supervisor/placement.h"

namespace warren::links {

void Assignment::SetHandover(absl::Duration handover) {
  const absl::Duration more = handover - std::exchange(handover_, handover);
  if (more <= absl::ZeroDuration()) return;
  for (auto& [link, start_at] : start_at_) {
    if (now_ < start_at) start_at = start_at + more;
  }
}

bool Assignment::Update(const std::vector<LinkId>& links,
                        const std::vector<replication::NodeId>& nodes, base::MonotonicTime now) {
  const base::MonotonicTime before = std::exchange(now_, now);
  if (links != links_ || nodes != nodes_) {
    links_ = links;
    nodes_ = nodes;
    Place();
    return true;
  }
  return std::any_of(start_at_.begin(), start_at_.end(),
                     [&](const auto& link) { return before < link.second && link.second <= now; });
}

void Assignment::Place() {
  const std::map<LinkId, base::MonotonicTime> before = std::exchange(start_at_, {});
  if (std::find(nodes_.begin(), nodes_.end(), self_) == nodes_.end()) return;
  const std::vector<replication::NodeId> owners = PlaceLinks(links_, nodes_);
  for (size_t i = 0; i < links_.size(); ++i) {
    if (owners[i] != self_) continue;
    const auto kept = before.find(links_[i]);
    start_at_.emplace(links_[i], kept != before.end() ? kept->second : now_ + handover_);
  }
}

bool Assignment::MayRun(const LinkId& link) const {
  const auto found = start_at_.find(link);
  return found != start_at_.end() && found->second <= now_;
}

}  // namespace warren::links
