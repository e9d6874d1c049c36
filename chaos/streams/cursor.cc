#include "chaos/streams/cursor.h"

#include <algorithm>
#include <utility>

#include "fmt/format.h"

namespace warren::stream_sim {

Cursor::Cursor(StreamBook* book, uint64_t user, StreamSelection selection)
    : book_(*book), user_(user), selection_(std::move(selection)) {
  ++book_.cursors_;
  book_.LookAtAll();
  lowest_ = std::max(book_.first_, LowestStart());
}

Offset Cursor::LowestStart() const {
  const stream::OffsetSpec& start = selection_.start;
  if (const auto* const offset = std::get_if<Offset>(&start)) return std::min(*offset, book_.end_);
  if (start == stream::OffsetSpec(stream::NamedOffset::kNext)) return book_.end_;
  const auto* const time = std::get_if<stream::Timestamp>(&start);
  Offset lowest;
  for (const auto& [offset, chunk] : book_.chunks_) {
    if (time != nullptr && chunk.timestamp < *time) lowest = chunk.next_offset();
    if (start == stream::OffsetSpec(stream::NamedOffset::kLast)) lowest = offset;
  }
  return lowest;
}

Offset Cursor::HighestStart() const {
  const stream::OffsetSpec& start = selection_.start;
  if (const auto* const offset = std::get_if<Offset>(&start)) return std::min(*offset, book_.end_);
  if (start == stream::OffsetSpec(stream::NamedOffset::kFirst) || book_.end_ == Offset()) return {};
  if (start == stream::OffsetSpec(stream::NamedOffset::kLast)) return book_.end_ - 1;
  const auto* const time = std::get_if<stream::Timestamp>(&start);
  for (const auto& [offset, chunk] : book_.chunks_) {
    if (time != nullptr && chunk.timestamp >= *time) return offset;
  }
  return book_.end_;
}

void Cursor::OnStarted(std::optional<Offset> first) {
  book_.LookAtAll();
  highest_ = std::max(book_.first_, HighestStart());
  if (!first) return;
  if (*first < lowest_ || *first > *highest_) {
    book_.Violated("StartsAtItsPosition",
                   fmt::format("user {} starts at offset {}, not between {} and {}", user_,
                               first->value(), lowest_.value(), highest_->value()));
  }
  highest_ = lowest_ = *first;
}

void Cursor::OnMessage(Offset offset, std::string_view body) {
  const auto violated = [&](const char* rule, Offset expected) {
    book_.Violated(rule, fmt::format("user {} got offset {} instead of {}", user_, offset.value(),
                                     expected.value()));
  };
  if (!highest_ || offset < lowest_) {
    return violated(has_read_ ? "NoOffsetIsRepeated" : "StartsAtItsPosition", lowest_);
  }
  if (offset > *highest_) {
    book_.LookAtAll();
    const StreamBook::Skip skip = {std::max(*highest_, book_.first_), offset, selection_};
    if (const auto wanted = book_.FindWanted(skip)) return violated("NoOffsetIsSkipped", *wanted);
    book_.skips_.push_back(skip);  // Other readers may reveal its messages later.
  }
  has_read_ = true;
  highest_ = lowest_ = offset + 1;
  book_.OnRead(offset, body);
}

bool Cursor::IsAtEnd() const {
  return highest_ && !book_.FindWanted({std::max(*highest_, book_.first_), book_.end_, selection_});
}

}  // namespace warren::stream_sim
