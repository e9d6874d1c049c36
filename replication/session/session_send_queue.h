// SessionSendQueue: the leader's ordered output to one session.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/containers/interval_set.h"
#include "queue/effect.h"
#include "queue/machine/eras.h"
#include "replication/protocol/message.h"
#include "replication/session/content_reader.h"

namespace warren::replication {

// Combines the effects that concern one session into as few Outcomes as their order permits. A
// delivery needs the contents of its messages. While they are being read, all later effects wait:
//
//   effects ─▶ [ waiting steps ] ─ contents available ─▶ [ outcomes ] ─ Take() ─▶ the session
//   applied, publish answers ──────────────────────────────▶ with the next outcome
//
// A large delivery is stored as a few ranges, and converted to messages as its entries are read.
//
// Thread safety: a plain value.
class SessionSendQueue {
 public:
  struct Limits {
    size_t entries_max = 64;  // Entries that are read concurrently.
    size_t outcome_bytes_max = 256 * 1024;
    size_t outcome_messages_max = 4096;
  };
  SessionSendQueue() = default;
  SessionSendQueue(SessionId session, SessionEpoch epoch, const Limits& limits)
      : session_(session), epoch_(epoch), limits_(limits) {}

  // ---- Effects, in the order of the log

  void Applied(SessionNumber number) {
    if (number > ahead_.applied) ahead_.applied = number;
  }
  void Published(PublishAnswer answer) { ahead_.published.push_back(std::move(answer)); }

  void Attached(AttachedSession attached) { steps_.emplace_back(std::move(attached)); }
  void Consumer(const ConsumerNews& news) { steps_.emplace_back(news); }
  void Lost(const LostKeys& lost) { steps_.emplace_back(lost); }
  void Got(const GotResult& got) { steps_.emplace_back(got); }
  void Deliver(ConsumerNumber consumer, bool again, queue::DeliveredRange range,
               const queue::Eras& eras = {});
  void End(SessionEnd fate) { steps_.emplace_back(fate); }

  // ---- Outcomes

  // Makes Take() return an outcome, even if it is empty.
  void Probed() { is_probed_ = true; }
  // Converts waiting steps to outcomes, up to the first one whose contents are not available, and
  // requests missing contents.
  void Pump(ContentReader& reader);
  bool IsWaiting() const { return !steps_.empty(); }
  // Adds the entries that the waiting steps need.
  void AddClaims(base::IntervalSet* claims) const;

  // Returns the next outcome to send, if any. Requires: Pump() was called since the last effect.
  std::optional<Outcome> Take();

 private:
  struct Range {
    ConsumerNumber consumer;
    bool again = false;
    queue::DeliveredRange range;
    queue::Era era;
  };
  using Step = std::variant<AttachedSession, ConsumerNews, LostKeys, GotResult, Range, SessionEnd>;

  // The order of steps within an Outcome.
  enum class Rank : uint8_t { kNothing, kAttached, kConsumer, kLost, kDelivery, kFate };
  Outcome& Open(Rank rank);
  void Close();
  void Put(const Range& range, const QueueEntry* entry, uint64_t messages,
           const ContentReader& reader);
  bool PumpRange(Range& range, ContentReader& reader);  // Returns false if it must wait.
  void WantAhead(ContentReader& reader) const;
  Outcome Fresh() const;

  SessionId session_;
  SessionEpoch epoch_;
  Limits limits_;
  uint64_t sequence_ = 0;  // The number of the last outcome that was taken.

  Outcome ahead_;
  bool is_probed_ = false;
  std::deque<Step> steps_;
  std::deque<Outcome> ready_;
  Outcome open_;
  Rank rank_ = Rank::kNothing;  // The last step in open_.
  size_t open_bytes_ = 0;
  size_t open_messages_ = 0;
};

}  // namespace warren::replication
