#include "replication/session/session_send_queue.h"

#include <algorithm>

namespace warren::replication {
namespace {

// The first messages of a range that belong to the same entry.
struct Piece {
  raft::Index entry;
  uint64_t messages = 0;
};
Piece FirstPiece(const queue::DeliveredRange& range) {
  const raft::Index entry(range.first.entry.value());
  return {.entry = entry, .messages = range.one_per_entry ? 1 : range.keys.size()};
}

void DropPiece(queue::DeliveredRange& range, uint64_t messages) {
  range.keys.first = range.keys.first + messages;
  if (range.one_per_entry) {
    range.first.entry = range.first.entry + messages;
  } else {
    range.first.slot += static_cast<uint32_t>(messages);
  }
}

}  // namespace

void SessionSendQueue::Deliver(ConsumerNumber consumer, bool again, queue::DeliveredRange range,
                               const queue::Eras& eras) {
  while (range.keys.first <= range.keys.last) {
    const queue::Eras::Run run = eras.RunAt(range.keys.first);
    Range part{.consumer = consumer, .again = again, .range = range, .era = run.era};
    part.range.keys.last = std::min(range.keys.last, run.last);
    DropPiece(range, part.range.keys.size());
    steps_.emplace_back(std::move(part));
  }
}

Outcome SessionSendQueue::Fresh() const {
  Outcome outcome;
  outcome.session = session_;
  outcome.epoch = epoch_;
  return outcome;
}

// Returns the outcome for a step of this rank: the open one, or a new one if the open one already
// contains later ranks or is full.
Outcome& SessionSendQueue::Open(Rank rank) {
  const bool full =
      open_bytes_ >= limits_.outcome_bytes_max || open_messages_ >= limits_.outcome_messages_max;
  if (rank_ > rank || full) Close();
  if (rank_ == Rank::kNothing) open_ = Fresh();
  rank_ = rank;
  return open_;
}

void SessionSendQueue::Close() {
  if (rank_ == Rank::kNothing) return;
  ready_.push_back(std::move(open_));
  rank_ = Rank::kNothing;
  open_bytes_ = 0;
  open_messages_ = 0;
}

void SessionSendQueue::Put(const Range& range, const QueueEntry* entry, uint64_t messages,
                           const ContentReader& reader) {
  for (uint64_t i = 0; i < messages; ++i) {
    const uint64_t slot = range.range.first.slot + i;
    const bool is_lost = entry == nullptr || slot >= entry->slots();
    if (is_lost && reader.MarkOfLoss() == 0) return;
    Outcome& outcome = Open(Rank::kDelivery);
    if (outcome.deliveries.empty() || outcome.deliveries.back().consumer != range.consumer ||
        outcome.deliveries.back().again != range.again) {
      outcome.deliveries.push_back(
          {.consumer = range.consumer, .again = range.again, .messages = {}});
    }
    base::Bytes content;
    if (!is_lost)
      content = reader.ContentOf(*entry, static_cast<uint32_t>(slot), range.range.annotations);
    const uint32_t failed = is_lost ? reader.MarkOfLoss() : range.range.failed;
    open_bytes_ += content.size();
    ++open_messages_;
    outcome.deliveries.back().messages.push_back({.key = range.range.keys.first + i,
                                                  .acquired = range.range.acquired,
                                                  .failed = failed,
                                                  .content = std::move(content),
                                                  .era = range.era});
  }
}

bool SessionSendQueue::PumpRange(Range& range, ContentReader& reader) {
  while (true) {
    const Piece piece = FirstPiece(range.range);
    const ContentReader::Found found = reader.Find(piece.entry);
    if (found.entry == nullptr && !found.gone) return false;
    Put(range, found.entry, piece.messages, reader);
    if (piece.messages >= range.range.keys.size()) return true;
    DropPiece(range.range, piece.messages);
  }
}

void SessionSendQueue::Pump(ContentReader& reader) {
  while (!steps_.empty()) {
    Step& step = steps_.front();
    if (auto* attached = std::get_if<AttachedSession>(&step)) {
      Open(Rank::kAttached).attached.push_back(std::move(*attached));
    } else if (const auto* news = std::get_if<ConsumerNews>(&step)) {
      Open(Rank::kConsumer).consumers.push_back(*news);
    } else if (const auto* lost = std::get_if<LostKeys>(&step)) {
      Open(Rank::kLost).lost.push_back(*lost);
    } else if (const auto* got = std::get_if<GotResult>(&step)) {
      Open(Rank::kDelivery).gets.push_back(*got);
    } else if (const auto* fate = std::get_if<SessionEnd>(&step)) {
      Open(Rank::kFate).fate = *fate;
    } else if (!PumpRange(std::get<Range>(step), reader)) {
      WantAhead(reader);
      return;
    }
    steps_.pop_front();
  }
}

// Requests the entries for the following steps too, so that they are read together.
void SessionSendQueue::WantAhead(ContentReader& reader) const {
  size_t entries = 0;
  for (const Step& step : steps_) {
    const Range* range = std::get_if<Range>(&step);
    if (range == nullptr) continue;
    const uint64_t wide = range->range.one_per_entry ? range->range.keys.size() : 1;
    for (uint64_t i = 0; i < wide && entries < limits_.entries_max; ++i, ++entries) {
      reader.Find(raft::Index(range->range.first.entry.value() + i));
    }
    if (entries >= limits_.entries_max) return;
  }
}

void SessionSendQueue::AddClaims(base::IntervalSet* claims) const {
  for (const Step& step : steps_) {
    const Range* range = std::get_if<Range>(&step);
    if (range == nullptr) continue;
    const uint64_t first = range->range.first.entry.value();
    const uint64_t entries = range->range.one_per_entry ? range->range.keys.size() : 1;
    claims->InsertRange(first, first + entries - 1);
  }
}

std::optional<Outcome> SessionSendQueue::Take() {
  Outcome next;
  if (!ready_.empty()) {
    next = std::move(ready_.front());
    ready_.pop_front();
  } else if (rank_ != Rank::kNothing) {
    next = std::move(open_);
    rank_ = Rank::kNothing;
    open_bytes_ = 0;
    open_messages_ = 0;
  } else if (ahead_.applied == SessionNumber() && ahead_.published.empty() && !is_probed_) {
    return std::nullopt;
  } else {
    next = Fresh();
  }
  next.applied = std::exchange(ahead_.applied, SessionNumber());
  next.published = std::exchange(ahead_.published, {});
  next.sequence = ++sequence_;
  is_probed_ = false;
  return next;
}

}  // namespace warren::replication
