// The handle of a shard to a stream.

#pragma once

#include <cstdint>

#include "broker/ports/loss_sink.h"
#include "broker/ports/planted_bug.h"
#include "broker/queues/session_handles.h"

namespace warren::broker::streams {

// Returns the function with which a shard creates its handles; they also implement StreamHandle.
// `random` must differ for each shard of each process.
SessionHandles::MakeHandleFn HandleMaker(uint64_t random, PlantedBug bug, LossSink* losses);

}  // namespace warren::broker::streams
