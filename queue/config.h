// QueueConfig: the configuration of a queue after its arguments and policies have been merged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"

#include "queue/types.h"

namespace warren::queue {

enum class Overflow : uint8_t {
  kDropHead,          // Drop the oldest ready message of the lowest priority.
  kRejectPublish,     // Refuse new messages that exceed the limit.
  kRejectPublishDlx,  // Refuse them and dead-letter them with reason kMaxLength.
};

enum class DeadLetterStrategy : uint8_t {
  kNone,         // No dead-letter exchange: messages are dropped.
  kAtMostOnce,   // Handed to the host once, then removed.
  kAtLeastOnce,  // Kept until the target has confirmed them.
};

// Which returned messages are delayed before their redelivery.
enum class DelayedRetry : uint8_t { kDisabled, kAll, kFailed, kReturned };

// Limits for detecting duplicates by producer sequence, and by deduplication header.
struct ProducerLimits {
  // Number of sequences, counted from the highest one, in which duplicates are detected. 64 to
  // 65536.
  uint32_t window = 4096;
  // Active and expired producers together; further ones are refused. At least 1.
  uint32_t producers_max = 65'536;
  // A producer expires after this time without a publish. At least 1 s.
  Span expires = 7 * 86'400 * kSecond;
  // An expired producer is remembered this long after its last publish. At least `expires`.
  Span forgotten = 30 * 86'400 * kSecond;
  friend bool operator==(const ProducerLimits&, const ProducerLimits&) = default;
};
struct DeduplicationConfig {
  static constexpr uint32_t kCacheSizeMax = 1 << 20;
  // Number of ids that are remembered; the oldest are removed first. At least 1.
  uint32_t cache_size = 1024;
  Span ttl = 0;  // How long an id is remembered; 0 for no time limit.
  friend bool operator==(const DeduplicationConfig&, const DeduplicationConfig&) = default;
};

// The settings that only streams have. Their limit in bytes is QueueConfig::max_length_bytes.
struct StreamConfig {
  static constexpr char kFloorReference[] = "floor";

  std::optional<Span> max_age;
  uint64_t segment_bytes = 500'000'000;  // Retention deletes this many bytes at a time.
  uint32_t filter_bytes = 16;            // The size of a chunk's bloom filter. 16 to 255.
  // Retention deletes the segments before the offset that is stored as kFloorReference. Requires
  // protocol version 16.
  bool has_floor = false;
  friend bool operator==(const StreamConfig&, const StreamConfig&) = default;
};

// All replicas must use the same configuration, so it changes only through a Configure command.
struct QueueConfig {
  static constexpr Priority kNormalPriority = 4;

  // Priorities are 0 .. max_priority, with default 0. If not set: 0 .. 31, with default
  // kNormalPriority; version 2 of the machine raises lower ones to that.
  std::optional<Priority> max_priority;

  // Begins after the message's delay, if any. 0: messages expire unless delivered immediately.
  std::optional<Span> message_ttl;
  std::optional<Span> expires;  // The queue expires after this time without use. At least 1 ms.

  // Limits for ready messages plus dead letters that wait for a confirmation.
  std::optional<uint64_t> max_length;
  std::optional<uint64_t> max_length_bytes;
  Overflow overflow = Overflow::kDropHead;

  DeadLetterStrategy dead_letter = DeadLetterStrategy::kNone;
  // Maximum number of unconfirmed dead letters (kAtLeastOnce). At least 1.
  uint32_t dead_letter_window = 32;
  // Delay after a refused dead letter; doubled with each refusal up to dead_letter_retry_max.
  Span dead_letter_retry_min = kSecond;
  Span dead_letter_retry_max = 60 * kSecond;  // At least dead_letter_retry_min.

  // A message is dead-lettered or dropped when more deliveries than this have failed. nullopt: no
  // limit.
  std::optional<uint32_t> delivery_limit = 20;
  DelayedRetry delayed_retry = DelayedRetry::kDisabled;
  Span delayed_retry_min = 0;
  std::optional<Span> delayed_retry_max;  // At least delayed_retry_min.

  bool single_active_consumer = false;
  // The rules of classic queues. Programs before protocol version 9 cannot decode these two flags.
  bool keeps_active_consumer = false;  // A consumer of higher priority waits like the others.
  bool expires_while_held = false;     // Unsettled messages do not count as use; see `expires`.
  std::optional<Span> consumer_timeout = 1800 * kSecond;  // A consumer's own timeout overrides it.
  Span consumer_disconnected_timeout = 60 * kSecond;

  ProducerLimits producers;
  std::optional<DeduplicationConfig> deduplication;
  std::optional<StreamConfig> stream;  // Set for streams, which have a state machine of their own.

  // Returns INVALID_ARGUMENT with all fields that are out of range.
  absl::Status Validate() const;
  // Returns the priority of a message: `wanted` limited to the maximum, or the default.
  Priority LevelOf(std::optional<Priority> wanted) const;

  friend bool operator==(const QueueConfig&, const QueueConfig&) = default;
};

}  // namespace warren::queue
