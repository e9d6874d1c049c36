// ReadAhead: messages that wait on the consumer's node for a quick client.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "absl/time/time.h"

#include "base/monotonic_time.h"
#include "queue/command.h"
#include "replication/protocol/message.h"

namespace warren::broker {

// A client with a small prefetch limit would wait for a commit after each acknowledgement, because
// its queue sends the next message only for new credit. So a client that acknowledges quickly gets
// extra credit. The messages for it are kept here, and the client still never has more
// unacknowledged messages than its limit.
//
// Other consumers may be waiting for these messages. So the extra credit grows only while the
// client has to wait, and shrinks when the client or a message takes long. At the deadline(), the
// owner must call Reset() and return the messages. That should be rare; see verdict().
//
// Thread safety: a plain value.
class ReadAhead {
 public:
  // A client is quick after it has settled a message within kQuick, kQuickTimes times in a row.
  static constexpr absl::Duration kQuick = absl::Milliseconds(5);
  static constexpr uint32_t kQuickTimes = 16;
  static constexpr absl::Duration kWaitWanted = absl::Milliseconds(10);
  static constexpr absl::Duration kWaitMax = absl::Milliseconds(100);
  // Clients with a larger prefetch limit have other messages while they wait for a commit.
  static constexpr uint32_t kPrefetchMax = 4;

  explicit ReadAhead(uint32_t credit_max) : credit_max_(credit_max) {}

  bool IsEnabled() const { return credit_max_ > 0; }
  // Returns whether there was extra credit since the last Reset(). Messages may still arrive for
  // it.
  bool IsActive() const { return is_active_; }
  uint32_t credit() const { return credit_; }  // In addition to the prefetch limit.
  size_t size() const { return messages_.size(); }

  // Call when the client has reached its prefetch limit.
  void OnClientFull(base::MonotonicTime now) { full_since_ = now; }
  bool WasClientFull() const { return full_since_.has_value(); }
  // Call when it is below the limit again. Requires: WasClientFull().
  void OnClientHasRoom(base::MonotonicTime now);

  // Call for all messages that the queue sends.
  void OnReceived(std::span<const replication::DeliveredMessage> messages);
  // Returns how messages go back to the queue. Other consumers may have received later ones, and
  // only redelivered messages may come out of order. A recent gap in the keys reveals such
  // consumers.
  queue::Verdict verdict() const {
    return since_gap_ < kGapMemory ? queue::Verdict::kReturn : queue::Verdict::kUndelivered;
  }

  void Keep(std::span<const replication::DeliveredMessage> messages, base::MonotonicTime now);
  std::vector<replication::DeliveredMessage> Take(size_t messages_max);  // The oldest ones.
  // Returns when the oldest message has waited for kWaitMax.
  std::optional<base::MonotonicTime> deadline() const;

  // Ends the extra credit, until the client has been quick again. Returns all messages.
  std::vector<replication::DeliveredMessage> Reset();

 private:
  // Purges, priorities and expired messages leave gaps too, so these are forgotten.
  static constexpr uint32_t kGapMemory = 64;

  struct Kept {
    replication::DeliveredMessage message;
    base::MonotonicTime since;
  };

  const uint32_t credit_max_;
  bool is_active_ = false;
  uint32_t credit_ = 0;
  uint32_t quick_times_ = 0;
  std::optional<base::MonotonicTime> full_since_;
  std::vector<Kept> messages_;
  std::optional<queue::OrderKey> last_key_;  // Of the last first delivery.
  uint32_t since_gap_ = kGapMemory;          // Messages since the last gap, up to kGapMemory.
};

}  // namespace warren::broker
