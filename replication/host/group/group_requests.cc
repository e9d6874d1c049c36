// Group: requests with tickets, whose rules are in request_gate.h, and questions about the group.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/rng.h"
#include "replication/host/group/group.h"

namespace warren::replication {
namespace {

// A snapshot is needed for results only if the leader restarts, and must stay quick to write.
constexpr size_t kStoredResultBytesMax = size_t{64} << 10;
constexpr size_t kStoredResultsPart = 16;  // Of GroupConfig::state_bytes_max.

Reply RefusalOfRequest(absl::StatusCode code, std::string why, NodeId leader = {}) {
  return {.id = {}, .code = code, .text = std::move(why), .leader = leader, .answer = {}};
}

}  // namespace

bool Group::AnswerWithoutMachine(NodeId asker, const Request& request) {
  Reply reply;
  reply.id = request.id;
  if (const auto* const get = std::get_if<GetMembers>(&request.what)) {
    const raft::Membership& now = core_->membership();
    const raft::NodeSet members = get->voters_only ? now.AllVoters() : now.AllMembers();
    reply.answer = GroupMembers{.nodes = {members.begin(), members.end()},
                                .settled = core_->MembershipIsSettled(),
                                .term = core_->term(),
                                .commit = core_->commit()};
  } else if (std::holds_alternative<GetHistory>(request.what)) {
    reply.answer = MachineAnswer{base::Bytes::Adopt(applied_.history().Encode())};
  } else if (const auto* const become = std::get_if<BecomeCopy>(&request.what)) {
    const absl::Status status = OnBecomeCopy(*become);
    reply.code = status.code();
    reply.text = std::string(status.message());
  } else {
    return false;
  }
  Send(asker, request.shard, std::move(reply));
  return true;
}

RequestGate& Group::Gate() {
  if (gate_ == nullptr) {
    const auto wall = static_cast<uint64_t>(absl::ToUnixMicros(ports_->clock().WallNow()));
    gate_ = std::make_unique<RequestGate>(
        base::Rng(wall, self().value()).Fork(ports_->incarnation().value()).Next());
  }
  return *gate_;
}

void Group::OnTicketRequest(NodeId from, Request request) {
  const auto answer = [&](Reply reply) {
    reply.id = request.id;
    ports_->SendToSession(from, request.shard, id_, std::move(reply));
  };
  // A ticket of a later term shows that this replica has been replaced.
  if (!lead_.serves() || core_->term() != lead_.term() || request.ticket.term > lead_.term()) {
    return answer(RefusalOfRequest(absl::StatusCode::kUnavailable, "is not the leader", leader()));
  }
  const base::MonotonicTime now = ports_->clock().Now();
  if (const auto* const get = std::get_if<GetTicket>(&request.what)) {
    const auto ticket = Gate().Issue(lead_.term(), now, *get);
    if (!ticket) return answer(RefusalOfRequest(absl::StatusCode::kResourceExhausted, "is busy"));
    Reply issued;
    issued.answer = *ticket;
    return answer(std::move(issued));
  }
  const RequestGate::Verdict verdict = Gate().Admit(from, request, now);
  switch (base::IsPlanted<HostBug::kTicketUsedAgain>(bug_) ? RequestGate::Verdict::kExecute
                                                           : verdict) {
    case RequestGate::Verdict::kExecute:
      return machine_->OnMessage(from, leader(), std::move(request));
    case RequestGate::Verdict::kPending:
      return;
    case RequestGate::Verdict::kExecuted: {
      Reply result = gate_->results().Find(request.ticket).value();
      result.id = request.id;
      if (!machine_->DelaysResult(from, request.shard, result)) answer(std::move(result));
      return;
    }
    case RequestGate::Verdict::kVoid:
      return answer(RefusalOfRequest(absl::StatusCode::kAborted, "the ticket is void"));
    case RequestGate::Verdict::kOutdated: {
      Reply refusal = RefusalOfRequest(absl::StatusCode::kOutOfRange, "it has a newer version");
      refusal.answer = NewerVersion{gate_->version()};
      return answer(std::move(refusal));
    }
    case RequestGate::Verdict::kForgotten:
      return answer(RefusalOfRequest(absl::StatusCode::kDeadlineExceeded,
                                     "the leader no longer has the result of the request"));
  }
}

std::string Group::EncodeResults() const {
  if (gate_ == nullptr) return {};
  return gate_->results().Encode(
      std::min(kStoredResultBytesMax, config_.state_bytes_max / kStoredResultsPart));
}

absl::Status Group::RestoreResults(std::string_view bytes) {
  if (bytes.empty() && gate_ == nullptr) return absl::OkStatus();
  std::optional<ResultTable> results = ResultTable::Decode(bytes);
  if (!results) return absl::DataLossError("the results of requests in a snapshot are invalid");
  Gate().Restore(*std::move(results));
  return absl::OkStatus();
}

}  // namespace warren::replication
