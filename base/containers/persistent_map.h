// PersistentMap: a map with cheap copies that share their common parts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/string_view.h"

#include "base/containers/persistent_node.h"

namespace warren::base {

// Integers are their own hashes: dense keys fill the nodes, and the order and structure of the map
// depend only on its keys. Strings are hashed with a random seed per process, so that clients
// cannot choose colliding names.
template <typename K>
struct PersistentMapHash {
  uint64_t operator()(const K& key) const {
    if constexpr (std::is_integral_v<K>) {
      return static_cast<uint64_t>(key);
    } else {
      return absl::Hash<K>{}(key);
    }
  }
};
template <>
struct PersistentMapHash<std::string> {
  uint64_t operator()(std::string_view key) const {
    // The packaged Abseil cannot hash std::string_view, only its own type.
    return absl::Hash<absl::string_view>{}(absl::string_view(key.data(), key.size()));
  }
};

// A hash trie with 32 branches in compressed form (CHAMP), in which equal sets of keys give equal
// tries. A copy is one pointer. A change to a shared map copies the nodes on the path to the change
// (three or four in a map of 100,000) and shares the rest. A map that is not shared is changed in
// place, so building a large map is efficient.
//
//   const PersistentMap<std::string, int> before = map;
//   map.Edit("key") = 7;                                  // `before` does not change.
//
// A key can be looked up by any type that Hash accepts and that K can be compared with. Copying a
// node copies its keys and values, so both should be cheap to copy. ForEach() iterates in hash
// order.
//
// Thread safety: like shared_ptr. Copies may be read, changed and destroyed on different threads at
// the same time. One object must not be modified while another thread uses it.
template <typename K, typename V, typename Hash = PersistentMapHash<K>>
class PersistentMap {
 public:
  struct Entry {
    K key{};
    V value{};
  };

  PersistentMap() = default;
  PersistentMap(const PersistentMap& other) noexcept
      : root_(other.root_ == nullptr ? nullptr : other.root_->Share()) {}
  PersistentMap(PersistentMap&& other) noexcept : root_(std::exchange(other.root_, nullptr)) {}
  PersistentMap& operator=(PersistentMap other) noexcept {
    std::swap(root_, other.root_);
    return *this;
  }
  ~PersistentMap() {
    if (root_ != nullptr) Node::Drop(root_);
  }

  size_t size() const { return root_ == nullptr ? 0 : root_->size; }
  bool empty() const { return root_ == nullptr; }

  // Returns null if the key is not in the map. The pointer is valid until the map is changed or
  // destroyed.
  template <typename Q>
  const V* Find(const Q& key) const {
    return FindHashed(Hash{}(key), key);
  }
  // For keys that are looked up in several maps. Requires: hash == Hash{}(key).
  template <typename Q>
  const V* FindHashed(uint64_t hash, const Q& key) const;

  // Returns the value for modification, and inserts a default value if the key is not in the map.
  // The reference is valid until the map is changed or copied.
  template <typename Q>
  V& Edit(const Q& key) {
    V* value = nullptr;
    root_ = Put(root_, 0, Hash{}(key), key, &value);
    return *value;
  }
  // Returns false if the key was not in the map.
  template <typename Q>
  bool Erase(const Q& key) {
    if (Find(key) == nullptr) return false;
    root_ = Remove(root_, Hash{}(key), key);
    return true;
  }

  // Calls visit(key, value) for each entry, in the order of Nth().
  template <typename Visit>
  void ForEach(Visit&& visit) const {
    if (root_ != nullptr) Walk(root_, visit);
  }
  // Returns the entry with this number. Numbers below size() are valid, and stay assigned to the
  // same entries while the set of keys does not change.
  const Entry& Nth(size_t number) const;

 private:
  using Node = internal::PersistentNode<Entry>;
  static constexpr int kBits = 5;
  // Entries below the last level are in buckets.
  static constexpr int kLevels = (64 + kBits - 1) / kBits;

  static uint32_t BitOf(uint64_t hash) { return uint32_t{1} << (hash & ((1 << kBits) - 1)); }

  template <typename Q>
  static Node* Put(Node* node, int level, uint64_t hash, const Q& key, V** value);
  template <typename Q>
  static Node* PutInBucket(Node* node, const Q& key, V** value);
  template <typename Q>
  static Node* MakeOfTwo(Entry&& old, const Q& key, uint64_t hash, int level, V** value);
  template <typename Q>
  static Node* Remove(Node* node, uint64_t hash, const Q& key);
  template <typename Q>
  static Node* RemoveFromBucket(Node* node, const Q& key);
  template <typename Visit>
  static void Walk(const Node* node, Visit& visit);

