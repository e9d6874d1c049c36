// ShardSessions: the sessions that a shard has opened.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "replication/host/shard/deadline_queue.h"
#include "replication/host/shard/work_list.h"
#include "replication/session/session.h"

namespace warren::replication {

// A session can be opened during a call to another one, so it waits in a list until Admit(). Idle
// sessions cost no time. A session is destroyed by the flush after its end.
//
// Thread safety: its shard only.
class ShardSessions {
 public:
  Session* Add(std::unique_ptr<Session> session) {
    return opened_.emplace_back(std::move(session)).get();
  }
  void Admit() {
    if (opened_.empty()) return;
    for (auto& session : std::exchange(opened_, {})) {
      const SessionId id = session->id();
      sessions_[id].session = std::move(session);
    }
  }
  // These two know only the admitted sessions.
  Session* Find(SessionId id) {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : found->second.session.get();
  }
  template <typename Fn>  // fn(Session&)
  void ForEach(Fn&& fn) {
    for (auto& [id, slot] : sessions_) fn(*slot.session);
  }

  void WantFlush(SessionId id) { to_flush_.Add(id); }
  bool HasWork() const { return !opened_.empty() || !to_flush_.empty(); }
  void Flush() {
    Admit();
    to_flush_.TakeEach([this](SessionId id) { Flush(id); });
  }

  std::optional<base::MonotonicTime> NextDeadline() const { return deadlines_.Next(); }
  void MeetDeadlines(base::MonotonicTime now) {
    while (const auto id = deadlines_.TakeDue(now)) {
      Slot& slot = sessions_.at(*id);
      slot.deadline.reset();
      // The session then requests a flush, which determines its next deadline.
      slot.session->Advance();
    }
  }

 private:
  struct Slot {
    std::unique_ptr<Session> session;
    std::optional<base::MonotonicTime> deadline;
  };

  void Flush(SessionId id) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) return;
    Slot& slot = found->second;
    slot.session->Flush();
    const bool is_ended = slot.session->IsEnded();
    deadlines_.Set(id, slot.deadline, is_ended ? std::nullopt : slot.session->NextDeadline());
    if (is_ended) sessions_.erase(found);
  }

  absl::btree_map<SessionId, Slot> sessions_;
  WorkList<SessionId> to_flush_;
  DeadlineQueue<SessionId> deadlines_;
  std::vector<std::unique_ptr<Session>> opened_;
};

}  // namespace warren::replication
