// The part of a queue's identity that changes when a data directory may have been restored.
#pragma once

#include <cstddef>

namespace warren::broker {

// A global parameter with a random value. Like kHistoryParameter, it keeps other queues from taking
// new messages for duplicates. Unlike that one, it does not say that messages were lost.
inline constexpr char kRestartSaltParameter[] = "internal_restart_salt";
// The same for the packet ids that MQTT clients may have from after the copy.
inline constexpr char kRestoreSaltParameter[] = "internal_restore_salt";
// Changes when all nodes have been down. They cannot tell that from a restore of recent snapshots.
inline constexpr char kStartSaltParameter[] = "internal_start_salt";
inline constexpr size_t kRestartSaltBytesMax = 16;

}  // namespace warren::broker
