// DestinationRoom: estimates whether the queue that a link fills has room for the next message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/monotonic_time.h"
#include "links/forwarder.h"
#include "queue/config.h"

namespace warren::federation {

// A refusal does harm in two ways: later messages can overtake the refused one, and with
// reject-publish-dlx each attempt leaves a dead letter. AMQP reports only the length of a queue, so
// its messages are assumed to be as large as those of the link.
//
// A queue that drops its oldest messages is not filled beyond its limit either, because the source
// may have a higher one. Very short queues are the exception: their consumers want the latest
// messages, not those that have waited in the link.
//
// Thread safety: a plain value.
class DestinationRoom {
 public:
  using Pace = links::Forwarder::Pace;

  static bool NeedsLength(const queue::QueueConfig& config);

  void OnPublished(size_t body_bytes);
  void OnAccepted() { ++accepted_; }
  uint64_t published_bytes() const { return published_bytes_; }
  uint64_t accepted() const { return accepted_; }
  // `accepted_before` is accepted() at the time of the request.
  void OnLength(uint64_t length, uint64_t accepted_before);
  void OnEmpty() { recent_bytes_ = recent_largest_bytes_ = 0; }
  void ForgetLength() { length_.reset(); }
  bool has_length() const { return length_.has_value(); }

  // A refusal that `config` does not explain shows a limit that only the other cluster knows. The
  // link assumes it for ten seconds, and for twice as long each time that the refusals return.
  void OnRefused(const queue::QueueConfig& config, base::MonotonicTime now);
  bool HasUnknownLimit(base::MonotonicTime now) const { return now < unknown_limit_until_; }

  Pace PaceFor(const queue::QueueConfig& config, size_t unconfirmed) const;

 private:
  uint64_t published_ = 0;
  uint64_t published_bytes_ = 0;
  uint64_t largest_bytes_ = 0;
  // Of the messages since the queue was last empty, and none was on its way.
  uint64_t recent_bytes_ = 0;
  uint64_t recent_largest_bytes_ = 0;
  uint64_t accepted_ = 0;
  uint64_t accepted_before_length_ = 0;
  std::optional<uint64_t> length_;
  absl::Duration unknown_limit_time_ = absl::Seconds(5);
  base::MonotonicTime unknown_limit_until_;
};

}  // namespace warren::federation
