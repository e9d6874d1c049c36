// Leftovers: finds the definitions of a cluster that an import would not correct.
#pragma once

#include <boost/json/value.hpp>
#include <set>
#include <string>

#include "absl/status/status.h"

#include "cli/migration/findings.h"
#include "cli/migration/migration.h"
#include "cli/migration/stored_state.h"

namespace warren::cli {

// An import deletes nothing, and changes no queue or exchange that exists. So the destination can
// have rights that were revoked at the source, or drop messages that the source would keep. The
// rows for these fail, unless --accept-differences is given.
//
// Borrows its arguments. `source` and `destination` are definitions.
class Leftovers {
 public:
  Leftovers(const Migration& migration, Migration::Direction direction,
            const boost::json::value& source, Findings* findings);

  // Names the objects and permissions that only the destination has.
  absl::Status NameDeleted(const boost::json::value& destination);
  void CompareExchanges(const boost::json::value& destination);
  // `existing` has the type of each queue.
  void CompareQueues(const boost::json::array& existing);
  // Finds the policies with limits that only the destination has.
  void CheckPolicies(const boost::json::value& destination);
  // Finds the queues that could get other limits from equal policies.
  void CheckTies();

 private:
  void Fail(const std::string& subject, const std::string& detail);
  void FailToChange(const std::string& subject, const std::string& difference);
  void FailToRestore(const std::string& subject, const std::string& detail);
  void CheckRevoked(const std::string& kind, const boost::json::value& destination,
                    const CopiedUsers& copied);
  void CheckNewUsers(const boost::json::value& destination, const CopiedUsers& copied);
  absl::Status CheckCopiedUsers(const std::set<std::string>& copied);
  void CheckPermissions(const boost::json::value& destination, std::set<std::string> shared_users);
  void CompareFlags(const std::string& subject, const boost::json::value& wanted,
                    const boost::json::value& existing);
  bool IsMoved(const boost::json::value& row) const;

  const Migration& migration_;
  const boost::json::value& source_;
  Findings& findings_;
  const std::string user_;  // Of the URL.
  const bool is_inbound_;
  const bool is_accepted_;
  const char* const place_;  // The destination, for the texts.
  std::set<std::string> vhosts_;
};

// Adds the rows for an import of the old cluster's `definitions` into this cluster. Requires:
// KeepSettings() has named the queues' types.
absl::Status CheckLeftoversHere(const Migration& migration, const boost::json::value& definitions,
                                Findings* findings);

// Returns `definitions` with the passwords that were changed at the destination since their last
// copy, and warns of them. Hashes have salts, so the same change in both clusters looks no
// different.
absl::StatusOr<boost::json::value> KeepChangedPasswords(const Migration& migration,
                                                        Migration::Direction direction,
                                                        boost::json::value definitions);

}  // namespace warren::cli
