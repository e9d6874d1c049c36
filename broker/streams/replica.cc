#include "broker/streams/replica.h"

#include <utility>

#include "base/status_macros.h"

namespace warren::broker::streams {

Replica::Replica(replication::Group* group, const base::Clock* clock,
                 ReadService::FindShareFn find_share, Leader::DroppedFn on_dropped, PlantedBug bug)
    : group_(group),
      on_dropped_(std::move(on_dropped)),
      bug_(bug),
      machine_(queue::QueueConfig()),
      reads_(group, &machine_.segments(), &machine_.chunk_times(), clock, std::move(find_share),
             bug) {}

std::string Replica::InitialState(const queue::QueueConfig& config) {
  return std::string(Machine(config).TakeSnapshot().view());
}

// ---- State --------------------------------------------------------------------------------------

void Replica::Apply(const raft::Entry& entry) {
  // No leader proposes an invalid entry. All members would ignore it in the same way.
  const std::optional<Record> record = Decode<Record>(entry.payload);
  if (!record) return;
  const Machine::Outcome outcome = machine_.Apply(entry, *record, bug_);
  if (outcome.has_deleted) group_->WantSnapshot();
  if (std::holds_alternative<queue::Remove>(record->change)) group_->Removed();
  reads_.OnApplied(entry);
  if (!leader_) return;
  LogForgotten(outcome);
  if (const auto* const lost = std::get_if<Lost>(&record->change)) {
    group_->Log().Error("queue.messages_lost", {{"messages", lost->end - lost->first},
                                                {"first_offset", lost->first.value()},
                                                {"last_offset", lost->end.value() - 1}});
  }
  leader_->OnApplied(entry.id.index);
}

void Replica::LogForgotten(const Machine::Outcome& outcome) const {
  for (const TrackedValue& each : outcome.forgotten_offsets) {
    group_->Log().Warning("queue.offset_forgotten",
                          {{"reference", each.reference}, {"offset", each.value}});
  }
  for (const TrackedValue& each : outcome.forgotten_publishers) {
    group_->Log().Warning("queue.publisher_forgotten",
                          {{"reference", each.reference}, {"publishing_id", each.value}});
  }
}

replication::StateMachine::Image Replica::TakeImage() {
  return {.live = machine_.segments().KeptUpTo(group_->last_applied().id.index),
          .state = std::string(machine_.TakeSnapshot().view())};
}

bool Replica::IsLive(raft::Index index) const { return machine_.segments().Keeps(index); }

absl::Status Replica::Restore(std::string_view state) {
  WARREN_ASSIGN_OR_RETURN(machine_, Machine::Restore(base::Bytes::Copy(state)));
  reads_.OnRestored();
  return absl::OkStatus();
}

uint64_t Replica::Digest() const { return machine_.Digest(); }

// ---- Requests -----------------------------------------------------------------------------------

void Replica::OnMessage(NodeId from, NodeId leader, replication::SessionMessage message) {
  const auto* const request = std::get_if<replication::Request>(&message);
  if (request == nullptr) return;
  const Asker asker = {
      .node = from, .shard = request->shard, .id = request->id, .ticket = request->ticket};
  const auto* const encoded = std::get_if<replication::MachineCall>(&request->what);
  std::optional<Call> call = encoded == nullptr ? std::nullopt : Decode<Call>(encoded->bytes);
  if (auto* const read = call ? std::get_if<ReadCall>(&*call) : nullptr) {
    return reads_.Read(asker, std::move(*read));
  }
  if (!leader_) {
    return asker.Refuse(group_, absl::StatusCode::kUnavailable, "is not the leader", leader);
  }
  call ? OnCall(asker, *std::move(call)) : OnQuestion(asker, request->what);
}

void Replica::OnCall(const Asker& asker, Call call) {
  if (auto* const append = std::get_if<AppendCall>(&call)) {
    leader_->Append(asker, std::move(*append));
  } else if (auto* const tracked = std::get_if<TrackedCall>(&call)) {
    queries_.PushBack({next_read_, asker, std::move(*tracked)});
  } else if (const auto* const watch = std::get_if<WatchCall>(&call)) {
    leader_->Watch(asker, *watch);
  } else if (const auto* const locate = std::get_if<LocateCall>(&call)) {
    // A follower may lack confirmed messages, and would find a wrong "next".
    queries_.PushBack({next_read_, asker, *locate});
  } else if (std::holds_alternative<TrackingCall>(call)) {
    asker.Answer(group_, AnswerOf(machine_.GetTracking()), group_->self());
  } else {
    StreamStatus status = machine_.GetStatus();
    status.leader = group_->self();
    asker.Answer(group_, AnswerOf(status), group_->self());
  }
}

// The questions that the broker asks every queue. As in RabbitMQ, deleting has no conditions.
void Replica::OnQuestion(const Asker& asker, const replication::Question& question) {
  const auto* const configure = std::get_if<queue::Configure>(&question);
  if (configure != nullptr && configure->config.stream && configure->config.Validate().ok()) {
    leader_->Execute(asker, *configure);
  } else if (std::holds_alternative<queue::Remove>(question)) {
    leader_->Execute(asker, queue::Remove());
  } else if (std::holds_alternative<replication::GetStats>(question)) {
    asker.Answer(group_, replication::QueueStats{machine_.GetCounts(), {}}, group_->self());
  } else {
    asker.Refuse(group_, absl::StatusCode::kInvalidArgument, "streams do not support this request");
  }
}

void Replica::OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) {
  reads_.OnRead(tag, entries);
}

