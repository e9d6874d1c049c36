#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

#include "base/check.h"
#include "base/coding.h"
#include "queue/messages/column.h"
#include "queue/types.h"

namespace warren::queue {

// The properties that a queue stores for each message.
struct MessageRecord {
  Position position;
  uint32_t size = 0;
  Priority level = 0;
  bool persistent = false;
  Time expires;  // 0: never expires.
  friend bool operator==(const MessageRecord&, const MessageRecord&) = default;
};

// The properties of up to kMessagesMax messages with consecutive keys, one column per property.
// Messages are indexed from 0.
//
// Seal() makes positions and expiry times relative, so that chunks that differ only in their
// position become equal and can share memory.
//
// Thread safety: a plain value.
class MessageChunk {
 public:
  static constexpr uint64_t kMessagesMax = 4096;
  // Larger entry indexes cannot be combined with a slot in one 64-bit number.
  static constexpr uint64_t kEntryMax = UINT64_MAX / kSlotsMax;

  static uint64_t NumberOf(const Position& position) {
    WARREN_CHECK(position.slot < kSlotsMax && position.entry.value() <= kEntryMax);
    return position.entry.value() * kSlotsMax + position.slot;
  }
  static Position PositionOf(uint64_t number) {
    return {.entry = EntryIndex(number / kSlotsMax),
            .slot = static_cast<uint32_t>(number % kSlotsMax)};
  }

  void Append(const MessageRecord& record);  // Requires: not sealed.
  void Clear();                              // Requires: not sealed.

  uint64_t size() const { return position_.size(); }
  bool empty() const { return position_.empty(); }
  // Positions as numbers; after Seal(), relative to its result.
  const Column& positions() const { return position_; }
  uint32_t SizeOf(uint64_t i) const { return static_cast<uint32_t>(size_.Get(i)); }
  Priority LevelOf(uint64_t i) const { return static_cast<Priority>(level_.Get(i)); }
  bool IsPersistent(uint64_t i) const { return persistent_.Get(i) != 0; }
  Time ExpiresOf(uint64_t i) const {
    const uint64_t expires = expires_.Get(i);
    return Time(expires == 0 ? 0 : expires_base_ + expires);
  }

  uint64_t BytesIn(uint64_t first, uint64_t count) const;
  uint64_t PersistentIn(uint64_t first, uint64_t count) const;
  uint64_t PersistentBytesIn(uint64_t first, uint64_t count) const;
  bool SizesAreEqual() const { return size_.IsConstant(); }
  bool LevelsAreEqual() const { return level_.IsConstant(); }
  bool AllOrNonePersist() const { return persistent_.IsConstant(); }
  bool AllNeverExpire() const { return expires_.IsConstant() && ExpiresOf(0).value() == 0; }
  bool ExpiresAscending() const { return expires_ascending_; }

  // Completes the chunk. Returns the lowest position, to which all positions are now relative.
  // Requires: !empty().
  uint64_t Seal();
  friend bool operator==(const MessageChunk&, const MessageChunk&) = default;

  // Requires: sealed. Read() returns a sealed chunk with at most kMessagesMax messages.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<MessageChunk> Read(base::Reader& reader);  // DATA_LOSS
  // The highest position, relative to the lowest one.
  uint64_t PositionsSpan() const { return position_.GetBounds().max; }

  size_t HeapBytes() const;
  size_t MemoryBytes() const { return sizeof(*this) + HeapBytes(); }
  void CheckInvariants() const;

 private:
  struct Totals {
    uint64_t bytes = 0;
    uint64_t persistent = 0;
    uint64_t persistent_bytes = 0;
    friend bool operator==(const Totals&, const Totals&) = default;
  };

  void SealExpires();
  void TakeTotals();
  uint64_t ExpiresBaseAsSealed() const;

  Column position_;
  Column size_;
  Column level_;
  Column persistent_;  // 0 or 1.
  Column expires_;     // 0, or the expiry time minus expires_base_.
  // If sealed: one less than the earliest expiry; 0 if no message expires.
  uint64_t expires_base_ = 0;
  uint64_t expires_last_ = 0;  // Expiry of the last appended message; 0 if sealed.
  // True if expiry times never decrease; a message without expiry counts as 0.
  bool expires_ascending_ = true;
  std::optional<Totals> totals_;  // Set if sealed.
};

}  // namespace warren::queue
