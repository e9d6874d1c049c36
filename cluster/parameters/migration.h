// The parameters of `warrenctl migrate`, both global ones and those of vhosts.
#pragma once

#include <string_view>

namespace warren::cluster {

inline constexpr std::string_view kMigrationParameter = "warren-migration";

// These parameters contain the password of another cluster's administrator, or decide where it is
// sent. So only administrators see or change them, lists omit the password, and exports omit them.
inline bool BelongsToMigration(std::string_view name) {
  return name.starts_with(kMigrationParameter);
}

}  // namespace warren::cluster
