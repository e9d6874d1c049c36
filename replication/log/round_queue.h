// RoundQueue: the rounds that wait for the writer, and the numbers of their frames.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "replication/log/round.h"

namespace warren::log {

// Only the last round accepts writes. Rounds are written in the order of their numbers.
//
// Thread safety: none; the engine's mutex protects it. Only the writer changes synced().
class RoundQueue {
 public:
  explicit RoundQueue(size_t round_bytes_max) : round_bytes_max_(round_bytes_max) {}

  FrameNo latest() const { return next_ - 1; }  // The last number that was given out.
  FrameNo synced() const { return synced_; }    // All frames up to this one are durable.
  size_t queued_bytes() const { return queued_bytes_; }
  bool HasLargeWrite() const { return large_write_ > synced_; }
  bool empty() const { return rounds_.empty(); }
  Round& front() { return *rounds_.front(); }

  void ContinueAt(FrameNo next) {
    next_ = next;
    synced_ = next - 1;
  }
  // For a frame that does not pass through the queue. A number that was not used can be returned.
  FrameNo TakeNumber() { return std::exchange(next_, next_ + 1); }
  void ReturnNumber(FrameNo number) {
    if (next_ == number + 1) next_ = number;
  }

  // Returns the round that accepts writes.
  Round& Open() {
    if (!rounds_.empty() && Accepts(*rounds_.back())) return *rounds_.back();
    if (spare_.empty()) spare_.push_back(std::make_unique<Round>());
    rounds_.push_back(std::move(spare_.back()));
    spare_.pop_back();
    rounds_.back()->number = TakeNumber();
    return *rounds_.back();
  }
  // Count what was added to the open round. One large write may be pending in addition to the
  // queued bytes. If it counted as queued, it would keep all other writes out of the log, and a
  // busy log would never have room for it.
  void OnAdded(size_t bytes) { queued_bytes_ += bytes; }
  void OnLargeWrite(Round& round, size_t bytes) {
    large_write_ = round.number;
    round.large_write_bytes = bytes;
  }
  void CloseLast() {
    if (!rounds_.empty()) rounds_.back()->closed = true;
  }
  void HurryLast() {
    if (!rounds_.empty()) rounds_.back()->must_sync = true;
  }
  void HurryAll() {
    for (const std::unique_ptr<Round>& round : rounds_) round->must_sync = true;
  }
  // Returns whether the only round may wait for more writes, because all of its own may be lost.
  bool Lingers() const {
    return rounds_.size() == 1 && !rounds_.front()->must_sync && Accepts(*rounds_.front());
  }

  std::unique_ptr<Round> Take() {
    std::unique_ptr<Round> round = std::move(rounds_.front());
    rounds_.pop_front();
    return round;
  }
  // The round remains the next one. It is closed: a retirement may have captured the groups
  // including this round.
  void PutBack(std::unique_ptr<Round> round) {
    round->closed = true;
    rounds_.push_front(std::move(round));
  }
  void OnSynced(const Round& round) {
    synced_ = round.number;
    queued_bytes_ -= std::min(queued_bytes_, round.bytes() - round.large_write_bytes);
  }
  void Recycle(std::unique_ptr<Round> round) {
    if (spare_.size() >= kSpareMax) return;
    round->Reset();
    spare_.push_back(std::move(round));
  }

 private:
  static constexpr size_t kSpareMax = 2;
  bool Accepts(const Round& round) const {
    return !round.closed && round.bytes() < round_bytes_max_;
  }

  const size_t round_bytes_max_;
  std::deque<std::unique_ptr<Round>> rounds_;
  std::vector<std::unique_ptr<Round>> spare_;
  size_t queued_bytes_ = 0;
  FrameNo large_write_;  // The frame with the last large write.
  FrameNo next_;
  FrameNo synced_;
};

}  // namespace warren::log
