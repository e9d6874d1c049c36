// StreamCopy: appends the messages of one stream to another, each once and in order.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

#include "cli/migration/stream_end.h"
#include "cli/migration/stream_record.h"

namespace warren::cli {

// The publishing id of a copy is its position in the source. So the target drops repetitions, and
// tells where to continue after any failure. No broker tells at which offset it has stored a
// message, so Compare() reads both streams to learn that.
//
// Thread safety: one thread. Borrows the ends and the records.
class StreamCopy {
 public:
  struct Parts {
    StreamEnd* source = nullptr;
    StreamEnd* target = nullptr;
    StreamRecord* record = nullptr;
    const StreamRecord* opposite = nullptr;  // Its copies are not copied back.
    std::string cluster{};                   // The name of the other cluster.
  };
  explicit StreamCopy(Parts parts) : parts_(std::move(parts)), record_(*parts_.record) {}

  // Begins a new record if one of the streams was deleted and declared again.
  absl::Status ForgetReplacedStreams();
  // Adds the copies that the record lacks.
  absl::Status Compare();
  // Copies some messages, if the source has more, and returns whether it had. Calls `save` first,
  // which must store the record. Requires: Compare() since the last call.
  absl::StatusOr<bool> CopyMore(const std::function<absl::Status()>& save);
  // Returns the next messages that the target lacks, and records those that retention has deleted
  // before them. Requires: Compare().
  absl::StatusOr<StreamEntries> ReadUncopied();
  void GiveNoTimes() { gives_times_ = false; }  // Further copies get the time of their arrival.
  int64_t copied_time_ms() const { return copied_time_ms_; }  // Of the last message, in the source.

 private:
  std::string Publisher() const { return PublisherOf(record_); }
  std::string PublisherOf(const StreamRecord& record) const;
  absl::Status ExplainMissingCopy(const StreamEntry& original, uint64_t searched_from) const;
  absl::StatusOr<StreamRecord> PassOwnMessages() const;
  absl::Status CheckInterruptedCopy();
  absl::Status FindGaps(uint64_t next, StreamEntries* entries);
  void LimitTimes(StreamEntries* entries);

  const Parts parts_;
  StreamRecord& record_;
  StreamEntries appended_;  // For Compare(): retention may delete them in the source meanwhile.
  int64_t copied_time_ms_ = 0;
  int64_t slot_ms_ = 0;  // See LimitTimes().
  int64_t given_time_ms_ = -1;
  bool gives_times_ = true;
};

}  // namespace warren::cli
