// QueueImage: the state of a queue without derived indexes, as stored in a snapshot.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"

#include "queue/balance.h"
#include "queue/config.h"
#include "queue/machine/consumer.h"
#include "queue/machine/dead_letter_queue.h"
#include "queue/machine/deduplication_cache.h"
#include "queue/machine/eras.h"
#include "queue/machine/lazy_value.h"
#include "queue/machine/producer_table.h"
#include "queue/machine/sessions.h"
#include "queue/messages/annotation_table.h"
#include "queue/messages/delivery_counts.h"
#include "queue/messages/message_table.h"
#include "queue/messages/ready_set.h"
#include "queue/messages/retry_schedule.h"
#include "queue/planted_bug.h"
#include "queue/types.h"

namespace warren::queue {

struct QueueImage {
  QueueConfig config;
  uint32_t version = 1;
  EntryIndex applied;
  Time now;
  bool removed = false;
  Time last_used;
  Time expiry_reported;

  MessageTable messages;
  ReadySet ready;
  DeliveryCountMap tries;
  std::map<ConsumerId, Consumer> consumers;
  std::optional<ConsumerId> active;                 // The single active consumer.
  std::vector<std::pair<int32_t, uint64_t>> turns;  // See Consumers::Turns().
  uint64_t next_order = 1;
  std::map<SessionId, SessionState> sessions;
  RetrySchedule retrying;
  DeadLetterQueue dead_letters;
  LazyValue<MessageTable> delayed_messages;
  RetrySchedule delayed;
  ProducerTable producers;
  DeduplicationCache deduplication;
  Balance balance;              // Only encoded from kImageVersionWithBalance on.
  Eras eras;                    // Only encoded from kImageVersionWithEras on.
  AnnotationTable annotations;  // Only encoded from kImageVersionWithAnnotations on.
  OrderKey salvaged;            // Likewise.
};

// Each ready message then counts as acquired at least once.
void MarkAsDelivered(const ReadySet& ready, DeliveryCountMap* tries);

// An image begins with the version of its machine, so that a program without those rules refuses
// it.
inline constexpr uint8_t kQueueImageVersion = 6;
inline constexpr uint8_t kImageVersionWithBalance = 3;
inline constexpr uint8_t kImageVersionWithEras = 4;
inline constexpr uint8_t kImageVersionWithAnnotations = 5;
inline constexpr uint8_t kImageVersionWithDamage = 6;

// Flags of a consumer in the encoded form.
namespace image_flags {
inline constexpr int kExclusive = 1;
inline constexpr int kAutoSettle = 2;
inline constexpr int kCancelled = 4;
inline constexpr int kHasTimeout = 8;
inline constexpr int kHasSentBytes = 16;
inline constexpr int kHasLink = 32;
inline constexpr int kAll = 63;
}  // namespace image_flags

// The format is specified in docs/formats/queue_snapshot.md. Equal images produce equal bytes.
// DecodeQueueImage() returns DATA_LOSS if the bytes are damaged, and UNIMPLEMENTED if a later
// version wrote them.
std::string EncodeQueueImage(const QueueImage& image);
absl::StatusOr<QueueImage> DecodeQueueImage(std::string_view bytes,
                                            PlantedBug planted_bug = PlantedBug::kNone);
// Returns whether programs before protocol version 9 cannot decode the image. Reads only its head.
bool UsesLaterFormats(std::string_view bytes);

}  // namespace warren::queue
