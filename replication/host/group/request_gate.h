// RequestGate: lets a group execute each changing request at most once, and never late.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/time/time.h"

#include "base/clock.h"
#include "base/monotonic_time.h"
#include "replication/host/group/result_table.h"
#include "replication/protocol/message.h"
#include "replication/protocol/ticket.h"

namespace warren::replication {

// The sender of a request first asks the leader for a ticket, and sends all copies of the request
// with it. The leader passes a request to the state machine only while its ticket is open:
//
//                    request             the machine proposes             applied
//   Issue() --> open -------> passed -----------------------> proposed ---------> result
//                 ^             |
//                 +--- busy ----+--- a refusal ---> void
//
// A ticket also becomes void when its sender's timeout or its leader's term ends. A later leader
// has applied all entries of that term that will ever be committed. So it has the request's result,
// or knows that the request was not executed. Only then does the sender get another ticket.
//
// A forgotten ticket is not open, so forgetting never causes an execution; time only decides when
// to forget. Repetitions never reach the log, so the rules and digests of machines do not depend
// on tickets. See docs/decisions/0045.
//
// Pure; owned by a Group, which creates it for the first ticket that it sees.
class RequestGate {
 public:
  // Results are forgotten after one to two of these periods, which is longer than senders wait.
  static constexpr absl::Duration kSweepEvery = absl::Minutes(1);
  // So many results stay for ever. A group with few requests therefore needs no timer.
  static constexpr size_t kResultsKept = 4;
  static constexpr size_t kTicketsMax = 65'536;  // Then senders are told that the leader is busy.
  static constexpr absl::Duration kTicketLifeMax = absl::Minutes(10);

  struct Sender {
    NodeId node;
    ShardNo shard = 0;
    RequestId id;
    friend auto operator<=>(const Sender&, const Sender&) = default;
  };

  // `seed` should differ for each start: after the loss of a disk, a term can be used again.
  explicit RequestGate(uint64_t seed) : last_number_(seed >> 1) {}

  // ---- On the leader, which must have applied all entries of earlier terms

  // Returns nothing if too many tickets are in use.
  std::optional<Ticket> Issue(raft::Term term, base::MonotonicTime now, const GetTicket& request);

  enum class Verdict : uint8_t {
    kExecute,    // Pass the request to the machine.
    kPending,    // The machine has another copy, and will answer that.
    kExecuted,   // results() has the answer.
    kVoid,       // The request was not executed, and this ticket will never execute it.
    kOutdated,   // The request is refused, because version() is higher than its own.
    kForgotten,  // The request may have been executed, but will not be executed later.
  };
  // Requires: the ticket is not of a later term than the leader's.
  Verdict Admit(NodeId from, const Request& request, base::MonotonicTime now);
  uint64_t version() const { return std::max(passed_version_, results_.version()); }
  bool IsWaitingForMachine() const { return !passed_.empty(); }
  void OnProposed(Ticket ticket);
  void OnAnswered(NodeId to, ShardNo shard, const Reply& reply);  // For each answer of the machine.
  void EndTerm();  // Call when the replica no longer is the leader of its tickets' term.

  // ---- On all replicas

  void OnApplied(Ticket ticket, const Reply& result);
  const ResultTable& results() const { return results_; }
  void Restore(ResultTable results) { results_ = std::move(results); }

  // Forgets old results and tickets. Call after the functions above, and at NextDeadline().
  void Advance(const base::Clock& clock);
  std::optional<base::MonotonicTime> NextDeadline() const { return sweep_at_; }

 private:
  enum class State : uint8_t { kOpen, kPassed, kProposed };
  struct Issued {
    State state = State::kOpen;
    base::MonotonicTime until = {};
    Sender sender = {};  // Unless it is open.
  };

  uint64_t last_number_;
  std::map<Ticket, Issued> issued_;
  std::map<Sender, Ticket> passed_;  // The tickets in the state kPassed.
  Ticket last_configure_;
  uint64_t passed_version_ = 0;  // The highest that the machine has got in this term.
  ResultTable results_;
  std::optional<base::MonotonicTime> sweep_at_;
  Ticket swept_next_;  // The newest result at the last sweep.
};

}  // namespace warren::replication
