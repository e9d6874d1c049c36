// ChainWalk: follows the frames of a log backwards from the last one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replication/log/wal/log_scan.h"

namespace warren::log {

// Collects the frames to replay, and the losses. Each frame names its predecessor and has a copy of
// the predecessor's directory, so the content of an unreadable frame is known from the next one. If
// that copy is missing too, the walk continues with the previous frame in the files and records an
// unidentified loss.
//
// Thread safety: a plain value.
class ChainWalk {
 public:
  // Borrows `input` and moves frames out of it. Its segments must be sorted.
  explicit ChainWalk(LogScanInput* input) : input_(*input) {}

  void Run();

  struct Loss {
    FrameNo frame;  // The affected frame, or the latest possible one if that is unknown.
    // True if the lost entries are known (FoundItem::lost), or if nothing that is needed was lost.
    bool named = false;
    Damage damage;
  };
  std::vector<FoundFrame> TakeFrames();            // Ordered from the oldest.
  std::vector<Loss>& losses() { return losses_; }  // Ordered from the newest.

 private:
  // The position of the next frame of the walk, and what its successor contains about it.
  struct FrameRef {
    FrameNo number;
    SegmentNo segment;
    uint32_t block = 0;
    uint32_t blocks = 0;
    // Null if the table is unreadable or there is no successor.
    const std::vector<Item>* table = nullptr;
  };

  std::optional<FrameRef> LastFrame();
  bool WasAcknowledged(const SegmentScan& segment, const SegmentScan::Frame& last) const;
  void CheckEndOfSegment(const SegmentScan& segment);

  // Each function processes the frame at `ref` and returns the reference to its predecessor, or
  // nullopt at the beginning of the log.
  std::optional<FrameRef> Follow(const FrameRef& ref);
  std::optional<FrameRef> TakeFrame(SegmentScan& segment, SegmentScan::Frame& frame,
                                    const FrameRef& ref);
  std::optional<FrameRef> TakeHeaderless(const SegmentScan* segment, const FrameRef& ref);

  static FrameRef RefTo(const SegmentScan::Frame& frame);
  static FrameRef RefBefore(const SegmentScan::Frame& frame);
  // Returns the frame before this block, without proof that it was the predecessor.
  std::optional<FrameRef> NearestFrameBefore(const FrameRef& ref);
  std::optional<FrameRef> EndOf(const SegmentScan& segment, const FrameRef& ref);

  SegmentScan* Find(SegmentNo number);
  std::vector<FoundItem> ItemsFromTable(const SegmentScan* segment, const FrameRef& ref,
                                        std::vector<std::string>* faults) const;
  void Lose(const FrameRef& ref, bool named, const std::string& what);

  LogScanInput& input_;
  std::vector<FoundFrame> frames_;  // Ordered from the newest.
  std::vector<Loss> losses_;
};

}  // namespace warren::log
