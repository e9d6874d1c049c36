#include "operations/trends.h"

#include <iterator>

#include "operations/reporter.h"

namespace warren::operations {

bool IsValid(const reports::SampleRange& range) {
  constexpr int64_t kSamplesMax = 1000;
  return range.age() >= 0 && range.interval() > 0 && range.age() / range.interval() <= kSamplesMax;
}

Trends Trends::OfNode(const Context& context, const reports::SampleRange& range) {
  return {context.reporter.statistics().node_samples(), range.age(),
          IsValid(range) ? range.interval() : 0};
}

Trends Trends::OfObjects(const Context& context, const reports::SampleRange& range,
                         size_t objects) {
  constexpr int64_t kSamplesMax = 200'000;  // For each kind of counter; an object has up to 11.
  const bool fits =
      IsValid(range) &&
      (range.age() / range.interval() + 1) * static_cast<int64_t>(objects) <= kSamplesMax;
  return {context.reporter.statistics().object_samples(), range.age(), fits ? range.interval() : 0};
}

double Trends::LatestRate(ValueFn value) const {
  if (samples_->size() < 2) return 0;
  const Sample& before = *(*samples_)[samples_->size() - 2];
  const Sample& now = *samples_->back();
  return (value(now) - value(before)) / absl::ToDoubleSeconds(now.time - before.time);
}

// The times are multiples of the interval. There is always one sample, also just after the start.
void Trends::PutSamples(ValueFn value, Counter* counter) const {
  const int64_t end = absl::ToUnixSeconds(samples_->back()->time) / interval_ * interval_;
  double sum = 0;
  auto sample = std::prev(samples_->end());
  for (int64_t back = 0; back <= age_ / interval_; ++back) {
    const int64_t time = end - back * interval_;
    while (sample != samples_->begin() && absl::ToUnixSeconds((*sample)->time) > time) --sample;
    if (back > 0 && absl::ToUnixSeconds((*sample)->time) > time) break;
    const double number = value(**sample);
    sum += number;
    counter->add_times(time);
    counter->add_samples(static_cast<int64_t>(number));
  }
  const int last = counter->samples_size() - 1;
  counter->set_average(sum / counter->samples_size());
  if (last == 0) return;
  counter->set_average_rate(static_cast<double>(counter->samples(0) - counter->samples(last)) /
                            static_cast<double>(end - counter->times(last)));
}

void Trends::Put(const char* name, uint64_t value, ValueFn earlier, Counters* counters) const {
  Counter* const counter = counters->Add();
  counter->set_name(name);
  counter->set_value(value);
  counter->set_rate(LatestRate(earlier));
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

void Add(const Counter& counter, Counter* sum) {
  sum->set_value(sum->value() + counter.value());
  sum->set_rate(sum->rate() + counter.rate());
  if (counter.times_size() != counter.samples_size()) return;
  sum->set_average(sum->average() + counter.average());
  sum->set_average_rate(sum->average_rate() + counter.average_rate());
  if (sum->times().empty()) {
    *sum->mutable_times() = counter.times();
    *sum->mutable_samples() = counter.samples();
    return;
  }
  for (int to = 0, from = 0; to < sum->times_size() && from < counter.times_size();) {
    const int64_t time = sum->times(to);
    const int64_t other = counter.times(from);
    if (time == other) sum->set_samples(to, sum->samples(to) + counter.samples(from));
    if (time >= other) ++to;
    if (other >= time) ++from;
  }
}

void Add(const Counters& counters, Counters* sums) {
  for (const Counter& each : counters) Add(each, &CounterNamed(each.name(), sums));
}

}  // namespace warren::operations
