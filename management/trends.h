// Trends: rates and samples of this node's counters and gauges.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/functional/function_ref.h"

#include "management/reply.h"
#include "management/samples.h"

namespace warren::management {

// A client's request for samples: one per `interval` over the last `age`, both in seconds.
struct SampleRange {
  int64_t age = 0;
  int64_t interval = 0;
};

// Creates the details of a counter, such as "publish_details" for "publish":
//
//   {"rate": 1.5}
//   {"rate": 1.5, "avg": 100.0, "avg_rate": 1.2, "samples": [{"sample": 103, "timestamp": ...},
//   ...]}
//
// AddNumbers() can add the details of several nodes or queues, because all samples have the same
// timestamps.
class Trends {
 public:
  Trends(std::shared_ptr<const Samples> samples, std::optional<SampleRange> range)
      : samples_(std::move(samples)), range_(range) {}

  // `value` returns the value of the counter or gauge in a sample.
  using ValueFn = absl::FunctionRef<double(const Sample&)>;
  json::object Of(ValueFn value) const;
  // Returns whether Of() would return {"rate": 0.0}.
  bool IsOnlyZeroRate(ValueFn value) const { return !HasSamples() && LatestRate(value) == 0; }

 private:
  bool HasSamples() const { return range_ && !samples_->empty(); }
  double LatestRate(ValueFn value) const;
  void PutSamples(ValueFn value, json::object* details) const;

  const std::shared_ptr<const Samples> samples_;
  const std::optional<SampleRange> range_;
};

}  // namespace warren::management
