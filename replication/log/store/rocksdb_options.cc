#include "replication/log/store/rocksdb_options.h"

#include <sys/resource.h>

#include <climits>
#include <cstdarg>
#include <utility>

#include "absl/strings/str_cat.h"

#include "replication/log/store/file_summary.h"
#include "rocksdb/cache.h"
#include "rocksdb/env.h"
#include "rocksdb/listener.h"
#include "rocksdb/table.h"

namespace warren::log {
namespace {

// Suppresses RocksDB's own log: errors are returned as statuses, and log files would even change a
// read-only store.
class SilentLogger final : public rocksdb::Logger {
 public:
  SilentLogger() : rocksdb::Logger(rocksdb::InfoLogLevel::FATAL_LEVEL) {}
  using rocksdb::Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

// Disables RocksDB's automatic recovery after a full disk. It does not rewrite the manifest, which
// is necessary, and a concurrent Close() would never return. Database recovers instead.
class NoRecoveryByItself final : public rocksdb::EventListener {
 public:
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*why*/,
                            bool* auto_recovery) override {
    *auto_recovery = false;
  }
};

// Keeps all files open, unless the process may have only few file descriptors. Then the store uses
// an eighth of them and opens files as needed.
int OpenFilesMax() {
  constexpr rlim_t kFewDescriptors = 8192;
  rlimit limit = {};
  const bool has_few = getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < kFewDescriptors;
  return has_few ? static_cast<int>(limit.rlim_cur / 8) : -1;
}

rocksdb::BlockBasedTableOptions MakeTableOptions(const StoreConfig& config) {
  rocksdb::BlockBasedTableOptions table;
  // Entries are read in ranges. Large blocks reduce the size of the index, which is kept in memory.
  table.block_size = size_t{32} * 1024;
  table.block_cache = rocksdb::NewLRUCache(config.block_cache_bytes);
  table.checksum = rocksdb::kXXH3;
  table.format_version = 5;
  // The index contains the first key of each block, so a seek in a file without matching keys reads
  // no block.
  table.index_type = rocksdb::BlockBasedTableOptions::kBinarySearchWithFirstKey;
  return table;
}

}  // namespace

rocksdb::Options MakeOptions(const StoreConfig& config,
                             std::shared_ptr<DeadFilterFactory> filter_factory) {
  rocksdb::Options options;
  options.env = config.env != nullptr ? config.env : rocksdb::Env::Default();
  options.create_if_missing = !config.read_only;
  options.info_log = std::make_shared<SilentLogger>();
  options.paranoid_checks = true;
  options.max_open_files = OpenFilesMax();
  options.skip_stats_update_on_db_open = true;
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.write_buffer_size = size_t{64} * 1024;  // Remains empty.
  options.max_total_wal_size = 0;
  options.keep_log_file_num = 1;
  options.max_manifest_file_size = uint64_t{4} * 1024 * 1024;
  options.manifest_preallocation_size = size_t{256} * 1024;  // Each start needs this space.
  options.bytes_per_sync = uint64_t{1} * 1024 * 1024;
  options.max_bgerror_resume_count = 0;
  options.listeners = {std::make_shared<NoRecoveryByItself>()};

  // One level in which each file may contain any key, the newest file first. So any file can be
  // rewritten alone, and files of similar age together. See store/README.md.
  options.compaction_style = rocksdb::kCompactionStyleUniversal;
  options.num_levels = 1;
  options.disable_auto_compactions = true;
  options.level0_file_num_compaction_trigger = INT_MAX / 4;
  options.level0_slowdown_writes_trigger = INT_MAX / 4;
  options.level0_stop_writes_trigger = INT_MAX / 4;
  options.soft_pending_compaction_bytes_limit = 0;
  options.hard_pending_compaction_bytes_limit = 0;
  options.compaction_filter_factory = std::move(filter_factory);
  options.compaction_readahead_size = size_t{1} * 1024 * 1024;
  options.compression = rocksdb::kNoCompression;
  options.table_properties_collector_factories = {NewSummaryCollectorFactory()};
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(MakeTableOptions(config)));
  return options;
}

absl::Status ToStatus(const rocksdb::Status& status, std::string_view what) {
  if (status.ok()) return absl::OkStatus();
  const std::string message = absl::StrCat(std::string(what), ": ", status.ToString());
  // A missing file that RocksDB expects is treated like a damaged one.
  if (status.IsCorruption() || status.IsPathNotFound()) return absl::DataLossError(message);
  if (status.IsNoSpace() || status.IsCompactionTooLarge())
    return absl::ResourceExhaustedError(message);
  return absl::InternalError(message);
}

}  // namespace warren::log
