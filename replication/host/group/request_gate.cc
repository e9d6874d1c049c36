#include "replication/host/group/request_gate.h"

#include <algorithm>
#include <variant>

namespace warren::replication {

std::optional<Ticket> RequestGate::Issue(raft::Term term, base::MonotonicTime now,
                                         const GetTicket& request) {
  if (issued_.size() >= kTicketsMax) return std::nullopt;
  const Ticket ticket{.term = term, .number = ++last_number_, .version = request.version};
  const absl::Duration life = absl::Milliseconds(request.life_ms);
  issued_.emplace(ticket, Issued{.until = now + std::min(life, kTicketLifeMax)});
  return ticket;
}

RequestGate::Verdict RequestGate::Admit(NodeId from, const Request& request,
                                        base::MonotonicTime now) {
  const Ticket ticket = request.ticket;
  const auto found = issued_.find(ticket);
  if (found == issued_.end()) {
    if (results_.Find(ticket)) return Verdict::kExecuted;
    return results_.MayHaveForgotten(ticket) ? Verdict::kForgotten : Verdict::kVoid;
  }
  Issued& issued = found->second;
  if (issued.state != State::kOpen) return Verdict::kPending;
  if (ticket.version != 0 && ticket.version < version()) {
    issued_.erase(found);
    return Verdict::kOutdated;
  }
  // Even without versions, a configuration that its sender has given up must not follow
  // a newer one. A sender that still waits gets another ticket.
  const bool configures = std::holds_alternative<queue::Configure>(request.what);
  if (issued.until < now || (configures && ticket < last_configure_)) {
    issued_.erase(found);
    return Verdict::kVoid;
  }
  if (configures) last_configure_ = ticket;
  passed_version_ = std::max(passed_version_, ticket.version);
  issued.state = State::kPassed;
  issued.sender = {.node = from, .shard = request.shard, .id = request.id};
  passed_[issued.sender] = ticket;
  return Verdict::kExecute;
}

void RequestGate::OnProposed(Ticket ticket) {
  const auto found = issued_.find(ticket);
  if (found == issued_.end()) return;
  found->second.state = State::kProposed;
  passed_.erase(found->second.sender);
}

void RequestGate::OnAnswered(NodeId to, ShardNo shard, const Reply& reply) {
  const auto passed = passed_.extract({.node = to, .shard = shard, .id = reply.id});
  const auto found = passed.empty() ? issued_.end() : issued_.find(passed.mapped());
  if (found == issued_.end()) return;
  if (reply.code == absl::StatusCode::kOk) {
    OnApplied(found->first, reply);  // Without an entry, so only this leader has the result.
  } else if (reply.code == absl::StatusCode::kResourceExhausted ||
             reply.code == absl::StatusCode::kUnavailable) {
    found->second.state = State::kOpen;  // The sender repeats the request.
  } else {
    issued_.erase(found);
  }
}

void RequestGate::EndTerm() {
  issued_.clear();
  passed_.clear();
  passed_version_ = 0;
}

void RequestGate::OnApplied(Ticket ticket, const Reply& result) {
  issued_.erase(ticket);
  results_.Add(ticket, result);
}

void RequestGate::Advance(const base::Clock& clock) {
  if (sweep_at_ && *sweep_at_ <= clock.Now()) {
    std::erase_if(issued_, [now = clock.Now()](const auto& each) {
      return each.second.state == State::kOpen && each.second.until < now;
    });
    results_.Forget(swept_next_, kResultsKept);
    sweep_at_.reset();
  }
  if (issued_.empty() && results_.size() <= kResultsKept) return sweep_at_.reset();
  if (sweep_at_) return;
  sweep_at_ = clock.Now() + kSweepEvery;
  swept_next_ = results_.newest();
}

}  // namespace warren::replication
