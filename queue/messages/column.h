#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"

#include "base/coding.h"
#include "queue/messages/bit_packed.h"

namespace warren::queue {

// A growing sequence of numbers that needs very little memory if it is regular. It stores one
// property of many messages, either as a list of linear pieces or, if that is smaller, as packed
// bits:
//
//      7 7 7 7 7 7 7 7                one piece:  from 7, step 0
//      256 512 768 | 2560 2816 3072   two pieces, each with step 256
//      812 90 4711 3 1800 ...         packed, 13 bits each
//
// Each piece is extended as far as possible before the next one begins, so that a sequence has
// exactly one list of pieces. The values of a piece do not wrap around 2^64; its first and last
// values are its bounds.
//
// Cost: Append() is amortised O(1). Get() is O(log pieces), which is O(1) for a single piece and
// for packed bits.
// Thread safety: a plain value.
class Column {
 public:
  Column() = default;

  void Append(uint64_t value);
  void Clear();  // Frees the memory, except if there was only one piece.

  uint64_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  uint64_t Get(uint64_t i) const;  // Requires: i < size().

  // Returns the sum of `count` values from `first` on, modulo 2^64. O(pieces), or a fast loop over
  // packed bits.
  uint64_t Sum(uint64_t first, uint64_t count) const;

  struct Bounds {
    uint64_t min = 0;
    uint64_t max = 0;
  };
  Bounds GetBounds() const;  // O(pieces), or O(size). Requires: !empty().
  bool IsConstant() const;   // May return false for a constant sequence before Compact(). O(1).
  // True if no value is less than the previous one. O(pieces), or O(size).
  bool IsAscending() const;

  // A linear run of values: value, value + step, ... (modulo 2^64).
  struct Stretch {
    uint64_t value = 0;
    uint64_t step = 0;  // 0 if count is 1.
    uint64_t count = 0;
  };
  // Returns the longest linear run that begins at i. O(log pieces), or O(count).
  // Requires: i < size().
  Stretch StretchAt(uint64_t i) const;

  // Subtracts `base` from all values. Requires: no value is less than `base`.
  void Subtract(uint64_t base);

  // Chooses the smaller representation and frees unused memory. Call it when the sequence is
  // complete, as it costs O(pieces) or O(size). Afterwards, equal sequences have equal
  // representations.
  void Compact();

  // Compares representations: reliable only if both are compact or were built in the same way.
  // Never true if values differ.
  friend bool operator==(const Column&, const Column&) = default;

  // Appends the serialised form. Equal sequences produce equal bytes, compact or not.
  // AppendCompactTo() is faster because it does not read every value, but requires a compact
  // column.
  void AppendTo(std::string* out) const;
  void AppendCompactTo(std::string* out) const;
  // Returns DATA_LOSS for damaged bytes and for more than `size_max` values. The result is compact
  // and needs at most kDecodedBytesPerByte bytes of memory per input byte.
  static absl::StatusOr<Column> Read(base::Reader& reader, uint64_t size_max);
  static constexpr size_t kDecodedBytesPerByte = 16;

  size_t HeapBytes() const;
  size_t MemoryBytes() const { return sizeof(*this) + HeapBytes(); }
  void CheckInvariants() const;  // For tests.

 private:
  struct Piece {
    uint64_t start = 0;  // Index of the piece's first value in the sequence.
    uint64_t first = 0;
    // 0 for a single value. A negative step is stored modulo 2^64; see Continues().
    uint64_t step = 0;
    friend bool operator==(const Piece&, const Piece&) = default;
  };
  using Pieces = absl::InlinedVector<Piece, 1>;

  static uint64_t LastOf(const Piece& piece, uint64_t length) {
    return piece.first + piece.step * (length - 1);
  }
  // True if `value` can extend a piece of `length` values.
  static bool Continues(const Piece& piece, uint64_t length, uint64_t value);
  // Adds `value` at index `size`.
  static void AppendToPieces(Pieces& pieces, uint64_t size, uint64_t value);
  static absl::StatusOr<Column> ReadPieces(base::Reader& reader, uint64_t size, uint64_t count);
  static absl::StatusOr<Column> ReadPacked(base::Reader& reader, uint64_t size, uint64_t bits);
  // True if this many pieces need no more memory than packed bits.
  static bool PiecesAreSmaller(uint64_t pieces, uint64_t size, Bounds bounds);

  uint64_t EndOf(const Pieces& pieces, size_t piece) const {
    return piece + 1 < pieces.size() ? pieces[piece + 1].start : size_;
  }
  static size_t PieceOf(const Pieces& pieces, uint64_t i);
  bool PiecesAreGreedy(const Pieces& pieces) const;
  void CompactPacked();
  void Repack(BitPacked::Frame frame);
  void AppendPacked(BitPacked& packed, uint64_t value);

  uint64_t size_ = 0;
  std::variant<Pieces, BitPacked> form_;
};

}  // namespace warren::queue
