// ContentReader: reads the contents of messages from the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "replication/protocol/state_machine.h"
#include "replication/protocol/versions.h"
#include "replication/session/queue_entry.h"
#include "replication/session/queue_events.h"

namespace warren::replication {

// Provides the entries that a leader needs for deliveries: the one that is being applied, recently
// read ones, and those that are being read. If Find() returns nothing, call it again when OnRead()
// has returned true:
//
//   Find(index) ── available ──▶ the entry
//        └── missing ──▶ wanted ── SendReads() ──▶ Read ──▶ OnRead ──▶ available, or gone
//
// A failed read is repeated. Only an entry that is damaged or absent, and of which the queue has no
// message any more (it is not live), is gone.
//
// Available entries are limited to `bytes_max` plus those needed by the current call. The callers
// limit the number of wanted entries. Thread safety: owned by the group's shard.
class ContentReader {
 public:
  // Without `events`, contents lack their annotations.
  ContentReader(GroupHandle* group, size_t bytes_max, const QueueEvents* events = nullptr)
      : group_(group), bytes_max_(bytes_max), events_(events) {}

  struct Found {
    const QueueEntry* entry = nullptr;  // Valid until the next call of any function.
    bool gone = false;                  // The entry will never be available.
  };
  // If the entry is neither available nor gone, it is read by the next SendReads().
  Found Find(raft::Index index);
  base::Bytes ContentOf(const QueueEntry& entry, uint32_t slot,
                        const base::Bytes& annotations) const {
    if (annotations.empty() || events_ == nullptr) return entry.Content(slot);
    return events_->Annotate(entry.Content(slot), annotations);
  }
  // Returns DeliveredMessage::failed for a lost message; 0 if sessions may not know such a value.
  uint32_t MarkOfLoss() const {
    if (group_->protocol() >= kProtocolDamageCounts) return DeliveredMessage::kDamaged;
    return group_->protocol() >= kProtocolEnvelopes ? DeliveredMessage::kLost : 0;
  }
  bool Has(raft::Index index) const { return here_.contains(index); }
  void Put(raft::Index index, const base::Bytes& payload);

  // Starts reads for all wanted entries that are not being read yet.
  void SendReads();
  // Returns true if the read was one of this object; then more entries may be available or gone.
  bool OnRead(uint64_t tag, const absl::StatusOr<std::vector<raft::Entry>>& entries,
              absl::FunctionRef<bool(raft::Index)> is_live);
  // Reads each entry again whose read has failed. Returns false if there is none.
  bool Retry();
  bool HasFailed() const { return !failed_.empty(); }

  void Trim();  // Reduces the cache to bytes_max. Invalidates all results of Find().

  // The error of the last failed read; OK after a successful one.
  const absl::Status& fault() const { return fault_; }

 private:
  struct Here {
    QueueEntry entry;
    uint64_t used = 0;
  };

  void Use(raft::Index index, Here& here);
  void Failed(raft::Index index, absl::FunctionRef<bool(raft::Index)> is_live);
  void ReadOne(raft::Index index);

  GroupHandle* const group_;
  const size_t bytes_max_;
  const QueueEvents* const events_;
  absl::btree_map<raft::Index, Here> here_;
  absl::btree_map<uint64_t, raft::Index> by_use_;  // Ordered by last use, the oldest first.
  size_t bytes_ = 0;
  uint64_t uses_ = 0;
  absl::btree_set<raft::Index> wanted_;
  absl::btree_set<raft::Index> failed_;
  absl::btree_set<raft::Index> gone_;
  absl::btree_map<uint64_t, std::vector<raft::Index>> under_way_;
  absl::btree_set<raft::Index> reading_;  // All indexes in under_way_.
  uint64_t last_tag_ = 0;
  absl::Status fault_;
};

}  // namespace warren::replication
