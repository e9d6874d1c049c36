// VhostQuotas: the quotas of all vhosts of a node.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/monotonic_time.h"
#include "broker/limits/vhost_quota.h"

namespace warren::broker {

// Thread safety: any thread.
class VhostQuotas {
 public:
  QuotaContext& context() { return context_; }  // Set its clock before all other calls.

  std::shared_ptr<VhostQuota> Open(std::string_view vhost);        // A new one has no limits.
  std::shared_ptr<VhostQuota> Find(std::string_view vhost) const;  // Null if there is none.
  std::vector<std::shared_ptr<VhostQuota>> All() const;
  void Put(const cluster::Vhost& vhost);
  void Remove(const std::string& vhost);
  bool HasLimits() const;  // An operator has set a quota.

  // ---- Notes between nodes. Format: docs/formats/envelope.md.

  // Returns a note with the reports of these vhosts; see VhostQuota::TakeReport(). It is empty if
  // `only_news` is set and there are none.
  std::string TakeNote(const std::vector<std::shared_ptr<VhostQuota>>& vhosts,
                       bool only_news) const;
  bool OnNote(raft::NodeId from, std::string_view note);  // False if it is of another kind.
  std::optional<base::MonotonicTime> LastNoteOf(raft::NodeId node) const;  // With its whole use.

 private:
  QuotaContext context_;
  mutable absl::Mutex mutex_;
  std::map<std::string, std::shared_ptr<VhostQuota>, std::less<>> vhosts_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> limited_ ABSL_GUARDED_BY(mutex_);
  std::map<raft::NodeId, base::MonotonicTime> last_notes_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::broker
