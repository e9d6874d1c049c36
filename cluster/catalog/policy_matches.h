// PolicyMatches: remembers how the names of a vhost compare with the patterns of its policies.
#pragma once

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"

#include "cluster/catalog/pattern.h"
#include "cluster/catalog/policy_keys.h"
#include "cluster/catalog/records/records.h"

namespace warren::cluster {

struct CompiledPolicy {
  // Returns PolicyReach::versions.
  std::bitset<kRabbitMqVersions> VersionsFor(QueueType type) const {
    return versions[static_cast<size_t>(type) - 1];
  }

  std::shared_ptr<const Policy> policy = nullptr;
  // Null if the pattern is invalid; then it matches nothing.
  std::shared_ptr<const Pattern> pattern = nullptr;
  size_t column = SIZE_MAX;                                     // In PolicyMatches.
  std::array<std::bitset<kRabbitMqVersions>, 3> versions = {};  // By QueueType.
};

// A table with a row for each name and a column for each pattern. With it, a change of a policy
// compares the names with its new pattern only, and only once.
//
// It is a cache: results and spent steps are those of Pattern, whichever cells are known. So
// replicas may differ in what they have learned, and a rollback need not undo anything here.
//
// Thread safety: a plain value.
class PolicyMatches {
 public:
  // Valid until the table changes. The policies must be from Compile() of the same table.
  class Row {
   public:
    Pattern::Result Compare(const CompiledPolicy& compiled, PatternBudget* budget) const;
    bool Matches(const CompiledPolicy& compiled) const;

   private:
    friend class PolicyMatches;
    uint16_t CellOf(const CompiledPolicy& compiled) const {
      return compiled.column < cells_.size() ? cells_[compiled.column] : uint16_t{0};
    }
    std::string_view name_;
    std::span<const uint16_t> cells_;
  };

  // The pattern keeps its column while a copy of the result exists.
  CompiledPolicy Compile(const std::shared_ptr<const Policy>& policy);
  Row Of(std::string_view name) const;  // Also for unknown names. The result refers to `name`.

  // Fills the row. Returns false if a comparison was too slow for a cell or for the budget.
  bool Learn(std::string_view name, PatternBudget* budget);
  void Forget(const std::string& name) { rows_.erase(name); }

 private:
  struct Column {
    std::string text;
    std::weak_ptr<const Pattern> pattern;  // Has expired if the column is free.
  };
  size_t TakeColumn();

  std::vector<Column> columns_;
  // A cell is 0 if it is unknown. Otherwise it is 2 * (steps + 1), plus 1 for a match.
  absl::btree_map<std::string, std::vector<uint16_t>, std::less<>> rows_;
};

}  // namespace warren::cluster
