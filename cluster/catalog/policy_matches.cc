#include "cluster/catalog/policy_matches.h"

#include <algorithm>

namespace warren::cluster {
namespace {

// Bounds a row to 8 KiB. Further patterns are compared each time.
constexpr size_t kColumnsMax = 4096;
constexpr uint64_t kStepsOfCellMax = UINT16_MAX / 2 - 1;

}  // namespace

Pattern::Result PolicyMatches::Row::Compare(const CompiledPolicy& compiled,
                                            PatternBudget* budget) const {
  if (compiled.pattern == nullptr) return Pattern::Result::kNoMatch;
  const uint16_t cell = CellOf(compiled);
  const uint64_t steps = cell / 2U - 1U;
  // A comparison that uses its budget up can take another course.
  if (cell == 0 || steps >= budget->left()) return compiled.pattern->Compare(name_, budget);
  budget->Spend(steps);
  return cell % 2 == 1 ? Pattern::Result::kMatch : Pattern::Result::kNoMatch;
}

bool PolicyMatches::Row::Matches(const CompiledPolicy& compiled) const {
  if (const uint16_t cell = CellOf(compiled); cell != 0) return cell % 2 == 1;
  return compiled.pattern != nullptr && compiled.pattern->Matches(name_);
}

CompiledPolicy PolicyMatches::Compile(const std::shared_ptr<const Policy>& policy) {
  CompiledPolicy compiled{.policy = policy};
  for (const QueueType type : {QueueType::kClassic, QueueType::kQuorum, QueueType::kStream})
    compiled.versions[static_cast<size_t>(type) - 1] = ReachOf(type, *policy).versions;
  const auto known = std::ranges::find_if(columns_, [&policy](const Column& column) {
    return column.text == policy->pattern && !column.pattern.expired();
  });
  if (known != columns_.end()) {
    compiled.pattern = known->pattern.lock();
    compiled.column = static_cast<size_t>(known - columns_.begin());
    return compiled;
  }
  compiled.pattern = Pattern::Compile(policy->pattern).value_or(nullptr);
  if (compiled.pattern != nullptr) compiled.column = TakeColumn();
  if (compiled.column < columns_.size())
    columns_[compiled.column] = {.text = policy->pattern, .pattern = compiled.pattern};
  return compiled;
}

// Returns an empty column, or SIZE_MAX.
size_t PolicyMatches::TakeColumn() {
  const auto free =
      std::ranges::find_if(columns_, [](const Column& each) { return each.pattern.expired(); });
  const auto column = static_cast<size_t>(free - columns_.begin());
  if (column == kColumnsMax) return SIZE_MAX;
  if (free == columns_.end()) columns_.emplace_back();
  for (auto& [name, cells] : rows_) {
    if (column < cells.size()) cells[column] = 0;
  }
  return column;
}

PolicyMatches::Row PolicyMatches::Of(std::string_view name) const {
  Row row;
  row.name_ = name;
  if (const auto found = rows_.find(name); found != rows_.end()) row.cells_ = found->second;
  return row;
}

bool PolicyMatches::Learn(std::string_view name, PatternBudget* budget) {
  while (!columns_.empty() && columns_.back().pattern.expired()) columns_.pop_back();
  if (columns_.empty()) return true;
  std::vector<uint16_t>& cells = rows_[name];
  cells.reserve(columns_.size());  // Without spare capacity.
  cells.resize(columns_.size());
  for (size_t column = 0; column < cells.size(); ++column) {
    const auto pattern = cells[column] == 0 ? columns_[column].pattern.lock() : nullptr;
    if (pattern == nullptr) continue;
    const uint64_t allowed = std::min(budget->left(), kStepsOfCellMax);
    PatternBudget of_cell(allowed);
    const Pattern::Result result = pattern->Compare(name, &of_cell);
    if (result == Pattern::Result::kAborted || of_cell.left() == 0) return false;
    const uint64_t steps = allowed - of_cell.left();
    budget->Spend(steps);
    cells[column] =
        static_cast<uint16_t>(2 * (steps + 1) + (result == Pattern::Result::kMatch ? 1 : 0));
  }
  return true;
}

}  // namespace warren::cluster
