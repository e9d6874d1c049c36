// VhostQuota: the quotas of one vhost, and its use of them, as this node knows it.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/clock.h"
#include "broker/limits/quota_types.h"
#include "broker/limits/shared_rate.h"
#include "cluster/catalog/records/records.h"
#include "raft/types.h"

namespace warren::broker {

class QuotaCharge;

// State that the quotas of all vhosts of a node share.
struct QuotaContext {
  const base::Clock* clock = nullptr;
  // Called on any thread if other nodes should learn about the vhost at once. May be null.
  std::function<void(const std::string& vhost)> report_soon = nullptr;
  std::atomic<uint64_t> default_memory_bytes = UINT64_MAX;  // For each vhost on this node.
  std::atomic<uint32_t> nodes = 1;                          // This one, and the reachable ones.
  std::atomic<bool> has_memory_alarm = false;               // Of this node.
  std::atomic<bool> is_complete = false;       // All other nodes have reported recently.
  std::atomic<bool> is_starting = false;       // The first reports of the other nodes are awaited.
  std::atomic<uint32_t> replaying_shards = 0;  // They do not know the sizes of their queues yet.
};

// The use of a vhost on one node.
struct QuotaReport {
  uint64_t stored_bytes = 0;
  uint64_t memory_bytes = 0;      // Of clients.
  uint64_t stored_in_memory = 0;  // A part of stored_bytes.
  RateDemand taken = {};          // Since the previous report.
  friend bool operator==(const QuotaReport&, const QuotaReport&) = default;
};

// Decides from this node's use and the latest reports of the other nodes; it never waits for them.
// docs/decisions/0063-nodes-share-quotas-by-reports.md explains the bounds of the excess.
//
// Thread safety: any thread. Must be owned by a shared_ptr.
class VhostQuota : public std::enable_shared_from_this<VhostQuota> {
 public:
  enum class Gauge : uint8_t {
    kStored,      // On disk.
    kUnmeasured,  // Accepted for storing, and possibly not a part of kStored yet.
    kStoredInMemory,
    kUnmeasuredInMemory,
    kMemory,
    kSocketBuffers,  // Also memory. Consumers may share them, so the real use can be far lower.
  };

  // `context` must outlive all calls of this object. Its charges may outlive `context`.
  VhostQuota(std::string vhost, const QuotaContext* context);
  const std::string& vhost() const { return vhost_; }

  void SetLimits(const cluster::VhostLimits& limits);
  // If false, publishers need not ask. Takes no lock.
  bool limits_publishers() const { return limits_publishers_.load(std::memory_order_relaxed); }
  std::string WhyStopped(Quota cause) const;  // For clients.

  // ---- Rates

  // The first call for `turn` charges the demand. Repeat the call until the result is false.
  QuotaWait Await(const RateDemand& demand, RateTurn* turn);
  QuotaWait DelayOf(const RateDemand& demand);  // Charges nothing.
  // For work that cannot wait. The later requests of the vhost make up for it.
  void Charge(const RateDemand& demand);
  bool IsFarBeyondRates();  // Of messages and bytes. Such work should then be put off.

  // ---- Stored bytes

  bool HasRoomFor(StoreDemand demand, Overdraft overdraft) const {
    return !FindFull(demand, overdraft);
  }
  std::optional<Quota> FindFull(StoreDemand demand, Overdraft overdraft) const;
  // If the result is false, the bytes may be stored. Keep `reserved` until they are measured.
  QuotaWait Reserve(StoreDemand demand, Overdraft overdraft, QuotaCharge* reserved);
  // For a stored offset or the position of a link. Consumers need these, so they get their reserve.
  bool HasRoomForStreamName() const {
    return !limits_publishers() || HasRoomFor({.bytes = 0, .in_memory = 1}, Overdraft::kConsumer);
  }
  // Returns whether even a dead letter that only moves must not grow by `growth`.
  bool IsFarBeyondRoom(StoreDemand growth) const;

  // ---- Memory

  // Returns whether a new connection, channel or consumer may use these bytes. Charges nothing.
  bool AdmitsMemory(uint64_t bytes);
  bool HasSpareMemory() const;  // Optional buffers must leave room for new clients.
  // Returns whether even existing clients must not get further buffers.
  bool IsFarBeyondMemory() const;

  // ---- Reports

  // Returns nullopt if `only_news` is set and the other nodes know all of it.
  std::optional<QuotaReport> TakeReport(bool only_news);
  void OnReport(raft::NodeId from, const QuotaReport& report);
  // Forgets the reports of all other nodes, and updates the rates of Describe(). Call periodically.
  void Tick(const std::vector<raft::NodeId>& reachable);
  std::vector<QuotaUse> Describe() const;  // In the order of Quota.
  QuotaReport KnownBytes() const;          // The sum of this node and of the latest reports.

