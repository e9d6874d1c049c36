#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

#include "base/coding.h"
#include "base/containers/interval_set.h"
#include "queue/messages/accepted_times.h"
#include "queue/messages/expiry_watch.h"
#include "queue/messages/message_chunk.h"
#include "queue/types.h"

namespace warren::queue {

// Messages with consecutive keys and consecutive positions.
struct PositionRun {
  // The position of the first message. See `one_per_entry` for the others.
  Position first;
  // False: the other messages are in the next slots of the same entry. True: each of them is in the
  // same slot of the next entry. False if count is 1.
  bool one_per_entry = false;
  uint64_t count = 0;
};

// The properties of all messages of a queue, by order key. The table does not know the state of a
// message, such as ready or leased. It is designed for backlogs of millions of messages: regular
// sequences need almost no memory.
//
//      keys      1 ........ 4096 | 4097 ..... 8192 | 8193 .... 12288 | 12289 ...
//      chunks    [ removed      ]  [ sealed, at 100 ]  [ sealed, at 4196 ]  [ open
//      fields                         \___ the same fields ___/
//
// A full chunk is sealed: its positions are stored relative to the lowest one, and its fields
// become immutable. Copies of the table share sealed fields, and so do consecutive chunks with the
// same pattern; such a chunk needs about 60 bytes. The memory of released messages is freed when
// their whole chunk is released. The open chunk is cleared whenever all its messages are released,
// and continues at the next key (`open_skip_`). So a queue that is emptied repeatedly stays small.
//
// Unless stated otherwise, functions require keys that were appended and not released. For expiry
// see Expire().
//
// Equal operations produce equal tables and equal bytes. A table that was serialised and read back
// behaves like the original.
// Thread safety: a plain value; copies may be used on different threads.
class MessageTable {
 public:
  static constexpr uint64_t kChunkKeys = MessageChunk::kMessagesMax;

  // Appends a message and returns its key; keys are 1, 2, 3, ... Requires: `accepted` does not
  // decrease.
  OrderKey Append(const MessageRecord& record, Time accepted);
  OrderKey next() const { return next_; }  // The key that the next Append() will return.

  MessageRecord Get(OrderKey key) const;
  Position PositionOf(OrderKey key) const;
  uint32_t SizeOf(OrderKey key) const;
  Priority LevelOf(OrderKey key) const;
  bool IsPersistent(OrderKey key) const;
  Time ExpiresOf(OrderKey key) const;

  // Lets `change` modify the position of each message, and postpone its expiry. Includes released
  // messages whose chunk still exists. O(messages).
  void Rewrite(absl::FunctionRef<void(MessageRecord&)> change);
  void ShiftTimes(int64_t shift_us);  // O(messages).

  // Removes messages. Each key may be released only once.
  void Release(KeyRange keys);

  // Cost: O(chunks), plus a loop over the first and the last chunk if message sizes differ.
  uint64_t BytesIn(KeyRange keys) const;
  uint64_t PersistentIn(KeyRange keys) const;
  uint64_t PersistentBytesIn(KeyRange keys) const;

  // Totals for a set of keys. Costs O(chunks) if the messages within each chunk have equal
  // properties, however many gaps the set has.
  struct Totals {
    uint64_t bytes = 0;
    uint64_t persistent = 0;
    uint64_t persistent_bytes = 0;
  };
  Totals TotalsOf(const base::IntervalSet& keys) const;
  void Release(const base::IntervalSet& keys);
  // Returns the common priority of all messages if none of them expires. Returns nullopt if
  // priorities differ or a message expires.
  std::optional<Priority> CommonLevelIfNoneExpires(const base::IntervalSet& keys) const;
  // True if all messages have this priority.
  bool AreOfLevel(const base::IntervalSet& keys, Priority level) const;

  // Returns the longest run of messages from `first` on with consecutive positions (see
  // PositionRun), up to `count_max` messages. Prefers runs within one entry. Stops before a removed
  // chunk. Costs O(chunks) for regular positions. Requires: count_max > 0.
  PositionRun RunAt(OrderKey first, uint64_t count_max) const;
  // Adds the entries that contain these messages to `entries`. O(runs of positions).
  void AddEntries(KeyRange keys, base::IntervalSet& entries) const;

  // Returns the keys of the messages in `entry`, ascending. The result may include released
  // messages whose chunk still exists. O(chunks), plus a search in the chunks that may contain the
  // entry.
  std::vector<OrderKey> KeysOf(EntryIndex entry) const;
  uint64_t live() const;  // Number of messages that are not released. O(chunks).
  // True if `keys` is consistent with the table: each chunk contains as many of the keys as it has
  // unreleased messages, and no key is in a removed chunk.
  bool Holds(const base::IntervalSet& keys) const;

  // When the message was accepted, or slightly earlier; see queue/messages/accepted_times.h.
  Time AcceptedAtOrBefore(OrderKey key) const { return accepted_.AtOrBefore(key); }

