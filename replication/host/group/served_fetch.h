// ServedFetch: another member's request for missing entries, while they are being read.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

#include "base/monotonic_time.h"
#include "raft/message.h"
#include "replication/host/config.h"
#include "replication/host/group/fetch_message.h"

namespace warren::replication {

// The answer is sent when all entries are read, when it is full, or after a quarter of the timeout.
// It considers only the entries before the first unread one.
//
// Thread safety: a plain value.
class ServedFetch {
 public:
  enum class State : uint8_t { kStored, kDead, kMissing };
  struct Range {
    raft::Index first;
    raft::Index last;
    size_t bytes_max = 0;
  };

  ServedFetch(raft::NodeId from, const FetchRequest& request, const GroupConfig& config,
              base::MonotonicTime now, absl::FunctionRef<State(raft::Index)> state_of)
      : from_(from),
        bytes_max_(std::min<uint64_t>(request.bytes_max, config.fetch_bytes)),
        answer_by_(now + config.fetch_timeout / 4) {
    answer_.number = request.number;
    answer_.has_details = request.wants_details;
    if (request.wants_details) for_replay_ = request.indexes;
    for_replay_.EraseRange(0, request.needed_above.value());
    answer_.last_considered = raft::Index(request.indexes.Last().value_or(0));
    for (auto run = request.indexes.NextRun(0); run.has_value();
         run = request.indexes.NextRun(run->last + 1)) {
      for (uint64_t index = run->first; index <= run->last; ++index) {
        const State state = state_of(raft::Index(index));
        if (state == State::kDead) answer_.dead.InsertRange(index, index);
        if (state == State::kStored) unread_.InsertRange(index, index);
      }
    }
  }

  raft::NodeId from() const { return from_; }
  bool HasUnread() const { return !unread_.empty(); }
  bool HasEntries() const { return !answer_.entries.empty(); }
  bool IsComplete() const { return unread_.empty() || bytes_ >= bytes_max_; }
  bool IsLate(base::MonotonicTime now) const { return now >= answer_by_; }

  // A read returns at least one entry. So an answer exceeds its limit by less than one entry.
  // Requires: HasUnread().
  Range NextRead(uint64_t entries_max) const {
    const base::IntervalSet::Run run = *unread_.NextRun(0);
    return {.first = raft::Index(run.first),
            .last = raft::Index(std::min(run.last, run.first + entries_max - 1)),
            .bytes_max = bytes_max_ - bytes_};
  }
  void OnRead(std::vector<raft::Entry> entries) {
    unread_.EraseRange(0, entries.back().id.index.value());
    for (raft::Entry& entry : entries) {
      bytes_ += raft::AccountedBytes(entry);
      answer_.entries.push_back(std::move(entry));
    }
  }
  void OnFirstMissing(absl::FunctionRef<bool(raft::Index)> is_dead) {
    const uint64_t index = *unread_.PopFirst();
    if (is_dead(raft::Index(index))) answer_.dead.Insert(index);
  }
  // Returns the first entry that the requester needs for its replay and does not get. Entries
  // for which `is_useless` holds are removed from the answer. Only if it wants details.
  std::optional<raft::Index> FirstRefused(absl::FunctionRef<bool(const raft::Entry&)> is_useless) {
    std::erase_if(answer_.entries, [&](const raft::Entry& entry) {
      return for_replay_.Contains(entry.id.index.value()) && is_useless(entry);
    });
    for (const raft::Entry& entry : answer_.entries)
      for_replay_.EraseRange(entry.id.index.value(), entry.id.index.value());
    const std::optional<uint64_t> first = for_replay_.First();
    if (!first || *first >= unread_.First().value_or(UINT64_MAX)) return std::nullopt;
    return raft::Index(*first);
  }
  bool has_details() const { return answer_.has_details; }
  FetchAnswer TakeAnswer() {
    if (const auto next = unread_.First()) answer_.last_considered = raft::Index(*next - 1);
    return std::move(answer_);
  }

 private:
  raft::NodeId from_;
  uint64_t bytes_max_ = 0;
  size_t bytes_ = 0;
  base::MonotonicTime answer_by_;
  FetchAnswer answer_;
  base::IntervalSet unread_;
  base::IntervalSet for_replay_;
};

}  // namespace warren::replication
