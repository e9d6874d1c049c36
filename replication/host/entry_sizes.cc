#include "replication/host/entry_sizes.h"

#include <algorithm>

#include "base/coding.h"

namespace warren::replication {

void EntrySizes::Add(raft::Index index, uint64_t bytes) {
  if (spans_.empty() || spans_.back().bytes + bytes > kSpanBytesMin) {
    if (spans_.size() == kSpansMax) MergeSmallest();
    spans_.push_back({.first = index.value()});
  }
  Span& span = spans_.back();
  span.last = index.value();
  span.bytes += bytes;
  span.largest = std::max(span.largest, bytes);
  bytes_ += bytes;
}

void EntrySizes::MergeSmallest() {
  auto best = spans_.begin();
  for (auto at = best; at + 1 != spans_.end(); ++at) {
    if (at[0].bytes + at[1].bytes < best[0].bytes + best[1].bytes) best = at;
  }
  best->last = best[1].last;
  best->bytes += best[1].bytes;
  best->largest = std::max(best->largest, best[1].largest);
  spans_.erase(best + 1);
}

void EntrySizes::KeepOnly(const base::IntervalSet& live) {
  bytes_ = 0;
  for (Span& span : spans_) {
    const uint64_t entries = live.Rank(span.last + 1) - live.Rank(span.first);
    if (entries <= span.bytes / span.largest) span.bytes = entries * span.largest;
    bytes_ += span.bytes;
  }
  std::erase_if(spans_, [](const Span& span) { return span.bytes == 0; });
  if (spans_.empty()) spans_ = std::vector<Span>();  // An empty queue needs no memory.
}

uint64_t EntrySizes::BoundOf(raft::Index index) const {
  const auto span = std::ranges::lower_bound(spans_, index.value(), {}, &Span::last);
  return span == spans_.end() || span->first > index.value() ? 0 : span->largest;
}

std::string EntrySizes::Encode() const {
  std::string out;
  uint64_t before = 0;
  for (const Span& span : spans_) {
    for (const uint64_t number :
         {span.first - before, span.last - span.first, span.bytes, span.largest})
      base::PutVarint64(&out, number);
    before = span.last;
  }
  return out;
}

std::optional<EntrySizes> EntrySizes::Decode(std::string_view bytes) {
  constexpr uint64_t kNumberMax = uint64_t{1} << 56;  // No sum can overflow.
  EntrySizes sizes;
  base::Reader reader(bytes);
  const auto next = [&] { return std::min(reader.Varint64().value_or(0), kNumberMax); };
  for (uint64_t before = 0; !reader.AtEnd(); before = sizes.spans_.back().last) {
    Span span{.first = before + next()};
    span.last = span.first + next();
    span.bytes = next();
    span.largest = next();
    if (!reader.ok() || span.largest == 0 || sizes.spans_.size() == kSpansMax) return std::nullopt;
    sizes.spans_.push_back(span);
    sizes.bytes_ += span.bytes;
  }
  return sizes;
}

}  // namespace warren::replication
