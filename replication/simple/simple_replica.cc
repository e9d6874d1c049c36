#include "replication/simple/simple_replica.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"

namespace warren::replication {
namespace {

constexpr uint8_t kStateVersion = 1;

// The client repeats its call after these two codes.
constexpr absl::StatusCode kNotLeader = absl::StatusCode::kUnavailable;
constexpr absl::StatusCode kBusy = absl::StatusCode::kResourceExhausted;

}  // namespace

MachineKind Replicate(MakeSimpleMachineFn make) {
  return {.make = [make = std::move(make)](Group* group) {
    return std::make_unique<SimpleReplica>(group, make);
  }};
}

// ---- The replicated state

void SimpleReplica::Apply(const raft::Entry& entry) {
  const std::optional<SimpleCall> call = DecodeSimpleCall(entry.payload.view());
  // If this member skipped the entry, its state would differ from that of the others.
  WARREN_CHECK_MSG(call.has_value(), "the log has no entry of a later version of the library");
  const absl::StatusOr<std::string> result = Execute(*call, entry.id.index);
  // Proposals that another leader has replaced wait until StopLeading(), which follows.
  if (proposals_.empty() || proposals_.front().id != entry.id) return;
  Answer(proposals_.front().asker, result);
  proposals_.PopFront();
}

absl::StatusOr<std::string> SimpleReplica::Execute(const SimpleCall& call, raft::Index index) {
  if (phase_ == Phase::kDeleted) {
    return absl::NotFoundError(absl::StrCat("group ", group_->group().value(), " was deleted"));
  }
  if (call.type == SimpleCall::Type::kCommand) {
    return clients_.ApplyOnce(call, index, [&] { return machine_->Apply(call.body); });
  }
  std::string result;
  if (call.type == SimpleCall::Type::kRegister) {
    base::PutVarint64(&result, clients_.Register(call.subject, index));
  } else if (call.type == SimpleCall::Type::kEstablish) {
    phase_ = Phase::kEstablished;
  } else if (call.type == SimpleCall::Type::kDelete) {
    phase_ = Phase::kDeleted;
    group_->Removed();
  }
  return result;
}

std::string SimpleReplica::EncodeState() const {
  std::string state;
  base::PutFixed8(&state, kStateVersion);
  base::PutFixed8(&state, static_cast<uint8_t>(phase_));
  clients_.AppendTo(&state);
  state += machine_->Snapshot();
  return state;
}

uint64_t SimpleReplica::Digest() const { return base::Crc32c(EncodeState()); }

absl::Status SimpleReplica::Restore(std::string_view state) {
  machine_.reset();  // Two large states need not fit into memory.
  machine_ = make_(group_->group());
  WARREN_CHECK(machine_ != nullptr);
  phase_ = Phase::kNew;
  clients_ = ClientTable();
  if (state.empty()) return absl::OkStatus();
  base::Reader reader(state);
  const uint8_t version = reader.Fixed8().value_or(0);
  const auto phase = static_cast<Phase>(reader.Fixed8().value_or(0));
  std::optional<ClientTable> clients = ClientTable::Decode(reader);
  if (version != kStateVersion || phase > Phase::kDeleted || !clients.has_value()) {
    return absl::DataLossError("the snapshot is not that of a SimpleMachine of this version");
  }
  phase_ = phase;
  clients_ = *std::move(clients);
  if (phase_ == Phase::kDeleted) group_->Removed();
  return machine_->Restore(reader.rest());
}

// ---- Calls

void SimpleReplica::OnMessage(NodeId from, NodeId leader, SessionMessage message) {
  const auto* const request = std::get_if<Request>(&message);
  if (request == nullptr) return;
  const Asker asker{.node = from, .shard = request->shard, .request = request->id};
  if (!group_->leads()) return Refuse(asker, kNotLeader, leader);
  const auto* const encoded = std::get_if<MachineCall>(&request->what);
  const std::optional<SimpleCall> call =
      encoded == nullptr ? std::nullopt : DecodeSimpleCall(encoded->bytes.view());
  if (!call.has_value()) return Refuse(asker, absl::StatusCode::kInvalidArgument);
  OnCall(asker, *call, encoded->bytes);
}

void SimpleReplica::OnCall(const Asker& asker, const SimpleCall& call, const base::Bytes& bytes) {
  switch (call.type) {
    case SimpleCall::Type::kRegister:
    case SimpleCall::Type::kCommand:
    case SimpleCall::Type::kDelete:
      return Propose(asker, bytes);
    case SimpleCall::Type::kEstablish:
      if (const auto kind = static_cast<uint64_t>(group_->kind()); call.subject != kind) {
        return Answer(
            asker, absl::FailedPreconditionError(absl::StrCat("group ", group_->group().value(),
                                                              " already exists with kind ", kind)));
      }
      if (phase_ == Phase::kEstablished) return Answer(asker, std::string());
      return AllCanVote() ? Propose(asker, bytes) : Refuse(asker, kBusy);
    case SimpleCall::Type::kQuery:
      queries_.PushBack({.read = next_read_, .asker = asker, .query = std::string(call.body)});
      return;
    case SimpleCall::Type::kAddMember:
      return AddMember(asker, NodeId(call.subject));
    case SimpleCall::Type::kRemoveMember:
      return RemoveMember(asker, NodeId(call.subject));
  }
}

void SimpleReplica::Propose(const Asker& asker, const base::Bytes& call) {
  const SealedPayload payload{.bytes = call, .crc = base::Crc32c(call.view())};
  const raft::StepResult result = group_->Propose({&payload, 1});
  if (result.outcome == raft::Outcome::kDone) {
    proposals_.PushBack({.id = result.first, .asker = asker});
  } else if (result.outcome == raft::Outcome::kTooLarge) {
    Answer(asker, absl::InvalidArgumentError("the command exceeds the leader's entry_bytes_max"));
  } else {
    Refuse(asker, kBusy);
  }
}

void SimpleReplica::Flush() {
  if (queries_.empty()) return;
  const raft::ReadId ready = group_->TakeReadyRead();
  for (; !queries_.empty() && queries_.front().read <= ready; queries_.PopFront()) {
    Answer(queries_.front().asker, machine_->Query(queries_.front().query));
  }
  if (queries_.empty() || queries_.back().read != next_read_) return;
  group_->StartRead(std::exchange(next_read_, raft::ReadId(next_read_.value() + 1)));
}

void SimpleReplica::StopLeading(NodeId leader) {
  for (; !proposals_.empty(); proposals_.PopFront()) {
    Refuse(proposals_.front().asker, kNotLeader, leader);
  }
  for (; !queries_.empty(); queries_.PopFront()) Refuse(queries_.front().asker, kNotLeader, leader);
}

void SimpleReplica::Answer(const Asker& asker, const absl::StatusOr<std::string>& answer) {
  Reply reply;
  reply.id = asker.request;
  reply.leader = group_->self();
  reply.answer = MachineAnswer{EncodeSimpleAnswer(answer)};
  group_->Send(asker.node, asker.shard, std::move(reply));
}

void SimpleReplica::Refuse(const Asker& asker, absl::StatusCode code, NodeId leader) {
  Reply reply;
  reply.id = asker.request;
  reply.code = code;
  reply.leader = leader;
  if (code == absl::StatusCode::kInvalidArgument) {
    reply.text = "the group has a SimpleMachine and does not support this request";
  }
  group_->Send(asker.node, asker.shard, std::move(reply));
}

// ---- Members

// A member that has missed the creation starts as an amnesiac, and needs all others before it can
// vote (docs/decisions/0015). Until then, the failure of one other member can stop the group.
bool SimpleReplica::AllCanVote() const {
  const raft::Status status = group_->core()->GetStatus();
  return std::ranges::all_of(status.peers, [&status](const raft::PeerStatus& peer) {
    const bool has_stored = peer.progress.match > raft::Index() && !peer.progress.amnesiac;
    return has_stored || peer.node == status.id || peer.progress.learner;
  });
}

void SimpleReplica::AddMember(const Asker& asker, NodeId node) {
  if (node.IsNone()) return Answer(asker, absl::InvalidArgumentError("0 is not the id of a node"));
  const raft::Core& core = *group_->core();
  if (core.membership().IsVoter(node) && core.MembershipIsSettled()) {
    return Answer(asker, std::string());
  }
  group_->AddMember(node);
  Refuse(asker, kBusy);
}

void SimpleReplica::RemoveMember(const Asker& asker, NodeId node) {
  const raft::Core& core = *group_->core();
  if (core.membership().voters == raft::NodeSet{node}) {
    return Answer(asker, absl::FailedPreconditionError(absl::StrCat(
                             "node ", node.value(), " is the last voter of group ",
                             group_->group().value(), "; add another one, or delete the group")));
  }
  if (node == group_->self()) {
    TransferLeadership();
  } else if (core.membership().Contains(node)) {
    group_->RemoveMember(node);
  } else if (core.MembershipIsSettled()) {
    return Answer(asker, std::string());
  }
  Refuse(asker, kBusy);
}

// Chooses the running voter with the longest log.
void SimpleReplica::TransferLeadership() {
  const raft::Status status = group_->core()->GetStatus();
  if (!status.transferee.IsNone()) return;
  raft::PeerStatus best;
  for (const raft::PeerStatus& peer : status.peers) {
    const bool can_lead = peer.node != status.id && !suspected_.Contains(peer.node) &&
                          !peer.progress.learner && !peer.progress.amnesiac;
    if (can_lead && peer.progress.match > best.progress.match) best = peer;
  }
  if (!best.node.IsNone()) group_->TransferLeadership(best.node);
}

void SimpleReplica::OnNode(NodeId node, NodeNews news, Incarnation) {
  if (news == NodeNews::kSuspected) suspected_.Insert(node);
  if (news == NodeNews::kTrusted) suspected_.Erase(node);
}

}  // namespace warren::replication
