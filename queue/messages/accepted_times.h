#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/coding.h"
#include "queue/types.h"

namespace warren::queue {

// The approximate time at which each message was accepted. Stores a sample (key, time) when at
// least one second has passed since the last one, so it needs no memory per message. The time of a
// key is that of the last sample at or below it. It is never too late, and less than one second too
// early unless samples were thinned out.
//
// Limit: kSamplesMax samples. When it is reached, about half of them are removed, and the error
// grows to at most 1/1000 of the total time span. Thread safety: a plain value.
class AcceptedTimes {
 public:
  static constexpr size_t kSamplesMax = 4096;

  // Requires: keys increase and times do not decrease from call to call.
  void Add(OrderKey key, Time time);
  // Removes the samples that are needed only for keys below `key`.
  void DropBefore(OrderKey key);
  Time AtOrBefore(OrderKey key) const;  // 0 if no sample is at or below the key.

  void ShiftTimes(int64_t shift_us) {
    for (Sample& sample : samples_) sample.time = Shifted(sample.time, shift_us);
  }

  void AppendTo(std::string* out) const;
  static absl::StatusOr<AcceptedTimes> Read(base::Reader& reader);  // DATA_LOSS
  size_t HeapBytes() const { return samples_.capacity() * sizeof(Sample); }
  size_t size() const { return samples_.size(); }
  OrderKey last_key() const { return samples_.empty() ? OrderKey() : samples_.back().key; }

 private:
  struct Sample {
    OrderKey key;
    Time time;
  };
  void Thin();

  std::vector<Sample> samples_;  // Keys increase, and times increase by at least one second.
};

}  // namespace warren::queue
