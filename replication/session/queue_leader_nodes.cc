// QueueLeader: sessions of nodes that fail, return or restart.
#include <algorithm>
#include <utility>
#include <vector>

#include "replication/protocol/session_id.h"
#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

bool IsSubscribed(const queue::ConsumerView& consumer) {
  return !consumer.cancelled && !consumer.consumer.number.IsNone();
}

// Pending entries may still deliver to the active consumer.
bool MayHoldMessages(const queue::ConsumerView& consumer) {
  return IsSubscribed(consumer) &&
         (consumer.unsettled > 0 || (consumer.active && !consumer.auto_settle));
}

}  // namespace

void QueueLeader::OnNode(NodeId node, NodeNews news, Incarnation incarnation) {
  if (incarnation != Incarnation()) {
    Lives& lives = lives_[node];
    if (incarnation != lives.current) lives.previous = std::exchange(lives.current, incarnation);
  }
  switch (news) {
    case NodeNews::kSuspected:
      if (!PostponesSuspicion(node)) Suspect(node);
      return;
    case NodeNews::kTrusted:
    case NodeNews::kRestarted:
      DetachFormer(node, incarnation);
      Trust(node);
      return;
    case NodeNews::kBroken:
      return;  // The node's sessions notice that too, and attach again.
  }
}

// Replacing a single active consumer ends its session; see DetachOvertaken(). A broken connection
// or a short pause must not do that.
bool QueueLeader::PostponesSuspicion(NodeId node) {
  constexpr absl::Duration kGrace = absl::Seconds(5);
  if (!machine_->config().single_active_consumer || suspected_.contains(node)) return false;
  const auto is_affected = [&](const queue::ConsumerView& consumer) {
    return MayHoldMessages(consumer) && IsOfNode(consumer.consumer.session, node);
  };
  if (std::ranges::any_of(machine_->ListConsumers(), is_affected))
    suspect_at_.try_emplace(node, FromNow(kGrace));
  return suspect_at_.contains(node);
}

void QueueLeader::SuspectPostponed() {
  for (const auto& [node, at] : std::exchange(suspect_at_, {})) {
    if (group_->Clock() < at) {
      suspect_at_.emplace(node, at);
    } else {
      Suspect(node);
    }
  }
}

// Also applies to sessions that are already suspected, because a command that trusts them may be
// pending.
void QueueLeader::Suspect(NodeId node) {
  suspected_.insert(node);
  const auto suspect = [&](bool holders) {
    for (const queue::SessionView& view : machine_->ListSessions()) {
      if (!IsOfNode(view.session, node) || IsActiveHolder(view.session) != holders) continue;
      Housekeep(queue::SuspectSession{.session = view.session});
      if (const auto delay = Rules().detach_after) detach_at_.try_emplace(node, FromNow(*delay));
    }
  };
  suspect(/*holders=*/false);  // Otherwise a waiting consumer of this node could get the messages.
  DetachOvertaken(/*has_new_consumer=*/false);
  suspect(/*holders=*/true);
}

// Returns whether the session may have messages of a single active consumer.
bool QueueLeader::IsActiveHolder(SessionId session) const {
  return machine_->config().single_active_consumer &&
         std::ranges::any_of(machine_->ListConsumers(session), MayHoldMessages);
}

FailoverRules QueueLeader::Rules() const {
  if (sinks_.events == nullptr) return {};
  return sinks_.events->FailoverRulesOf(group_->group());
}

// A session that only publishes delays nobody, and may still continue. The machine does not list
// the sessions that hold messages from Get, so any session may be one of them.
void QueueLeader::DetachFenced() {
  for (auto at = detach_at_.begin(); at != detach_at_.end();) {
    if (group_->Clock() < at->second) {
      ++at;
      continue;
    }
    uint64_t from_get = machine_->GetCounts().leased;
    for (const queue::ConsumerView& view : machine_->ListConsumers()) from_get -= view.unsettled;
    for (const queue::SessionView& view : machine_->ListSessions()) {
      if (!IsOfNode(view.session, at->first)) continue;
      if (from_get > 0 || !machine_->ListConsumers(view.session).empty())
        Housekeep(queue::DetachSession{.session = view.session, .epoch = view.epoch});
    }
    at = detach_at_.erase(at);
  }
}

// Also applies to trusted sessions, for the same reason.
void QueueLeader::Trust(NodeId node) {
  suspect_at_.erase(node);
  detach_at_.erase(node);
  if (suspected_.erase(node) > 0) DetachOvertaken(/*has_new_consumer=*/false);
  for (const queue::SessionView& view : machine_->ListSessions()) {
    const LeaderSession* session = sessions_.FindAttached(view.session);
    if (session == nullptr || session->node != node) continue;  // The session will attach.
    Housekeep(queue::TrustSession{.session = view.session});
  }
}

