#include "cluster/partitions/policy.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"

#include "base/text/text.h"

namespace warren::cluster {
namespace {

constexpr std::array<std::string_view, 4> kModeNames = {"pause_minority", "pause_if_all_down",
                                                        "autoheal", "ignore"};
constexpr absl::Duration kProvisionalAfterMax = absl::Seconds(10);

}  // namespace

std::string_view PartitionModeName(PartitionMode mode) {
  return kModeNames[static_cast<size_t>(mode)];
}

std::optional<PartitionMode> FindPartitionMode(std::string_view name) {
  const auto* found = std::find(kModeNames.begin(), kModeNames.end(), name);
  if (found == kModeNames.end()) return std::nullopt;
  return static_cast<PartitionMode>(found - kModeNames.begin());
}

std::vector<std::string> PartitionPolicy::Faults() const {
  std::vector<std::string> faults;
  const bool lists = mode == PartitionMode::kPauseIfAllDown;
  if (lists && listed.empty()) faults.emplace_back("pause_if_all_down requires a list of nodes");
  if (!lists && !listed.empty()) {
    faults.push_back(
        absl::StrCat(base::Text(PartitionModeName(mode)), " does not support a list of nodes"));
  }
  if (!lists && recovers_by_itself) {
    faults.push_back(
        absl::StrCat(base::Text(PartitionModeName(mode)), " does not support a recovery mode"));
  }
  if (provisional_after < absl::ZeroDuration() || provisional_after > kProvisionalAfterMax) {
    faults.push_back(absl::StrCat("provisional_after is ", absl::FormatDuration(provisional_after),
                                  ", but must be between 0 and ",
                                  absl::FormatDuration(kProvisionalAfterMax)));
  }
  return faults;
}

}  // namespace warren::cluster
