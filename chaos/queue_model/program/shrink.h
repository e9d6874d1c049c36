// Shortens a failing history.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>

#include "chaos/queue_model/history.h"

namespace warren::queue_model {

// Returns the index of the failing entry; nullopt if the history does not fail.
using FailsAt = std::function<std::optional<size_t>(const History&)>;

// Returns a shorter history that still fails, perhaps in another way. Removes all entries after the
// failure, then chunks of decreasing size, then single entries. Afterwards simplifies the publishes
// and the configuration. Runs at most `tries_max` histories. Requires: `history` fails.
History Shrink(History history, const FailsAt& fails_at, size_t tries_max);

}  // namespace warren::queue_model