// Ends the sessions of earlier incarnations of the node, which no process uses any more.
void QueueLeader::DetachFormer(NodeId node, Incarnation incarnation) {
  if (incarnation == Incarnation()) return;
  // Each waiting consumer that got the returned messages would count another failed delivery.
  std::vector<queue::SessionView> views = machine_->ListSessions();
  std::stable_partition(views.begin(), views.end(),
                        [this](const auto& each) { return !IsActiveHolder(each.session); });
  for (const queue::SessionView& view : views) {
    if (!SessionIds::IsOfOtherLife(view.session, node, incarnation)) continue;
    const LeaderSession* session = sessions_.Find(view.session);
    // Belongs to another node with the same hash.
    if (session != nullptr && session->node != node) continue;
    Housekeep(queue::DetachSession{.session = view.session, .epoch = view.epoch});
  }
}

// The last commands of an ended process may arrive after the news of its restart, or may still have
// been in the log.
void QueueLeader::DetachIfFormer(SessionId session, SessionEpoch epoch) {
  const LeaderSession* attached = sessions_.Find(session);
  for (const auto& [node, lives] : lives_) {
    const bool its = attached == nullptr || attached->node == node;
    const bool is_previous = lives.previous != Incarnation() &&
                             SessionIds::IsOf(session, node, lives.previous) &&
                             SessionIds::IsOfOtherLife(session, node, lives.current);
    if (!its || !(is_previous || SessionIds::IsOfFormerLife(session, node, lives.current)))
      continue;
    Housekeep(queue::DetachSession{.session = session, .epoch = epoch});
    return;
  }
}

// A session that was attaching when its node became suspected was not known to the machine then.
void QueueLeader::SuspectIfLate(SessionId session) {
  const LeaderSession* attached = sessions_.Find(session);
  if (attached == nullptr || !suspected_.contains(attached->node)) return;
  Housekeep(queue::SuspectSession{.session = session});
}

bool QueueLeader::IsOfNode(SessionId id, NodeId node) const {
  const LeaderSession* session = sessions_.Find(id);
  return session != nullptr ? session->node == node : SessionIds::IsOf(id, node);
}

bool QueueLeader::IsOfSuspectedNode(SessionId id) const {
  return std::ranges::any_of(suspected_, [&](NodeId node) { return IsOfNode(id, node); });
}

// A queue keeps its order when its single active consumer fails: the messages of that consumer
// return before a successor is served. Call before adding the command that lets the successor
// become active. Without a successor, the session may still continue.
void QueueLeader::DetachOvertaken(bool has_new_consumer) {
  if (suspected_.empty() || !machine_->config().single_active_consumer) return;
  bool has_successor = has_new_consumer;
  std::vector<queue::DetachSession> overtaken;
  for (const queue::SessionView& view : machine_->ListSessions()) {
    if (IsOfSuspectedNode(view.session) && IsActiveHolder(view.session)) {
      overtaken.push_back({.session = view.session, .epoch = view.epoch});
      continue;
    }
    // A suspected one counts too, because its session may return before the holder's.
    has_successor |= std::ranges::any_of(machine_->ListConsumers(view.session), IsSubscribed);
  }
  if (!has_successor) return;
  for (const queue::DetachSession& detach : overtaken) Housekeep(detach);
}

// The client of a failed node returns on another one at once. If its old or its new consumer is
// exclusive, it would be refused until the old session has timed out.
void QueueLeader::DetachSuspectedRivals(SessionId own, const queue::AttachConsumer& attach) {
  if (suspected_.empty()) return;
  const auto is_rival = [&attach](const queue::ConsumerView& consumer) {
    return !consumer.cancelled && (attach.exclusive || consumer.exclusive);
  };
  for (const queue::SessionView& view : machine_->ListSessions()) {
    if (view.session != own && IsOfSuspectedNode(view.session) &&
        std::ranges::any_of(machine_->ListConsumers(view.session), is_rival))
      Housekeep(queue::DetachSession{.session = view.session, .epoch = view.epoch});
  }
}

void QueueLeader::SuspectUnclaimed() {
  if (!suspect_at_.empty()) {  // A successor would overtake the messages of that node.
    unclaimed_at_ = suspect_at_.begin()->second + 1;
    return;
  }
  for (const queue::SessionView& view : machine_->ListSessions()) {
    if (view.suspected_since.has_value() || sessions_.Find(view.session) != nullptr) continue;
    Housekeep(queue::SuspectSession{.session = view.session});
  }
}

}  // namespace warren::replication
