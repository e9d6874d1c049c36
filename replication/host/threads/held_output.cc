#include "replication/host/threads/held_output.h"

#include <algorithm>

#include "absl/container/inlined_vector.h"

namespace warren::replication {

std::optional<base::MonotonicTime> HeldOutput::JoinRound(size_t members) {
  const std::optional<base::MonotonicTime> round = rounds_.Join(members, platform_.clock->Now());
  if (!round) return std::nullopt;
  const absl::MutexLock lock(&mutex_);
  round_ = base::Earliest({round_, round});
  return round_;
}

std::optional<base::MonotonicTime> HeldOutput::DueOf(Haste haste) const {
  if (haste == Haste::kWithRound) return round_;  // Another shard may have begun it already.
  if (haste == Haste::kNow) return std::nullopt;
  const base::MonotonicTime now = platform_.clock->Now();
  return rounds_.ExpectsFrame(now) ? std::optional(now + SharedRounds::kRideMax) : std::nullopt;
}

std::optional<base::MonotonicTime> HeldOutput::Hold(NodeId to, StreamClass stream,
                                                    base::BytesChain& message, Haste haste) {
  if (haste == Haste::kNow && !holds_messages_) return std::nullopt;
  const absl::MutexLock lock(&mutex_);
  auto held = std::ranges::find_if(
      streams_, [&](const Stream& each) { return each.to == to && each.stream == stream; });
  const std::optional<base::MonotonicTime> due = DueOf(haste);
  if (!due) {
    if (held == streams_.end()) return std::nullopt;
    Queue(*held);
    streams_.erase(held);
    holds_messages_ = !streams_.empty();
    return std::nullopt;
  }
  if (held == streams_.end())
    held = streams_.insert(held, {.to = to, .stream = stream, .due = *due});
  held->due = std::min(held->due, *due);
  held->messages.push_back(std::move(message));
  holds_messages_ = true;
  return held->due;
}

void HeldOutput::Queue(Stream& held) const {
  for (base::BytesChain& message : held.messages)
    platform_.queue(held.to, held.stream, std::move(message));
}

std::optional<base::MonotonicTime> HeldOutput::ReleaseDue(base::MonotonicTime now) {
  absl::InlinedVector<std::pair<NodeId, StreamClass>, 8> queued;
  absl::ReleasableMutexLock lock(&mutex_);
  const bool begins_round = round_ && *round_ <= now;
  if (begins_round) round_.reset();
  std::optional<base::MonotonicTime> next = round_;
  for (auto held = streams_.begin(); held != streams_.end();) {
    if (held->due > now) {
      next = base::Earliest({next, (held++)->due});
      continue;
    }
    Queue(*held);
    queued.emplace_back(held->to, held->stream);
    held = streams_.erase(held);
  }
  holds_messages_ = !streams_.empty();
  lock.Release();
  for (const auto& [to, stream] : queued) platform_.flush(to, stream);
  if (begins_round) {
    rounds_.OnFrameSent(now);
    platform_.start_round();
  }
  return next;
}

}  // namespace warren::replication
