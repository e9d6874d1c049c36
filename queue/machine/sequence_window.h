// SequenceWindow: the recent sequences of a producer that have been seen.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

#include "base/coding.h"

namespace warren::queue {

// Tells for each sequence at or above a floor whether it was seen. The floor never decreases. It
// follows the highest sequence at the distance of the window size, and rises to the floor that the
// producer reports. Sequences below the floor are too old to be judged.
//
//      0 ......... floor ........................ run .......... highest ......... 2^64
//         too old   |   bitmap of what was seen    |   all seen    |     unseen
//
// A producer without gaps needs no memory beyond this object. With gaps, each sequence in the
// window needs one bit: 512 bytes for the default window of 4,096, and at most 8 KiB.
//
// If the window is enlarged, the floor stays where the smaller window has left it.
//
// Cost: O(1); O(window / 64) when the floor moves or gaps close. Thread safety: a plain value.
class SequenceWindow {
 public:
  static constexpr uint32_t kWindowMax = 65'536;

  enum class Standing : uint8_t { kTooOld, kUnseen, kSeen };
  Standing StandingOf(uint64_t sequence) const;

  uint64_t floor() const { return floor_; }
  // The highest sequence that was ever seen; 0 if there is none.
  uint64_t highest() const { return highest_; }

  void RaiseFloor(uint64_t floor);  // No effect if the floor is already higher.
  // Raises the floor so that at most `window` sequences, up to the highest one, remain.
  // Requires: 1 <= window <= kWindowMax.
  void Limit(uint32_t window);
  // Marks a sequence as seen. Requires: StandingOf(sequence) is kUnseen; 1 <= window <= kWindowMax.
  void Insert(uint64_t sequence, uint32_t window);

  // Equal windows produce equal bytes: varint floor, highest, length of the run, number of bitmap
  // words; then the words, 8 bytes each. The first word contains the floor: bit i of word w stands
  // for sequence 64 (floor / 64 + w) + i. Read() returns DATA_LOSS for damaged bytes.
  void AppendTo(std::string* out) const;
  static absl::StatusOr<SequenceWindow> Read(base::Reader& reader);

  size_t HeapBytes() const { return older_.capacity() * sizeof(uint64_t); }
  void CheckInvariants() const;

  friend bool operator==(const SequenceWindow&, const SequenceWindow&) = default;

 private:
  uint64_t RunFirst() const { return highest_ - run_ + 1; }  // Requires: run_ > 0.
  size_t WordOf(uint64_t sequence) const { return sequence / 64 - floor_ / 64; }
  void MoveRunToBitmap();
  void JoinBitmapToRun();
  void TrimBitmap();
  // Frees the memory, which assigning {} would keep.
  void DropBitmap() { older_ = std::vector<uint64_t>(); }
  const char* Fault() const;  // Returns the violated invariant, or nullptr.

  uint64_t floor_ = 0;
  uint64_t highest_ = 0;
  // Number of consecutive seen sequences that end with the highest one. The sequence directly below
  // them is unseen. 0 if no sequence at or above the floor was seen.
  uint32_t run_ = 0;
  // Seen sequences from the floor up to the run. The last word is not 0.
  std::vector<uint64_t> older_;
};

}  // namespace warren::queue
