// CopiedMachine: the state machine of a queue or stream, as a reader of the flow uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

#include "base/bytes.h"
#include "base/containers/interval_set.h"
#include "queue/config.h"
#include "queue/inspection.h"
#include "standby/flow.h"
#include "standby/planted_bug.h"

namespace warren::standby {

struct TakeOverOptions {
  raft::LogTime now{};
  bool is_planned = false;  // The copy knows all deliveries, so others need no flag "redelivered".
  uint64_t ttl_extension_us = 0;
  // Messages that would become at-most-once dead letters stay for the queue's first leader. In a
  // log, this requires protocol version 10.
  bool keeps_letters = false;
};

// It has the indexes and times of the active cluster, and executes no effects. It applies
// *outlines*: entries without the contents of their messages, which the reader stores elsewhere.
//
// Deterministic. Thread safety: a plain value.
class CopiedMachine {
 public:
  virtual ~CopiedMachine() = default;

  struct Outline {
    base::Bytes payload{};  // Shares no memory with the entry. Empty: the entry has no effect.
    bool has_contents = false;
  };
  // Returns UNIMPLEMENTED for an entry that this version cannot apply.
  virtual absl::StatusOr<Outline> ExtractOutline(const raft::Entry& entry) const = 0;
  virtual void Apply(const raft::Entry& outline) = 0;

  // The same states and digests as those of the source's replicas.
  virtual absl::Status Restore(std::string_view state) = 0;
  virtual std::string State() const = 0;
  // Returns State() for a log whose clock is ahead by `shift_us`, which must be whole milliseconds.
  // Ages, and the times that clients see, stay the same. Requires: TakeOver() was called.
  virtual std::string ShiftedState(int64_t shift_us) const = 0;
  virtual uint64_t Digest() const = 0;
  virtual void Clear() = 0;  // Keeps only the configuration.

  // Includes the entries whose contents it needs. `applied` is its last entry.
  virtual base::IntervalSet Live(Index applied) const = 0;
  virtual const queue::QueueConfig& config() const = 0;
  virtual queue::Counts GetCounts() const = 0;
  virtual size_t MemoryBytes() const = 0;
  virtual uint64_t LiveBytes() const { return 0; }  // Fast and approximate; 0 if unknown.

  // Where the contents are after a take-over.
  struct OtherLog {
    absl::FunctionRef<Index(Index)> entry_of;  // Returns any entry for one without live contents.
    Index last;
    const base::IntervalSet* dropped = nullptr;  // Entries between contents that it no longer has.
  };
  // Makes State() that of a queue which can serve clients in the other log: ends the sessions of
  // the active cluster, and adds the messages of `held`, the result of Copy::TakeOver().
  virtual void TakeOver(std::span<const raft::Entry> held, const TakeOverOptions& options,
                        const OtherLog& log) = 0;
};

}  // namespace warren::standby
