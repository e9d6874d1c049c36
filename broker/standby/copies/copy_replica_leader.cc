// CopyReplica: requests to the leader.
#include <algorithm>
#include <functional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "broker/messages/annotations.h"
#include "broker/standby/copies/copy_replica.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_entry.h"
#include "standby/copied_queue.h"

namespace warren::broker {
namespace {

using absl::StatusCode;
using raft::Index;
using replication::NodeId;
using standby::CopyLog;

constexpr size_t kWaitingMax = 8;
constexpr size_t kRecordPartBytes = 32 << 10;  // Small enough for any log.
// Messages that have expired in the former queue get so long to expire in its successor, too.
constexpr queue::Span kExpiryMayLag = 5 * queue::kSecond;
// Consumed messages stay only while the disk is so far from its alarm.
constexpr uint64_t kRoomForRemovalsMin = uint64_t{256} << 20;
constexpr queue::Span kRoomCheckEvery = queue::kSecond;

replication::SealedPayload Tagged(uint8_t tag, std::string_view bytes) {
  base::BytesBuilder entry(1 + bytes.size());
  base::PutFixed8(&entry, tag);
  entry.Append(bytes);
  replication::SealedPayload payload{.bytes = entry.Freeze()};
  payload.crc = base::Crc32c(payload.bytes.view());
  return payload;
}

}  // namespace

void CopyReplica::StartLeading(raft::Term) {
  leads_ = true;
  reusable_ = log_.loose();
}

void CopyReplica::StopLeading(NodeId leader) {
  leads_ = false;
  salvage_.reset();
  const auto refuse = [&](const Asker& asker) {
    asker.Refuse(group_, StatusCode::kUnavailable, "is not the leader any more", leader);
  };
  if (proposed_) refuse(std::exchange(proposed_, {})->asker);
  for (const Waiting& each : std::exchange(waiting_, {})) refuse(each.asker);
  for (const auto& [tag, peek] : std::exchange(peeks_, {})) refuse(peek.asker);
  // The group also calls this function at a take-over and at a deletion.
  sessions_.Invite(std::bind_front(&replication::Group::Send, group_));
}

void CopyReplica::OnMessage(NodeId from, NodeId leader, replication::SessionMessage message) {
  // Without an answer, a session would double its timeout, and notice the take-over minutes late.
  if (const auto* const command = std::get_if<replication::SessionCommand>(&message)) {
    using replication::SessionRefusal;
    const absl::Duration delay = leads_ ? sessions_.Add(from, *command) : absl::ZeroDuration();
    return group_->Send(from, command->shard,
                        replication::SessionRefused{
                            .session = command->session,
                            .epoch = command->epoch,
                            .number = command->number,
                            .why = leads_ ? SessionRefusal::kBusy : SessionRefusal::kNotLeader,
                            .leader = leader,
                            .retry_after = delay});
  }
  const auto* const request = std::get_if<replication::Request>(&message);
  if (request == nullptr) return;
  const Asker asker = {.node = from, .shard = request->shard, .id = request->id};
  if (!leads_) return asker.Refuse(group_, StatusCode::kUnavailable, "is not the leader", leader);
  Waiting waiting{.asker = asker, .call = {}};
  if (const auto* const encoded = std::get_if<replication::MachineCall>(&request->what)) {
    auto call = standby::Decode<standby::CopyCall>(encoded->bytes);
    if (!call.ok()) return OnQuestion(asker, request->what);
    if (call->salvage) return StartSalvage(asker, *call->salvage);
    if (call->needs_bytes > 0 && call->needs_bytes > disk_room_())
      return Send(asker, {.lacks_room = true});
    call->needs_bytes = 0;
    waiting.call = *std::move(call);
  } else if (const auto* const remove = std::get_if<queue::Remove>(&request->what)) {
    if (remove->if_empty || remove->if_unused) return OnQuestion(asker, request->what);
  } else {
    return OnQuestion(asker, request->what);
  }
  if (waiting_.size() >= kWaitingMax)
    return asker.Refuse(group_, StatusCode::kResourceExhausted, "the copy is busy");
  waiting_.push_back(std::move(waiting));
}

// ---- Questions of operators

void CopyReplica::OnQuestion(const Asker& asker, const replication::Question& question) {
  const auto answer = [&](replication::Answer what) {
    asker.Answer(group_, std::move(what), group_->self());
  };
  if (std::holds_alternative<replication::GetStats>(question))
    return answer(replication::QueueStats{GetCounts(), {}});
  if (!stores_chunks_) {
    const queue::Machine& machine =
        static_cast<const standby::CopiedQueue&>(log_.machine()).machine();
    if (const auto* const peek = std::get_if<replication::PeekMessage>(&question))
      return StartPeek(asker, machine, peek->place);
    if (const auto* const list = std::get_if<replication::ListMessages>(&question)) {
      queue::ListRequest bounded = list->request;
      bounded.messages_max = std::min(bounded.messages_max, replication::kListedMax);
      return answer(machine.ListMessages(bounded));
    }
    if (const auto* const list = std::get_if<replication::ListDelayed>(&question)) {
      const size_t most = std::min<size_t>(list->messages_max, replication::kListedMax);
      return answer(machine.ListDelayed(list->from, most));
    }
  }
  asker.Refuse(group_, StatusCode::kFailedPrecondition,
               "is a copy, for a standby or an unfinished restore; use the active site");
}

void CopyReplica::StartPeek(const Asker& asker, const queue::Machine& machine, uint64_t place) {
  const std::optional<queue::MessageView> message = machine.Peek(place);
  std::optional<Index> own;
  if (message) own = Index(message->position.entry.value());
  if (own && !log_.has_own_state()) own = log_.map().AtOrAfter(*own);
  if (!own)
    return asker.Refuse(group_, StatusCode::kNotFound, "there is no message at this position");
  peeks_.emplace(++last_tag_, Peek{asker, *message, machine.AnnotationsOf(message->key)});
  group_->Read(last_tag_, {*own});
}

void CopyReplica::OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) {
  const auto found = peeks_.extract(tag);
  if (found.empty()) return;
  const auto& [asker, message, annotations] = found.mapped();
  replication::QueueEntry entry;
  if (!entries.ok() || entries->empty() || !entry.Open(entries->front().payload).ok() ||
      message.position.slot >= entry.slots())
    return asker.Refuse(group_, StatusCode::kNotFound, "the message was removed meanwhile");
  asker.Answer(group_,
               replication::PeekedMessage{
                   message, WithAnnotations(entry.Content(message.position.slot), annotations)},
               group_->self());
}

