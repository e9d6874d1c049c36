#include "chaos/seed_runs/planted_search.h"

#include <algorithm>
#include <deque>

#include "chaos/seed_runs/child_run.h"

namespace warren::seed_runs {
namespace {

ChildTask TaskOf(const SeedProgram& program, const SeedChoice& choice) {
  return [&program, choice](uint64_t& /*step*/) -> std::optional<std::string> {
    const SeedResult result = program.run(choice, nullptr);
    if (!result.violation.has_value()) return std::nullopt;
    return result.violation->rule + "\n" + result.violation->details;
  };
}

}  // namespace

std::optional<Violation> ViolationInChild(const SeedProgram& program, const SeedChoice& choice) {
  const std::optional<std::string> fault = ChildRun(TaskOf(program, choice)).Result();
  if (!fault.has_value()) return std::nullopt;
  return ViolationOf(*fault);
}

std::optional<Finding> FindPlanted(const SeedProgram& program, size_t bug, size_t processes) {
  for (uint64_t first = 1; first <= program.planted_seeds_max; first += processes) {
    const uint64_t last = std::min<uint64_t>(first + processes - 1, program.planted_seeds_max);
    std::deque<ChildRun> children;
    for (uint64_t seed = first; seed <= last; ++seed) {
      children.emplace_back(TaskOf(program, {.seed = seed, .bug = bug}));
    }
    for (uint64_t seed = first; seed <= last; ++seed) {
      const std::optional<std::string> fault = children[seed - first].Result();
      if (!fault.has_value() || ViolationInChild(program, {.seed = seed}).has_value()) continue;
      return Finding{.seed = seed, .by = ViolationOf(*fault).rule};
    }
  }
  return std::nullopt;
}

}  // namespace warren::seed_runs
