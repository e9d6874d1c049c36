// Feed: the messages of one binding key, which its subscribers read at their own pace.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.h"
#include "base/containers/ring.h"
#include "base/monotonic_time.h"

namespace warren::broker::mqtt {

struct FedMessage {
  uint64_t number = 0;  // Increases. The same in all feeds that have the message.
  base::Bytes content = {};
  std::optional<base::MonotonicTime> expires = {};
};

using FedPointer = std::shared_ptr<const FedMessage>;
// Adds the size of the content to `kept_bytes` for as long as the result exists.
FedPointer KeepForFeeds(FedMessage message, uint64_t* kept_bytes);

class FeedReader;

// Has each message once, however many read it. Adding one costs nothing for a reader that is
// behind, so slow readers cannot delay the others.
//
// Thread safety: one thread. Must outlive the readers that have joined it.
class Feed {
 public:
  static constexpr uint64_t kBytesPerMessage = 128;  // Beside its content.

  // Adds kBytesPerMessage for each message to `kept_bytes`, which must outlive the feed.
  explicit Feed(uint64_t* kept_bytes) : kept_bytes_(*kept_bytes) {}
  Feed(const Feed&) = delete;
  Feed& operator=(const Feed&) = delete;

  size_t readers() const { return cursors_; }
  size_t Add(FedPointer message);  // Returns the number of readers that it has woken.
  // Frees the messages that all have read. Requires: these are all readers of their feeds.
  static void Trim(std::span<FeedReader* const> readers);

 private:
  friend class FeedReader;
  struct Entry {
    FedPointer message;
    uint64_t bytes_before = 0;  // Of all earlier messages, also the freed ones.
  };
  struct Cursor {
    FeedReader* reader = nullptr;
    Feed* feed = nullptr;
    uint64_t next = 0;
    uint32_t joins = 0;
    uint32_t place = 0;  // In at_end_, while it is there.
  };

  uint64_t end() const { return first_ + entries_.size(); }
  uint64_t BytesFrom(uint64_t position) const;
  void Park(Cursor* cursor);
  void Remove(const Cursor& cursor);
  void FreeBefore(uint64_t position);

  uint64_t& kept_bytes_;
  base::Ring<Entry> entries_;  // Empty whenever all cursors are at the end.
  uint64_t first_ = 0;
  uint64_t added_bytes_ = 0;
  size_t cursors_ = 0;
  std::vector<Cursor*> at_end_;
};

// Merges the feeds of one subscriber. A message that several of them have is read once.
class FeedReader {
 public:
  FeedReader() = default;
  FeedReader(const FeedReader&) = delete;
  FeedReader& operator=(const FeedReader&) = delete;
  virtual ~FeedReader() = default;  // Requires: it has left all feeds.

  // Each Join() needs a Leave(). Returns whether the feed is new for this reader.
  bool Join(Feed* feed);
  uint64_t Leave(Feed* feed);  // These return the number of messages that stay unread.
  uint64_t LeaveAll();
  uint64_t Skip(Feed* feed);
  // Skips the oldest messages of the fullest feeds, until at most `bytes_max` remain.
  uint64_t Shed(uint64_t bytes_max);

  bool has_unread() const { return !behind_.empty(); }
  FedPointer Next();  // Returns null if there is none.
  std::vector<Feed*> feeds() const;

 private:
  friend class Feed;
  using Cursor = Feed::Cursor;

  // A message follows after Next() has had none. Must not call the reader or a feed.
  virtual void OnFed() = 0;
  static bool IsLater(const Cursor* a, const Cursor* b);
  void Wake(Cursor* cursor);
  void ParkFinished();

  std::map<Feed*, Cursor> cursors_;
  std::vector<Cursor*> behind_;  // A heap by the number of the next message.
  uint64_t last_number_ = 0;
};

}  // namespace warren::broker::mqtt
