#include "chaos/seed_runs/tally.h"

#include <algorithm>

#include "fmt/format.h"

namespace warren::seed_runs {

void Tally::Add(std::string_view name, uint64_t value, std::string_view unit) {
  const auto found = std::find_if(counts_.begin(), counts_.end(),
                                  [name](const Count& count) { return count.name == name; });
  if (found != counts_.end()) {
    found->value += value;
  } else {
    counts_.push_back({.name = std::string(name), .unit = std::string(unit), .value = value});
  }
}

void Tally::AddTimes(std::string_view name, const base::Histogram& us) {
  const auto found = std::find_if(times_.begin(), times_.end(),
                                  [name](const Times& times) { return times.name == name; });
  if (found != times_.end()) {
    found->us.Merge(us);
  } else {
    times_.push_back({.name = std::string(name), .us = us});
  }
}

void Tally::Add(const Tally& other) {
  for (const Count& count : other.counts_) Add(count.name, count.value, count.unit);
  for (const Times& times : other.times_) AddTimes(times.name, times.us);
}

uint64_t Tally::Of(std::string_view name) const {
  const auto found = std::find_if(counts_.begin(), counts_.end(),
                                  [name](const Count& count) { return count.name == name; });
  if (found != counts_.end()) return found->value;
  const auto times = std::ranges::find(times_, name, &Times::name);
  return times == times_.end() ? 0 : times->us.count();
}

std::string Tally::Figures(std::string_view prefix) const {
  std::string text;
  for (const Count& count : counts_) {
    text += fmt::format("figure {}.{} {} {}\n", prefix, count.name, count.value, count.unit);
  }
  for (const Times& times : times_) {
    if (times.us.count() == 0) continue;
    const auto line = [&](std::string_view what, uint64_t us) {
      return fmt::format("figure {}.{}.{} {:.3f} s\n", prefix, times.name, what,
                         static_cast<double>(us) / 1e6);
    };
    text += line("p50", times.us.Quantile(base::Histogram::kP50)) +
            line("p99", times.us.Quantile(base::Histogram::kP99)) + line("worst", times.us.Max());
  }
  return text;
}

}  // namespace warren::seed_runs
