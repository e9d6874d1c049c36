// Chooses the definitions of a backup that belong to a restore.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "cluster/catalog/records/command.h"
#include "cluster/catalog/state.h"

namespace warren::backup {

struct DefinitionChoice {
  std::optional<std::string> vhost{};
  bool is_of_queues_only = false;     // Then only the vhosts and exchanges that the queues need.
  std::optional<queue::Time> time{};  // To which the restore returns.
  std::vector<cluster::DeclareQueue> queues{};
  // The vhosts and names of the queues that get their bindings.
  std::set<std::pair<std::string, std::string>> bound{};
};

// Returns each object after those to which it refers. Links are paused.
absl::StatusOr<cluster::Batch> ChooseDefinitions(const cluster::State& backup,
                                                 const DefinitionChoice& choice);

}  // namespace warren::backup
