#include "chaos/nodes/node.h"

#include <algorithm>
#include <array>

#include "base/check.h"
#include "base/status_macros.h"
#include "chaos/nodes/describe.h"
#include "chaos/seed_runs/draw.h"
#include "fmt/format.h"
#include "replication/host/threads/machine_clock.h"
#include "replication/log/disk/testing/simulated_env.h"
#include "replication/session/queue_replica.h"

namespace warren::node_sim {
namespace {

// The interval at which an idle shard reports that it is alive (host/shard_thread.cc).
constexpr Duration kIdleMax = Seconds(1);
constexpr uint64_t kCapacity = uint64_t{1} << 40;  // Of each disk, in bytes.

bool IsBeat(const base::Bytes& message) {
  return static_cast<uint8_t>(message.data()[1]) ==
         static_cast<uint8_t>(replication::EnvelopeKind::kBeat);
}

// Returns whether a node with damaged data logs this as an error.
bool IsAboutDamage(std::string_view event) {
  static constexpr std::array<std::string_view, 8> kEvents = {
      "log.damage",         "log.incomplete", "log.not_whole",           "log.entry_lost",
      "group.entries_lost", "log.failed",     "log.stream_file_missing", "queue.messages_lost"};
  return std::find(kEvents.begin(), kEvents.end(), event) != kEvents.end();
}

std::unique_ptr<log::SimulatedDisk> MakeDisk(uint64_t seed) {
  log::SimulatedDiskOptions options;
  options.seed = seed;
  options.capacity_bytes = kCapacity;
  return std::make_unique<log::SimulatedDisk>(options);
}

// The clocks differ so much that comparing two nodes' clocks would cause visible errors.
absl::Time DrawWall(base::Rng& rng) {
  return absl::FromUnixSeconds(1'700'000'000) +
         absl::Milliseconds(static_cast<int64_t>(rng.Below(4000)));
}

}  // namespace

// A catalog that has fallen behind stays so until a leader reaches it, also if the disk works
// again.
bool Node::HasDiskHungRecently() const {
  return disk_hangs_until_ != Time() && timeline_->now() < disk_hangs_until_ + Seconds(5);
}

Node::Node(NodeId id, const Ground& ground)
    : id_(id),
      setup_(*ground.setup),
      timeline_(ground.timeline),
      network_(ground.network),
      owner_(ground.owner),
      rng_(timeline_->MakeRng(RngUse::kNode, id.value())),
      secrets_(timeline_->MakeRng(RngUse::kLogSecrets, id.value())),
      clock_(DrawWall(rng_)),
      log_checker_(
          id, timeline_,
          [this](std::string_view event) {
            const bool is_disk = (event == "log.failed" && (disk_->is_off() || disk_fails_)) ||
                                 (event == "partition.definitions_damaged" && disk_->is_off()) ||
                                 (event == "catalog.outdated" && HasDiskHungRecently());
            return is_disk || (damaged_ && IsAboutDamage(event)) || owner_->Explains(*this, event);
          }),
      pipeline_(
          {.level_min = timeline_->is_traced() ? base::LogLevel::kInfo : base::LogLevel::kError},
          &log_checker_, &clock_),
      disk_(MakeDisk(timeline_->MakeRng(RngUse::kDisk, id.value()).Next())),
      env_(log::MakeSimulatedEnv(disk_.get())) {
  const uint32_t most = setup_.drift_ppm_max;
  drift_ppm_ = static_cast<int64_t>(rng_.Between(0, 2 * most)) - static_cast<int64_t>(most);
}

Node::~Node() = default;

// ---- Starting and ending

void Node::Start() {
  if (IsUp() || gone_) return;
  if (disk_->is_off()) disk_->Crash();
  SyncClock();
  ++life_;
  incarnation_ = incarnation_ + 1;
  ++timeline_->stats().starts;
  timeline_->Trace([&] { return fmt::format("n{} starts for the {}th time", id_.value(), life_); });
  paused_ = false;
  process_ = std::make_unique<Process>();
  owner_->OnProcessBegins(*this);
  const absl::Status status = Open();
  if (!status.ok() && disk_fails_) disk_->PowerOff();
  if (disk_->is_off()) return End(Network::EndNotice::kSilence);
  if (!status.ok()) {
    if (!MayRefuse(status)) {
      timeline_->Violated("Opens", fmt::format("n{}: {}", id_.value(), status.ToString()));
    }
    timeline_->Trace([&] { return fmt::format("n{}: {}", id_.value(), status.ToString()); });
    End(Network::EndNotice::kReset);
    owner_->OnCannotOpen(*this);
    return;
  }
  network_->OnUp(id_, this);
  for (ShardNo shard = 0; shard < shards(); ++shard) PassIn(shard, Duration(1));
  KickLog();
  MaintainForEver();
  SetPeers(owner_->Peers());
  owner_->OnStarted(*this);
}

bool Node::MayRefuse(const absl::Status& why) const {
  return damaged_ || (disk_is_full_ && absl::IsResourceExhausted(why));
}

absl::Status Node::Open() {
  log::Recovery recovery;
  WARREN_RETURN_IF_ERROR(OpenLog(&recovery));
  OpenShards();
  return RecoverGroups(recovery);
}

replication::MachineKinds Node::Machines() {
  std::map<GroupKind, replication::GroupTraits> kinds = owner_->OtherKinds();
  kinds[GroupKind::kQueue] = replication::kQueueTraits;
  replication::MachineKinds machines;
  for (const auto& [kind, traits] : kinds) {
    machines[kind] = {
        .make = [this, of = kind](
                    replication::Group* group) { return owner_->MakeMachine(*this, of, group); },
        .traits = traits};
  }
  machines[GroupKind::kQueue].stand_in = replication::QueueReplica::StandIn();
  return machines;
}

void Node::OpenShards() {
  process_->removed_groups = std::make_unique<replication::RemovedGroups>(setup_.host_bug);
  replication::ShardPlatform platform;
  platform.shards = setup_.shards;
  platform.self = id_;
  platform.incarnation = incarnation_;
  platform.clock = &clock_;
  const replication::ClockChoice clocks(replication::ReadClocks(clock_), clock_file_, clock_.Now(),
                                        setup_.liveness.clock_bug);
  platform.own_clocks = clocks.own();
  platform.log = process_->split_log.get();
  platform.ports = this;
  platform.removed_groups = process_->removed_groups.get();
  platform.logger = base::Logger(&pipeline_);
  platform.bug = setup_.host_bug;
  platform.machines = Machines();
  process_->shards.resize(setup_.shards);
  for (ShardNo shard = 0; shard < setup_.shards; ++shard) {
    platform.shard = shard;
    process_->shards[shard].shard = std::make_unique<replication::Shard>(setup_.host, platform);
  }
  process_->liveness =
      std::make_unique<replication::Liveness>(setup_.liveness, id_, incarnation_, clocks);
}

absl::Status Node::RecoverGroups(const log::Recovery& recovery) {
  const log::RecoveredGroup* own = nullptr;
  for (const log::RecoveredGroup& group : recovery.groups) {
    if (group.group == replication::kNodeGroup) own = &group;
  }
  using Start = replication::RemovedGroups::Start;
  WARREN_RETURN_IF_ERROR(process_->removed_groups->Open(
      process_->log.get(), own, incarnation_.value() > 1 ? Start::kLater : Start::kFirst));
  for (const log::RecoveredGroup& group : recovery.groups) {
    if (group.group == replication::kNodeGroup) continue;
    WARREN_RETURN_IF_ERROR(shard(ShardOfGroup(group.group)).Recover(group));
  }
  return absl::OkStatus();
}

void Node::End(Network::EndNotice notice) {
  if (!IsUp()) return;
  timeline_->Trace([&] { return fmt::format("n{} ends", id_.value()); });
  network_->OnDown(id_, notice);
  owner_->OnProcessEnds(*this);
  // State machines must be destroyed before their shards, and shards before the log.
  process_->shards.clear();
  owner_->OnGone(*this);
  process_.reset();
  HangDisk(Duration(0));
  paused_ = false;
}

void Node::Kill() { End(Network::EndNotice::kReset); }

void Node::CutPower(uint64_t after_changes) {
  if (after_changes > 0) return disk_->PowerOffAt(after_changes);
  disk_->PowerOff();
  End(Network::EndNotice::kSilence);
}

void Node::Pause() {
  if (!IsUp()) return;
  paused_ = true;
  network_->SetPaused(id_, true);
}

void Node::Resume() {
  if (!IsUp() || !paused_) return;
  paused_ = false;
  network_->SetPaused(id_, false);
  const uint64_t life = life_;
  for (Timeline::Action& action : std::exchange(process_->while_paused, {})) {
    if (life_ == life && IsUp()) Run(action);
  }
}

void Node::Discard() {
  End(Network::EndNotice::kReset);
  gone_ = true;
}

void Node::LoseLog() {
  WARREN_CHECK(!IsUp());
  env_.reset();
  disk_ = MakeDisk(rng_.Next());
  env_ = log::MakeSimulatedEnv(disk_.get());
  damaged_ = true;
}

Node::Directory Node::SaveDirectory() {
  CutPower(0);
  disk_->Crash();
  return {.disk = disk_->Copy(), .clock_file = clock_file_, .incarnation = incarnation_};
}

void Node::RestoreDirectory(Directory saved) {
  WARREN_CHECK(!IsUp());
  env_.reset();
  disk_ = std::move(saved.disk);
  env_ = log::MakeSimulatedEnv(disk_.get());
  clock_file_ = saved.clock_file;
  incarnation_ = saved.incarnation;
}

void Node::StepWall(absl::Duration by) {
  SyncClock();
  clock_.StepWall(by);
  if (IsUp() && !paused_) ReadClocks();
}

void Node::FillDisk(uint64_t bytes_free) {
  RepairDisk();
  const absl::StatusOr<uint64_t> free = disk_->FreeBytes(setup_.log.directory);
  if (!free.ok()) return;
  disk_->set_capacity(kCapacity - *free + bytes_free);
  disk_is_full_ = true;
}

void Node::FailDisk(log::DiskOperation operation) {
  // The log treats data as damaged if a second attempt to read it also fails.
  if (disk_fails_ && operation == log::DiskOperation::kRead) return;
  disk_->FailNext(operation, absl::InternalError("Input/output error"), "/segment-");
  disk_fails_ = true;
}

void Node::RepairDisk() {
  disk_->set_capacity(kCapacity);
  disk_->CancelFailures();
  disk_delay_ = Duration(0);
  disk_fails_ = disk_is_full_ = false;
}

void Node::CalmDown() {
  disk_->KeepPower();
  RepairDisk();
  HangDisk(Duration(0));
  Resume();
}

// ---- Time

// The node's clock is slightly faster or slower than the simulated time.
void Node::SyncClock() {
  const int64_t us = timeline_->now().time_since_epoch().count();
  const absl::Duration shown = absl::Microseconds(us) + absl::Nanoseconds(us * drift_ppm_ / 1000);
  const absl::Duration by = shown - clock_.Now().SinceZero();
  if (by > absl::ZeroDuration()) clock_.Advance(by);
}

Duration Node::UntilDue(base::MonotonicTime at) const {
  const int64_t ns = absl::ToInt64Nanoseconds(at - clock_.Now());
  if (ns <= 0) return Duration(0);
  return Duration(ns / 1000 + ns / 1'000'000 + 1);  // Sufficient for the slowest clock.
}

void Node::In(Duration delay, uint64_t label, Timeline::Action action) {
  timeline_->In(delay, label, [this, life = life_, action = std::move(action)]() mutable {
    if (!IsUp() || life_ != life) return;
    if (paused_) {
      process_->while_paused.push_back(std::move(action));
    } else {
      Run(action);
    }
  });
}

void Node::Run(Timeline::Action& action) {
  SyncClock();
  action();
  if (!IsUp()) return;
  if (disk_->is_off()) return End(Network::EndNotice::kSilence);
  if (process_->failed) End(Network::EndNotice::kReset);
}

// ---- Shards

void Node::Do(ShardNo shard, replication::ShardTask task) { Post(shard, std::move(task)); }

void Node::Post(ShardNo shard, replication::ShardItem item) {
  if (!IsUp() || process_->shards.empty()) return;
  process_->shards[shard].items.push_back(std::move(item));
  PassIn(shard, seed_runs::DrawBetween(rng_, Duration(1), setup_.pass_delay_max));
}

void Node::PassIn(ShardNo shard, Duration delay) {
  ShardSlot& slot = process_->shards[shard];
  const Time at = timeline_->now() + delay;
  if (slot.pass_at.has_value() && *slot.pass_at <= at) return;
  slot.pass_at = at;
  In(delay, Label(1), [this, shard, token = ++slot.pass_token] {
    if (process_->shards[shard].pass_token == token) Pass(shard);
  });
}

void Node::Pass(ShardNo number) {
  ShardSlot& slot = process_->shards[number];
  slot.pass_at.reset();
  ++slot.pass_token;
  timeline_->Mix(slot.items.size());
  for (replication::ShardItem& item : std::exchange(slot.items, {})) {
    slot.shard->Handle(std::move(item));
  }
  slot.shard->Pass();
  ++slot.progress;
  owner_->OnPass(*this, *slot.shard);
  KickLog();
  Duration wait = kIdleMax;
  if (const auto wakeup = slot.shard->NextWakeup(); wakeup.has_value()) {
    wait = std::min(wait, UntilDue(*wakeup));
  }
  PassIn(number, std::max(wait, Duration(5)));
}

ShardNo Node::shards() const { return static_cast<ShardNo>(process_->shards.size()); }

ShardNo Node::ShardOfGroup(GroupId group) const {
  return replication::ShardOf(group, setup_.shards);
}

replication::Shard& Node::shard(ShardNo shard) { return *process_->shards[shard].shard; }

const replication::Group* Node::Find(GroupId group) {
  return shard(ShardOfGroup(group)).Find(group);
}

log::LogEngine& Node::log() { return *process_->log; }

const replication::Liveness& Node::liveness() const { return *process_->liveness; }

// ---- Interfaces for shards

bool Node::SendToPeer(NodeId to, StreamClass stream, base::BytesChain message) {
  const base::Bytes bytes = message.Flatten();
  const bool sent = network_->Send(id_, to, stream, bytes);
  if (IsBeat(bytes)) return sent;
  timeline_->Trace([&] {
    return fmt::format("n{} {} n{}: {}", id_.value(), sent ? "->" : "-X", to.value(),
                       DescribeMessage(bytes));
  });
  return sent;
}

void Node::SendToShard(ShardNo shard, replication::ShardItem item) {
  Post(static_cast<ShardNo>(shard % shards()), std::move(item));
}

}  // namespace warren::node_sim