void Replica::Flush() {
  if (!queries_.empty()) AnswerQueries();
  reads_.Flush(machine_.groups().CountConsumers());
  if (!leader_ || (losses_ == nullptr && group_->lost().empty() && machine_.lost().empty())) return;
  if (!losses_) losses_ = std::make_unique<LossRecorder>(group_, &machine_, leader_.get());
  losses_->Poll();
}

void Replica::AnswerQueries() {
  const raft::ReadId ready = group_->TakeReadyRead();
  for (; !queries_.empty() && queries_.front().read <= ready; queries_.PopFront()) {
    Query& query = queries_.front();
    if (auto* const tracked = std::get_if<TrackedCall>(&query.call)) {
      leader_->FindTracked(query.asker, std::move(*tracked));
    } else {
      stream::OffsetSpec start = std::get<LocateCall>(query.call).start;
      if (auto* const time = std::get_if<stream::Timestamp>(&start)) {
        *time = machine_.chunk_times().FirstLogged(*time);
      }
      reads_.Locate(query.asker, start);
    }
  }
  if (queries_.empty() || queries_.back().read != next_read_) return;
  group_->StartRead(std::exchange(next_read_, raft::ReadId(next_read_.value() + 1)));
}

// ---- Leading ------------------------------------------------------------------------------------

void Replica::StartLeading(raft::Term) {
  leader_ = std::make_unique<Leader>(group_, &machine_, &on_dropped_, bug_);
}

void Replica::StopLeading(NodeId leader) {
  if (leader_) leader_->Stop(leader);
  losses_.reset();
  leader_.reset();
  for (const Query& query : std::exchange(queries_, {})) {
    query.asker.Refuse(group_, absl::StatusCode::kUnavailable, "is not the leader any more",
                       leader);
  }
}

void Replica::OnNode(NodeId node, replication::NodeNews news, Incarnation incarnation) {
  if (leader_) leader_->OnNode(node, news, incarnation);
}

std::optional<raft::LogTime> Replica::NextDeadline() const {
  const std::optional<raft::LogTime> next = leader_ ? leader_->NextDeadline() : std::nullopt;
  const std::optional<raft::LogTime> retry = losses_ ? losses_->NextDeadline() : std::nullopt;
  return next && (!retry || *next < *retry) ? next : retry;
}

void Replica::OnDeadline() {
  if (leader_) leader_->OnDeadline();
}

}  // namespace warren::broker::streams
