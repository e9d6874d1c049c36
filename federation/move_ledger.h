// MoveLedger: stores how many messages the links of this node have moved.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

#include "base/monotonic_time.h"
#include "cluster/catalog/records/records.h"
#include "cluster/parameters/upstream.h"

namespace warren::federation {

class MoveTally;

// Keeps one record for each vhost in a global parameter, which no other node writes. Format:
// docs/formats/moved-counts.md.
//
// A record is marked as open before the first message moves, and as closed with the final counts
// when the last link has ended. So a reader knows whether a failure may have lost some counts.
//
// Thread safety: any thread.
class MoveLedger : public std::enable_shared_from_this<MoveLedger> {
 public:
  struct Store {                                               // Neither function blocks.
    std::function<std::string(const std::string& name)> read;  // Empty if there is no such record.
    // Calls `done` after it has returned, on any thread.
    std::function<void(cluster::GlobalParameter, std::function<void(bool is_stored)> done)> write;
  };
  MoveLedger(uint64_t node, Store store) : node_(node), store_(std::move(store)) {}

  // The record is open while any tally of the vhost exists.
  std::shared_ptr<MoveTally> Open(const std::string& vhost, const std::string& queue,
                                  cluster::Move move);

 private:
  friend class MoveTally;
  using Counts = std::map<std::string, uint64_t>;  // By the percent-encoded name of the queue.
  struct Record {
    std::string vhost;
    Counts in;
    Counts out;
    Counts declared;        // How often links have declared the queue in the other cluster.
    bool has_gaps = false;  // An earlier run has left it open, or `declared` was full.
    uint64_t tallies = 0;
    bool is_stored_as_open = false;
    bool has_news = false;
    bool is_writing = false;
    base::MonotonicTime next_write;
    Counts copied_lengths;  // From the record of `migrate back`.
    Counts copied_bytes;
    base::MonotonicTime next_read_of_limits;
  };

  std::string NameOf(const std::string& vhost) const;
  void Write(Record* record) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void OnWritten(Record* record, bool is_open, bool is_stored);

  const uint64_t node_;
  const Store store_;
  absl::Mutex mutex_;
  // A record is removed only if it has no tallies and no write is pending.
  std::map<std::string, Record> records_ ABSL_GUARDED_BY(mutex_);
};

// Counts the messages of one link.
class MoveTally {
 public:
  MoveTally(std::shared_ptr<MoveLedger> ledger, MoveLedger::Record* record, uint64_t* count,
            std::string name)
      : ledger_(std::move(ledger)), record_(*record), count_(*count), name_(std::move(name)) {}
  ~MoveTally();
  MoveTally(const MoveTally&) = delete;
  MoveTally& operator=(const MoveTally&) = delete;

  void Refresh(base::MonotonicTime now);  // Writes the record if it is due. Call every second.
  bool is_recorded() const;               // No message may be moved before this is true.
  void Add();
  void AddDeclaration();
  // Takes this tally's declaration back. Call if the queue ends in order in both clusters.
  void ForgetDeclaration();
  // Lowers the limits to those at which RabbitMQ drops messages, as far as `migrate back` knew.
  void UseCopiedLimits(base::MonotonicTime now, queue::QueueConfig* config);
  uint64_t CountLinks() const;  // Of this vhost on this node.

 private:
  const std::shared_ptr<MoveLedger> ledger_;
  MoveLedger::Record& record_;
  uint64_t& count_;
  const std::string name_;  // Percent-encoded.
  bool has_declared_ = false;
};

}  // namespace warren::federation
