#include "management/trends.h"

#include <boost/json/array.hpp>
#include <iterator>
#include <utility>

namespace warren::management {
namespace {

double SecondsBetween(const Sample& a, const Sample& b) {
  return absl::ToDoubleSeconds(b.time - a.time);
}

}  // namespace

double Trends::LatestRate(ValueFn value) const {
  if (samples_->size() < 2) return 0;
  const Sample& before = *(*samples_)[samples_->size() - 2];
  const Sample& now = *samples_->back();
  return (value(now) - value(before)) / SecondsBetween(before, now);
}

// Adds the samples, newest first. Their times are multiples of the interval, so all nodes choose
// the same times. There is always at least one, also on a node that has just started.
void Trends::PutSamples(ValueFn value, json::object* details) const {
  json::array points;
  double sum = 0;
  double first = 0;
  double last = 0;
  const int64_t end =
      absl::ToUnixSeconds(samples_->back()->time) / range_->interval * range_->interval;
  int64_t begin = end;
  auto sample = std::prev(samples_->end());
  for (int64_t time = end; time >= end - range_->age; time -= range_->interval) {
    while (sample != samples_->begin() && absl::ToUnixSeconds((*sample)->time) > time) --sample;
    if (!points.empty() && absl::ToUnixSeconds((*sample)->time) > time) break;
    last = value(**sample);
    if (points.empty()) first = last;
    sum += last;
    begin = time;
    points.push_back(
        json::object{{"sample", static_cast<int64_t>(last)}, {"timestamp", time * 1000}});
  }
  const auto count = static_cast<double>(points.size());
  (*details)["avg"] = sum / count;
  (*details)["avg_rate"] = end == begin ? 0 : (first - last) / static_cast<double>(end - begin);
  (*details)["samples"] = std::move(points);
}

json::object Trends::Of(ValueFn value) const {
  json::object details{{"rate", LatestRate(value)}};
  if (HasSamples()) PutSamples(value, &details);
  return details;
}

}  // namespace warren::management