 private:
  friend class QuotaCharge;
  struct Memory {
    uint64_t used = 0;
    std::optional<uint64_t> limit;
    uint64_t messages = 0;  // A part of `used`. They do not count for the default.
  };
  struct Space {  // One of the two limits for messages.
    Quota quota = Quota::kStoredBytes;
    uint64_t wanted = 0;  // 0: the limit does not apply.
    uint64_t limit = 0;
    uint64_t used = 0;
    uint64_t unmeasured = 0;
    uint64_t Room(Overdraft overdraft) const;
  };

  std::atomic<uint64_t>& Of(Gauge gauge) const { return gauges_[static_cast<size_t>(gauge)]; }
  std::optional<uint64_t> LimitOf(Quota quota) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  QuotaReport Own() const;
  QuotaReport Sum() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);  // Of all nodes.
  std::array<Space, 2> SpacesFor(StoreDemand demand) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  bool HasDefaultMemory() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  Memory GetMemory() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  QuotaWait DelayAt(const RateDemand& demand, base::MonotonicTime now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string vhost_;
  const QuotaContext& context_;
  mutable std::array<std::atomic<uint64_t>, 6> gauges_ = {};  // Of this node.
  std::atomic<bool> limits_publishers_ = false;

  mutable absl::Mutex mutex_;
  std::array<cluster::LimitValue, kQuotaNames.size()> limits_ ABSL_GUARDED_BY(mutex_) = {};
  std::array<std::optional<SharedRate>, kRateQuotas> rates_ ABSL_GUARDED_BY(mutex_) = {};
  uint64_t rates_version_ ABSL_GUARDED_BY(mutex_) = 1;
  std::map<raft::NodeId, QuotaReport> others_ ABSL_GUARDED_BY(mutex_);
  QuotaReport reported_ ABSL_GUARDED_BY(mutex_);  // `taken` is that of the next report.
  uint64_t unreported_memory_ ABSL_GUARDED_BY(mutex_) = 0;

  base::MonotonicTime window_began_ ABSL_GUARDED_BY(mutex_);
  RateDemand in_window_ ABSL_GUARDED_BY(mutex_) = {};             // Of all nodes.
  std::optional<RateDemand> per_second_ ABSL_GUARDED_BY(mutex_);  // In the window before.
};

// Bytes that count for a vhost for as long as this object exists. Without a quota it has no effect.
//
// Thread safety: a plain value.
class QuotaCharge {
 public:
  QuotaCharge() = default;
  QuotaCharge(std::shared_ptr<VhostQuota> quota, VhostQuota::Gauge gauge, uint64_t bytes = 0)
      : quota_(std::move(quota)), gauge_(gauge) {
    Set(bytes);
  }
  QuotaCharge(QuotaCharge&& other) noexcept { *this = std::move(other); }
  QuotaCharge& operator=(QuotaCharge&& other) noexcept {
    Set(0);
    quota_ = std::move(other.quota_);
    gauge_ = other.gauge_;
    bytes_ = std::exchange(other.bytes_, 0);
    return *this;
  }
  ~QuotaCharge() { Set(0); }

  void Set(uint64_t bytes) {
    // A decrease wraps around.
    if (bytes != bytes_ && quota_ != nullptr) quota_->Of(gauge_) += bytes - bytes_;
    bytes_ = bytes;
  }
  uint64_t bytes() const { return bytes_; }
  VhostQuota::Gauge gauge() const { return gauge_; }
  VhostQuota* quota() const { return quota_.get(); }
  bool IsFarBeyondMemory() const { return quota_ != nullptr && quota_->IsFarBeyondMemory(); }

 private:
  std::shared_ptr<VhostQuota> quota_;
  VhostQuota::Gauge gauge_ = VhostQuota::Gauge::kMemory;
  uint64_t bytes_ = 0;
};

inline QuotaCharge ChargeMemory(std::shared_ptr<VhostQuota> quota, uint64_t bytes = 0) {
  return {std::move(quota), VhostQuota::Gauge::kMemory, bytes};
}

inline StoreDemand DemandIn(const cluster::Queue& queue, uint64_t bytes) {
  return {.bytes = bytes, .in_memory = queue.is_on_disk() ? 0 : bytes};
}

// For bytes that were accepted for storing.
inline QuotaCharge ChargeUnmeasured(std::shared_ptr<VhostQuota> quota, StoreDemand demand) {
  using Gauge = VhostQuota::Gauge;
  return {std::move(quota), demand.in_memory > 0 ? Gauge::kUnmeasuredInMemory : Gauge::kUnmeasured,
          std::max(demand.bytes, demand.in_memory)};
}

}  // namespace warren::broker
