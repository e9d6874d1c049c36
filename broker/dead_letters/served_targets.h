// ServedTargets: the queues that already have a dead letter which other queues have refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/monotonic_time.h"
#include "queue/command.h"
#include "raft/types.h"

namespace warren::broker {

// A source queue repeats a letter until all its targets have it. Without this record, the other
// targets would get a copy with each attempt. It is in memory only, so a new leader of the source
// sends them one further copy.
//
// Thread safety: a plain value.
class ServedTargets {
 public:
  struct Letter {
    raft::GroupId source;
    queue::OrderKey key;
    uint64_t digest = 0;  // Of its content. A recovery can give the key to another message.
  };
  using Targets = std::vector<raft::GroupId>;

  bool Has(raft::GroupId source, queue::OrderKey key) const {
    return entries_.contains({source, key});
  }
  Targets Find(const Letter& letter) const;
  // Replaces the targets of the letter. Without targets, the letter is forgotten.
  void Put(const Letter& letter, Targets targets, base::MonotonicTime now);
  // Returns whether the letter must stay in its queue until there is room to record its targets.
  bool MustWait(const Letter& letter, base::MonotonicTime now);

 private:
  struct Entry {
    uint64_t digest = 0;
    Targets targets;
    base::MonotonicTime tried_at;
  };
  struct Source {
    size_t bytes = 0;
    base::MonotonicTime refused_at;  // When a target last refused one of its letters.
  };
  static size_t BytesOf(const Entry& entry);
  void Release(raft::GroupId source, const Entry& entry);

  std::map<std::pair<raft::GroupId, queue::OrderKey>, Entry> entries_;
  std::map<raft::GroupId, Source> sources_;  // Those with entries.
  size_t bytes_ = 0;
  base::MonotonicTime next_sweep_;
};

}  // namespace warren::broker
