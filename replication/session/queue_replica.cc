#include "replication/session/queue_replica.h"

#include <algorithm>
#include <utility>

#include "queue/command_codec.h"
#include "queue/salvage.h"
#include "replication/session/queue_entry.h"
#include "replication/session/queue_leader.h"

namespace warren::replication {
namespace {

// Further sessions repeat their commands without being told.
constexpr size_t kEarlyMax = 256;

}  // namespace

QueueReplica::QueueReplica(const QueueReplicaConfig& config, GroupHandle* group,
                           QueueEventSinks sinks, std::shared_ptr<QueueScratch> scratch)
    : config_(config),
      group_(group),
      sinks_(sinks),
      machine_(queue::QueueConfig()),
      scratch_(scratch != nullptr ? std::move(scratch) : std::make_shared<QueueScratch>()) {}
QueueReplica::~QueueReplica() = default;

std::string QueueReplica::InitialState(const queue::QueueConfig& config) {
  return queue::Machine(config).TakeSnapshot().Serialize();
}

base::Bytes QueueReplica::StandIn() {
  return PackCommand(queue::AttachSession{
                         .session = queue::kSalvageSession, .epoch = SessionEpoch(1), .held = {}})
      .bytes;
}

// ---- State --------------------------------------------------------------------------------------

void QueueReplica::Apply(const raft::Entry& entry) {
  if (entry.type != raft::EntryType::kNormal || entry.payload.empty()) return;
  queue::Command& command = scratch_->command;
  queue::Effects& effects = scratch_->effects;
  const absl::StatusOr<QueueEntry::Head> head = QueueEntry::OpenHead(entry.payload);
  if (!head.ok() || !queue::DecodeCommandInto(head->command, command).ok()) {
    // All members fail in the same way, so their states remain equal. No leader proposes such an
    // entry.
    ++entries_not_understood_;
    command = queue::Tick();
  }
  if (base::IsPlanted<SessionPlantedBug::kStaleSettleAccepted>(config_.planted_bug)) {
    RenewSettlement();
  }
  static const queue::Command tick = queue::Tick();
  const auto* attach = std::get_if<queue::AttachSession>(&command);
  if (attach != nullptr) ForgetEarly(attach->session);  // The session has found the leader.
  const bool is_forgotten = attach != nullptr && head->known != SessionEpoch() &&
                            !Knows(attach->session, head->known, queue::Time(entry.time.value()));
  machine_.Apply(queue::EntryIndex(entry.id.index.value()), queue::Time(entry.time.value()),
                 is_forgotten ? tick : command, effects);
  if (is_forgotten) {
    effects.sessions.push_back({.kind = queue::SessionEventKind::kUnknown,
                                .session = attach->session,
                                .epoch = attach->epoch,
                                .number = {}});
  }
  for (const queue::ConsumerEvent& event : effects.consumers) {
    if (event.IsEnd()) has_lost_consumer_ = !event.of_link;
  }
  if (effects.remove == queue::RemoveResult::kRemoved && group_ != nullptr) group_->Removed();
  if (leader_) leader_->OnApplied(entry, command, effects);
}

Reply QueueReplica::LastResult() const {
  return QueueLeader::ResultOf(scratch_->command, scratch_->effects);
}

// Returns whether the queue still knows the session that was attached in the epoch `known`, at the
// time of this entry. The machine processes expired timeouts before the command. So a session whose
// timeout has expired still exists now, but would be ended, and created again by its own
// attachment.
bool QueueReplica::Knows(SessionId session, SessionEpoch known, queue::Time time) const {
  const std::optional<queue::SessionView> view = machine_.FindSession(session);
  if (!view.has_value() || view->epoch < known) return false;
  return !view->suspected_since.has_value() ||
         std::max(time, machine_.now()) - *view->suspected_since <
             machine_.config().consumer_disconnected_timeout;
}

// For the planted bug: makes the machine accept a settlement of any epoch.
void QueueReplica::RenewSettlement() {
  auto* settle = std::get_if<queue::Settle>(&scratch_->command);
  if (settle == nullptr) return;
  const std::optional<queue::SessionView> view = machine_.FindSession(settle->stamp.session);
  if (!view || view->epoch <= settle->stamp.epoch) return;
  settle->stamp.epoch = view->epoch;
  settle->stamp.number = view->last + 1;
}

StateMachine::Image QueueReplica::TakeImage() {
  return {.live = NeededEntries(), .state = machine_.TakeSnapshot().Serialize()};
}

base::IntervalSet QueueReplica::NeededEntries() const {
  base::IntervalSet entries = machine_.LiveEntries();
  if (leader_) leader_->AddClaims(&entries);
  return entries;
}

size_t QueueReplica::CountPendingLetters() const {
  return leader_ == nullptr ? 0 : leader_->pending_letters();
}

bool QueueReplica::HasClaims() const { return leader_ != nullptr && leader_->HasClaims(); }

bool QueueReplica::IsLive(raft::Index index) const {
  return !machine_.LivePositionsIn(queue::EntryIndex(index.value())).empty();
}

absl::Status QueueReplica::Restore(std::string_view state) {
  absl::StatusOr<queue::Machine> machine = queue::Machine::Restore(state);
  if (!machine.ok()) return machine.status();
  machine_ = *std::move(machine);
  has_lost_consumer_ = false;
  return absl::OkStatus();
}

// ---- Leading ------------------------------------------------------------------------------------

void QueueReplica::StartLeading(raft::Term) {
  leader_ = std::make_unique<QueueLeader>(config_, group_, sinks_, &machine_);
  if (has_lost_consumer_) leader_->ResumeWaitForConsumers();
  for (const Early& each : std::exchange(early_, {})) {
    SessionRefused invitation = each.refused;
    invitation.why = SessionRefusal::kAttachFirst;
    group_->Send(each.node, each.shard, invitation);
  }
}

void QueueReplica::StopLeading(NodeId leader) {
  if (leader_) leader_->Stop(leader);
  leader_.reset();
}

void QueueReplica::OnMessage(NodeId from, NodeId leader, SessionMessage message) {
  if (auto* command = std::get_if<SessionCommand>(&message)) {
    if (leader_) return leader_->OnCommand(from, std::move(*command));
    RefuseCommand(from, leader, *command);
  } else if (auto* request = std::get_if<Request>(&message)) {
    if (leader_) return leader_->OnRequest(from, std::move(*request));
    group_->Send(from, request->shard,
                 Reply{.id = request->id,
                       .code = absl::StatusCode::kUnavailable,
                       .text = "is not the leader",
                       .leader = leader,
                       .answer = {}});
  }  // The other messages are for sessions.
}

void QueueReplica::RefuseCommand(NodeId from, NodeId leader, const SessionCommand& command) {
  const SessionRefused refused{.session = command.session,
                               .epoch = command.epoch,
                               .number = command.number,
                               .why = SessionRefusal::kNotLeader,
                               .leader = leader,
                               .retry_after = {}};
  ForgetEarly(command.session);
  if (early_.size() < kEarlyMax) {
    early_.push_back({.node = from, .shard = command.shard, .refused = refused});
  }
  group_->Send(from, command.shard, refused);
}

void QueueReplica::ForgetEarly(SessionId session) {
  std::erase_if(early_, [session](const Early& each) { return each.refused.session == session; });
}

void QueueReplica::OnRead(uint64_t tag, absl::StatusOr<std::vector<raft::Entry>> entries) {
  if (leader_) leader_->OnRead(tag, entries);
}
void QueueReplica::OnNode(NodeId node, NodeNews news, Incarnation incarnation) {
  if (leader_) leader_->OnNode(node, news, incarnation);
}

std::optional<raft::LogTime> QueueReplica::NextDeadline() const {
  return leader_ == nullptr ? std::nullopt : leader_->NextDeadline();
}
void QueueReplica::OnDeadline() {
  if (leader_) leader_->OnDeadline();
}
void QueueReplica::Flush() {
  if (leader_) leader_->Flush();
}

void QueueReplica::ConfirmDeadLetters(queue::ConfirmDeadLetters answers) {
  if (leader_) leader_->ConfirmDeadLetters(std::move(answers));
}

absl::Status QueueReplica::read_fault() const {
  return leader_ == nullptr ? absl::OkStatus() : leader_->read_fault();
}

}  // namespace warren::replication
