#pragma once

#include "broker/ports/metrics.h"

namespace warren::broker {

// ChannelCounters: the counters of one channel. The destructor adds them to the shard's counters;
// until then, ShardBroker includes them in totals.
class ChannelCounters {
 public:
  explicit ChannelCounters(Counters* shard) : shard_(shard) {}
  ~ChannelCounters() { *shard_ += counters_; }
  ChannelCounters(const ChannelCounters&) = delete;
  ChannelCounters& operator=(const ChannelCounters&) = delete;

  Counters* get() { return &counters_; }
  Counters* operator->() { return &counters_; }
  const Counters& operator*() const { return counters_; }

 private:
  Counters* const shard_;
  Counters counters_;
};

}  // namespace warren::broker
