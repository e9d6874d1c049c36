#include "broker/mqtt/feed.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"

namespace warren::broker::mqtt {

FedPointer KeepForFeeds(FedMessage message, uint64_t* kept_bytes) {
  struct Kept : FedMessage {
    Kept(FedMessage from, uint64_t* bytes) : FedMessage(std::move(from)), sum(*bytes) {
      sum += content.size();
    }
    ~Kept() { sum -= content.size(); }
    Kept(const Kept&) = delete;
    Kept& operator=(const Kept&) = delete;
    uint64_t& sum;
  };
  return std::make_shared<Kept>(std::move(message), kept_bytes);
}

size_t Feed::Add(FedPointer message) {
  const uint64_t bytes = kBytesPerMessage + message->content.size();
  entries_.PushBack({std::move(message), added_bytes_});
  added_bytes_ += bytes;
  kept_bytes_ += kBytesPerMessage;
  const size_t woken = at_end_.size();
  for (Cursor* const cursor : at_end_) cursor->reader->Wake(cursor);
  at_end_.clear();
  return woken;
}

uint64_t Feed::BytesFrom(uint64_t position) const {
  return position == end() ? 0 : added_bytes_ - entries_[position - first_].bytes_before;
}

void Feed::Park(Cursor* cursor) {
  cursor->place = static_cast<uint32_t>(at_end_.size());
  at_end_.push_back(cursor);
  if (at_end_.size() == cursors_) FreeBefore(end());
}

void Feed::Remove(const Cursor& cursor) {
  if (cursor.next == end()) {
    at_end_[cursor.place] = at_end_.back();
    at_end_[cursor.place]->place = cursor.place;
    at_end_.pop_back();
  }
  if (at_end_.size() == --cursors_) FreeBefore(end());
}

void Feed::FreeBefore(uint64_t position) {
  kept_bytes_ -= (position - first_) * kBytesPerMessage;
  entries_.PopFront(position - first_);
  first_ = position;
}

void Feed::Trim(std::span<FeedReader* const> readers) {
  absl::flat_hash_map<Feed*, uint64_t> needed;
  for (const FeedReader* const reader : readers) {
    for (const Cursor* const cursor : reader->behind_) {
      uint64_t& first = needed.try_emplace(cursor->feed, cursor->next).first->second;
      first = std::min(first, cursor->next);
    }
  }
  for (const auto& [feed, first] : needed) feed->FreeBefore(first);
}

// ---- FeedReader

bool FeedReader::Join(Feed* feed) {
  Cursor& cursor = cursors_[feed];
  if (cursor.joins++ > 0) return false;
  cursor = {.reader = this, .feed = feed, .next = feed->end(), .joins = 1};
  ++feed->cursors_;
  feed->Park(&cursor);
  return true;
}

uint64_t FeedReader::Leave(Feed* feed) {
  Cursor& cursor = cursors_.at(feed);
  if (--cursor.joins > 0) return 0;
  const uint64_t unread = Skip(feed);
  feed->Remove(cursor);
  cursors_.erase(feed);
  return unread;
}

uint64_t FeedReader::LeaveAll() {
  uint64_t unread = 0;
  behind_.clear();
  for (const auto& [feed, cursor] : cursors_) {
    unread += feed->end() - cursor.next;
    feed->Remove(cursor);
  }
  cursors_.clear();
  return unread;
}

uint64_t FeedReader::Skip(Feed* feed) {
  const uint64_t unread = feed->end() - std::exchange(cursors_.at(feed).next, feed->end());
  if (unread > 0) ParkFinished();
  return unread;
}

uint64_t FeedReader::Shed(uint64_t bytes_max) {
  const auto bytes_of = [](const Cursor* cursor) { return cursor->feed->BytesFrom(cursor->next); };
  uint64_t bytes = 0;
  for (const Cursor* const cursor : behind_) bytes += bytes_of(cursor);
  if (bytes <= bytes_max) return 0;
  std::ranges::stable_sort(behind_, std::greater<>(), bytes_of);
  uint64_t skipped = 0;
  for (Cursor* const cursor : behind_) {
    const uint64_t others = bytes - bytes_of(cursor);
    const uint64_t room = bytes_max - std::min(bytes_max, others);
    uint64_t low = cursor->next;
    for (uint64_t high = cursor->feed->end(); low < high;) {
      const uint64_t middle = low + (high - low) / 2;
      cursor->feed->BytesFrom(middle) > room ? low = middle + 1 : high = middle;
    }
    skipped += low - std::exchange(cursor->next, low);
    bytes = others + bytes_of(cursor);
  }
  ParkFinished();
  return skipped;
}

void FeedReader::ParkFinished() {
  std::erase_if(behind_, [](Cursor* cursor) {
    if (cursor->next < cursor->feed->end()) return false;
    cursor->feed->Park(cursor);
    return true;
  });
  std::ranges::make_heap(behind_, IsLater);
}

bool FeedReader::IsLater(const Cursor* a, const Cursor* b) {
  return a->feed->entries_[a->next - a->feed->first_].message->number >
         b->feed->entries_[b->next - b->feed->first_].message->number;
}

void FeedReader::Wake(Cursor* cursor) {
  behind_.push_back(cursor);
  std::ranges::push_heap(behind_, IsLater);
  if (behind_.size() == 1) OnFed();
}

std::vector<Feed*> FeedReader::feeds() const {
  std::vector<Feed*> all;
  all.reserve(cursors_.size());
  for (const auto& [feed, cursor] : cursors_) all.push_back(feed);
  return all;
}

FedPointer FeedReader::Next() {
  while (!behind_.empty()) {
    std::ranges::pop_heap(behind_, IsLater);
    Cursor* const cursor = behind_.back();
    Feed& feed = *cursor->feed;
    FedPointer message = feed.entries_[cursor->next++ - feed.first_].message;
    if (cursor->next < feed.end()) {
      std::ranges::push_heap(behind_, IsLater);
    } else {
      behind_.pop_back();
      feed.Park(cursor);
    }
    if (std::exchange(last_number_, message->number) != message->number) return message;
  }
  return nullptr;
}

}  // namespace warren::broker::mqtt
