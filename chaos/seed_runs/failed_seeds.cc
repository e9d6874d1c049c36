#include "chaos/seed_runs/failed_seeds.h"

#include <fstream>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

#include "chaos/seed_runs/planted_search.h"
#include "fmt/format.h"

namespace warren::seed_runs {

SeedChoice Reduce(const SeedProgram& program, SeedChoice choice, const std::string& rule) {
  for (const std::string_view fault : program.faults) {
    SeedChoice smaller = choice;
    smaller.without.emplace_back(fault);
    if (program.describe(smaller) == program.describe(choice)) continue;  // The run lacks it.
    const std::optional<Violation> violation = ViolationInChild(program, smaller);
    if (violation.has_value() && violation->rule == rule) choice = std::move(smaller);
  }
  return choice;
}

absl::Status StoreSeed(const std::string& path, const SeedChoice& choice, std::string_view rule) {
  std::ofstream file(path, std::ios::app);
  file << fmt::format("{} {}  # {}\n", choice.seed, absl::StrJoin(choice.without, ","), rule);
  if (file.flush()) return absl::OkStatus();
  return absl::UnavailableError(fmt::format("cannot write to the file {}", path));
}

absl::StatusOr<std::vector<SeedChoice>> LoadSeeds(const std::string& path,
                                                  const SeedProgram& program) {
  std::ifstream file(path);
  if (!file) return absl::NotFoundError(fmt::format("cannot read the file {}", path));
  std::vector<SeedChoice> choices;
  std::string line;
  for (size_t number = 1; std::getline(file, line); ++number) {
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find('#')), absl::ByAnyChar(" ,"), absl::SkipEmpty());
    if (words.empty()) continue;
    SeedChoice choice{.without = {words.begin() + 1, words.end()}};
    const bool is_valid = absl::SimpleAtoi(words.front(), &choice.seed) &&
                          absl::c_all_of(choice.without, [&program](const std::string& fault) {
                            return absl::c_linear_search(program.faults, fault);
                          });
    if (!is_valid) {
      return absl::InvalidArgumentError(
          fmt::format("{}:{}: expected a seed and kinds of faults, not '{}'", path, number, line));
    }
    choices.push_back(std::move(choice));
  }
  return choices;
}

}  // namespace warren::seed_runs
