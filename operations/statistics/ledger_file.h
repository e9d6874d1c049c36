// LedgerFile: keeps the accounts of broker::LossLedger in the data directory.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

#include "base/logging/logger.h"
#include "base/threads/repeating_thread.h"
#include "broker/accounting/loss_ledger.h"
#include "operations/context/host.h"

namespace warren::operations {

// Writes the file at each kInterval if the accounts have changed, and at its end. Has its own
// thread, because the disk may hang. Format: docs/formats/losses.md.
//
// Thread safety: any thread except a shard's.
class LedgerFile {
 public:
  static constexpr absl::Duration kInterval = absl::Seconds(2);

  // Borrows the pointers. Does nothing before Start().
  LedgerFile(broker::LossLedger* ledger, const Host* host, base::Logger log)
      : ledger_(*ledger), host_(*host), log_(std::move(log)) {}
  ~LedgerFile();
  void Start();
  // Adds the file to the ledger once, as soon as the node knows its vhosts.
  void Load();

 private:
  void Save();

  broker::LossLedger& ledger_;
  const Host& host_;
  const base::Logger log_;
  absl::Mutex mutex_;
  enum class State : uint8_t { kIdle, kStarted, kLoaded };
  State state_ ABSL_GUARDED_BY(mutex_) = State::kIdle;
  uint64_t saved_version_ = 0;
  std::optional<base::RepeatingThread> thread_;
};

}  // namespace warren::operations
