#include "replication/log/wal/chain_walk.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

#include "replication/log/wal/frame_bytes.h"

namespace warren::log {
namespace {

constexpr FrameNo kNotKnown{UINT64_MAX};  // Later than any frame, so it never counts as handled.

// Returns the bytes from `block` on, as far as they were kept; empty if there are none.
std::string FindRegion(const SegmentScan& segment, uint32_t block, uint32_t blocks) {
  for (const SegmentScan::Region& region : segment.regions) {
    const size_t region_blocks = region.raw.size() / kBlockBytes;
    if (block < region.block || block - region.block >= region_blocks) continue;
    std::string raw =
        region.raw.substr(size_t{block - region.block} * kBlockBytes, size_t{blocks} * kBlockBytes);
    raw.resize(size_t{blocks} * kBlockBytes, '\0');  // Missing bytes count as never written.
    return raw;
  }
  return "";
}

FoundItem Lost(const Item& item) {
  FoundItem found;
  found.item = item;
  found.body_lost = item.HasBody();
  if (item.HasEntries()) found.lost.InsertRange(item.first.value(), item.LastEntry().value());
  return found;
}

}  // namespace

void ChainWalk::Run() {
  std::optional<FrameRef> ref = LastFrame();
  while (ref) ref = Follow(*ref);
}

std::vector<FoundFrame> ChainWalk::TakeFrames() {
  std::reverse(frames_.begin(), frames_.end());
  return std::move(frames_);
}

void ChainWalk::Lose(const FrameRef& ref, bool named, const std::string& what) {
  losses_.push_back({.frame = ref.number,
                     .named = named,
                     .damage = {.segment = ref.segment, .block = ref.block, .what = what}});
}

SegmentScan* ChainWalk::Find(SegmentNo number) {
  for (SegmentScan& segment : input_.segments) {
    if (segment.life.number == number) return &segment;
  }
  return nullptr;
}

ChainWalk::FrameRef ChainWalk::RefTo(const SegmentScan::Frame& frame) {
  const FrameHeader& header = frame.found.header;
  return {.number = header.number,
          .segment = header.segment,
          .block = frame.found.block,
          .blocks = header.blocks};
}

ChainWalk::FrameRef ChainWalk::RefBefore(const SegmentScan::Frame& frame) {
  const FrameHeader& header = frame.found.header;
  return {.number = header.predecessor,
          .segment = header.predecessor_segment,
          .block = header.predecessor_block,
          .blocks = header.predecessor_blocks,
          .table = frame.table ? &*frame.table : nullptr};
}

// ---- The last frame ---------------------------------------------------------------------------

std::optional<ChainWalk::FrameRef> ChainWalk::LastFrame() {
  const SegmentScan::Frame* last = nullptr;
  const SegmentScan* of = nullptr;
  for (const SegmentScan& segment : input_.segments) {
    if (segment.frames.empty()) continue;
    of = &segment;
    last = &segment.frames.back();
  }
  for (const SegmentScan& segment : input_.segments) {
    if (of == nullptr || segment.life.number >= of->life.number) CheckEndOfSegment(segment);
  }
  if (last == nullptr) return std::nullopt;
  if (last->damaged && last->torn && !WasAcknowledged(*of, *last)) return RefBefore(*last);
  return RefTo(*last);
}

// A frame is durable before the next one in its segment is written. A later segment proves nothing:
// it may have been started by a recovery that found the frame incomplete, and was interrupted
// itself.
bool ChainWalk::WasAcknowledged(const SegmentScan& segment, const SegmentScan::Frame& last) const {
  if (segment.written_beyond) return true;
  return input_.watermark && last.found.header.number <= *input_.watermark;
}

void ChainWalk::CheckEndOfSegment(const SegmentScan& segment) {
  if (segment.end == SegmentScan::End::kUntouched) return;
  const FrameRef place = {
      .number = kNotKnown, .segment = segment.life.number, .block = segment.end_block, .blocks = 0};
  Lose(place, /*named=*/false,
       segment.end == SegmentScan::End::kWritten
           ? "there is unreadable data after the last frame"
           : "there may be unreadable data after the last frame");
}

// ---- The walk ---------------------------------------------------------------------------------

std::optional<ChainWalk::FrameRef> ChainWalk::Follow(const FrameRef& ref) {
  if (ref.segment <= input_.retired) return std::nullopt;  // Also if there is no predecessor.
  SegmentScan* const segment = Find(ref.segment);
  if (segment == nullptr) return TakeHeaderless(nullptr, ref);
  for (SegmentScan::Frame& frame : segment->frames) {
    if (frame.found.block != ref.block) continue;
    if (frame.found.header.number == ref.number) return TakeFrame(*segment, frame, ref);
  }
  return TakeHeaderless(segment, ref);
}

std::optional<ChainWalk::FrameRef> ChainWalk::TakeFrame(SegmentScan& segment,
                                                        SegmentScan::Frame& frame,
                                                        const FrameRef& ref) {
  const uint64_t number = ref.number.value();
  for (const std::string& fault : frame.faults) {
    Lose(ref, /*named=*/true, absl::StrCat("frame ", number, ": ", fault));
  }
  const FrameRef before = RefBefore(frame);
  if (!frame.directory_lost) {
    frames_.push_back(std::move(frame.found));
  } else if (ref.table != nullptr && BodyBytes(*ref.table) == frame.found.header.body_bytes) {
    std::vector<std::string> faults;
    frame.found.items = ItemsFromTable(&segment, ref, &faults);
    for (const std::string& fault : faults) {
      Lose(ref, /*named=*/true, absl::StrCat("frame ", number, ": ", fault));
    }
    frames_.push_back(std::move(frame.found));
  } else {
    Lose(ref, /*named=*/false, absl::StrCat("the changes of frame ", number, " are lost"));
  }
  return before;
}

std::optional<ChainWalk::FrameRef> ChainWalk::TakeHeaderless(const SegmentScan* segment,
                                                             const FrameRef& ref) {
  const std::string name = absl::StrCat("frame ", ref.number.value());
  if (segment == nullptr) {
    Lose(ref, /*named=*/false, absl::StrCat(name, ": its segment is missing"));
  } else {
    Lose(ref, /*named=*/true, absl::StrCat(name, ": its header is damaged"));
  }
  if (ref.table == nullptr) {
    Lose(ref, /*named=*/false, absl::StrCat("the changes of ", name, " are lost"));
    return NearestFrameBefore(ref);
  }
  FoundFrame found;
  found.header.number = ref.number;
  found.header.segment = ref.segment;
  found.header.blocks = ref.blocks;
  found.block = ref.block;
  std::vector<std::string> faults;
  found.items = ItemsFromTable(segment, ref, &faults);
  for (const std::string& fault : faults) {
    Lose(ref, /*named=*/true, absl::StrCat(name, ": ", fault));
  }
  frames_.push_back(std::move(found));
  return NearestFrameBefore(ref);
}

std::vector<FoundItem> ChainWalk::ItemsFromTable(const SegmentScan* segment, const FrameRef& ref,
                                                 std::vector<std::string>* faults) const {
  std::string raw;
  if (segment != nullptr && ref.block < segment->life.blocks &&
      ref.blocks < segment->life.blocks - ref.block &&
      kFrameHeaderBytes + BodyBytes(*ref.table) <= uint64_t{ref.blocks} * kBlockContentBytes) {
    raw = FindRegion(*segment, ref.block, ref.blocks);
  }
  if (!raw.empty()) {
    const FrameBytes bytes(segment->life, raw, input_.bug);
    return FindBodies(bytes, *ref.table, faults);
  }
  std::vector<FoundItem> items;
  for (const Item& item : *ref.table) {
    items.push_back(Lost(item));
    if (item.HasBody()) faults->push_back(absl::StrCat("the ", Describe(item), " is lost"));
  }
  return items;
}

// ---- Without a readable header ----------------------------------------------------------------

std::optional<ChainWalk::FrameRef> ChainWalk::NearestFrameBefore(const FrameRef& ref) {
  const SegmentScan* previous = nullptr;  // The previous segment with frames.
  for (SegmentScan& segment : input_.segments) {
    if (segment.life.number >= ref.segment) break;
    if (!segment.frames.empty()) previous = &segment;
  }
  if (const SegmentScan* same = Find(ref.segment); same != nullptr) {
    const SegmentScan::Frame* before = nullptr;
    for (const SegmentScan::Frame& frame : same->frames) {
      if (frame.found.block < ref.block && frame.found.header.number < ref.number) {
        before = &frame;
      }
    }
    const uint32_t end = before == nullptr ? 1 : before->found.block + before->found.header.blocks;
    if (end != ref.block) {
      Lose(ref, /*named=*/false,
           absl::StrCat("the frame before frame ", ref.number.value(), " is lost"));
    }
    if (before != nullptr) return RefTo(*before);
  }
  if (previous != nullptr) return EndOf(*previous, ref);
  if (input_.retired + 1 != ref.segment) {
    Lose(ref, /*named=*/false,
         absl::StrCat("there may have been a frame before frame ", ref.number.value()));
  }
  return std::nullopt;
}

// Links to the last frame of a segment when the first header of the next segment is lost. If the
// frame is incomplete, or if segments in between are missing, it is unknown whether it was the
// predecessor.
std::optional<ChainWalk::FrameRef> ChainWalk::EndOf(const SegmentScan& segment,
                                                    const FrameRef& ref) {
  const SegmentScan::Frame& last = segment.frames.back();
  const bool torn = last.torn && last.damaged;
  if (torn || segment.end != SegmentScan::End::kUntouched ||
      segment.life.number + 1 != ref.segment || last.found.header.number >= ref.number) {
    Lose(ref, /*named=*/false,
         absl::StrCat("the predecessor of frame ", ref.number.value(), " is unknown"));
  }
  // The frame is not older than its supposed successor.
  if (last.found.header.number >= ref.number) return std::nullopt;
  return torn ? RefBefore(last) : RefTo(last);
}

}  // namespace warren::log
