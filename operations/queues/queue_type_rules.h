// The effects of a change of a queue's type on its messages and its clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cluster/catalog/records/records.h"
#include "operations/context/host.h"
#include "queue/inspection.h"

namespace warren::operations {

struct TypeChange {
  cluster::Queue before = {};
  cluster::Queue after = {};  // With the policies of the new type.
  size_t nodes = 1;           // Of the cluster.
  // The nodes that may get a replica without a check of their own, and their bytes until the disk
  // alarm.
  std::map<std::string, uint64_t> disk_room = {};
};

// Returns the reasons to refuse the change, each with its remedy: the queue would drop messages
// that it keeps now, a disk would fill, or a consumer would be cancelled or could not subscribe
// again.
std::vector<std::string> ListObstacles(const TypeChange& change, const queue::Counts& counts,
                                       const std::vector<reports::Consumer>& consumers);

// Returns the differences in behaviour that a comparison of the settings does not show.
std::vector<std::string> ListChangesOfBehaviour(const TypeChange& change);

}  // namespace warren::operations