// ---- Calls

void CopyReplica::Flush() {
  while (!proposed_ && !waiting_.empty()) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    Start(std::move(next));
  }
}

void CopyReplica::Start(Waiting waiting) {
  proposed_ = {.asker = waiting.asker, .index = {}};
  absl::Status status;
  if (!waiting.call) {
    const absl::StatusOr<Index> index = ProposeEntry(Tagged(CopyLog::kRemove, ""), {});
    status = index.status();
    proposed_->index = index.value_or(Index());
  } else {
    standby::CopyCall& call = *waiting.call;
    proposed_->wants_digest = call.wants_digest;
    proposed_->wants_histories = std::exchange(call.wants_histories, false);
    if (std::exchange(call.keeps_removals, false)) KeepRemovals(&call);
    if (call.take_over)
      call.take_over->keeps_letters = group_->protocol() >= replication::kProtocolTenants;
    status = log_.Check(call);
    if (log_.HasStored(call)) call.pieces.clear();
    const bool changes = !call.pieces.empty() || call.generation > copy().generation() ||
                         copy().HoldsUpTo(call.release) || call.take_over;
    proposed_->lacks_kept = status.ok() && log_.LacksKept(call, group_->history());
    if (proposed_->lacks_kept && group_->Clock() < group_->last_applied().time + kExpiryMayLag)
      status = absl::FailedPreconditionError("it has dropped messages that its source still has");
    if (status.ok() && changes && !proposed_->lacks_kept) status = Propose(std::move(call));
  }
  if (status.ok() && proposed_->index != Index()) return;
  Answer(*proposed_, status);
  proposed_.reset();
}

// The log gets only the lower round, so the other replicas need not know the reason. Reading a
// stream removes nothing.
void CopyReplica::KeepRemovals(standby::CopyCall* call) {
  if (stores_chunks_) return;
  const auto& queue = static_cast<const standby::CopiedQueue&>(machine());
  const standby::Round round = copy().RoundBeforeRemovals(
      call->release, [&queue](const raft::Entry& entry) { return queue.MayPassOn(entry); });
  if (round == call->release) return;
  const raft::LogTime now = group_->Clock();
  if (!room_checked_at_ || now < *room_checked_at_ || now >= *room_checked_at_ + kRoomCheckEvery) {
    room_checked_at_ = now;
    has_room_for_removals_ = disk_room_() >= kRoomForRemovalsMin;
  }
  if (has_room_for_removals_ || call->take_over) call->release = round;
}

