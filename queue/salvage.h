// Salvage: how a queue applies the rest of a log from which an entry is missing.
//
// The later commands name sessions, numbers and keys that the lost entry may have changed. So an
// acknowledgement could remove another message, and a publish could be refused. While the queue
// salvages, it stores every published message and ignores whatever removes one. The rules are in
// docs/queue-machine.md.
#pragma once

#include <cstdint>

#include "queue/types.h"

namespace warren::queue {

// An AttachSession of this session stands in for the lost entry. The queue salvages until the next
// leader detaches it.
inline constexpr SessionId kSalvageSession{UINT64_MAX};

}  // namespace warren::queue
