// The log of a simulated node. In a real node, it has two threads.
#include <utility>

#include "base/status_macros.h"
#include "chaos/nodes/node.h"
#include "chaos/seed_runs/draw.h"
#include "replication/host/group_spec.h"
#include "replication/host/threads/entry_reader.h"

namespace warren::node_sim {
namespace {

// The interval of maintenance without a request.
constexpr Duration kMaintainEvery = Milliseconds(100);

}  // namespace

absl::Status Node::OpenLog(log::Recovery* recovery) {
  log::LogPlatform platform;
  platform.files = disk_.get();
  platform.env = env_.get();
  platform.clock = &clock_;
  platform.listener = this;
  platform.logger = base::Logger(&pipeline_);
  platform.random = [this] { return secrets_.Next(); };
  platform.compacts_by_itself = false;
  platform.uses_files = [kinds = Machines()](const raft::Snapshot& snapshot) {
    return replication::TraitsOf(kinds, snapshot).stores_entries_in_files;
  };
  WARREN_ASSIGN_OR_RETURN(process_->log,
                          log::LogEngine::Open(setup_.log, std::move(platform), recovery));
  process_->memory_log = std::make_unique<log::MemoryLog>(this);
  process_->split_log =
      std::make_unique<log::SplitLog>(process_->log.get(), process_->memory_log.get());
  return absl::OkStatus();
}

// Writes submitted data after the simulated time of a disk write.
void Node::KickLog() {
  if (std::exchange(process_->round_due, true)) return;
  const DiskSetup& disk = setup_.disk;
  In(disk_delay_ + seed_runs::DrawBetween(rng_, disk.round_min, disk.round_max), Label(2),
     [this] { Round(); });
}

void Node::Round() {
  if (DiskHangs()) return In(kMaintainEvery, Label(2), [this] { Round(); });
  process_->round_due = false;
  const bool wrote = process_->log->WriteRound();
  if (disk_->is_off() || process_->failed) return;
  if (process_->log->TakeMaintenanceRequest()) KickMaintenance(Duration(10));
  if (wrote) return KickLog();
  // Seals the last frame, unless more data arrives before.
  In(Duration(absl::ToInt64Microseconds(setup_.log.seal_after)), Label(3), [this] {
    if (!process_->round_due && !DiskHangs()) process_->log->Seal();
  });
}

void Node::KickMaintenance(Duration delay) {
  if (std::exchange(process_->maintenance_due, true)) return;
  const Duration most = setup_.disk.maintain_max;
  In(delay + disk_delay_ + seed_runs::DrawBetween(rng_, Duration(0), most), Label(4), [this] {
    process_->maintenance_due = false;
    if (DiskHangs()) return;
    const bool did_something = process_->log->Maintain();
    if (disk_->is_off() || process_->failed) return;
    KickLog();  // There may now be space for a delayed write, or a write waits for a sync.
    if (did_something) KickMaintenance(Duration(10));
  });
}

void Node::MaintainForEver() {
  KickMaintenance(Duration(0));
  In(kMaintainEvery, Label(5), [this] { MaintainForEver(); });
}

void Node::Read(replication::ReadJob job) {
  const DiskSetup& disk = setup_.disk;
  In(disk_delay_ + seed_runs::DrawBetween(rng_, disk.read_min, disk.read_max), Label(6),
     [this, job = std::move(job)]() mutable {
       const ShardNo shard = job.shard;
       replication::EntriesRead read =
           replication::EntryReader::Do(*process_->split_log, std::move(job));
       if (disk_->is_off()) return;
       if (setup_.disk.read_per_entry == Duration(0)) return Post(shard, std::move(read));
       const auto entries = static_cast<int64_t>(read.entries.ok() ? read.entries->size() : 0);
       Time& done = process_->reader_busy_until;
       done = std::max(done, timeline_->now()) + setup_.disk.read_per_entry * entries;
       In(done - timeline_->now(), Label(7),
          [this, shard, read = std::move(read)]() mutable { Post(shard, std::move(read)); });
     });
}

// ---- LogListener, like host/dispatcher.cc

void Node::OnCompleted(std::span<const log::Completion> completions) {
  if (process_->shards.empty()) return;
  std::vector<std::vector<GroupId>> groups(shards());
  for (const log::Completion& completion : completions) {
    if (completion.group == replication::kNodeGroup) continue;
    groups[ShardOfGroup(completion.group)].push_back(completion.group);
  }
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    if (groups[shard].empty()) continue;
    Post(shard, replication::WritesCompleted{.groups = std::move(groups[shard])});
  }
}

void Node::OnRetirementNear(std::span<const raft::GroupId> near) {
  if (process_->shards.empty()) return;
  std::vector<std::vector<GroupId>> groups(shards());
  for (const GroupId group : near) {
    if (group != replication::kNodeGroup) groups[ShardOfGroup(group)].push_back(group);
  }
  for (ShardNo shard = 0; shard < shards(); ++shard) {
    if (groups[shard].empty()) continue;
    Post(shard, replication::RetirementNear{.groups = std::move(groups[shard])});
  }
}

// After a power failure, no process exists that could be notified.
void Node::OnFailed(const absl::Status& /*why*/) {
  if (disk_fails_) disk_->PowerOff();
  if (process_ != nullptr) process_->failed = true;
}

void Node::OnSpace(bool short_of_space) {
  if (process_ != nullptr && !process_->shards.empty()) {
    PostToAll(replication::SpaceChanged{.short_of_space = short_of_space});
  }
}

}  // namespace warren::node_sim
