// Replay: computes the state of a series at one time, without the contents of the messages.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

#include "cli/backup/flow_reader.h"
#include "cli/backup/standby_copy.h"
#include "cluster/catalog/standby/copied_definitions.h"
#include "standby/copied_queue.h"
#include "standby/copy.h"
#include "standby/receiver.h"

namespace warren::backup {

// A queue after a failover to the backup. Its indexes are still those of the source.
struct ReplayedQueue {
  std::shared_ptr<const cluster::Queue> record{};
  raft::GroupId source{};
  // Null if the backup has no state of the queue. Its index is `last`, which is after all contents.
  std::unique_ptr<standby::CopiedMachine> machine{};
  raft::Index last{};
  raft::Index after{};    // A partial series has only the contents after this entry.
  uint64_t restarts = 0;  // Only the entries after so many standby::Piece::restarts count.
  uint64_t messages = 0;
  bool is_incomplete = false;

  bool stores_chunks() const { return record->traits().stores_chunks; }

  using Message = standby::KeptMessage;
  // Visits the messages whose contents the series has. Visits none of a stream.
  void ForEachMessage(absl::FunctionRef<void(const Message&)> visit) const;
};

// Compares the digests of the flow, and checks that the contents of all messages are there.
//
// Thread safety: one thread.
class Replay {
 public:
  using Selection = std::function<bool(const cluster::Queue&)>;
  Replay(const Manifest* manifest, Selection is_selected);

  // Run() calls `then` as soon as it has the first definitions, and fails with its error.
  void WhenDefined(std::function<absl::Status(const cluster::State&)> then) {
    when_defined_ = std::move(then);
  }

  // Reads the batches that were sent up to `until`, and fails over to the last cut among them.
  absl::Status Run(FlowReader* reader, raft::LogTime until);

  // ---- After Run() has succeeded

  const std::vector<ReplayedQueue>& queues() const { return result_; }  // By vhost and name.
  const cluster::State& definitions() const { return copied_.state(); }
  const standby::Cut& cut() const { return *receiver_.cut(); }
  // Removals after this time may be undone. Unset for the first cut.
  std::optional<raft::LogTime> previous_cut() const { return previous_cut_; }
  uint64_t batches() const { return batches_; }
  raft::LogTime sent_at() const { return sent_at_; }  // As `until`, it gives the same result.

 private:
  struct Tracked {
    ReplayedQueue queue{};
    standby::Copy copy = standby::Copy();
    base::IntervalSet present{};        // The indexes of its entries; for a stream, the offsets.
    base::IntervalSet lost{};           // The indexes of stand-ins.
    StandbyCopy* of_standby = nullptr;  // Is `queue.machine`, if the backup is of a standby.
  };

  absl::Status Add(const standby::Definitions& definitions);
  absl::Status Add(standby::Piece piece);
  absl::Status Add(standby::Deletion deletion);
  absl::Status Add(standby::RoundEnd end);
  static absl::Status Add(const standby::SourceState&) { return absl::OkStatus(); }
  void Track(const std::shared_ptr<const cluster::Queue>& record);
  absl::Status FailOver();
  absl::Status TakeOver(Tracked& tracked, standby::Round standby_cut) const;

  const Manifest& manifest_;
  const Selection is_selected_;
  std::function<absl::Status(const cluster::State&)> when_defined_;
  standby::Receiver receiver_;
  cluster::CopiedDefinitions copied_;
  std::optional<cluster::CopiedDefinitions>
      next_copied_;  // Of a new connection, until it is complete.
  std::map<raft::GroupId, Tracked> tracked_;
  std::optional<raft::LogTime> previous_cut_;
  standby::Round standby_cut_{};  // See standby::Batch.
  uint64_t batches_ = 0;
  raft::LogTime sent_at_;
  std::vector<ReplayedQueue> result_;
};

}  // namespace warren::backup
