// DeadFilterFactory: removes dead entries when RocksDB rewrites files.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/container/flat_hash_set.h"

#include "replication/log/store/dead_map.h"
#include "replication/log/wal/types.h"
#include "rocksdb/compaction_filter.h"

namespace warren::log {

// Records and snapshots that have a newer version in a file outside of the compaction.
struct Superseded {
  absl::flat_hash_set<GroupNo> records;
  absl::flat_hash_set<GroupNo> snapshots;
};

// Creates a filter for each compaction. Removed keys leave no tombstone (kRemoveAndSkipUntil), so
// long runs of dead entries are not even read. An older version of a removed key, in a file outside
// of the compaction, may become visible again. That is harmless: dead entries are never read, and
// superseded records are hidden by their newer version.
//
// Thread safety: call SetSuperseded() only between compactions.
class DeadFilterFactory final : public rocksdb::CompactionFilterFactory {
 public:
  // Borrows `dead`.
  explicit DeadFilterFactory(const DeadMap* dead) : dead_(dead) {}

  // Applies to all following compactions until the next call.
  void SetSuperseded(Superseded superseded);

  std::unique_ptr<rocksdb::CompactionFilter> CreateCompactionFilter(
      const rocksdb::CompactionFilter::Context& context) override;
  const char* Name() const override { return "warren.dead"; }

 private:
  const DeadMap* const dead_;
  std::shared_ptr<const Superseded> superseded_ = std::make_shared<const Superseded>();
};

}  // namespace warren::log