absl::Status CopyReplica::Propose(standby::CopyCall call) {
  standby::CopyRecord record;
  Index latest;
  for (auto& [round, piece] : call.pieces) {
    for (raft::Entry& entry : piece.entries) {
      WARREN_ASSIGN_OR_RETURN(const auto outline, machine().ExtractOutline(entry));
      WARREN_ASSIGN_OR_RETURN(const Index contents,
                              outline.has_contents ? ProposeContents(entry, latest) : Index());
      if (outline.has_contents) latest = contents;
      record.contents.push_back(contents);
      const bool is_applied = piece.kind == standby::Piece::Kind::kEntries;
      entry = {.id = entry.id,
               .time = entry.time,
               .payload = is_applied ? outline.payload : base::Bytes()};
    }
  }
  record.call = std::move(call);
  const base::Bytes bytes = standby::Encode(record).Flatten();
  for (size_t at = 0; at < bytes.size(); at += kRecordPartBytes) {
    const bool is_last = at + kRecordPartBytes >= bytes.size();
    const auto tag = static_cast<uint8_t>(CopyLog::kRecord | (at == 0 ? CopyLog::kFirstPart : 0) |
                                          (is_last ? CopyLog::kLastPart : 0));
    WARREN_ASSIGN_OR_RETURN(
        proposed_->index, ProposeEntry(Tagged(tag, bytes.view().substr(at, kRecordPartBytes)), {}));
  }
  return absl::OkStatus();
}

absl::StatusOr<Index> CopyReplica::ProposeContents(const raft::Entry& entry, Index after) {
  const replication::SealedPayload payload{.bytes = entry.payload, .crc = entry.PayloadCrc()};
  const auto later = std::ranges::upper_bound(reusable_, after, {}, &standby::LooseEntry::index);
  const auto same = std::find_if(later, reusable_.end(), [&](const standby::LooseEntry& each) {
    return each.crc == payload.crc && each.bytes == payload.bytes.size();
  });
  if (same != reusable_.end()) return same->index;
  WARREN_ASSIGN_OR_RETURN(const Index index, ProposeEntry(payload, entry.time));
  reusable_.push_back({index, entry.time, payload.crc, payload.bytes.size()});
  return index;
}

absl::StatusOr<Index> CopyReplica::ProposeEntry(const replication::SealedPayload& payload,
                                                raft::LogTime time) {
  const raft::StepResult result = group_->ProposeAt(payload, time);
  if (result.outcome == raft::Outcome::kDone) return result.first.index;
  if (result.outcome == raft::Outcome::kBusy)
    return absl::ResourceExhaustedError("the log is busy");
  if (result.outcome != raft::Outcome::kTooLarge)
    return absl::UnavailableError("is not the leader");
  return absl::OutOfRangeError(absl::StrCat(
      "an entry of ", payload.bytes.size(),
      " bytes is too large for this cluster's log; raise warren.storage.segment_size"));
}

void CopyReplica::Answer(const Proposed& call, const absl::Status& status) {
  if (!status.ok()) return call.asker.Refuse(group_, status.code(), std::string(status.message()));
  // The map keeps consumed entries until the next snapshot.
  const bool is_empty = !stores_chunks_ && machine().LiveBytes() == 0 && copy().ahead().empty();
  const bool may_count = group_->protocol() >= replication::kProtocolUpgradingMachines;
  standby::CopyAnswer answer{.position = copy().position(),
                             .applied = copy().applied(),
                             .kept = copy().kept(),
                             .digest = call.wants_digest ? machine().Digest() : 0,
                             .fault = std::exchange(fault_, {}),
                             .entries = may_count && !is_empty ? log_.map().source.size() : 0,
                             .has_own_state = copy().SalvagesOwnState(),
                             .lacks_kept = call.lacks_kept};
  if (call.wants_histories) {
    answer.history = copy().history();
    answer.own_history = group_->history();
  }
  Send(call.asker, answer);
}

void CopyReplica::Send(const Asker& asker, const standby::CopyAnswer& answer) {
  asker.Answer(group_, replication::MachineAnswer{standby::Encode(answer).Flatten()},
               group_->self());
}

}  // namespace warren::broker
