// The nodes of PersistentMap: memory layout and reference counting. Private to that class.
#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <utility>

namespace warren::base::internal {

inline uint32_t CountBits(uint32_t bits) {
#ifdef __POPCNT__
  return static_cast<uint32_t>(std::popcount(bits));
// Without the instruction, std::popcount would be a function call.
#else
  bits -= (bits >> 1) & 0x55555555u;
  bits = (bits & 0x33333333u) + ((bits >> 2) & 0x33333333u);
  return (((bits + (bits >> 4)) & 0x0f0f0f0fu) * 0x01010101u) >> 24;
#endif
}

// A node with up to 32 places. Each place is free, an entry, or a child with at least two entries
// below it:
//
//   [references | entry_bits | child_bits | size] [child]* [entry]*
//
// Children and entries are sorted by their bits. A bucket, below the last level, has no bits: its
// `size` entries have equal hashes.
//
// Ownership: passing or returning a non-const node pointer transfers one reference.
template <typename Entry>
struct PersistentNode {
  std::atomic<uint32_t> references{1};
  uint32_t entry_bits = 0;
  uint32_t child_bits = 0;
  uint32_t size = 0;  // Number of entries in this subtree.

  bool IsBucket() const { return (entry_bits | child_bits) == 0; }
  uint32_t entry_count() const { return IsBucket() ? size : CountBits(entry_bits); }
  uint32_t child_count() const { return CountBits(child_bits); }
  static uint32_t Place(uint32_t bits, uint32_t bit) { return CountBits(bits & (bit - 1)); }

  PersistentNode** children() { return reinterpret_cast<PersistentNode**>(this + 1); }
  const PersistentNode* const* children() const {
    return reinterpret_cast<const PersistentNode* const*>(this + 1);
  }
  Entry* entries() { return reinterpret_cast<Entry*>(children() + child_count()); }
  const Entry* entries() const {
    return reinterpret_cast<const Entry*>(children() + child_count());
  }
  Entry* EntryAt(uint32_t bit) { return entries() + Place(entry_bits, bit); }
  const Entry* EntryAt(uint32_t bit) const { return entries() + Place(entry_bits, bit); }
  PersistentNode*& ChildAt(uint32_t bit) { return children()[Place(child_bits, bit)]; }
  const PersistentNode* ChildAt(uint32_t bit) const { return children()[Place(child_bits, bit)]; }

  bool IsShared() const { return references.load(std::memory_order_acquire) != 1; }
  PersistentNode* Share() {
    references.fetch_add(1, std::memory_order_relaxed);
    return this;
  }
  static void Drop(PersistentNode* node) {
    if (node->references.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    std::destroy_n(node->entries(), node->entry_count());
    for (uint32_t i = 0; i < node->child_count(); ++i) Drop(node->children()[i]);
    Free(node);
  }

  // Allocates a node with these bits. Its children and entries are not constructed yet.
  static PersistentNode* Make(uint32_t entry_bits, uint32_t child_bits) {
    PersistentNode* node = Allocate(CountBits(entry_bits), CountBits(child_bits));
    node->entry_bits = entry_bits;
    node->child_bits = child_bits;
    return node;
  }
  static PersistentNode* MakeBucket(uint32_t size) {
    PersistentNode* node = Allocate(size, 0);
    node->size = size;
    return node;
  }

  // Returns a copy with a single owner, or `node` itself if it is not shared.
  static PersistentNode* Unshared(PersistentNode* node) {
    if (!node->IsShared()) return node;
    if (!node->IsBucket()) return Rebuilt(node, node->entry_bits, node->child_bits, {}, nullptr);
    PersistentNode* copy = MakeBucket(node->size);
    std::uninitialized_copy_n(node->entries(), node->size, copy->entries());
    Drop(node);
    return copy;
  }

  // Returns a copy with different bits. The new bit gets `entry` or `child`; entries and children
  // without a bit are destroyed. Sets `size` from the entries and children of this node.
  static PersistentNode* Rebuilt(PersistentNode* old, uint32_t entry_bits, uint32_t child_bits,
                                 Entry&& entry, PersistentNode* child) {
    const bool shared = old->IsShared();
    PersistentNode* node = Make(entry_bits, child_bits);
    node->size = CountBits(entry_bits);
    Entry* to = node->entries();
    for (uint32_t rest = entry_bits; rest != 0; rest &= rest - 1) {
      const uint32_t bit = rest & -rest;
      if ((old->entry_bits & bit) == 0) {
        new (to++) Entry(std::move(entry));  // NOLINT(bugprone-use-after-move): one bit is new.
      } else if (shared) {
        new (to++) Entry(*old->EntryAt(bit));
      } else {
        new (to++) Entry(std::move(*old->EntryAt(bit)));
      }
    }
    PersistentNode** to_child = node->children();
    for (uint32_t rest = child_bits; rest != 0; rest &= rest - 1) {
      const uint32_t bit = rest & -rest;
      *to_child = (old->child_bits & bit) == 0 ? child : old->ChildAt(bit);
      if (shared && *to_child != child) (*to_child)->Share();
      node->size += (*to_child++)->size;
    }
    if (shared) {
      Drop(old);
    } else {
      for (uint32_t rest = old->child_bits & ~child_bits; rest != 0; rest &= rest - 1) {
        Drop(old->ChildAt(rest & -rest));
      }
      std::destroy_n(old->entries(), old->entry_count());
      Free(old);
    }
    return node;
  }

 private:
  static constexpr size_t kChildBytes = sizeof(void*);  // Size of a pointer to a child.

  static PersistentNode* Allocate(uint32_t entries, uint32_t children) {
    static_assert(alignof(Entry) <= alignof(PersistentNode*));
    static_assert(sizeof(PersistentNode) % alignof(PersistentNode*) == 0);
    void* memory =
        ::operator new(sizeof(PersistentNode) + children * kChildBytes + entries * sizeof(Entry));
    return new (memory) PersistentNode;
  }
  static void Free(PersistentNode* node) {
    node->~PersistentNode();
    ::operator delete(node);
  }
};

}  // namespace warren::base::internal
