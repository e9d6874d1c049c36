// Counters with their rates and samples.
#pragma once

#include <memory>
#include <string_view>

#include "absl/functional/function_ref.h"

#include "operations/context/context.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

using reports::Counter;
using Counters = google::protobuf::RepeatedPtrField<Counter>;

inline constexpr int64_t kUnknownSample = -1;  // In Counter::samples.

// Computes rates and samples of this node. All nodes choose the same times, so they can be added.
class Trends {
 public:
  // With an interval of 0, there are only rates.
  Trends(std::shared_ptr<const Samples> samples, int64_t age, int64_t interval)
      : samples_(std::move(samples)), age_(age), interval_(interval) {}
  // For the counters of the whole node.
  static Trends OfNode(const Context& context, const reports::SampleRange& range);
  // For those of queues, connections and so on. Omits the samples if there are many `objects`.
  static Trends OfObjects(const Context& context, const reports::SampleRange& range,
                          size_t objects);

  // Returns the value in a sample, or NaN if the sample does not have it.
  using ValueFn = absl::FunctionRef<double(const Sample&)>;
  void Put(const char* name, uint64_t value, ValueFn earlier, Counters* counters) const;
  bool IsFlat(ValueFn earlier) const { return !HasSamples() && LatestRate(earlier) == 0; }

 private:
  bool HasSamples() const { return interval_ > 0 && !samples_->empty(); }
  double LatestRate(ValueFn value) const;  // NaN: unknown.
  void PutSamples(ValueFn value, Counter* counter) const;

  const std::shared_ptr<const Samples> samples_;
  const int64_t age_;
  const int64_t interval_;
};

// Returns false if the range is invalid, or has too many samples.
bool IsValid(const reports::SampleRange& range);

// Returns the counter with this name; adds it if it is missing.
Counter& CounterNamed(std::string_view name, Counters* counters);
// Sets the averages after the samples were changed.
void UpdateAverages(Counter* counter);
// An unknown rate or sample makes that of the sum unknown. The samples of the sum end with the part
// that ends first, and begin with the part that begins first: see Counter::complete_since.
void Add(const Counter& counter, Counter* sum);
void Add(const Counters& counters, Counters* sums);

// Returns the field `value` of the map's entry; 0 if there is no entry.
template <typename Map, typename Value>
double ValueIn(const Map& map, const typename Map::key_type& key, Value value) {
  const auto found = map.find(key);
  return found == map.end() ? 0 : static_cast<double>(found->second.*value);
}

}  // namespace warren::operations
