#pragma once

// Continues packages.h with the headers of Raft, the queue machine and replication.

#include "queue/machine/machine.h"
#include "raft/core/core.h"
#include "replication/node.h"
#include "replication/session/queue_replica.h"
#include "replication/session/session.h"
#include "tools/cmake/precompiled/packages.h"
