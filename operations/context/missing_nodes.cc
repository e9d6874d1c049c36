#include "operations/context/missing_nodes.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"

namespace warren::operations {

void MissingNodes::Add(const std::string& node, Absence why) {
  Absence& known = nodes_.try_emplace(node, why).first->second;
  known = std::max(known, why);
}

void MissingNodes::Add(const MissingNodes& more) {
  for (const auto& [node, why] : more.nodes_) Add(node, why);
}

bool MissingNodes::Has(const std::string& node, Absence least) const {
  const auto found = nodes_.find(node);
  return found != nodes_.end() && found->second >= least;
}

std::vector<std::string> MissingNodes::Names(Absence least) const {
  std::vector<std::string> names;
  for (const auto& [node, why] : nodes_) {
    if (why >= least) names.push_back(node);
  }
  return names;
}

absl::Status MissingNodes::Check(Absence least, std::string_view consequence) const {
  const std::vector<std::string> names = Names(least);
  if (names.empty()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(base::Text(consequence), ": no answer from ", absl::StrJoin(names, ", ")));
}

}  // namespace warren::operations
