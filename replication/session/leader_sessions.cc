#include "replication/session/leader_sessions.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace warren::replication {

LeaderSession* LeaderSessions::Find(SessionId id) const {
  const auto at = all_.find(id);
  return at == all_.end() ? nullptr : at->second.get();
}

LeaderSession* LeaderSessions::FindAttached(SessionId id) const {
  LeaderSession* session = Find(id);
  return session != nullptr && session->IsAttached() ? session : nullptr;
}

LeaderSession& LeaderSessions::FindOrAdd(SessionId id) {
  std::unique_ptr<LeaderSession>& session = all_[id];
  if (session == nullptr) {
    session = std::make_unique<LeaderSession>();
    session->id = id;
  }
  return *session;
}

void LeaderSessions::Touch(LeaderSession& session) {
  if (!std::exchange(session.is_touched, true)) touched_.push_back(&session);
  if (!std::exchange(session.is_unsent, true)) unsent_.push_back(&session);
}

LeaderSession* LeaderSessions::Notify(SessionId id) {
  LeaderSession* session = FindAttached(id);
  if (session != nullptr) Touch(*session);
  return session;
}

void LeaderSessions::PumpLine(LeaderSession& session, ContentReader& reader) {
  if (!session.line.IsWaiting()) return;
  session.line.Pump(reader);
  if (session.line.IsWaiting() && !std::exchange(session.is_waiting, true)) {
    waiting_.push_back(&session);
  }
}

void LeaderSessions::Pump(ContentReader& reader) {
  for (LeaderSession* session : touched_) {
    session->is_touched = false;
    PumpLine(*session, reader);
  }
  touched_.clear();
}

void LeaderSessions::PumpWaiting(ContentReader& reader) {
  for (LeaderSession* session : std::exchange(waiting_, {})) {
    session->is_waiting = false;
    PumpLine(*session, reader);
    if (!std::exchange(session->is_unsent, true)) unsent_.push_back(session);
  }
}

void LeaderSessions::Send(GroupHandle* group) {
  for (LeaderSession* session : unsent_) {
    session->is_unsent = false;
    while (std::optional<Outcome> outcome = session->line.Take()) {
      group->Send(session->node, session->shard, *std::move(outcome));
    }
    const bool is_gone = session->is_over && !session->IsAttached() &&
                         session->attaching == SessionEpoch() && !session->line.IsWaiting();
    if (is_gone) Remove(*session);
  }
  unsent_.clear();
}

void LeaderSessions::Remove(LeaderSession& session) {
  if (session.is_touched) std::erase(touched_, &session);
  if (session.is_waiting) std::erase(waiting_, &session);
  all_.erase(session.id);
}

bool LeaderSessions::HasClaims() const {
  return std::any_of(waiting_.begin(), waiting_.end(),
                     [](const LeaderSession* session) { return session->line.IsWaiting(); });
}

void LeaderSessions::AddClaims(base::IntervalSet* claims) const {
  for (const LeaderSession* session : waiting_) session->line.AddClaims(claims);
}

}  // namespace warren::replication
