// Counters and measurements of a run.
#pragma once

#include <cstdint>
#include <vector>

#include "base/histogram.h"

namespace warren::load {

struct Counters {
  uint64_t sent = 0;
  uint64_t confirmed = 0;
  uint64_t refused = 0;   // basic.nack
  uint64_t returned = 0;  // Unroutable
  uint64_t received = 0;
  uint64_t sent_bytes = 0;  // Bodies only
  uint64_t received_bytes = 0;

  void Add(const Counters& other);
  friend Counters operator-(const Counters& a, const Counters& b);
};

// The counters of one thread, or of all, at some time. The histograms only contain the values since
// the previous sample. Latencies are in nanoseconds.
struct Sample {
  int64_t at_nanos = 0;
  Counters total;
  base::Histogram confirm;      // From basic.publish to basic.ack
  base::Histogram end_to_end;   // From basic.publish to basic.deliver
  int64_t cpu_nanos = 0;        // CPU time of the threads since their start
  int64_t active_nanos = 0;     // When the last message was sent, confirmed or received
  int64_t consuming_nanos = 0;  // When the first consumer was started; 0 if there is none

  void Merge(const Sample& other);
};

// One line of output: rates per second, and latencies in milliseconds.
struct Interval {
  double from_start = 0;  // End of the interval, in seconds since the start
  double seconds = 0;     // Its duration
  double sent = 0;
  double confirmed = 0;
  double refused = 0;
  double received = 0;
  base::Histogram confirm;
  base::Histogram end_to_end;
};

// The run as a sequence of intervals. Thread safety: a plain value.
class Series {
 public:
  // `before` are the counters at the start. They are subtracted.
  explicit Series(int64_t start_nanos, const Counters& before = {})
      : start_(start_nanos), last_at_(start_nanos), before_(before), seen_(before) {}

  const Interval& Add(const Sample& sample);  // Requires: `sample` is later than the previous one.
  // Adds a sample taken after the measured time; it affects the latencies, but not the rates.
  // Omitting these late messages would understate the latencies of a broker that stalls.
  void AddLate(const Sample& sample);
  // Removes the time after `at_nanos`. Call it if the run has ended because no more messages
  // arrived.
  void EndAt(int64_t at_nanos);
  const std::vector<Interval>& intervals() const { return intervals_; }
  const base::Histogram& confirm() const { return confirm_; }
  const base::Histogram& end_to_end() const { return end_to_end_; }
  Counters total() const { return seen_ - before_; }
  double Seconds() const { return static_cast<double>(last_at_ - start_) / 1e9; }

  // The median of a rate over all intervals. Omits the first interval (the warm-up) if there are
  // at least three. Omits the last interval if it is much shorter than the longest.
  double Median(double Interval::*rate) const;
  double Mean(uint64_t Counters::*count) const;

 private:
  int64_t start_;
  int64_t last_at_;
  Counters before_;
  Counters seen_;
  base::Histogram confirm_;
  base::Histogram end_to_end_;
  std::vector<Interval> intervals_;
};

}  // namespace warren::load
