#include "replication/liveness/sent_beats.h"

#include <algorithm>

namespace warren::replication {

uint64_t SentBeats::Send(MonotonicTime now, absl::Duration lease) {
  if (sent_.size() >= kRememberedMax) sent_.pop_front();
  sent_.push_back({.number = ++last_number_, .at = now, .lease = lease});
  return last_number_;
}

std::optional<SentBeats::Delay> SentBeats::Acknowledge(uint64_t number, MonotonicTime now) {
  if (number > last_number_) return std::nullopt;  // Was never sent.
  while (!sent_.empty() && sent_.front().number < number) sent_.pop_front();
  // Forgotten, or already acknowledged.
  if (sent_.empty() || sent_.front().number != number) return std::nullopt;
  const Sent sent = sent_.front();
  sent_.pop_front();
  acknowledged_until_ = std::max(acknowledged_until_, sent.at + sent.lease);
  const Delay delay{.round_trip = now - sent.at, .waited = now - previous_.value_or(sent.at)};
  previous_ = sent.at;
  return delay;
}

void SentBeats::ForgetAcknowledgements() {
  acknowledged_until_ = kLongAgo;
  previous_.reset();
}

void SentBeats::ForgetUnacknowledged() {
  sent_.clear();
  previous_.reset();
}

}  // namespace warren::replication
