// Tally: the statistics of runs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/histogram.h"

namespace warren::seed_runs {

// Named numbers and times of one or more runs, in the order in which they were first added.
class Tally {
 public:
  void Add(std::string_view name, uint64_t value, std::string_view unit);
  void AddTimes(std::string_view name, const base::Histogram& us);
  void Add(const Tally& other);
  uint64_t Of(std::string_view name) const;  // For times, their number. 0 if it is unknown.
  // Returns lines such as "figure PREFIX.seeds 100 runs".
  std::string Figures(std::string_view prefix) const;

 private:
  struct Count {
    std::string name;
    std::string unit;
    uint64_t value = 0;
  };
  struct Times {
    std::string name;
    base::Histogram us;
  };

  std::vector<Count> counts_;
  std::vector<Times> times_;
};

}  // namespace warren::seed_runs