  // Expiry is tracked from Append() until Expire() finds the message due but not ready. After that,
  // call WatchExpiry() when the message becomes ready again.
  void WatchExpiry(OrderKey key);
  // Appends the first `messages_max` ready messages that expire at or before `now` to `out`, by
  // ascending key. Does not release them; the caller must take them out of the ready state before
  // the next call. Requires: `now` does not decrease, and `is_ready` does not change the table.
  // Costs O(log chunks) per chunk with due messages, plus a search through the chunk. If the
  // messages expire in key order, as with a common TTL, the search only reads the due ones.
  using IsReady = absl::FunctionRef<bool(OrderKey)>;
  void Expire(Time now, size_t messages_max, IsReady is_ready, std::vector<OrderKey>& out);
  // Returns a lower bound for the next expiry of a ready message, or nullopt if there is none. If
  // the bound is too early, Expire() finds no messages and advances it.
  std::optional<Time> NextExpiry() const { return watch_.First(); }

  // The format is specified in docs/formats/queue_snapshot.md; it has no checksum. Read() consumes
  // the table from `reader` and returns DATA_LOSS if the bytes are damaged. It allocates at most
  // kDecodedBytesPerByte bytes per input byte.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<MessageTable> Read(base::Reader& reader);
  static constexpr size_t kDecodedBytesPerByte = 192;

  // Includes parts that are shared with copies of the table. O(chunks).
  size_t MemoryBytes() const;
  // Stops the process if an internal invariant is violated. O(messages). For tests.
  void CheckInvariants() const;

 private:
  struct SealedChunk {
    std::shared_ptr<const MessageChunk> fields;
    uint64_t position_base = 0;
    uint64_t live = 0;  // Messages that are not released; above 0.
  };
  // The location of a message's fields: index `number` in `fields`.
  struct Place {
    const MessageChunk* fields = nullptr;  // Null if the chunk was removed.
    uint64_t position_base = 0;
    uint64_t number = 0;
  };

  static uint64_t ChunkOf(OrderKey key) { return (key.value() - 1) / kChunkKeys; }
  static uint64_t OffsetOf(OrderKey key) { return (key.value() - 1) % kChunkKeys; }
  static OrderKey KeyAt(uint64_t chunk, uint64_t offset) {
    return OrderKey(chunk * kChunkKeys + offset + 1);
  }
  // The open chunk is never full, but may be empty.
  uint64_t OpenChunk() const { return ChunkOf(next_); }
  static Place PlaceIn(const SealedChunk& chunk, uint64_t offset);
  Place PlaceInOpen(uint64_t offset) const;
  Place TryFind(OrderKey key) const;
  Place Find(OrderKey key) const;
  // Calls visit(place, count) for the part of `keys` in each chunk.
  using Visit = absl::FunctionRef<void(const Place&, uint64_t)>;
  void ForEachPart(KeyRange keys, Visit visit) const;
  // Returns the longest run of positions that begins at `place` and has a constant step, within
  // one chunk. MessageChunk::PositionOf() converts the run's values to positions.
  static Column::Stretch PositionsAt(const Place& place);

  void SealOpenChunk();
  // Records that `count` messages of the chunk were released. If none is left, removes the chunk
  // (or clears the open one) and returns true.
  bool ReleaseIn(uint64_t chunk, uint64_t count);
  // Calls visit(place, key, size) for each chunk, with the place and key of its first message.
  using VisitChunk = absl::FunctionRef<void(const Place&, OrderKey, uint64_t)>;
  void ForEachChunk(VisitChunk visit) const;
  void DropAcceptedTimes();
  // The arguments of Expire(). The functions below return the new expiry bound of the chunk, if it
  // still has one.
  struct Expiring {
    Time now;
    size_t left = 0;
    IsReady is_ready;
    std::vector<OrderKey>& out;
  };
  std::optional<Time> ExpireAscending(uint64_t chunk, Place place, Time bound, Expiring& run) const;
  std::optional<Time> ExpireAny(uint64_t chunk, Place place, Time bound, Expiring& run) const;
  uint64_t SizeOfChunk(uint64_t chunk) const;  // 0 if the chunk was removed.
  void AppendSealedTo(std::string* out) const;
  absl::Status ReadSealed(base::Reader& reader);
  absl::Status ReadOpen(base::Reader& reader);
  absl::Status CheckRead() const;

  OrderKey next_ = OrderKey(1);
  absl::btree_map<uint64_t, SealedChunk> sealed_;  // All chunks below OpenChunk().
  MessageChunk open_;  // The messages of the open chunk from offset open_skip_ on.
  uint64_t open_skip_ = 0;
  uint64_t open_live_ = 0;  // Above 0 unless open_ is empty.
  AcceptedTimes accepted_;
  ExpiryWatch watch_;  // Only for existing chunks.
};

}  // namespace warren::queue