  Node* root_ = nullptr;
};

template <typename K, typename V, typename Hash>
template <typename Q>
const V* PersistentMap<K, V, Hash>::FindHashed(uint64_t hash, const Q& key) const {
  for (const Node* node = root_; node != nullptr; hash >>= kBits) {
    const uint32_t bit = BitOf(hash);
    if ((node->entry_bits & bit) != 0) {
      const Entry* entry = node->EntryAt(bit);
      return entry->key == key ? &entry->value : nullptr;
    }
    if ((node->child_bits & bit) == 0) {
      if (!node->IsBucket()) return nullptr;
      for (uint32_t i = 0; i < node->size; ++i) {
        if (node->entries()[i].key == key) return &node->entries()[i].value;
      }
      return nullptr;
    }
    node = node->ChildAt(bit);
  }
  return nullptr;
}

template <typename K, typename V, typename Hash>
template <typename Q>
auto PersistentMap<K, V, Hash>::Put(Node* node, int level, uint64_t hash, const Q& key, V** value)
    -> Node* {
  const uint32_t bit = BitOf(hash);
  if (node == nullptr) {
    node = Node::Make(bit, 0);
    node->size = 1;
    *value = &(new (node->entries()) Entry{K(key), V()})->value;
    return node;
  }
  if (level == kLevels) return PutInBucket(node, key, value);
  if ((node->entry_bits & bit) != 0) {
    Entry* entry = node->EntryAt(bit);
    if (entry->key == key) {
      node = Node::Unshared(node);
      *value = &node->EntryAt(bit)->value;
      return node;
    }
    Entry old = node->IsShared() ? Entry(*entry) : Entry(std::move(*entry));
    Node* child = MakeOfTwo(std::move(old), key, hash >> kBits, level + 1, value);
    return Node::Rebuilt(node, node->entry_bits & ~bit, node->child_bits | bit, {}, child);
  }
  if ((node->child_bits & bit) != 0) {
    node = Node::Unshared(node);
    Node*& child = node->ChildAt(bit);
    node->size -= child->size;
    child = Put(child, level + 1, hash >> kBits, key, value);
    node->size += child->size;
    return node;
  }
  node = Node::Rebuilt(node, node->entry_bits | bit, node->child_bits, Entry{K(key), V()}, nullptr);
  *value = &node->EntryAt(bit)->value;
  return node;
}

template <typename K, typename V, typename Hash>
template <typename Q>
auto PersistentMap<K, V, Hash>::PutInBucket(Node* node, const Q& key, V** value) -> Node* {
  for (uint32_t i = 0; i < node->size; ++i) {
    if (!(node->entries()[i].key == key)) continue;
    node = Node::Unshared(node);
    *value = &node->entries()[i].value;
    return node;
  }
  Node* grown = Node::MakeBucket(node->size + 1);
  std::uninitialized_copy_n(node->entries(), node->size, grown->entries());
  *value = &(new (grown->entries() + node->size) Entry{K(key), V()})->value;
  Node::Drop(node);
  return grown;
}

template <typename K, typename V, typename Hash>
template <typename Q>
auto PersistentMap<K, V, Hash>::MakeOfTwo(Entry&& old, const Q& key, uint64_t hash, int level,
                                          V** value) -> Node* {
  Node* node = nullptr;
  if (level == kLevels) {
    node = Node::MakeBucket(2);
    new (node->entries()) Entry(std::move(old));
    *value = &(new (node->entries() + 1) Entry{K(key), V()})->value;
    return node;
  }
  const uint32_t bit = BitOf(hash);
  const uint32_t old_bit = BitOf(Hash{}(old.key) >> (kBits * level));
  if (bit == old_bit) {
    node = Node::Make(0, bit);
    node->children()[0] = MakeOfTwo(std::move(old), key, hash >> kBits, level + 1, value);
  } else {
    node = Node::Make(bit | old_bit, 0);
    new (node->EntryAt(old_bit)) Entry(std::move(old));
    *value = &(new (node->EntryAt(bit)) Entry{K(key), V()})->value;
  }
  node->size = 2;
  return node;
}

// Requires: the key is in the subtree.
template <typename K, typename V, typename Hash>
template <typename Q>
auto PersistentMap<K, V, Hash>::Remove(Node* node, uint64_t hash, const Q& key) -> Node* {
  if (node->IsBucket()) return RemoveFromBucket(node, key);
  const uint32_t bit = BitOf(hash);
  if ((node->entry_bits & bit) != 0) {
    if (node->size > 1) {
      return Node::Rebuilt(node, node->entry_bits & ~bit, node->child_bits, {}, nullptr);
    }
    Node::Drop(node);
    return nullptr;
  }
  node = Node::Unshared(node);
  Node*& child = node->ChildAt(bit);
  child = Remove(child, hash >> kBits, key);
  --node->size;
  if (child->size > 1) return node;
  // The child's last entry is in the child itself, not below it: a grandchild with a single entry
  // would already have been replaced by the entry.
  Entry last = child->IsShared() ? Entry(child->entries()[0]) : std::move(child->entries()[0]);
  return Node::Rebuilt(node, node->entry_bits | bit, node->child_bits & ~bit, std::move(last),
                       nullptr);
}

template <typename K, typename V, typename Hash>
template <typename Q>
auto PersistentMap<K, V, Hash>::RemoveFromBucket(Node* node, const Q& key) -> Node* {
  Node* rest = Node::MakeBucket(node->size - 1);
  Entry* to = rest->entries();
  for (uint32_t i = 0; i < node->size; ++i) {
    if (!(node->entries()[i].key == key)) new (to++) Entry(node->entries()[i]);
  }
  Node::Drop(node);
  return rest;
}

template <typename K, typename V, typename Hash>
template <typename Visit>
void PersistentMap<K, V, Hash>::Walk(const Node* node, Visit& visit) {
  const Entry* entries = node->entries();
  for (uint32_t i = 0, count = node->entry_count(); i < count; ++i) {
    visit(entries[i].key, entries[i].value);
  }
  for (uint32_t i = 0, count = node->child_count(); i < count; ++i) {
    Walk(node->children()[i], visit);
  }
}

template <typename K, typename V, typename Hash>
auto PersistentMap<K, V, Hash>::Nth(size_t number) const -> const Entry& {
  const Node* node = root_;
  while (number >= node->entry_count()) {
    number -= node->entry_count();
    const Node* const* child = node->children();
    for (; number >= (*child)->size; ++child) number -= (*child)->size;
    node = *child;
  }
  return node->entries()[number];
}

}  // namespace warren::base
