// SentBatches: the batches of a flow that its reader has not stored yet.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <variant>

#include "base/monotonic_time.h"
#include "standby/formats.h"
#include "standby/send_window.h"
#include "standby/sender.h"

namespace warren::broker {

// Items collect in the open batch. Bytes count from then until the reader reports their batch.
//
// Thread safety: a plain value.
class SentBatches {
 public:
  standby::Batch& open() { return open_; }
  size_t open_bytes() const { return open_bytes_; }
  bool HasUrgentItems() const { return open_urgent_bytes_ > 0; }
  void Add(standby::Item item, size_t bytes, standby::Lane lane) {
    open_.items.push_back(std::move(item));
    open_bytes_ += bytes;
    if (lane == standby::Lane::kUrgent) open_urgent_bytes_ += bytes;
  }
  // Returns the open batch, and counts it as sent.
  standby::Batch Close(base::MonotonicTime now) {
    const bool has_definitions = std::ranges::any_of(open_.items, [](const auto& item) {
      return std::holds_alternative<standby::Definitions>(item);
    });
    unstored_.push_back({.bytes = open_bytes_,
                         .urgent_bytes = open_urgent_bytes_,
                         .bytes_ahead = unstored_bytes_,
                         .at = now,
                         .has_definitions = has_definitions});
    unstored_bytes_ += std::exchange(open_bytes_, 0);
    unstored_urgent_bytes_ += std::exchange(open_urgent_bytes_, 0);
    return std::exchange(open_, {});
  }
  // The coverage holds when the last batch is stored. Requires: unstored() > 0.
  void AttachCoverage(standby::Coverage coverage) {
    unstored_.back().coverage = std::move(coverage);
  }
  // The reader has stored this many batches in all. Returns the latest coverage that holds now.
  std::optional<standby::Coverage> OnStored(uint64_t batches, base::MonotonicTime now) {
    std::optional<standby::Coverage> coverage;
    for (; stored_ < batches && !unstored_.empty(); ++stored_) {
      Sent& batch = unstored_.front();
      window_.OnStored(batch.bytes, batch.bytes_ahead, now - batch.at);
      unstored_bytes_ -= batch.bytes;
      unstored_urgent_bytes_ -= batch.urgent_bytes;
      if (batch.coverage) coverage = std::move(batch.coverage);
      unstored_.pop_front();
    }
    return coverage;
  }

  uint64_t stored() const { return stored_; }
  size_t unstored() const { return unstored_.size(); }
  size_t bytes() const { return open_bytes_ + unstored_bytes_; }
  size_t BytesOf(standby::Lane lane) const {
    const size_t urgent = open_urgent_bytes_ + unstored_urgent_bytes_;
    return lane == standby::Lane::kUrgent ? urgent : bytes() - urgent;
  }
  const standby::SendWindow& window() const { return window_; }
  // Returns when the oldest unstored definitions were sent.
  std::optional<base::MonotonicTime> DefinitionsWaitSince() const {
    const auto oldest = std::ranges::find(unstored_, true, &Sent::has_definitions);
    return oldest == unstored_.end() ? std::nullopt : std::optional(oldest->at);
  }

 private:
  struct Sent {
    size_t bytes = 0;
    size_t urgent_bytes = 0;
    size_t bytes_ahead = 0;
    base::MonotonicTime at{};
    std::optional<standby::Coverage> coverage{};
    bool has_definitions = false;
  };

  standby::Batch open_;
  size_t open_bytes_ = 0;
  size_t open_urgent_bytes_ = 0;
  uint64_t stored_ = 0;
  std::deque<Sent> unstored_;  // The later batches.
  size_t unstored_bytes_ = 0;
  size_t unstored_urgent_bytes_ = 0;
  standby::SendWindow window_;
};

}  // namespace warren::broker
