#include "broker/quotas/quota_meter.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "broker/catalog/queue_types.h"
#include "broker/limits/message_memory.h"
#include "broker/ports/group_kinds.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_replica.h"

namespace warren::broker {
namespace {

constexpr absl::Duration kMeterEvery = absl::Milliseconds(100);
constexpr absl::Duration kMeterWithoutQuotaEvery = absl::Seconds(5);
// From a commit until all nodes know its size: a run of the leader's meter, one of the meter that
// reports, and the note.
constexpr absl::Duration kMeasuredAfter = absl::Milliseconds(300);
// The search for live entries is repeated so rarely that it takes less than 1 % of a core.
constexpr absl::Duration kSearchPausePerEntry = absl::Microseconds(5);
constexpr int kSearchPauseFactorWithoutQuota = 20;
constexpr uint64_t kFreedBytesMin = 64 << 10;  // The group then checks whether a snapshot is due.
constexpr absl::Duration kReportAllEvery = absl::Milliseconds(900);  // Each Tick(); notes get lost.
constexpr absl::Duration kReportMissingAfter = absl::Seconds(5);

// For a queue, assumes the longest ids. The first few are free, so that an empty vhost shows 0.
uint64_t MemoryOfIds(const replication::Group& group, const QueueMachineType& type,
                     const queue::Counts& counts) {
  const bool has_names = group.kind() == kStreamKind;  // Of publishers and offsets.
  const uint64_t bytes = has_names ? type.memory_bytes(*group.machine())
                                   : counts.deduplication_ids * 384 + counts.producers * 1024;
  return bytes - std::min<uint64_t>(bytes, has_names ? 64 << 10 : 4 << 10);
}

// The messages of a stream have no state.
uint64_t MemoryOfMessages(const replication::Group& group, const queue::Counts& counts) {
  if (group.kind() == kStreamKind) return 0;
  return (counts.total() + counts.delayed + PendingLettersOf(group)) * kMemoryPerMessage;
}

}  // namespace

QuotaMeter::QuotaMeter(Platform platform)
    : platform_(std::move(platform)), shard_(*platform_.shard) {
  shard_.CollectChanges();
  ++platform_.quotas->context().replaying_shards;
}

void QuotaMeter::Tick() {
  MeasureOldRecords();
  if (!has_timer_) Run();
}

void QuotaMeter::OnQuotaSet() {
  shard_.CollectChanges();  // Idle queues were measured without their memory.
  measure_all_at_ = {};
  Tick();
}

void QuotaMeter::Run() {
  const base::MonotonicTime now = shard_.Now();
  has_timer_ = platform_.quotas->HasLimits();
  if (has_timer_) shard_.CallAt(now + kMeterEvery, [this] { Run(); });
  const bool ends_replay = is_replaying_ && HasReplayed(now);
  if (ends_replay) measure_all_at_ = now;
  MeasureChanged(now);
  if (ends_replay) {
    is_replaying_ = false;
    --platform_.quotas->context().replaying_shards;
  }
  ReleaseReservations();
  if (platform_.reports) ReportAll(now);
}

// A group may never get a leader, so it is awaited only for some seconds.
bool QuotaMeter::HasReplayed(base::MonotonicTime now) {
  if (!first_run_at_) first_run_at_ = now;
  const bool awaits_leaders = now - *first_run_at_ < kReportMissingAfter * shard_.timeout_factor();
  bool is_replaying = false;
  shard_.ForEachGroup([&](const replication::Group& group) {
    const bool may_count =
        group.leader().IsNone() ? awaits_leaders : group.leader() == shard_.self();
    is_replaying |= may_count && IsReplaying(group);
  });
  return !is_replaying;
}

void QuotaMeter::ChargeUntilFreed(const std::shared_ptr<const cluster::Queue>& record) {
  const std::shared_ptr<VhostQuota> quota = platform_.quotas->Find(record->vhost);
  if (quota != nullptr && quota->limits_publishers())
    old_records_[record->vhost].records.push_back(record);
}

void QuotaMeter::MeasureOldRecords() {
  constexpr uint64_t kRecordBytes = 2 << 10;  // With the handle that refers to it.
  constexpr uint64_t kFreeBytes = 256 << 10;  // So that an idle vhost shows 0.
  for (auto& [vhost, old] : old_records_) {
    uint64_t bytes = 0;
    std::erase_if(old.records, [&bytes](const auto& each) {
      const std::shared_ptr<const cluster::Queue> record = each.lock();
      if (record != nullptr) bytes += kRecordBytes + record->arguments.bytes().size();
      return record == nullptr;
    });
    if (old.charge.quota() == nullptr)
      old.charge = QuotaCharge(platform_.quotas->Find(vhost), VhostQuota::Gauge::kMemory);
    old.charge.Set(bytes - std::min(bytes, kFreeBytes));
  }
  std::erase_if(old_records_, [this](const auto& each) {
    return each.second.records.empty() ||
           each.second.charge.quota() != platform_.quotas->Find(each.first).get();
  });
}

// ---- Stored bytes -------------------------------------------------------------------------------

void QuotaMeter::MeasureChanged(base::MonotonicTime now) {
  const bool measures_all = now >= measure_all_at_;
  if (measures_all) {
    measure_all_at_ = now + kMeterWithoutQuotaEvery;
    due_.merge(without_quota_);
    without_quota_.clear();
  }
  for (const replication::GroupId group : shard_.TakeChanges()) due_.insert(group);
  // Until both nodes have measured such a queue, it counts twice or not at all.
  const auto has_moved = [this](const cluster::Queue& queue) {
    replication::Group* const group = shard_.Find(queue.group);
    const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
    const bool was_counted = measured_.contains(queue.group);
    if (type == nullptr || !CountsHere(*group, queue)) return was_counted;
    return !was_counted && type->counts(*group->machine()).total() > 0;
  };
  for (const replication::GroupId group : std::exchange(due_, {})) {
    const std::shared_ptr<const cluster::Queue> queue = platform_.find_queue(group);
    std::shared_ptr<VhostQuota> quota =
        queue == nullptr ? nullptr : platform_.quotas->Find(queue->vhost);
    if (quota == nullptr) {
      measured_.erase(group);
    } else if (!measures_all && !quota->limits_publishers() && !has_moved(*queue)) {
      without_quota_.insert(group);
    } else if (!Measure(*queue, std::move(quota), now)) {
      due_.insert(group);
    }
  }
}

// Without a leader, the first reachable member counts. So an election makes no room.
bool QuotaMeter::CountsHere(const replication::Group& group, const cluster::Queue& queue) const {
  const auto is_reachable = [this](replication::NodeId node) {
    return node == shard_.self() || shard_.Trusts(node);
  };
  if (!group.leader().IsNone()) return group.leader() == shard_.self();
  const auto first = std::ranges::find_if(queue.members, is_reachable);
  return first != queue.members.end() && *first == shard_.self();
}

bool QuotaMeter::Measure(const cluster::Queue& queue, std::shared_ptr<VhostQuota> quota,
                         base::MonotonicTime now) {
  replication::Group* const group = shard_.Find(queue.group);
  const QueueMachineType* const type = group == nullptr ? nullptr : FindTypeOf(*group);
  const bool counts_here = type != nullptr && CountsHere(*group, queue);
  // With a quota, followers search too, so that they free the space of dead entries.
  if (type == nullptr || (!counts_here && !quota->limits_publishers())) {
    measured_.erase(queue.group);
    return true;
  }
  const queue::Counts counts = type->counts(*group->machine());
  const bool charges_state = counts_here && quota->limits_publishers();
  const uint64_t states = charges_state ? MemoryOfMessages(*group, counts) : 0;
  const uint64_t memory = charges_state ? states + MemoryOfIds(*group, *type, counts) : 0;
  Measured& measured = measured_[queue.group];
  if (measured.ids.quota() != quota.get())
    measured.ids = QuotaCharge(quota, VhostQuota::Gauge::kStoredInMemory);
  measured.ids.Set(memory);
  uint64_t bytes = counts.total_bytes() + counts.delayed_bytes;  // Of a queue: only the bodies.
  bool is_exact = true;
  if (group->kind() == replication::GroupKind::kQueue) {
    const uint64_t entries =
        std::min(measured.entries, counts.total() + counts.delayed) + PendingLettersOf(*group) / 8;
    absl::Duration pause = kSearchPausePerEntry * static_cast<int64_t>(entries);
    if (!quota->limits_publishers()) pause *= kSearchPauseFactorWithoutQuota;
    is_exact = !measured.searched_at || now >= *measured.searched_at + pause;
    if (is_exact) {
      const base::IntervalSet live =
          static_cast<const replication::QueueReplica*>(group->machine())->NeededEntries();
      const uint64_t before = group->entry_sizes().bytes();
      group->entry_sizes().KeepOnly(live);
      if (group->entry_sizes().bytes() + kFreedBytesMin <= before) shard_.Touch(queue.group);
      measured.searched_at = now;
      measured.entries = live.size();
    }
    bytes = std::max(bytes, group->entry_sizes().bytes());
  }
  if (queue.is_on_disk()) bytes -= std::min(bytes, states);  // They count as stored bytes, too.
  const auto gauge =
      queue.is_on_disk() ? VhostQuota::Gauge::kStored : VhostQuota::Gauge::kStoredInMemory;
  if (measured.charge.quota() != quota.get() || measured.charge.gauge() != gauge)
    measured.charge = QuotaCharge(std::move(quota), gauge);
  measured.charge.Set(counts_here ? bytes : 0);
  if (bytes == 0 && memory == 0) measured_.erase(queue.group);
  return is_exact && PendingLettersOf(*group) == 0;  // They leave without an entry.
}

void QuotaMeter::KeepUntilMeasured(replication::GroupId group, QuotaCharge reserved) {
  if (reserved.bytes() == 0) return;
  QuotaCharge& kept = reserved_[group];
  reserved.Set(reserved.bytes() + kept.bytes());
  kept = std::move(reserved);
}

bool QuotaMeter::TryReserve(const cluster::Queue& queue, StoreDemand demand,
                            const RateDemand& rates) {
  const std::shared_ptr<VhostQuota> quota = platform_.quotas->Find(queue.vhost);
  if (quota == nullptr || !quota->limits_publishers()) return true;
  const bool pays_rates = std::ranges::any_of(rates, [](uint64_t each) { return each > 0; });
  if (pays_rates && quota->IsFarBeyondRates()) return false;
  QuotaCharge reserved;
  if (demand.bytes > 0 && quota->Reserve(demand, Overdraft::kNone, &reserved)) return false;
  quota->Charge(rates);
  KeepUntilMeasured(queue.group, std::move(reserved));
  return true;
}

// A slow disk delays the release, and so the next messages.
void QuotaMeter::ReleaseReservations() {
  for (auto& [group, reserved] : std::exchange(reserved_, {})) {
    platform_.handles->CatchUp(group, [this, charge = std::move(reserved)](CaughtUp) mutable {
      shard_.CallAt(shard_.Now() + kMeasuredAfter, [kept = std::move(charge)] {});
    });
  }
}

// ---- Reports ------------------------------------------------------------------------------------

void QuotaMeter::ReportAll(base::MonotonicTime now) {
  VhostQuotas& quotas = *platform_.quotas;
  if (!first_report_at_) first_report_at_ = now;  // Earlier notes may name unknown vhosts.
  std::vector<replication::NodeId> reachable;
  bool has_all_reachable = true;
  size_t known = 1;
  const absl::Duration silence_max = kReportMissingAfter * shard_.timeout_factor();
  shard_.ForEachNode([&](replication::NodeId node, replication::NodeNews news, auto) {
    if (node == shard_.self() || shard_.IsRemoved(node)) return;
    const std::optional<base::MonotonicTime> heard = quotas.LastNoteOf(node);
    const bool is_reachable = news == replication::NodeNews::kTrusted;
    if (is_reachable) reachable.push_back(node);
    has_all_reachable = has_all_reachable && (heard >= first_report_at_ || !is_reachable);
    known += is_reachable && heard && now - *heard < silence_max ? 1 : 0;
  });
  QuotaContext& context = quotas.context();
  context.nodes = static_cast<uint32_t>(reachable.size() + 1);
  const bool knows_own = context.replaying_shards == 0;
  if ((knows_own && has_all_reachable) || now - *first_report_at_ >= silence_max)
    context.is_starting = false;
  context.is_complete = knows_own && !context.is_starting && known >= platform_.count_members();
  const std::vector<std::shared_ptr<VhostQuota>> all = quotas.All();
  for (const std::shared_ptr<VhostQuota>& quota : all) quota->Tick(reachable);
  const bool only_news = now < report_all_at_;
  if (!only_news && knows_own) report_all_at_ = now + kReportAllEvery;
  Send(quotas.TakeNote(all, only_news));
}

void QuotaMeter::Report(const std::string& vhost) {
  if (const std::shared_ptr<VhostQuota> quota = platform_.quotas->Find(vhost))
    Send(platform_.quotas->TakeNote({quota}, /*only_news=*/true));
}

// Always uses the same shard, so that notes arrive in order.
void QuotaMeter::Send(const std::string& note) {
  if (note.empty() || shard_.protocol() < replication::kProtocolTenants) return;
  const base::BytesChain bytes(base::Bytes::Copy(note));
  shard_.ForEachNode(
      [&](replication::NodeId node, auto, auto) { shard_.SendNote(node, /*shard=*/0, bytes); });
}

}  // namespace warren::broker
