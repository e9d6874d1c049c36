#include "replication/session/queue_leader.h"

#include <algorithm>
#include <span>

#include "absl/time/time.h"

#include "base/crc32c.h"
#include "queue/command_codec.h"
#include "queue/salvage.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_entry.h"

namespace warren::replication {
namespace {

// The decoded command shares its payload, and stays until the next one, to save allocations.
constexpr size_t kKeptPayloadBytesMax = 4096;
constexpr absl::Duration kPostponedTickRetry = absl::Milliseconds(250);

raft::LogTime After(raft::LogTime time, absl::Duration span) {
  return time + static_cast<uint64_t>(std::max<int64_t>(0, absl::ToInt64Microseconds(span)));
}

bool IsNumbered(const queue::Command& command) { return StampOf(command) != nullptr; }

bool HasLowPriority(const queue::Publish& publish) {
  return std::ranges::any_of(publish.messages, [](const queue::NewMessage& message) {
    return message.priority && *message.priority < queue::QueueConfig::kNormalPriority;
  });
}

// Returns 0 if every version can apply the command.
uint32_t MachineVersionFor(const queue::Settle& settle) {
  uint32_t version = 0;
  for (const queue::Settlement& each : settle.settlements) {
    if (each.verdict == queue::Verdict::kDamaged) return queue::Machine::kDamageVersion;
    if (!each.annotations.empty()) version = queue::Machine::kAnnotationsVersion;
  }
  return version;
}

uint32_t MachineVersionFor(uint32_t protocol) {
  if (protocol >= kProtocolEras) return queue::Machine::kErasVersion;
  if (protocol >= kProtocolBalances) return queue::Machine::kBalanceVersion;
  return protocol >= kProtocolMirroredQueues ? 2 : 1;
}

}  // namespace

QueueLeader::QueueLeader(const QueueReplicaConfig& config, GroupHandle* group,
                         QueueEventSinks sinks, const queue::Machine* machine)
    : config_(config),
      group_(group),
      sinks_(sinks),
      machine_(machine),
      reader_(group, config.read_cache_bytes_max, sinks.events) {
  if (const auto salvage = machine->FindSession(queue::kSalvageSession))
    Housekeep(queue::DetachSession{.session = salvage->session, .epoch = salvage->epoch});
  if (!machine->ListSessions().empty()) {
    unclaimed_at_ = After(group->Clock(), config.unclaimed_timeout);
  }
  const bool kept = machine->config().dead_letter == queue::DeadLetterStrategy::kAtLeastOnce ||
                    machine->GetCounts().dead_letters > 0;
  if (kept && sinks.dead_letters != nullptr) Housekeep(queue::ResendDeadLetters());
  // The period of `expires` begins with the first entry, and the creator may have failed to send
  // one.
  if (machine->config().expires && !unclaimed_at_ && !machine->NextDeadline())
    Housekeep(queue::Tick());
}

// ---- Commands of sessions -----------------------------------------------------------------------

void QueueLeader::OnCommand(NodeId from, SessionCommand&& command) {
  const bool is_large = command.payload.bytes.size() > kKeptPayloadBytesMax;
  const bool whole = base::Crc32c(command.payload.bytes.view()) == command.payload.crc &&
                     entry_.Open(command.payload.bytes).ok() &&
                     queue::DecodeCommandInto(entry_.command(), command_).ok();
  if (!whole) {
    Refuse(from, command, SessionRefusal::kDamaged, command.number);
  } else if (const auto* attach = std::get_if<queue::AttachSession>(&command_)) {
    LetAttach(from, std::move(command), *attach);
  } else if (const auto* detach = std::get_if<queue::DetachSession>(&command_)) {
    if (detach->session == command.session && detach->epoch == command.epoch) {
      LetDetach(from, std::move(command));
    }
  } else if (IsNumbered(command_)) {
    LetNumbered(from, std::move(command), command_);
  } else {
    Refuse(from, command, SessionRefusal::kDamaged, command.number);
  }
  if (!is_large) return;
  entry_ = QueueEntry();
  if (auto* publish = std::get_if<queue::Publish>(&command_)) publish->messages.clear();
}

void QueueLeader::LetAttach(NodeId from, SessionCommand&& command,
                            const queue::AttachSession& attach) {
  if (attach.session != command.session || attach.epoch != command.epoch) {
    Refuse(from, command, SessionRefusal::kDamaged, command.number);
    return;
  }
  LeaderSession& session = sessions_.FindOrAdd(command.session);
  if (attach.epoch <= std::max(session.epoch, session.attaching)) return;  // Delayed or repeated.
  session.node = from;
  session.shard = command.shard;
  session.attaching = attach.epoch;
  const SessionPart part{.session = command.session, .epoch = command.epoch, .number = {}};
  batch_.push_back({.payload = std::move(command.payload), .origin = part});
}

void QueueLeader::LetDetach(NodeId from, SessionCommand&& command) {
  const LeaderSession* session = sessions_.Find(command.session);
  if (session == nullptr || session->epoch != command.epoch) {
    Refuse(from, command, SessionRefusal::kAttachFirst, command.number);
    return;
  }
  const SessionPart part{.session = command.session, .epoch = command.epoch, .number = {}};
  batch_.push_back({.payload = std::move(command.payload), .origin = part});
}

void QueueLeader::LetNumbered(NodeId from, SessionCommand&& command, const queue::Command& parsed) {
  const queue::Stamp& stamp = *StampOf(parsed);
  const bool same = stamp.session == command.session && stamp.epoch == command.epoch &&
                    stamp.number == command.number;
  const bool is_publish = std::holds_alternative<queue::Publish>(parsed);
  const bool fits = is_publish ? entry_.slots() == std::get<queue::Publish>(parsed).messages.size()
                               : entry_.slots() == 0;
  if (!same || !fits) {
    Refuse(from, command, SessionRefusal::kDamaged, command.number);
    return;
  }
  LeaderSession* session = sessions_.FindAttached(command.session);
  const SessionPart part{.session = command.session,
                         .epoch = command.epoch,
                         .number = command.number,
                         .again = command.again,
                         .is_publish = is_publish};
  if (base::IsPlanted<SessionPlantedBug::kStaleSettleAccepted>(config_.planted_bug) &&
      session != nullptr && command.epoch < session->epoch &&
      std::holds_alternative<queue::Settle>(parsed)) {
    batch_.push_back({.payload = std::move(command.payload), .origin = {}});
    return;
  }
  if (session == nullptr || session->epoch != command.epoch) {
    Refuse(from, command, SessionRefusal::kAttachFirst, command.number);
    return;
  }
  // The command is pending or has been executed. The next outcome tells the session that this node
  // still leads, and whether an earlier outcome was lost.
  if (command.number < session->next && !command.again) {
    session->line.Probed();
    return sessions_.Touch(*session);
  }
  if (command.number > session->next) {
    if (!std::exchange(session->is_refused, true)) {
      Refuse(from, command, SessionRefusal::kGap, session->next);
    }
    return;
  }
  if (is_publish && command.number == session->next && !group_->TakesMessages()) {
    session->is_refused = true;
    Refuse(from, command, SessionRefusal::kBusy, command.number);
    return;
  }
  if (command.number == session->next) {
    session->next = session->next + 1;
    session->is_refused = false;
    if (const auto* const attach = std::get_if<queue::AttachConsumer>(&parsed)) {
      DetachSuspectedRivals(command.session, *attach);
      if (!IsOfSuspectedNode(command.session)) DetachOvertaken(/*has_new_consumer=*/true);
    }
  }
  if (is_publish && !machine_->config().max_priority &&
      HasLowPriority(std::get<queue::Publish>(parsed)))
    UpgradeFirst();
  // Its sender knows that all nodes support that version.
  if (const auto* const settle = std::get_if<queue::Settle>(&parsed)) {
    if (const uint32_t version = MachineVersionFor(*settle); version > 0) UpgradeFirst(version);
  }
  batch_.push_back({.payload = std::move(command.payload), .origin = part});
}

void QueueLeader::Refuse(NodeId to, const SessionCommand& command, SessionRefusal why,
                         SessionNumber number) {
  group_->Send(to, command.shard,
               SessionRefused{.session = command.session,
                              .epoch = command.epoch,
                              .number = number,
                              .why = why,
                              .leader = {},
                              .retry_after = config_.busy_retry});
}

void QueueLeader::NotifyEnd(NodeId to, ShardNo shard, SessionId session, SessionEpoch epoch,
                            SessionEnd fate) {
  Outcome outcome;
  outcome.session = session;
  outcome.epoch = epoch;
  outcome.fate = fate;
  group_->Send(to, shard, std::move(outcome));
}

// ---- Proposing ----------------------------------------------------------------------------------

void QueueLeader::Housekeep(const queue::Command& command, Origin origin) {
  batch_.push_back({.payload = PackCommand(command), .origin = origin});
}

// A queue is upgraded only when it writes an entry anyway; to version 2 only if those rules make a
// difference for it. A queue with eras needs this leader's era even while the node does not know
// the protocol version yet.
void QueueLeader::UpgradeFirst(uint32_t version_min) {
  const uint32_t version =
      std::max({MachineVersionFor(group_->protocol()), machine_->version(), version_min});
  const queue::Era era(version >= queue::Machine::kErasVersion ? group_->nonce() : 0);
  const bool is_current = machine_->version() == version && machine_->eras().current() == era;
  if (is_current || upgraded_to_ >= version) return;
  upgraded_to_ = version;
  batch_.insert(batch_.begin(),
                Proposal{.payload = PackCommand(queue::Upgrade{version, era}), .origin = {}});
}

void QueueLeader::ProposeBatch() {
  if (machine_->config().expires || group_->protocol() >= kProtocolBalances ||
      machine_->version() >= queue::Machine::kErasVersion)
    UpgradeFirst();
  size_t from = 0;
  size_t count = batch_.size();
  while (from < batch_.size()) {
    count = std::min(count, batch_.size() - from);
    payloads_.clear();
    for (size_t i = 0; i < count; ++i) payloads_.push_back(batch_[from + i].payload);
    const raft::StepResult result = group_->Propose(payloads_);
    if (result.outcome == raft::Outcome::kDone) {
      OnProposed(result.first, from, from + count);
      from += count;
    } else if (count > 1 && (result.outcome == raft::Outcome::kBusy ||
                             result.outcome == raft::Outcome::kTooLarge)) {
      count = (count + 1) / 2;  // All or none are accepted: fewer may fit.
    } else {
      OnRefused(result.outcome, from);
      break;
    }
  }
  payloads_.clear();
  if (from >= batch_.size()) batch_.clear();
}

void QueueLeader::OnProposed(raft::EntryId first, size_t from, size_t to) {
  proposed_ = first.index + (to - from - 1);
  for (size_t i = from; i < to; ++i) {
    Origin& origin = batch_[i].origin;
    if (const auto* part = std::get_if<SessionPart>(&origin)) {
      if (!base::IsPlanted<SessionPlantedBug::kConfirmBeforeQuorum>(config_.planted_bug) ||
          !part->is_publish)
        continue;
      if (LeaderSession* session = sessions_.Notify(part->session)) {
        session->line.Published({.number = part->number, .refused = {}});
        session->line.Applied(part->number);
      }
    } else if (!std::holds_alternative<std::monostate>(origin)) {
      under_way_.PushBack(
          {.id = {.index = first.index + (i - from), .term = first.term}, .origin = origin});
    }
  }
}

// No proposal from here on was accepted. Sessions repeat their commands; housekeeping commands are
// kept.
void QueueLeader::OnRefused(raft::Outcome why, size_t from) {
  const bool leads = why == raft::Outcome::kBusy || why == raft::Outcome::kTransferring ||
                     why == raft::Outcome::kTooLarge;
  std::vector<Proposal> kept;
  for (size_t i = from; i < batch_.size(); ++i) {
    Proposal& proposal = batch_[i];
    if (const auto* asker = std::get_if<Asker>(&proposal.origin)) {
      Answer(*asker,
             {.id = asker->id,
              .code = leads ? absl::StatusCode::kResourceExhausted : absl::StatusCode::kUnavailable,
              .text = leads ? "too many requests are pending" : "is not the leader any more",
              .leader = {},
              .answer = {}});
      continue;
    }
    const auto* part = std::get_if<SessionPart>(&proposal.origin);
    if (part == nullptr) {
      if (why != raft::Outcome::kTooLarge || i != from) kept.push_back(std::move(proposal));
      continue;
    }
    LeaderSession* session = sessions_.Find(part->session);
    if (session == nullptr) continue;
    const bool attaches = part->number == SessionNumber();
    if (attaches && session->attaching == part->epoch) {
      session->attaching = {};
      sessions_.Touch(*session);
    }
    if (!attaches && !part->again) {
      if (session->epoch != part->epoch || session->next <= part->number)
        continue;  // The session has already been told.
      session->next = part->number;
      session->is_refused = true;
    }
    const bool too_large = why == raft::Outcome::kTooLarge && i == from;
    const SessionRefusal told = too_large ? SessionRefusal::kDamaged
                                : leads   ? SessionRefusal::kBusy
                                          : SessionRefusal::kNotLeader;
    group_->Send(session->node, session->shard,
                 SessionRefused{.session = part->session,
                                .epoch = part->epoch,
                                .number = part->number,
                                .why = told,
                                .leader = {},
                                .retry_after = config_.busy_retry});
  }
  batch_ = std::move(kept);
  if (!batch_.empty()) RetryAfter(config_.busy_retry);
}

// ---- Time ---------------------------------------------------------------------------------------

raft::LogTime QueueLeader::FromNow(absl::Duration delay) const {
  return After(group_->Clock(), delay);
}

void QueueLeader::RetryAfter(absl::Duration delay) { retry_at_ = FromNow(delay); }

std::optional<raft::LogTime> QueueLeader::NextDeadline() const {
  std::optional<raft::LogTime> next = retry_at_;
  const auto consider = [&next](std::optional<raft::LogTime> time) {
    if (time && (!next || *time < *next)) next = time;
  };
  consider(unclaimed_at_);
  if (fates_ != nullptr) consider(fates_->due);
  if (vacancy_) consider(vacancy_->check_at);
  for (const auto& [node, at] : suspect_at_) consider(at);
  for (const auto& [node, at] : detach_at_) consider(at);
  if (const std::optional<queue::Time> due = machine_->NextDeadline(); due && !tick_under_way_) {
    consider(std::max(raft::LogTime(due->value()), no_tick_before_));
  }
  return next;
}

void QueueLeader::OnDeadline() {
  const raft::LogTime now = group_->Clock();
  if (retry_at_ && *retry_at_ <= now) {
    retry_at_.reset();
    reader_.Retry();
    PumpDeadLetters();
  }
  SuspectPostponed();
  if (unclaimed_at_ && *unclaimed_at_ <= now) {
    unclaimed_at_.reset();
    SuspectUnclaimed();
  }
  DetachFenced();
  if (fates_ != nullptr && fates_->due <= now) ProposeFates();
  if (vacancy_ && vacancy_->check_at <= now) ReportIfAbandoned();
  const std::optional<queue::Time> due = machine_->NextDeadline();
  if (!due || due->value() > now.value() || tick_under_way_) return;
  if (sinks_.events != nullptr && sinks_.events->PostponesTicks(group_->group())) {
    no_tick_before_ = FromNow(kPostponedTickRetry);
    return;
  }
  // The queue must not expire before the messages whose expiry was postponed.
  if (std::exchange(no_tick_before_, {}) != raft::LogTime() && machine_->config().expires)
    Housekeep(queue::Touch());
  tick_under_way_ = true;
  Housekeep(queue::Tick(), TickPart());
}

void QueueLeader::Flush() {
  if (const uint64_t lost =
          group_->protocol() >= kProtocolDamageCounts ? group_->TakeLostEntries() : 0) {
    UpgradeFirst(queue::Machine::kDamageVersion);
    Housekeep(queue::CountLostEntries{static_cast<uint32_t>(std::min<uint64_t>(lost, UINT32_MAX))});
  }
  // Each proposal causes another flush, so housekeeping that was refused waits for its retry.
  const auto is_requested = [](const Proposal& each) {
    return std::holds_alternative<SessionPart>(each.origin) ||
           std::holds_alternative<Asker>(each.origin);
  };
  if (retry_at_ ? std::ranges::any_of(batch_, is_requested) : !batch_.empty()) ProposeBatch();
  sessions_.Send(group_);
  reader_.SendReads();
  reader_.Trim();
  if (reader_.HasFailed() && !retry_at_) RetryAfter(config_.busy_retry);
}

void QueueLeader::Stop(NodeId leader) {
  sessions_.Send(group_);
  for (const auto& [id, session] : sessions_.all()) {
    if (session->is_over) continue;
    group_->Send(session->node, session->shard,
                 SessionRefused{.session = id,
                                .epoch = std::max(session->epoch, session->attaching),
                                .number = session->next,
                                .why = SessionRefusal::kNotLeader,
                                .leader = leader,
                                .retry_after = {}});
  }
  const auto give_up = [this, leader](const Origin& origin) {
    const auto* asker = std::get_if<Asker>(&origin);
    if (asker == nullptr) return;
    Answer(*asker,
           {.id = asker->id,
            .code = absl::StatusCode::kUnavailable,
            .text = "is not the leader any more, so the request may or may not have been executed",
            .leader = leader,
            .answer = {}});
  };
  for (const UnderWay& each : under_way_) give_up(each.origin);
  for (const Proposal& each : batch_) give_up(each.origin);
  for (const Peek& each : peeks_) give_up(each.asker);
  // The next leader repeats only the others.
  if (dead_letters_.unkept() > 0)
    sinks_.dead_letters->OnDeadLettersLost(group_->group(), dead_letters_.unkept());
}

}  // namespace warren::replication
