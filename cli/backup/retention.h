// Deletes the series that a target no longer needs, and the folders of streams that no series
// needs.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "cli/backup/archive.h"
#include "cli/backup/inventory.h"

namespace warren::backup {

// A series stays if either rule needs it. Without a rule, all series stay.
struct Retention {
  uint64_t series = 0;               // The last so many of this cluster. 0: no such rule.
  std::optional<uint64_t> age_us{};  // Each time since so long ago stays restorable.

  bool HasRule() const { return series > 0 || age_us.has_value(); }
};

// `current` must end with a complete cut. Its last time is the present, unless this machine's clock
// is earlier. Also adds missing series to the index. Returns the series that stay.
absl::StatusOr<Inventory> ApplyRetention(const Retention& retention, const Manifest& current,
                                         const std::function<void(const std::string&)>& warn,
                                         Archive* archive);

}  // namespace warren::backup
