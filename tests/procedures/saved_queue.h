// A queue with numbered messages, as a standby or a backup receives it.
#pragma once

#include <cstddef>
#include <string>

#include "cluster/catalog/records/command.h"
#include "standby/formats.h"

namespace warren::procedures {

struct SavedQueue {
  SavedQueue(const std::string& name, raft::GroupId source, size_t messages);

  cluster::DeclareQueue declaration;  // Of its copy on node 1.
  standby::Piece snapshot;
};

}  // namespace warren::procedures
