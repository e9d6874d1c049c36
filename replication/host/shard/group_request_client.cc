#include "replication/host/shard/group_request_client.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/back_off.h"
#include "raft/quorum.h"
#include "replication/host/shard/later_nodes.h"

namespace warren::replication {
namespace {

// Without an answer after this time, the next member is asked, because the question may be lost. A
// member whose node or stream has failed is not waited for: see OnNode(). The time is much longer
// than a slow answer takes (the catalog answers after up to a second).
constexpr absl::Duration kAskAgain = absl::Seconds(5);
constexpr absl::Duration kAskAgainMax = absl::Seconds(1280);  // Each timeout doubles kAskAgain.
// Requests to create a group are repeated sooner, because a repetition has no effect.
constexpr absl::Duration kCreateAgain = absl::Milliseconds(500);
// Delay after a member has answered that it does not lead. There may be no leader at the moment: a
// new group has one within milliseconds, and a group that has lost its leader needs longer.
constexpr absl::Duration kAskSoonMin = absl::Milliseconds(2);
constexpr absl::Duration kAskSoonMax = absl::Milliseconds(20);

// Each start of a node has its own range of ids, because an answer can outlive its request's
// process.
constexpr int kIdBitsPerIncarnation = 44;
constexpr uint64_t kIdRanges = uint64_t{1} << (63 - kIdBitsPerIncarnation);

// A restored or wiped directory can repeat a range, so the clock chooses a place within the range.
uint64_t FirstIdOf(const SessionHost& host) {
  const auto now = static_cast<uint64_t>(absl::ToInt64Microseconds(host.Now().SinceZero()));
  return (host.incarnation().value() % kIdRanges << kIdBitsPerIncarnation) +
         now % (uint64_t{1} << (kIdBitsPerIncarnation - 1));
}

absl::Duration AskSoon(size_t asked_before) {
  return std::min(kAskSoonMax, kAskSoonMin * (1 << std::min<size_t>(asked_before, 4)));
}

}  // namespace

GroupRequestClient::GroupRequestClient(SessionHost* host, SendCreateFn send_create)
    : host_(host), send_create_(std::move(send_create)), last_id_(FirstIdOf(*host)) {}

RequestId GroupRequestClient::Ask(GroupId group, std::vector<NodeId> members, Inquiry inquiry,
                                  absl::Duration timeout, AnswerFn answer) {
  const RequestId id(++last_id_);
  Asked asked;
  asked.group = group;
  // This node comes first: if it is a member, it usually knows the leader.
  std::stable_partition(members.begin(), members.end(),
                        [this](NodeId node) { return node == host_->self(); });
  asked.members = std::move(members);
  asked.question = std::move(inquiry.question);
  asked.answer = std::move(answer);
  asked.effect = inquiry.effect;
  asked.version = inquiry.version;
  asked.sent_as = id;
  asked.until = host_->Now() + timeout;
  AskNext(asked_.emplace(id, std::move(asked)).first->second);
  return id;
}

bool GroupRequestClient::GiveUp(RequestId id) {
  const auto found = asked_.find(id);
  if (found == asked_.end()) return false;
  const Asked& asked = found->second;
  const bool may_change = asked.effect == Effect::kChangesWithEachCopy || !asked.ticket.IsNone();
  Erase(found);
  return may_change;
}

GroupRequestClient::AskedMap::iterator GroupRequestClient::Erase(AskedMap::iterator at) {
  renumbered_.erase(at->second.sent_as);
  return asked_.erase(at);
}

void GroupRequestClient::UseTicket(RequestId id, Asked& asked, Ticket ticket) {
  asked.ticket = ticket;
  renumbered_.erase(asked.sent_as);
  asked.sent_as = RequestId(++last_id_);
  renumbered_.emplace(asked.sent_as, id);
}

void GroupRequestClient::AskAgainAt(Asked& asked, base::MonotonicTime at) {
  asked.again_at = at;
  asked_due_ = std::min({at, asked.until, asked_due_.value_or(at)});
}

void GroupRequestClient::SendTo(Asked& asked, NodeId to) {
  asked.asks = to;
  AskAgainAt(asked, host_->Now() + base::Doubled(kAskAgain, asked.timeouts, kAskAgainMax));
  asked.timeout_at = asked.again_at;
  Request request{.id = asked.sent_as, .shard = host_->shard(), .what = {}, .ticket = asked.ticket};
  if (asked.effect == Effect::kChangesOnce && asked.ticket.IsNone()) {
    const int64_t left = absl::ToInt64Milliseconds(asked.until - host_->Now());
    request.what =
        GetTicket{static_cast<uint32_t>(std::clamp<int64_t>(left, 1, UINT32_MAX)), asked.version};
  } else {
    request.what = asked.question;
  }
  host_->Send(to, asked.group, std::move(request));
}

void GroupRequestClient::AskNext(Asked& asked) {
  for (size_t i = 0; i < asked.members.size(); ++i) {
    const NodeId node = asked.members[asked.next_member++ % asked.members.size()];
    if (node == host_->self() || host_->Trusts(node)) return SendTo(asked, node);
  }
  asked.asks = NodeId();
  AskAgainAt(asked, host_->Now() + AskSoon(asked.next_member));
}

void GroupRequestClient::OnReply(NodeId from, Reply reply) {
  const auto renumbered = renumbered_.find(reply.id);
  const auto found = asked_.find(renumbered == renumbered_.end() ? reply.id : renumbered->second);
  if (found == asked_.end() || found->second.sent_as != reply.id) return;
  Asked& asked = found->second;
  reply.id = found->first;
  const bool elsewhere = reply.code == absl::StatusCode::kUnavailable;
  // A member that was asked earlier may have been slow. If it has carried out the request, that is
  // the answer.
  if (asked.asks != from && reply.code != absl::StatusCode::kOk) return;
  const auto* const ticket = std::get_if<Ticket>(&reply.answer);
  const bool is_void = reply.code == absl::StatusCode::kAborted && !asked.ticket.IsNone();
  if (is_void || (ticket != nullptr && asked.ticket.IsNone())) {
    UseTicket(reply.id, asked, is_void ? Ticket() : *ticket);
    return SendTo(asked, from);
  }
  // A leader that this node cannot reach will not answer, and may soon be replaced.
  const bool is_hint = !reply.leader.IsNone() && reply.leader != from;
  if (elsewhere && is_hint && host_->Trusts(reply.leader)) {
    return SendTo(asked, reply.leader);
  }
  if (elsewhere || reply.code == absl::StatusCode::kResourceExhausted) {
    asked.asks = NodeId();
    AskAgainAt(asked, host_->Now() + AskSoon(asked.next_member));
    return;
  }
  AnswerFn answer = std::move(asked.answer);
  Erase(found);
  if (reply.code == absl::StatusCode::kOk) reply.leader = from;
  answer(std::move(reply));
}

void GroupRequestClient::CreateOnAll(GroupSpec spec, absl::Duration timeout, DoneFn done,
                                     Sends sends) {
  const GroupId group = spec.group;
  if (creating_.contains(group)) {
    return done(absl::AlreadyExistsError(
        absl::StrCat("group ", group.value(), " is already being created")));
  }
  Creating creating;
  creating.sends = sends;
  creating.spec = std::move(spec);
  creating.done = std::move(done);
  creating.until = host_->Now() + timeout;
  creating.again_at = host_->Now() + kCreateAgain;
  SendCreates(creating_.emplace(group, std::move(creating)).first->second);
}

void GroupRequestClient::SendCreates(const Creating& creating) {
  for (const NodeId voter : creating.spec.voters) {
    if (!creating.created.Contains(voter)) send_create_(voter, creating.spec);
  }
}

bool GroupRequestClient::IsMade(const Creating& creating, Waits waits) const {
  const raft::NodeSet& voters = creating.spec.voters;
  if (creating.created.size() < raft::MajorityOf(voters.size())) return false;
  if (waits == Waits::kForAMajority) return true;
  return std::all_of(voters.begin(), voters.end(), [&](NodeId voter) {
    return creating.created.Contains(voter) || !host_->Trusts(voter) || host_->IsStalled(voter);
  });
}

void GroupRequestClient::OnCreated(NodeId from, GroupId group, const absl::Status& status) {
  const auto found = creating_.find(group);
  if (found == creating_.end() || absl::IsResourceExhausted(status)) return;
  Creating& creating = found->second;
  absl::Status result = status;
  if (status.ok() || absl::IsAlreadyExists(status)) {
    result = absl::OkStatus();
    creating.created.Insert(from);
    if (!IsMade(creating, Waits::kForTheTrusted)) return;
  }
  DoneFn done = std::move(creating.done);
  creating_.erase(found);
  done(std::move(result));
}

void GroupRequestClient::OnNode(NodeId node, NodeNews news) {
  const base::MonotonicTime now = host_->Now();
  for (auto& [id, asked] : asked_) {
    if (news != NodeNews::kTrusted) {
      if (asked.asks == node) AskAgainAt(asked, now);
    } else if (std::ranges::count(asked.members, kLaterNodes) > 0 &&
               std::ranges::count(asked.members, node) == 0) {
      asked.members.push_back(node);
    }
  }
}

void GroupRequestClient::Advance() {
  AdvanceAsked();
  AdvanceCreating();
}

// Callbacks may start new requests, which would invalidate the iterators. So they are called at the
// end.
void GroupRequestClient::AdvanceAsked() {
  const base::MonotonicTime now = host_->Now();
  if (!asked_due_ || now < *asked_due_) return;
  asked_due_.reset();
  std::vector<std::pair<AnswerFn, Reply>> ended;
  for (auto at = asked_.begin(); at != asked_.end();) {
    Asked& asked = at->second;
    if (asked.until <= now) {
      Reply reply{
          .id = at->first,
          .code = absl::StatusCode::kDeadlineExceeded,
          .text = absl::StrCat("no leader of group ", asked.group.value(), " answered in time"),
          .leader = {},
          .answer = {}};
      ended.emplace_back(std::move(asked.answer), std::move(reply));
      at = Erase(at);
      continue;
    }
    if (!asked.asks.IsNone() && asked.timeout_at <= now) ++asked.timeouts;
    asked.again_at <= now ? AskNext(asked) : AskAgainAt(asked, asked.again_at);
    ++at;
  }
  for (auto& [answer, reply] : ended) answer(std::move(reply));
}

void GroupRequestClient::AdvanceCreating() {
  const base::MonotonicTime now = host_->Now();
  std::vector<std::pair<DoneFn, absl::Status>> ended;
  for (auto at = creating_.begin(); at != creating_.end();) {
    Creating& creating = at->second;
    const bool is_made = creating.again_at <= now && IsMade(creating, Waits::kForAMajority);
    if (creating.until <= now || is_made) {
      absl::Status status = absl::OkStatus();
      if (creating.until <= now) {
        status = absl::DeadlineExceededError(absl::StrCat(
            "group ", at->first.value(), " exists on ", creating.created.size(), " of ",
            creating.spec.voters.size(), " nodes so far; the others did not answer in time"));
      }
      ended.emplace_back(std::move(creating.done), std::move(status));
      at = creating_.erase(at);
      continue;
    }
    if (creating.again_at <= now) {
      creating.again_at = now + kCreateAgain;
      if (creating.sends == Sends::kUntilAnswered) SendCreates(creating);
    }
    ++at;
  }
  for (auto& [done, status] : ended) done(std::move(status));
}

std::optional<base::MonotonicTime> GroupRequestClient::NextDeadline() const {
  std::optional<base::MonotonicTime> first;
  const auto consider = [&first](base::MonotonicTime at) {
    if (!first.has_value() || at < *first) first = at;
  };
  if (!asked_.empty()) first = asked_due_;
  for (const auto& [group, creating] : creating_) {
    consider(std::min(creating.again_at, creating.until));
  }
  return first;
}

}  // namespace warren::replication
