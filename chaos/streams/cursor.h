// Cursor: checks where one subscription starts, and that it neither skips nor repeats an offset.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "chaos/streams/stream_book.h"

namespace warren::stream_sim {

// The stream finds the start at some moment between the request and its answer. So its states at
// these two times give a lowest and a highest start. A gap is allowed only where retention has
// deleted the messages, or where the filter does not match.
class Cursor {
 public:
  // Create it when the user sends the request. `book` must outlive it.
  Cursor(StreamBook* book, uint64_t user, StreamSelection selection);
  ~Cursor() { --book_.cursors_; }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  const StreamSelection& selection() const { return selection_; }
  // The answer has arrived. Only the answer of a StreamHandle states the first offset.
  void OnStarted(std::optional<Offset> first);
  void OnMessage(Offset offset, std::string_view body);
  bool IsAtEnd() const;  // No wanted message is left.

 private:
  Offset LowestStart() const;
  Offset HighestStart() const;

  StreamBook& book_;
  const uint64_t user_;
  const StreamSelection selection_;
  Offset lowest_;                  // The next message has at least this offset.
  std::optional<Offset> highest_;  // And at most this one, except for gaps. Set by the answer.
  bool has_read_ = false;
};

}  // namespace warren::stream_sim
