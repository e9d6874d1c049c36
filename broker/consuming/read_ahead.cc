#include "broker/consuming/read_ahead.h"

#include <algorithm>
#include <utility>

namespace warren::broker {

void ReadAhead::OnClientHasRoom(base::MonotonicTime now) {
  const absl::Duration took = now - *std::exchange(full_since_, std::nullopt);
  if (took > kQuick || (!messages_.empty() && now - messages_.front().since > kWaitWanted)) {
    credit_ /= 2;
    if (credit_ == 0) quick_times_ = 0;
  } else if (quick_times_ < kQuickTimes) {
    ++quick_times_;
  } else if (messages_.empty() && credit_ < credit_max_) {
    ++credit_;
    is_active_ = true;
  }
}

void ReadAhead::OnReceived(std::span<const replication::DeliveredMessage> messages) {
  if (!IsEnabled()) return;
  for (const replication::DeliveredMessage& message : messages) {
    if (message.acquired > 0) continue;
    const bool is_after_gap = last_key_ && message.key > *last_key_ + 1;
    since_gap_ = is_after_gap ? 0 : std::min(since_gap_ + 1, kGapMemory);
    last_key_ = message.key;
  }
}

void ReadAhead::Keep(std::span<const replication::DeliveredMessage> messages,
                     base::MonotonicTime now) {
  for (const replication::DeliveredMessage& message : messages) {
    messages_.push_back({.message = message, .since = now});
  }
}

std::vector<replication::DeliveredMessage> ReadAhead::Take(size_t messages_max) {
  const auto end = messages_.begin() + static_cast<ptrdiff_t>(std::min(messages_max, size()));
  std::vector<replication::DeliveredMessage> taken;
  for (auto kept = messages_.begin(); kept != end; ++kept)
    taken.push_back(std::move(kept->message));
  messages_.erase(messages_.begin(), end);
  return taken;
}

std::optional<base::MonotonicTime> ReadAhead::deadline() const {
  if (messages_.empty()) return std::nullopt;
  return messages_.front().since + kWaitMax;
}

std::vector<replication::DeliveredMessage> ReadAhead::Reset() {
  is_active_ = false;
  credit_ = 0;
  quick_times_ = 0;
  return Take(size());
}

}  // namespace warren::broker
