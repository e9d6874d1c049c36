// Compares the definitions of the two clusters of a migration.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "cli/migration/migration.h"

namespace warren::cli {

struct ComparedDefinitions {
  uint64_t compared = 0;
  std::vector<std::pair<std::string, std::string>> differences{};  // Subject and detail.
};

// Compares the queues with their effective policies, and the exchanges, bindings, policies,
// permissions and users of the migration's virtual hosts.
absl::StatusOr<ComparedDefinitions> CompareDefinitions(const Migration& migration);

// The effective policy of each queue in this cluster, by vhost and name.
using EffectivePolicies = std::map<std::pair<std::string, std::string>, boost::json::value>;
// Compares those of the queues that both clusters have.
absl::StatusOr<ComparedDefinitions> ComparePolicies(const OldCluster& old,
                                                    const EffectivePolicies& here);

// Returns the same text for equal bindings of both clusters. `row` has the format of definitions.
std::string DescribeBinding(const boost::json::value& row);

// Returns whether a queue with these arguments collects the messages of a shovel from an exchange.
bool IsQueueOfShovel(const boost::json::value& arguments);

std::set<std::string> TagsOfUser(const boost::json::value& row);

// Returns the definitions of this cluster.
absl::StatusOr<boost::json::value> ReadOwnDefinitions(Call& call);

}  // namespace warren::cli
