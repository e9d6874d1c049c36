#include "cluster/parameters/link_control.h"

namespace warren::cluster {

uint32_t ReadDeliveryLimit(std::string_view key, ParameterReader* reader) {
  return static_cast<uint32_t>(reader->Number(key, 0, INT32_MAX).value_or(kAssumedDeliveryLimit));
}

std::string ReadRefusedQueue(LinkAckMode ack_mode, ParameterReader* reader) {
  std::string queue = reader->Name("refused-queue").value_or("");
  if (ack_mode != LinkAckMode::kOnConfirm && !queue.empty()) {
    // Without confirms, the link cannot tell which message was refused.
    reader->Fail("'refused-queue' requires 'ack-mode' on-confirm");
  }
  return queue;
}

uint32_t ReadRateLimit(LinkAckMode ack_mode, ParameterReader* reader) {
  constexpr int64_t kMost = 1'000'000;
  const int64_t limit = reader->Number(kRateLimitKey, 0, kMost).value_or(0);
  if (ack_mode == LinkAckMode::kNoAck && limit > 0) {
    // The source would send messages without waiting.
    reader->Fail("Cannot specify 'no-ack' and 'rate-limit'");
  }
  return static_cast<uint32_t>(limit);
}

}  // namespace warren::cluster
