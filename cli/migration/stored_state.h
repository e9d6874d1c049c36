// The state of migrations in the global parameters of this cluster.
//
// Each virtual host has its own record, so steps for different ones can run at the same time. Older
// versions wrote one record for all of them, in the same format.
#pragma once

#include <boost/json/value.hpp>
#include <set>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

#include "cli/call.h"
#include "cli/migration/migration.h"

namespace warren::cli {

// Returns one record for the virtual host that the call names, or else for all that are being
// migrated; null if there is none. Its field `is_old` says that an older version wrote a part.
// Returns FAILED_PRECONDITION if they differ in their cluster or direction.
absl::StatusOr<boost::json::value> ReadState(Call& call);

// Returns ABORTED unless each of these virtual hosts is being migrated in this direction.
absl::Status RequireDirection(Call& call, const std::set<std::string>& vhosts,
                              std::string_view direction);

// Returns a global parameter for each virtual host of `state`, in the format of definitions.
boost::json::array SplitState(const boost::json::value& state);

// The users that migrations have copied to or from one cluster. This record outlasts a migration,
// so that a later one can tell a deleted user or permission from one that the destination never
// had.
struct CopiedUsers {
  // `row` is a user, a permission or a topic permission. Returns true if it was copied, and
  // `present`, which may be null, no longer has the password or the patterns of that copy.
  bool HasChanged(const boost::json::value& row, const boost::json::value* present) const;

  std::set<std::string> names;
  std::set<std::string> first_administrators;  // All of that cluster, at the first copy.
  bool is_of_earlier_installation = false;     // Wholly or in part.
  boost::json::value checksums;                // By checksums of the vhost, and then of the owner.
};
// A RabbitMQ that was installed again has got no users yet: the record is empty for the way back.
absl::StatusOr<CopiedUsers> ReadCopiedUsers(const Migration& migration,
                                            Migration::Direction direction);
// `imported` is `definitions` with the passwords that were kept. Those do not count as copied.
absl::Status AddCopiedUsers(const Migration& migration, Migration::Direction direction,
                            const boost::json::value& definitions,
                            const boost::json::value& imported);
// That record also has the cluster's id and nodes. If they match `old`, gives it the record's name.
absl::Status UseRecordedName(Call& call, OldCluster* old);

absl::Status StoreGlobal(Call& call, const boost::json::value& parameter);
absl::Status ClearGlobal(Call& call, const std::string& name);
absl::Status RemoveState(Call& call, const std::set<std::string>& vhosts);

}  // namespace warren::cli
