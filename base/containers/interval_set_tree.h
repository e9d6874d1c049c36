#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/containers/interval_set_chunk.h"

namespace warren::base::interval_set_internal {

// One chunk, or a span of adjacent full chunks. A backlog of a hundred million messages consists of
// a partial chunk, one span and another partial chunk.
//
// Invariants: first == last unless the chunk is full; a segment in a tree is never empty.
struct Segment {
  uint64_t first = 0;  // Chunk numbers: positions divided by 2^16.
  uint64_t last = 0;
  Chunk chunk;  // The content of each of these chunks.

  uint64_t size() const { return chunk.size() * (last - first + 1); }
  bool IsFull() const { return chunk.IsFull(); }
};

// The segments of an IntervalSet, sorted by chunk number, with the number of positions in each
// subtree. It is a balanced (AVL) tree based on one operation: joining two trees and a segment
// between them. Removing a range of chunks needs two splits and one join, regardless of the content
// of the range.
//
// The tree does not interpret positions and does not merge adjacent segments; IntervalSet does
// both.
//
// Invariants: segments are ascending and do not overlap; each node's height and size match its
// subtree; sibling heights differ by at most 1. So the depth is below 1.45 * log2(segments) + 2.
//
// Thread safety: a plain value. Pointers to segments are valid until the tree changes.
class SegmentTree {
 public:
  SegmentTree() = default;
  SegmentTree(const SegmentTree& other) : root_(Clone(other.root_)) {}
  SegmentTree& operator=(const SegmentTree& other) {
    if (this != &other) root_ = Clone(other.root_);
    return *this;
  }
  SegmentTree(SegmentTree&& other) noexcept = default;
  SegmentTree& operator=(SegmentTree&& other) noexcept = default;
  ~SegmentTree() = default;

  uint64_t size() const { return SizeOf(root_); }  // Total number of positions.

  // Returns the segment that contains `chunk`, or null.
  const Segment* Find(uint64_t chunk) const;
  const Segment* First() const;  // Null if the tree is empty.
  const Segment* Last() const;

  // The first segment that contains `chunk` or comes after it, and the number of positions before
  // the segment.
  struct Place {
    const Segment* segment = nullptr;  // Null if there is none.
    uint64_t before = 0;
  };
  Place PlaceOf(uint64_t chunk) const;
  // Returns the segment that contains the position with this rank.
  Place PlaceOfRank(uint64_t rank) const;

  // Calls change(Segment&) on the segment that contains `chunk` and updates the counts. Returns
  // false if there is none. `change` must not modify the segment's chunk numbers.
  template <typename Change>
  bool Update(uint64_t chunk, Change change) {
    return UpdateBelow(root_.get(), chunk, change);
  }

  // Requires: no segment contains any chunk of this one.
  void Insert(Segment segment);
  // Removes the chunks first..last. Spans that extend beyond the range are cut.
  void Remove(uint64_t first, uint64_t last);

  template <typename Visit>
  void ForEach(Visit visit) const {  // In ascending order.
    ForEachBelow(root_.get(), visit);
  }

  size_t HeapBytes() const;  // O(segments).
  void CheckInvariants() const;

 private:
  struct Node {
    Segment segment;
    std::unique_ptr<Node> left;
    std::unique_ptr<Node> right;
    uint64_t size = 0;  // Number of positions in this subtree.
    int height = 1;
  };
  using Tree = std::unique_ptr<Node>;
  using Halves = std::pair<Tree, Tree>;

  static uint64_t SizeOf(const Tree& tree) { return tree == nullptr ? 0 : tree->size; }
  static int HeightOf(const Tree& tree) { return tree == nullptr ? 0 : tree->height; }
  static void Refresh(Node* node);
  static Tree Clone(const Tree& tree);
  static Tree RotateLeft(Tree tree);
  static Tree RotateRight(Tree tree);
  static Tree Rebalance(Tree tree);
  static Tree Join(Tree left, Tree middle, Tree right);
  static Tree Join(Tree left, Tree right);
  static Halves Split(Tree tree, uint64_t chunk);
  static Halves DetachLast(Tree tree);
  static void Check(const Node& node);

  template <typename Change>
  static bool UpdateBelow(Node* node, uint64_t chunk, Change& change) {
    if (node == nullptr) return false;
    bool found = true;
    if (chunk < node->segment.first) {
      found = UpdateBelow(node->left.get(), chunk, change);
    } else if (chunk > node->segment.last) {
      found = UpdateBelow(node->right.get(), chunk, change);
    } else {
      change(node->segment);
    }
    node->size = SizeOf(node->left) + node->segment.size() + SizeOf(node->right);
    return found;
  }

  template <typename Visit>
  static void ForEachBelow(const Node* node, Visit& visit) {
    if (node == nullptr) return;
    ForEachBelow(node->left.get(), visit);
    visit(node->segment);
    ForEachBelow(node->right.get(), visit);
  }

  Tree root_;
};

}  // namespace warren::base::interval_set_internal
