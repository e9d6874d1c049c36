// Mistakes that can be switched on to verify that the tests find them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "base/planted_bug.h"

namespace warren::broker {

// Each is checked in the one place where the mistake would be. Only tests set them.
enum class PlantedBug : uint8_t {
  kNone,
  kBindingLostInFailover,      // The catalog's leader confirms a binding before it is committed.
  kConfirmBeforeAllQueues,     // A message is confirmed when one of its queues has stored it.
  kExclusiveQueueStays,        // If a connection breaks, its exclusive queues remain.
  kQueueCreatedTwice,          // Each member of a queue creates its own group.
  kPermissionsCheckedOnce,     // The first result of a permission check is used forever.
  kMirroredQueueEndsWithNode,  // A non-durable mirrored queue is deleted while its home is down.
  kNewTypeLimitsDeliveries,    // A queue that becomes a quorum queue gets the default limit.
  kCreditIgnoresCount,  // AMQP 1.0: messages on their way to the client use none of its new credit.
  kWindowIgnoredByParts,    // AMQP 1.0: only the first frame of a message waits for the window.
  kEmptyQueueKeepsDrain,    // AMQP 1.0: a drain is answered only when its credit is used up.
  kRefusedIsAccepted,       // AMQP 1.0: a message that a queue has not stored is `accepted`.
  kMqttOldOwnerStays,       // A takeover does not disconnect the earlier client.
  kMqttWillStays,           // A session keeps its will after sending it.
  kMqttAnswersEarly,        // PUBACK and PUBREC do not wait for the queues.
  kMqttRepetitionIsNew,     // A resumed session forgets the packet ids of its client.
  kMqttRetainedIsLocal,     // A node ignores the messages that other nodes retain.
  kStreamConfirmedEarly,    // A stream's leader confirms a batch before it is committed.
  kStreamRetryStoredTwice,  // A new leader of a stream does not know the batches of the old one.
  kStreamOffsetsReused,     // A new leader of a stream begins at the offset of the last chunk.
  kStreamChunkSkipped,      // A reader that waits for new chunks misses the first of several.
  kStreamRetentionEarly,    // Retention deletes a segment that is partly within the limits.
  // Only CutOffMemberTest shows this one.
  kStreamCutOffMemberStays,  // An active consumer keeps its turn while its node is cut off.
  // Only real processes show the following bugs: see server/node/planted_bug.h.
  kUnfinishedUnlimited,  // Messages whose last frame never arrives may use any amount of memory.
  kDescriptorLeaked,     // Each check of the free disk space leaves a file descriptor open.
  kSlowerWithAge,        // Each of these checks blocks its shard 3 ms longer than the one before.
};
// The bugs that the simulator must find.
inline constexpr std::array<std::string_view, 22> kPlantedBugNames = {
    "none",
    "binding-lost-in-failover",
    "confirm-before-all-queues",
    "exclusive-queue-stays",
    "queue-created-twice",
    "permissions-checked-once",
    "mirrored-queue-ends-with-node",
    "new-type-limits-deliveries",
    "credit-ignores-count",
    "window-ignored-by-parts",
    "empty-queue-keeps-drain",
    "refused-is-accepted",
    "mqtt-old-owner-stays",
    "mqtt-will-stays",
    "mqtt-answers-early",
    "mqtt-repetition-is-new",
    "mqtt-retained-is-local",
    "stream-confirmed-early",
    "stream-retry-stored-twice",
    "stream-offsets-reused",
    "stream-chunk-skipped",
    "stream-retention-early",
};

}  // namespace warren::broker
