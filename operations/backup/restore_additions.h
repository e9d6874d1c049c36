// Decides which definitions of a backup a restore adds, and when. Pure.
#pragma once

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"
#include "cluster/catalog/unfinished_restore.h"
#include "proto/backup_admin.pb.h"

namespace warren::operations {

using NamesInVhosts = std::set<std::pair<std::string, std::string>>;  // Vhost and name.

struct RestoreAdditions {
  std::vector<cluster::Step> steps{};
  NamesInVhosts deferred{};  // The exchanges that lack bindings until STAGE_BIND.
  NamesInVhosts in_use{};    // Those, and the ones that have served queues without them until now.
  std::set<cluster::UnfinishedRestore::Route> routes{};  // That are incomplete after `steps`.
  std::vector<std::string> warnings{};                   // Only for STAGE_DECLARE.
};

// `wanted` has each object after those to which it refers. No step changes an existing object.
//
// Publishers wait for a bound copy. So an exchange that serves other queues gets its bindings
// later, and so do all exchanges that are connected with it. If the scope holds messages, holding
// queues have these bindings meanwhile. If the cluster replaces that of the
// backup, its temporary queues and those in `wanted` do not count: their applications are early.
RestoreAdditions PlanRestoreAdditions(const cluster::State& state,
                                      std::vector<cluster::Step> wanted,
                                      admin::v1::RestoreStep::Stage stage,
                                      const admin::v1::RestoreStep::Scope& scope);

}  // namespace warren::operations
