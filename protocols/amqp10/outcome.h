// Outcome: what a consumer has decided about a delivery.
#pragma once

#include <optional>

#include "absl/time/time.h"

#include "broker/ports/queue_handle.h"
#include "protocols/amqp10/error.h"

namespace warren::broker::amqp10_protocol {

struct Outcome {
  // `state` is that of a disposition, without a transaction around it. Calls `now` only for a time.
  static Outcome Read(const Value& state, bool is_settled, absl::FunctionRef<absl::Time()> now);

  std::optional<queue::Verdict> verdict = {};  // Not set: the state has no effect.
  Modification modification = {};
  std::optional<Error> error = {};        // The annotations of modified are invalid.
  bool has_too_many_annotations = false;  // They are left out.
};

inline constexpr std::string_view kDeliveryTimeAnnotation = "x-opt-delivery-time";
inline constexpr uint64_t kDelayMillisecondsMax = UINT32_MAX;  // As for x-delay.
// Returns the milliseconds from now until the timestamp; nullopt if it is not set.
std::optional<uint64_t> TimeUntil(const Value& timestamp, int64_t now_ms);

}  // namespace warren::broker::amqp10_protocol
