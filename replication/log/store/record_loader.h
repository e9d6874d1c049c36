// Loads the records of all groups from the store.
#pragma once

#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"

#include "replication/log/store/store.h"
#include "rocksdb/db.h"

namespace warren::log {

struct LoadedRecords {
  Store::Contents contents;
  // Groups that have keys in some file but no record any more.
  std::vector<GroupNo> destroyed;
};

// The groups that have keys in any file, with the size of their largest snapshot.
using PresentGroups = absl::flat_hash_map<GroupNo, uint64_t>;

// Looks up the record of each group, instead of scanning. This finds the newest versions without
// reading older ones, and attributes damage to the affected key.
LoadedRecords LoadRecords(rocksdb::DB* db, const PresentGroups& present);

}  // namespace warren::log
