// Adapts the policies of this cluster to a RabbitMQ.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <string>

#include "absl/status/status.h"

#include "cli/migration/findings.h"
#include "cli/migration/migration.h"

namespace warren::cli {

inline constexpr int kNoVersion = 1000;
inline constexpr int64_t kNoByteLimit = (int64_t{1} << 53) - 1;

// A key of policies and links, or with the prefix "x-" an argument of queues.
struct NewerKey {
  const char* name;
  int major;  // The first version of RabbitMQ that has it.
  int minor;
};
inline constexpr NewerKey kNewerQueueKeys[] = {
    {"consumer-timeout", 3, 12},         {"target-group-size", 3, 13},
    {"stream-filter-size-bytes", 3, 13}, {"consumer-disconnected-timeout", 4, 3},
    {"delayed-retry-type", 4, 3},        {"delayed-retry-min", 4, 3},
    {"delayed-retry-max", 4, 3},         {"standby", kNoVersion, 0},
    {"standby-confirm", kNoVersion, 0},  {"standby-max-lag", kNoVersion, 0},
};
// The keys of policies, or with the prefix "x-" the arguments, by which a queue drops messages.
inline constexpr const char* kDroppingKeys[] = {"message-ttl", "expires", "max-length",
                                                "max-length-bytes", "max-age"};

// Adds a row that says that this version of RabbitMQ does not have `what`.
void AddLack(const OldCluster& rabbit, const std::string& subject, const std::string& what,
             Findings* findings);

// Returns whether RabbitMQ accepts the value as a queue-master-locator.
bool IsMasterLocator(const OldCluster& rabbit, const boost::json::value& value);

// Changes the policies and operator policies so that RabbitMQ accepts them, and gives each queue
// the same one as this cluster.
absl::Status AdaptPolicies(const Migration& migration, boost::json::value* definitions,
                           Findings* findings);

// The reverse for the `definitions` of RabbitMQ, so that an import does not replace the policies
// of this cluster with their adapted copies. Requires: KeepSettings() has named the queues' types.
absl::Status RestorePolicies(const Migration& migration, boost::json::value* definitions);

}  // namespace warren::cli
