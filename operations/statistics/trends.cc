#include "operations/statistics/trends.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <iterator>
#include <limits>
#include <map>
#include <utility>

#include "operations/statistics/statistics.h"

namespace warren::operations {
namespace {

// The counter may come from another node.
bool HasValidSamples(const Counter& counter) {
  return !counter.times().empty() && counter.times_size() == counter.samples_size() &&
         std::adjacent_find(counter.times().begin(), counter.times().end(), std::less_equal<>()) ==
             counter.times().end();
}

// Requires: both have samples.
void AddSamples(const Counter& counter, Counter* sum) {
  const int64_t newest = std::min(sum->times(0), counter.times(0));
  const int64_t begin = *sum->times().rbegin();
  const int64_t other_begin = *counter.times().rbegin();
  if (begin != other_begin)
    sum->set_complete_since(std::max({sum->complete_since(), begin, other_begin}));
  std::map<int64_t, int64_t, std::greater<>> merged;
  for (const Counter* const part : {&std::as_const(*sum), &counter}) {
    for (int i = 0; i < part->times_size(); ++i) {
      if (part->times(i) > newest) continue;
      int64_t& total = merged[part->times(i)];
      if (total < 0 || part->samples(i) < 0 ||
          __builtin_add_overflow(total, part->samples(i), &total)) {
        total = kUnknownSample;
      }
    }
  }
  sum->clear_times();
  sum->clear_samples();
  for (const auto& [time, total] : merged) {
    sum->add_times(time);
    sum->add_samples(total);
  }
}

}  // namespace

bool IsValid(const reports::SampleRange& range) {
  constexpr int64_t kSamplesMax = 1000;
  return range.age() >= 0 && range.interval() > 0 && range.age() / range.interval() <= kSamplesMax;
}

Trends Trends::OfNode(const Context& context, const reports::SampleRange& range) {
  return {context.statistics.node_samples(), range.age(), IsValid(range) ? range.interval() : 0};
}

Trends Trends::OfObjects(const Context& context, const reports::SampleRange& range,
                         size_t objects) {
  constexpr int64_t kSamplesMax = 200'000;  // For each kind of counter; an object has up to 11.
  const bool fits =
      IsValid(range) &&
      (range.age() / range.interval() + 1) * static_cast<int64_t>(objects) <= kSamplesMax;
  return {context.statistics.object_samples(), range.age(), fits ? range.interval() : 0};
}

double Trends::LatestRate(ValueFn value) const {
  if (samples_->empty()) return std::numeric_limits<double>::quiet_NaN();  // Statistics are off.
  if (samples_->size() == 1) return 0;  // The node has just started.
  const Sample& before = *(*samples_)[samples_->size() - 2];
  const Sample& now = *samples_->back();
  return (value(now) - value(before)) / absl::ToDoubleSeconds(now.time - before.time);
}

// The times are multiples of the interval. There is always one sample, also just after the start.
void Trends::PutSamples(ValueFn value, Counter* counter) const {
  const int64_t end = absl::ToUnixSeconds(samples_->back()->time) / interval_ * interval_;
  auto sample = std::prev(samples_->end());
  for (int64_t back = 0; back <= age_ / interval_; ++back) {
    const int64_t time = end - back * interval_;
    while (sample != samples_->begin() && absl::ToUnixSeconds((*sample)->time) > time) --sample;
    if (back > 0 && absl::ToUnixSeconds((*sample)->time) > time) break;
    const double number = value(**sample);
    counter->add_times(time);
    counter->add_samples(std::isnan(number) ? kUnknownSample : static_cast<int64_t>(number));
  }
  UpdateAverages(counter);
}

void Trends::Put(const char* name, uint64_t value, ValueFn earlier, Counters* counters) const {
  Counter* const counter = counters->Add();
  counter->set_name(name);
  counter->set_value(value);
  const double rate = LatestRate(earlier);
  counter->set_is_rate_unknown(std::isnan(rate));
  if (!std::isnan(rate)) counter->set_rate(rate);
  if (HasSamples()) PutSamples(earlier, counter);
}

Counter& CounterNamed(std::string_view name, Counters* counters) {
  for (Counter& each : *counters) {
    if (each.name() == name) return each;
  }
  Counter& added = *counters->Add();
  added.set_name(std::string(name));
  return added;
}

void UpdateAverages(Counter* counter) {
  double sum = 0;
  int known = 0;
  int newest = 0;
  int oldest = 0;
  for (int i = 0; i < counter->samples_size(); ++i) {
    if (counter->samples(i) == kUnknownSample) continue;
    sum += static_cast<double>(counter->samples(i));
    if (known++ == 0) newest = i;
    if (i == newest || counter->times(i) >= counter->complete_since()) oldest = i;
  }
  counter->set_average(known == 0 ? 0 : sum / known);
  counter->clear_average_rate();
  if (newest == oldest) return;
  const auto growth =
      static_cast<double>(counter->samples(newest)) - static_cast<double>(counter->samples(oldest));
  counter->set_average_rate(growth / (static_cast<double>(counter->times(newest)) -
                                      static_cast<double>(counter->times(oldest))));
}

void Add(const Counter& counter, Counter* sum) {
  sum->set_value(sum->value() + counter.value());
  sum->set_rate(sum->rate() + counter.rate());
  sum->set_is_rate_unknown(sum->is_rate_unknown() || counter.is_rate_unknown());
  if (!HasValidSamples(counter)) return;
  sum->set_complete_since(std::max(sum->complete_since(), counter.complete_since()));
  if (sum->times().empty()) {
    *sum->mutable_times() = counter.times();
    *sum->mutable_samples() = counter.samples();
  } else {
    AddSamples(counter, sum);
  }
  UpdateAverages(sum);
}

void Add(const Counters& counters, Counters* sums) {
  for (const Counter& each : counters) Add(each, &CounterNamed(each.name(), sums));
}

}  // namespace warren::operations
