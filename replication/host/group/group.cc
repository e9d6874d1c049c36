#include "replication/host/group/group.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/rng.h"
#include "base/status_macros.h"
#include "raft/quorum.h"

namespace warren::replication {
namespace {

constexpr size_t kReplayBytesPerRead = size_t{1} << 20;  // Bytes per read.

// Returns an entry of the leader that differs from a committed one. Raft rules that out, unless a
// majority has lost entries without noticing. The core would acknowledge it without comparing.
std::optional<raft::EntryId> FindContradiction(const raft::Core& core,
                                               const raft::Message& message) {
  if (message.type != raft::MessageType::kAppend || message.term < core.term()) return std::nullopt;
  const raft::Index commit = core.commit();
  const auto contradicts = [&core, commit](raft::EntryId id) {
    if (id.index > commit || id.term == raft::Term()) return false;
    const std::optional<raft::Term> own = core.TermAt(id.index);
    return own ? *own != id.term : id.term > core.TermAt(commit).value_or(id.term);
  };
  const raft::EntryId previous{.index = message.index, .term = message.log_term};
  if (contradicts(previous)) return previous;
  for (const raft::Entry& entry : message.entries) {
    if (entry.id.index > commit) break;
    if (contradicts(entry.id)) return entry.id;
  }
  return std::nullopt;
}

// The seed for election timeouts: different for each member and each start.
uint64_t SeedOf(GroupId group, NodeId node, Incarnation incarnation) {
  return base::Rng(group.value(), node.value()).Fork(incarnation.value()).Next();
}

// The nanoseconds of the clock are random enough, and a simulation can repeat them. The result has
// 42 bits, so that a machine can store it with each entry.
uint64_t NonceOf(GroupId group, const GroupPorts& ports) {
  const auto now = static_cast<uint64_t>(absl::ToUnixNanos(ports.clock().WallNow()));
  return base::Rng(now, SeedOf(group, ports.self(), ports.incarnation())).Next() >> 22 | 1;
}

// Makes the sender ask another member at once.
Reply NotReadyReply(const Request& request, NodeId leader) {
  return {.id = request.id,
          .code = absl::StatusCode::kUnavailable,
          .text = "this replica is not ready",
          .leader = leader,
          .answer = {}};
}

}  // namespace

Group::Group(GroupId id, const GroupConfig& config, GroupPorts* ports, const MachineKinds& machines,
             HostBug bug)
    : id_(id),
      config_(config),
      ports_(ports),
      machines_(machines),
      nonce_(NonceOf(id, *ports)),
      bug_(bug) {}

Group::~Group() = default;

// ---- Creation and recovery

absl::StatusOr<std::unique_ptr<Group>> Group::Begin(const GroupSpec& spec,
                                                    const GroupConfig& config, GroupPorts* ports,
                                                    const MachineKinds& machines, HostBug bug) {
  std::unique_ptr<Group> group(new Group(spec.group, config, ports, machines, bug));
  raft::Recovered first = FirstOf(spec, ports->incarnation());
  WARREN_RETURN_IF_ERROR(group->RestoreMachine(first.snapshot));
  if (spec.durability == Durability::kInMemory) {
    group->storage_ = Storage::kInMemory;
    WARREN_RETURN_IF_ERROR(ports->log().CreateInMemory(spec.group, first, {}));
  } else {
    WARREN_RETURN_IF_ERROR(ports->log().Create(spec.group, first, {}));
  }
  group->writes_.PushSubmitted({});
  WARREN_RETURN_IF_ERROR(group->StartCore(std::move(first)));
  return group;
}

absl::StatusOr<std::unique_ptr<Group>> Group::BeginEmpty(Empty empty, const GroupConfig& config,
                                                         GroupPorts* ports,
                                                         const MachineKinds& machines,
                                                         HostBug bug) {
  std::unique_ptr<Group> group(new Group(empty.group, config, ports, machines, bug));
  raft::Recovered first;
  first.hard_state.amnesiac = empty.is_amnesiac && !base::IsPlanted<HostBug::kAmnesiacCounted>(bug);
  first.incarnation = ports->incarnation();
  WARREN_RETURN_IF_ERROR(ports->log().Create(empty.group, first, {}));
  group->writes_.PushSubmitted({});
  WARREN_RETURN_IF_ERROR(group->StartCore(std::move(first)));
  return group;
}

absl::StatusOr<std::unique_ptr<Group>> Group::Recover(const log::RecoveredGroup& recovered,
                                                      const GroupConfig& config, GroupPorts* ports,
                                                      const MachineKinds& machines, HostBug bug) {
  std::unique_ptr<Group> group(new Group(recovered.group, config, ports, machines, bug));
  WARREN_ASSIGN_OR_RETURN(base::IntervalSet missing, group->StillNeeded(recovered));
  if (missing.empty()) {
    WARREN_RETURN_IF_ERROR(group->StartWithCompleteLog());
    return group;
  }
  group->Log().Warning("group.repairing", {{"missing", missing.size()}});
  group->StartFetching(std::move(missing));
  return group;
}

// Returns the missing entries that are still needed. Entries that were consumed after the snapshot
// are also missing after an installation, and possibly no other member can confirm any more that
// they are dead. So this applies all committed entries to the machine, and returns the missing ones
// that are still live. The machine keeps this state and can answer the same request of other
// members.
absl::StatusOr<base::IntervalSet> Group::StillNeeded(const log::RecoveredGroup& found) {
  const bool below = found.snapshot != nullptr && !found.missing.empty() &&
                     *found.missing.Last() <= found.base.id.index.value();
  if (!below) return found.missing;
  WARREN_RETURN_IF_ERROR(RestoreMachine(found.snapshot));
  const raft::Index last = std::min(found.hard_state.commit, found.last.index);
  for (raft::Index next = applied_.index() + 1; next <= last; next = applied_.index() + 1) {
    const auto entries = ports_->log().Read(id_, next, last, kReplayBytesPerRead);
    if (!entries.ok()) return found.missing;
    for (const raft::Entry& entry : *entries) {
      const bool is_command = entry.type == raft::EntryType::kNormal && !entry.payload.empty();
      const absl::Status applied = is_command ? ApplyToMachine(entry) : absl::OkStatus();
      if (!applied.ok()) return applied;
      applied_.Pass(entry);
    }
  }
  base::IntervalSet needed;
  for (auto run = found.missing.NextRun(0); run.has_value();
       run = found.missing.NextRun(run->last + 1)) {
    for (uint64_t index = run->first; index <= run->last; ++index) {
      if (machine_->IsLive(raft::Index(index))) needed.InsertRange(index, index);
    }
  }
  return needed;
}

absl::Status Group::StartCore(raft::Recovered recovered) {
  raft::Config config = config_.core;
  config.id = ports_->self();
  config.seed = SeedOf(id_, config.id, ports_->incarnation());
  WARREN_ASSIGN_OR_RETURN(raft::Core core, raft::Core::Create(config, std::move(recovered)),
                          absl::StrCat("group ", id_.value()));
  core_.emplace(std::move(core));
  if (traits_.announces_commits) core_->SendCommitsAtOnce();
  ports_->Touch(id_);
  return absl::OkStatus();
}

// The caller gives the machine its state. A replica that was created by a message has a core before
// it learns its kind.
absl::Status Group::MakeMachine(GroupKind kind) {
  const auto found = machines_.find(kind);
  kind_ = kind;
  traits_ = TraitsOf(machines_, kind);
  machine_ = found == machines_.end() ? nullptr : found->second.make(this);
  if (machine_ == nullptr) return UnknownKindError(id_, kind, self());
  if (core_.has_value() && traits_.announces_commits) core_->SendCommitsAtOnce();
  return absl::OkStatus();
}

// Starts a replica whose log is complete. If reading it reveals new damage, repairs that first.
absl::Status Group::StartWithCompleteLog() {
  WARREN_ASSIGN_OR_RETURN(const log::RecoveredGroup found, ports_->log().Describe(id_));
  raft::Recovered recovered = log::ToRecovered(found);
  recovered.incarnation = ports_->incarnation();
  for (raft::Index next = found.base.id.index + 1; next <= found.last.index;) {
    auto read = ports_->log().Read(id_, next, found.last.index, SIZE_MAX);
    if (absl::IsDataLoss(read.status())) {
      auto now = ports_->log().Describe(id_);
      if (now.ok() && now->missing.NextRun(next.value()).has_value()) {
        StartFetching(std::move(now->missing));
        return absl::OkStatus();
      }
    }
    WARREN_ASSIGN_OR_RETURN(std::vector<raft::Entry> entries, std::move(read),
                            absl::StrCat("group ", id_.value()));
    next = entries.back().id.index + 1;
    std::move(entries.begin(), entries.end(), std::back_inserter(recovered.entries));
  }
  if (found.snapshot != nullptr) WARREN_RETURN_IF_ERROR(RestoreMachine(found.snapshot));
  return StartCore(std::move(recovered));
}

absl::Status Group::RestoreMachine(const raft::SnapshotRef& snapshot) {
  WARREN_ASSIGN_OR_RETURN(const KindAndState sealed, OpenState(snapshot->state),
                          absl::StrCat("group ", id_.value()));
  if (machine_ == nullptr || kind_ != sealed.kind) WARREN_RETURN_IF_ERROR(MakeMachine(sealed.kind));
  WARREN_RETURN_IF_ERROR(machine_->Restore(sealed.state()), absl::StrCat("group ", id_.value()));
  WARREN_RETURN_IF_ERROR(RestoreResults(sealed.results.view()),
                         absl::StrCat("group ", id_.value()));
  succession_.set_copy_version(sealed.copy_version);
  succession_.SetLegacy({.index = sealed.legacy_index, .bytes = sealed.legacy});
  applied_.Restore(*snapshot, sealed);
  snapshots_.OnRestored(Position(), machine_->LiveBytes());
  cached_.Clear();
  return absl::OkStatus();
}

void Group::Fail(const absl::Status& why) {
  if (!fault_.ok()) return;
  fault_ = why;
  Log().Error("group.failed", {{"why", why.ToString()}});
  if (lead_.StopServing() && machine_ != nullptr) machine_->StopLeading(NodeId());
  if (gate_ != nullptr) gate_->EndTerm();
  StopFetching();
}

// ---- Events

raft::StepResult Group::Step(const raft::Event& event) {
  // It would take the votes of the other members, but never store its own.
  if (std::holds_alternative<raft::Campaign>(event) && IsHung()) {
    return {.outcome = raft::Outcome::kRefused, .first = {}};
  }
  return core_->Step(event);
}

void Group::OnRaft(const raft::Message& message) {
  if (!IsRunning()) return;
  ports_->Touch(id_);
  if (IsStalled(self()) || IsOutdated()) return ReceiveWhileStalled(message);
  if (const std::optional<raft::EntryId> entry = FindContradiction(*core_, message)) {
    return Fail(absl::DataLossError(absl::StrCat(
        "this replica has committed another entry ", entry->index.value(),
        " than its leader. The nodes were probably restored from copies of different times; see "
        "'Back up the data directory' in docs/operations.md")));
  }
  Step(raft::Received{message});
  if (message.type == raft::MessageType::kPreVote) CampaignIfAhead(message);
}

void Group::OnToLeader(NodeId from, SessionMessage message) {
  auto* const request = std::get_if<Request>(&message);
  if (machine_ == nullptr || !fault_.ok()) {
    if (request == nullptr) return;  // A session repeats its commands.
    return Send(from, request->shard, NotReadyReply(*request, leader()));
  }
  ports_->Touch(id_);
  const auto* const command = std::get_if<SessionCommand>(&message);
  lead_.OnMessage(command != nullptr && command->may_wait);
  if (request != nullptr &&
      (!request->ticket.IsNone() || std::holds_alternative<GetTicket>(request->what))) {
    return OnTicketRequest(from, std::move(*request));
  }
  if (lead_.serves() && request != nullptr && AnswerWithoutMachine(from, *request)) return;
  machine_->OnMessage(from, leader(), std::move(message));
}

bool Group::MayLeave(const GroupMembers& members) const {
  const bool is_member =
      std::find(members.nodes.begin(), members.nodes.end(), self()) != members.nodes.end();
  const bool is_idle =
      writes_.empty() && serving_.empty() && reads_.empty() && !repair_.IsStoringInstall();
  if (is_member || !members.settled || lead_.serves() || !is_idle) return false;
  if (!core_.has_value()) return true;  // It waits for entries that no member needs to send.
  // Newer entries come from a leader that has added this node again after the answer.
  const raft::EntryId last = core_->last();
  return last.term < members.term || last.index <= members.commit;
}

void Group::OnNode(NodeId node, NodeNews news, Incarnation incarnation) {
  if (repair_.fetcher() != nullptr && news != NodeNews::kTrusted) {
    repair_.Change(ports_->fetch_budget(), [node](Fetcher& fetcher) { fetcher.OnNodeLost(node); });
  }
  if (repair_.fetcher() != nullptr) ports_->Touch(id_);
  if (!IsRunning()) return;
  ports_->Touch(id_);
  if (news == NodeNews::kTrusted && leader() == node && elections_.TrustLeader()) {
    Step(raft::LeaderTrusted{});
  }
  if (core_->role().role == raft::Role::kLeader && news != NodeNews::kTrusted) {
    Step(raft::PeerUnreachable{node});
    if (sent_snapshots_.Remove(node)) Step(raft::SnapshotReport{.peer = node, .delivered = false});
  }
  if (lead_.serves()) machine_->OnNode(node, news, incarnation);
}

void Group::WantSnapshot() {
  snapshots_.Want();
  ports_->Touch(id_);
}

void Group::Tick() {
  if (!IsRunning()) return;
  const bool idle = core_->role().role == raft::Role::kLeader && writes_.empty();
  if (base::IsPlanted<HostBug::kLastCommitNeverSent>(bug_) && idle) return;
  const base::MonotonicTime now = ports_->clock().Now();
  TickElections(now);
  WatchMembers(now);
  RepeatEagerCampaign();
  EndLateSnapshots(now);
  // Most ticks only count the time until the last commit is announced.
  const bool only_counts = !leader().IsNone() && !core_->HasOutput() && core_->WantsTick() &&
                           repair_.fetcher() == nullptr && promotions_.learners().empty() &&
                           lag_ == nullptr && serving_.empty();
  if (!only_counts) ports_->Touch(id_);
}

void Group::EndLateSnapshots(base::MonotonicTime now) {
  bool is_needed = false;
  for (const NodeId late : sent_snapshots_.TakeLate(now, config_.fetch_timeout)) {
    for (const raft::PeerStatus& peer : core_->GetStatus().peers) {
      is_needed |= peer.node == late && peer.progress.state == raft::ProgressState::kSnapshot;
    }
    Step(raft::SnapshotReport{.peer = late, .delivered = false});
  }
  if (is_needed) sent_snapshots_.DoubleTimeout();
}

void Group::OnDeadline() {
  if (!lead_.serves()) return;
  ports_->Touch(id_);
  machine_->OnDeadline();
}

void Group::OnReach() {
  if (!IsRunning()) return;
  const raft::NodeSet& reached = ports_->reached();
  const raft::Membership& members = core_->membership();
  const auto vote = [&reached](NodeId node) { return std::optional<bool>(reached.Contains(node)); };
  const bool quorum =
      raft::JointCountVotes(members.voters, members.outgoing, vote) == raft::VoteResult::kWon;
  if (!elections_.ChangeQuorum(quorum)) return;
  ports_->Touch(id_);
  Step(raft::QuorumReachable{quorum});
}

// ---- Linearizable reads

void Group::StartRead(raft::ReadId id) {
  if (!IsRunning()) return;
  ports_->Touch(id_);
  Step(raft::ReadRequest{id});
}

raft::ReadId Group::TakeReadyRead() { return reads_.TakeReady(applied_.index()); }

// ---- State

NodeId Group::leader() const { return core_.has_value() ? core_->leader() : NodeId(); }

raft::NodeSet Group::Members() const {
  if (core_.has_value()) return core_->membership().AllMembers();
  const auto found = ports_->log().Describe(id_);
  if (!found.ok() || found->snapshot == nullptr) return {};
  return found->snapshot->membership.AllMembers();
}

Group::LogSummary Group::SummariseLog() const {
  if (core_.has_value()) return {core_->last(), core_->last().index, repair_.given_up()};
  const auto found = ports_->log().Describe(id_);
  if (!found.ok()) return {};
  return {found->last, std::max(found->base.id.index, applied_.index()), repair_.given_up()};
}

bool Group::WantsTick() const { return IsRunning() && (core_->WantsTick() || MustHandOver()); }

std::optional<raft::LogTime> Group::NextDeadline() const {
  return lead_.serves() ? machine_->NextDeadline() : std::nullopt;
}

GroupView Group::View() const {
  GroupView view;
  view.group = id_;
  view.durability = durability();
  view.whole = repair_.fetcher() == nullptr;
  if (repair_.fetcher() != nullptr) view.missing = repair_.fetcher()->missing();
  view.leads = lead_.serves();
  if (core_.has_value()) {
    view.core = core_->GetStatus();
    // The core learns of a new learner only when its entry is applied.
    for (const NodeId node : promotions_.learners()) {
      if (lead_.serves() && !view.core->membership.Contains(node))
        view.core->peers.push_back({.node = node, .progress = {}});
    }
  }
  if (!fault_.ok()) view.fault = fault_.ToString();
  return view;
}

// ---- GroupHandle, for the machine

bool Group::HasRoom() const { return durability() == Durability::kInMemory || ports_->HasRoom(); }

raft::StepResult Group::Propose(std::span<const SealedPayload> payloads) {
  if (!IsRunning()) return {.outcome = raft::Outcome::kNoLeader, .first = {}};
  if (!HasRoom() || ports_->AwaitsClock()) return {.outcome = raft::Outcome::kBusy, .first = {}};
  std::vector<base::Bytes> bytes;
  std::vector<uint32_t> crcs;
  bytes.reserve(payloads.size());
  crcs.reserve(payloads.size());
  for (const SealedPayload& payload : payloads) {
    bytes.push_back(payload.bytes);
    crcs.push_back(payload.crc);
  }
  ports_->Touch(id_);
  const base::MonotonicTime now = ports_->clock().Now();
  const raft::LogTime time = base::IsPlanted<HostBug::kWallClockInLog>(bug_)
                                 ? WallTime()
                                 : lead_.clock().Stamp(now, ports_->ClusterTime());
  const raft::StepResult result =
      Step(raft::Propose{.payloads = bytes, .clock = time, .crcs = crcs});
  if (gate_ != nullptr && gate_->IsWaitingForMachine() && result.outcome == raft::Outcome::kDone) {
    for (const SealedPayload& payload : payloads) gate_->OnProposed(TicketIn(payload.bytes));
  }
  if (result.outcome == raft::Outcome::kDone) lead_.OnProposed(result.first.index, now);
  return result;
}

raft::StepResult Group::ProposeAt(const SealedPayload& payload, raft::LogTime time) {
  if (!IsRunning()) return {.outcome = raft::Outcome::kNoLeader, .first = {}};
  if (!HasRoom()) return {.outcome = raft::Outcome::kBusy, .first = {}};
  ports_->Touch(id_);
  return Step(
      raft::Propose{.payloads = {&payload.bytes, 1}, .clock = time, .crcs = {&payload.crc, 1}});
}

void Group::Send(NodeId to, ShardNo shard, SessionMessage message) {
  if (const auto* const reply = std::get_if<Reply>(&message);
      reply != nullptr && gate_ != nullptr) {
    gate_->OnAnswered(to, shard, *reply);
  }
  ports_->SendToSession(to, shard, id_, std::move(message));
}

}  // namespace warren::replication
