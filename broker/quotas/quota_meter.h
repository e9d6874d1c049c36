// QuotaMeter: measures the stored bytes of a shard's queues, and reports to the other nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"

#include "base/monotonic_time.h"
#include "broker/limits/vhost_quotas.h"
#include "broker/ports/queue_handle.h"
#include "replication/host/shard/shard.h"

namespace warren::broker {

// A queue counts once, on the node of its leader. Only queues that have changed are measured. If a
// vhost has a quota, the meter runs ten times a second.
//
// Thread safety: its shard only.
class QuotaMeter {
 public:
  struct Platform {  // All pointers must outlive the meter's last call.
    replication::Shard* shard = nullptr;
    VhostQuotas* quotas = nullptr;
    QueueHandles* handles = nullptr;
    // Returns the record of a queue whose group is on this shard, or null.
    std::function<std::shared_ptr<const cluster::Queue>(replication::GroupId)> find_queue;
    std::function<size_t()> count_members;  // Of the cluster. Only called if `reports` is set.
    bool reports = false;                   // True for one shard of the node.
  };
  explicit QuotaMeter(Platform platform);

  void Tick();  // Call about once a second.
  void OnQuotaSet();
  void OnQueueChanged(replication::GroupId group) { due_.insert(group); }
  // Charges the record of a deleted or changed queue for as long as clients or letters refer to it.
  void ChargeUntilFreed(const std::shared_ptr<const cluster::Queue>& record);
  // Call after the reserved bytes were passed to the queue's handle.
  void KeepUntilMeasured(replication::GroupId group, QuotaCharge reserved);
  // Charges the rates and reserves bytes, for a caller that cannot wait. It then passes these bytes
  // to the queue's handle.
  bool TryReserve(const cluster::Queue& queue, StoreDemand demand, const RateDemand& rates);
  void Report(const std::string& vhost);  // Requires: Platform::reports.

 private:
  struct Measured {
    QuotaCharge charge;
    QuotaCharge ids;  // That the queue remembers after its messages are gone.
    std::optional<base::MonotonicTime> searched_at;  // For its live entries.
    uint64_t entries = 0;                            // At that time.
  };

  struct OldRecords {
    std::vector<std::weak_ptr<const cluster::Queue>> records;
    QuotaCharge charge;
  };

  void Run();
  bool HasReplayed(base::MonotonicTime now);
  void MeasureOldRecords();
  void MeasureChanged(base::MonotonicTime now);
  // Returns false if the result may be too high; repeat the call later then.
  bool Measure(const cluster::Queue& queue, std::shared_ptr<VhostQuota> quota,
               base::MonotonicTime now);
  bool CountsHere(const replication::Group& group, const cluster::Queue& queue) const;
  void ReleaseReservations();
  void ReportAll(base::MonotonicTime now);
  void Send(const std::string& note);

  const Platform platform_;
  replication::Shard& shard_;
  absl::btree_set<replication::GroupId> due_;
  absl::btree_set<replication::GroupId> without_quota_;          // Due at measure_all_at_.
  absl::btree_map<replication::GroupId, Measured> measured_;     // Without empty queues.
  absl::btree_map<replication::GroupId, QuotaCharge> reserved_;  // Since the last run.
  std::map<std::string, OldRecords> old_records_;                // By vhost.
  base::MonotonicTime measure_all_at_;
  base::MonotonicTime report_all_at_;
  std::optional<base::MonotonicTime> first_report_at_;
  std::optional<base::MonotonicTime> first_run_at_;
  bool is_replaying_ = true;
  bool has_timer_ = false;
};

}  // namespace warren::broker
