#include "replication/host/shard/shard.h"

#include <algorithm>
#include <type_traits>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

#include "base/check.h"
#include "base/rng.h"
#include "base/status_macros.h"

namespace warren::replication {
namespace {

// Maximum number of concurrent requests for missing entries per shard.
constexpr uint32_t kFetchesPerShard = 4;

// Maximum number of rounds in a pass, even if each round causes another one, so that new items are
// processed.
constexpr int kRoundsPerPass = 16;

// Maximum number of pending notifications to unreachable nodes that a group was removed.
constexpr size_t kUnsentRemovalsMax = 100'000;

// A leader normally fills an empty replica within this time.
constexpr absl::Duration kEmptyReplicaWait = absl::Seconds(20);

}  // namespace

ShardNo ShardOf(GroupId group, ShardNo shards) {
  return static_cast<ShardNo>(base::Rng(group.value(), 0).Next() % shards);
}

Shard::Shard(const HostConfig& config, ShardPlatform platform)
    : config_(config),
      platform_(std::move(platform)),
      groups_(platform_.clock, config.tick),
      election_limiter_(config.elections_burst, config.elections_per_second),
      append_timer_(platform_.clock),
      session_ids_(platform_.self, platform_.incarnation, platform_.shard, platform_.shards),
      request_client_(this,
                      [this](NodeId to, const GroupSpec& spec) {
                        if (to == self()) {
                          OnCreateGroup(to, {.kind = EnvelopeKind::kCreateGroup,
                                             .shard = shard(),
                                             .group = spec.group,
                                             .body = EncodeGroupSpec(spec).Flatten()});
                          return;
                        }
                        SendEnvelope(to, EnvelopeKind::kCreateGroup, spec.group, shard(),
                                     EncodeGroupSpec(spec));
                      }),
      retry_queue_(config.held_back_bytes_max),
      // Each request of a peer may be answered with an entry of the maximum size.
      held_repair_(config.held_back_bytes_max +
                   kFetchesPerShard * config.group.core.entry_bytes_max),
      relay_(platform_.self),
      fetch_budget_(kFetchesPerShard, config.fetch_bytes_per_second, platform_.fetch_bandwidth) {
  reached_.Insert(self());
}

Shard::~Shard() = default;

// ---- A pass

void Shard::Handle(ShardItem item) {
  std::visit([this](auto& each) { On(std::move(each)); }, item);
}

void Shard::Pass() {
  groups_.Tick();
  MeetDeadlines();
  HoldElections();
  request_client_.Advance();
  SendHeldBack();
  unfinished_ = true;
  for (int round = 0; round < kRoundsPerPass && unfinished_; ++round) unfinished_ = Round();
  DestroyRemovedGroups();
}

// Processes messages within the shard, then the groups, and then flushes groups and sessions.
// Returns true if there is more work.
bool Shard::Round() {
  sessions_.Admit();
  local_.TakeEach([this](FromShard& item) { On(std::move(item)); });
  groups_.PumpTouched();
  GiveFetchTurns();
  // Flush only when no group has work left, so that messages are sent together.
  if (!groups_.HasTouched() && local_.empty()) {
    groups_.Flush();
    sessions_.Flush();
  }
  return groups_.HasTouched() || !local_.empty() || groups_.HasUnflushed() || sessions_.HasWork();
}

// ---- Time

void Shard::MeetDeadlines() {
  const base::MonotonicTime now = Now();
  groups_.MeetDeadlines(now);
  sessions_.MeetDeadlines(now);
  while (!timers_.empty() && timers_.begin()->first <= now)
    timers_.extract(timers_.begin()).mapped()();
}

void Shard::HoldElections() {
  const base::MonotonicTime now = Now();
  while (const auto turn = election_limiter_.Next(now)) {
    Group* const found = Find(turn->group);
    // The group may have a new leader meanwhile, or the old one may be back.
    if (found == nullptr || found->leader() != turn->leader) continue;
    if (!turn->even_if_alive && Trusts(turn->leader)) continue;
    found->SuspectLeader();
  }
}

void Shard::GiveFetchTurns() {
  if (!fetch_budget_.NextDeadline().has_value()) return;
  const base::MonotonicTime now = Now();
  while (const auto id = fetch_budget_.NextTurn(now)) {
    if (Group* const group = Find(*id)) group->OnFetchTurn();
  }
}

std::optional<base::MonotonicTime> Shard::NextWakeup() const {
  if (unfinished_ || groups_.HasTouched() || !local_.empty() || sessions_.HasWork())
    return base::MonotonicTime();
  return base::Earliest({timers_.empty() ? std::nullopt : std::optional(timers_.begin()->first),
                         groups_.NextDeadline(), fetch_budget_.NextDeadline(),
                         sessions_.NextDeadline(), election_limiter_.NextDeadline(),
                         request_client_.NextDeadline(), retry_queue_.NextDeadline(),
                         held_repair_.NextDeadline()});
}

// ---- Groups

absl::Status Shard::Recover(const log::RecoveredGroup& found) {
  WARREN_ASSIGN_OR_RETURN(
      std::unique_ptr<Group> group,
      Group::Recover(found, config_.group, this, platform_.machines, platform_.bug));
  Add(std::move(group));
  return absl::OkStatus();
}

absl::Status Shard::CreateGroup(const GroupSpec& spec) {
  WARREN_RETURN_IF_ERROR(Validate(spec));
  if (platform_.removed_groups->Holds(spec.group)) {
    return absl::FailedPreconditionError(
        absl::StrCat("group ", spec.group.value(), " was deleted; its number cannot be reused"));
  }
  if (left_.contains(spec.group)) {
    return absl::ResourceExhaustedError(
        absl::StrCat("group ", spec.group.value(), ": an old replica is being deleted"));
  }
  const GroupTraits traits = TraitsOf(platform_.machines, spec.kind);
  if (const Group* const here = Find(spec.group)) {
    if (here->durability() != spec.durability) {
      return absl::FailedPreconditionError(absl::StrCat("group ", spec.group.value(),
                                                        " already exists on this node, ",
                                                        Name(here->durability())));
    }
    if (here->machine() != nullptr && here->kind() != spec.kind && !here->traits().copy_of &&
        !traits.copy_of) {
      return absl::FailedPreconditionError(absl::StrCat("group ", spec.group.value(),
                                                        " already exists with kind ",
                                                        static_cast<int>(here->kind())));
    }
    return absl::AlreadyExistsError(
        absl::StrCat("group ", spec.group.value(), " already exists on this node"));
  }
  if (!spec.voters.Contains(self())) {
    return absl::InvalidArgumentError(
        absl::StrCat("group ", spec.group.value(), " has no member on this node"));
  }
  if (spec.durability == Durability::kInMemory) {
    WARREN_RETURN_IF_ERROR(platform_.removed_groups->RecordRemovedAtRestart(spec.group));
  }
  // A lost replica may have voted and acknowledged entries, so the new one must not vote yet. If
  // the group is in fact new, the other members can elect a leader without this replica.
  const bool may_be_lost = platform_.removed_groups->MayHaveLost(spec.group);
  const bool may_be_old = may_be_lost && spec.voters.size() > 1;
  if (may_be_lost && !may_be_old && !traits.may_start_again) {
    return absl::FailedPreconditionError(absl::StrCat(
        "group ", spec.group.value(), " may have existed before: node ", self().value(),
        " has left it, or has lost its log. Use another number or another node"));
  }
  WARREN_ASSIGN_OR_RETURN(
      std::unique_ptr<Group> group,
      may_be_old ? Group::BeginEmpty({.group = spec.group}, config_.group, this, platform_.machines,
                                     platform_.bug)
                 : Group::Begin(spec, config_.group, this, platform_.machines, platform_.bug));
  Add(std::move(group));
  return absl::OkStatus();
}

void Shard::Add(std::unique_ptr<Group> group) {
  Group& added = *group;
  groups_.Add(std::move(group));
  added.OnReach();
  added.LeadIfAlone();
  if (added.Members().empty()) WatchEmptyReplica(added.group(), kEmptyReplicaWait);
  Touch(added.group());
}

// A group without a leader is always awake, so idle groups cost no time here.
std::vector<GroupId> Shard::GroupsWithoutLeader() const {
  std::vector<GroupId> found;
  for (const GroupId id : groups_.awake()) {
    if (groups_.Find(id)->leader().IsNone()) found.push_back(id);
  }
  return found;
}

size_t Shard::ResumeVoting() {
  size_t resumed = 0;
  for (const GroupId id : groups_.awake()) resumed += groups_.Find(id)->ResumeVoting() ? 1 : 0;
  return resumed;
}

// Removes the groups whose machines were removed. Their numbers are recorded before they are
// destroyed.
void Shard::DestroyRemovedGroups() {
  for (const GroupId id : std::exchange(removed_, {})) {
    Group* const found = Find(id);
    if (found == nullptr) continue;
    found->Flush();
    absl::Status status = platform_.removed_groups->RecordRemoved(id);
    if (status.ok()) status = platform_.log->Destroy(id, {});
    if (!status.ok()) {  // The log has no room for it now; try again at the next tick.
      groups_.TouchLater(id);
      continue;
    }
    found->DeleteSelf();
    // Members that have not applied the removal, and expect no messages from others, would
    // otherwise keep the group.
    for (const NodeId member : found->Members()) {
      if (member == self() || IsRemoved(member)) continue;
      const bool said = Trusts(member) && SendEnvelope(member, EnvelopeKind::kGroupGone, id, 0, {});
      if (!said && unsent_removals_.size() < kUnsentRemovalsMax) {
        unsent_removals_.insert({member, id});
      }
    }
    groups_.Erase(id);
    LoggerOf(id).Info("group.removed");
  }
}

// ---- Sessions and requests

Session* Shard::OpenSession(const SessionConfig& config, GroupId group, std::vector<NodeId> members,
                            SessionListener* listener) {
  const SessionId id = session_ids_.Next();
  auto session = std::make_unique<Session>(config, id, group, std::move(members), this, listener);
  unfinished_ = true;
  return sessions_.Add(std::move(session));
}

RequestId Shard::Ask(GroupId group, std::vector<NodeId> members, Question question,
                     absl::Duration timeout, GroupRequestClient::AnswerFn answer) {
  const bool is_command = std::visit(
      [](const auto& what) { return std::is_constructible_v<queue::Command, decltype(what)>; },
      question);
  // A late Touch only postpones an expiry. With a ticket, later requests would overtake it.
  if (is_command && !std::holds_alternative<queue::Touch>(question)) {
    return AskOnce(group, std::move(members), std::move(question), timeout, std::move(answer));
  }
  unfinished_ = true;
  return request_client_.Ask(group, std::move(members), {std::move(question)}, timeout,
                             std::move(answer));
}

GroupRequestClient::Effect Shard::EffectOfChanges() const {
  using Effect = GroupRequestClient::Effect;
  const bool has_tickets = protocol_ >= kProtocolUpgradingMachines &&
                           !base::IsPlanted<HostBug::kRequestWithoutTicket>(platform_.bug);
  return has_tickets ? Effect::kChangesOnce : Effect::kChangesWithEachCopy;
}

RequestId Shard::AskOnce(GroupId group, std::vector<NodeId> members, Question question,
                         absl::Duration timeout, GroupRequestClient::AnswerFn answer) {
  unfinished_ = true;
  return request_client_.Ask(group, std::move(members), {std::move(question), EffectOfChanges()},
                             timeout, std::move(answer));
}

RequestId Shard::Configure(GroupId group, std::vector<NodeId> members,
                           const VersionedConfig& wanted, absl::Duration timeout,
                           GroupRequestClient::AnswerFn answer) {
  unfinished_ = true;
  return request_client_.Ask(group, std::move(members),
                             {queue::Configure{wanted.config}, EffectOfChanges(), wanted.version},
                             timeout, std::move(answer));
}

void Shard::CreateOnAll(GroupSpec spec, absl::Duration timeout, GroupRequestClient::DoneFn done,
                        GroupRequestClient::Sends sends) {
  request_client_.CreateOnAll(std::move(spec), timeout, std::move(done), sends);
  unfinished_ = true;
}

// ---- SessionHost and GroupPorts

bool Shard::Trusts(NodeId node) const { return Hears(node) || relay_.FindRoute(node) != nullptr; }

bool Shard::Hears(NodeId node) const {
  if (node == self()) return true;
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.heard;
}

bool Shard::IsRemoved(NodeId node) const {
  const auto found = peers_.find(node);
  return found != peers_.end() && found->second.removed;
}

void Shard::ForEachNode(NodeFn tell) const {
  tell(self(), NodeNews::kTrusted, incarnation());
  for (const auto& [node, peer] : peers_) {
    tell(node, Trusts(node) ? NodeNews::kTrusted : NodeNews::kSuspected, peer.incarnation);
  }
}

bool Shard::TakesMessages() const {
  return !publishers_wait_until_ || Now() >= *publishers_wait_until_;
}

void Shard::Read(GroupId group, ReadTag tag, raft::Index first, raft::Index last,
                 size_t bytes_max) {
  platform_.ports->Read({.shard = platform_.shard,
                         .group = group,
                         .tag = tag,
                         .first = first,
                         .last = last,
                         .bytes_max = bytes_max,
                         .sparse = false,
                         .indexes = {}});
}

void Shard::ReadSparse(GroupId group, ReadTag tag, std::vector<raft::Index> indexes) {
  platform_.ports->Read({.shard = platform_.shard,
                         .group = group,
                         .tag = tag,
                         .first = {},
                         .last = {},
                         .bytes_max = 0,
                         .sparse = true,
                         .indexes = std::move(indexes)});
}

}  // namespace warren::replication
