// KeyRangeMap: a map from keys to values. It needs little memory if long runs of keys have the same
// value.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"

#include "base/check.h"
#include "base/containers/interval_set.h"
#include "queue/types.h"

namespace warren::queue {

// Stores a set of keys and a list of pieces. A piece is a key range whose keys share one value.
// Erasing a key changes only the set; a piece is removed when it contains no more keys. So memory
// grows with the number of gaps in the set plus the number of changes of the value, even if keys
// are erased in random order.
//
//      keys     ..###.#..####......#####.#
//      pieces     [ v=5  ][v=7]    [ v=7  ]
//
// `Watcher` is notified when a piece is added or removed, with its value.
//
// Invariant: pieces do not overlap, each key is in a piece, and each piece contains a key.
template <typename Value, typename Watcher>
class KeyRangeMap {
 public:
  const base::IntervalSet& keys() const { return keys_; }
  const Watcher& watcher() const { return watcher_; }
  size_t pieces() const { return pieces_.size(); }

  // Requires: none of these keys is in the set.
  void Put(KeyRange keys, const Value& value) {
    CutOut(keys);
    const uint64_t added = keys_.InsertRange(keys.first.value(), keys.last.value());
    WARREN_CHECK(added == keys.size());
    const auto next = pieces_.upper_bound(keys.first);
    if (next != pieces_.begin() && std::prev(next)->second.value == value) {
      std::prev(next)->second.last = keys.last;
    } else {
      AddPiece(keys, value);
    }
  }

  // Adds a set of keys with any number of gaps. Returns false, and changes nothing, if there are
  // pieces between the first and the last key. Requires: none of the keys is in the set.
  [[nodiscard]] bool PutAll(const base::IntervalSet& keys, const Value& value) {
    if (keys.empty()) return true;
    const KeyRange span{OrderKey(*keys.First()), OrderKey(*keys.Last())};
    const auto next = PieceFrom(span.first);
    if (next != pieces_.end() && next->first <= span.last) return false;
    keys_.UnionWith(keys);
    AddPiece(span, value);
    return true;
  }

  void EraseAll(const base::IntervalSet& keys) {
    if (keys_.empty() || keys.empty()) return;
    keys_.Subtract(keys);
    DropIfEmpty({OrderKey(*keys.First()), OrderKey(*keys.Last())});
  }

  void Erase(KeyRange keys) {
    if (keys_.EraseRange(keys.first.value(), keys.last.value()) > 0) DropIfEmpty(keys);
  }

  std::optional<Value> Of(OrderKey key) const {
    if (!keys_.Contains(key.value())) return std::nullopt;
    return std::prev(pieces_.upper_bound(key))->second.value;
  }

  // FirstPart() returns a prefix of its argument. Either no key of the prefix is in the set (no
  // value), or all are in the set and have this value. The next keys may have the same value.
  struct Part {
    KeyRange keys;
    std::optional<Value> value;
  };
  Part FirstPart(KeyRange keys) const {
    const auto run = keys_.NextRun(keys.first.value());
    if (!run || run->first > keys.last.value()) return {keys, std::nullopt};
    if (run->first > keys.first.value()) {
      return {{keys.first, OrderKey(run->first - 1)}, std::nullopt};
    }
    const Piece& piece = std::prev(pieces_.upper_bound(keys.first))->second;
    const OrderKey last = std::min({keys.last, OrderKey(run->last), piece.last});
    return {{keys.first, last}, piece.value};
  }

  // The keys at which the value changes, ascending, each with the new value. Together with keys(),
  // this is the complete state.
  using Changes = std::vector<std::pair<OrderKey, Value>>;
  Changes ChangesByKey() const {
    Changes changes;
    for (const auto& [first, piece] : pieces_) {
      if (!changes.empty() && changes.back().second == piece.value) continue;
      changes.emplace_back(OrderKey(keys_.NextRun(first.value())->first), piece.value);
    }
    return changes;
  }

  // Restores a state. Returns false, and changes nothing, if the state is inconsistent.
  bool Restore(base::IntervalSet&& keys, const Changes& changes) {
    KeyRangeMap restored;
    restored.keys_ = std::move(keys);
    if (restored.keys_.empty() != changes.empty()) return false;
    for (size_t i = 0; i < changes.size(); ++i) {
      const auto& [first, value] = changes[i];
      if (!restored.keys_.Contains(first.value())) return false;
      if (i == 0 && *restored.keys_.First() != first.value()) return false;
      if (i > 0 && (first <= changes[i - 1].first || value == changes[i - 1].second)) return false;
      const OrderKey end(*restored.keys_.Last());
      const OrderKey last = i + 1 < changes.size() ? changes[i + 1].first - 1 : end;
      if (last < first) return false;
      restored.AddPiece({first, last}, value);
    }
    *this = std::move(restored);
    return true;
  }

  size_t HeapBytes() const {
    return keys_.MemoryBytes() - sizeof(keys_) +
           pieces_.size() * (sizeof(OrderKey) + sizeof(Piece));
  }

  void CheckInvariants() const {
    keys_.CheckInvariants();
    uint64_t covered = 0;
    OrderKey end;
    for (const auto& [first, piece] : pieces_) {
      WARREN_CHECK((end == OrderKey() || first > end) && piece.last >= first);
      end = piece.last;
      const uint64_t held = keys_.Rank(piece.last.value() + 1) - keys_.Rank(first.value());
      WARREN_CHECK(held > 0);
      covered += held;
    }
    WARREN_CHECK(covered == keys_.size());
  }

 private:
  struct Piece {
    OrderKey last;
    Value value;
  };
  using Pieces = absl::btree_map<OrderKey, Piece>;  // By first key.

  void AddPiece(KeyRange keys, const Value& value) {
    pieces_.emplace(keys.first, Piece{.last = keys.last, .value = value});
    watcher_.Added(value);
  }

  typename Pieces::iterator ErasePiece(typename Pieces::iterator at) {
    watcher_.Removed(at->second.value);
    return pieces_.erase(at);
  }

  // Returns the first piece that ends at or after `key`.
  typename Pieces::iterator PieceFrom(OrderKey key) {
    auto at = pieces_.upper_bound(key);
    if (at != pieces_.begin() && std::prev(at)->second.last >= key) --at;
    return at;
  }

  // Shortens or removes the pieces that overlap `keys`. Requires: no key in this range is in the
  // set.
  void CutOut(KeyRange keys) {
    for (auto at = PieceFrom(keys.first); at != pieces_.end() && at->first <= keys.last;
         at = PieceFrom(keys.first)) {
      const KeyRange whole{at->first, at->second.last};
      const Value value = at->second.value;
      ErasePiece(at);
      if (whole.first < keys.first) {
        AddPiece({whole.first, keys.first - 1}, value);
        DropIfEmpty({whole.first, whole.first});
      }
      if (whole.last > keys.last) {
        AddPiece({keys.last + 1, whole.last}, value);
        DropIfEmpty({whole.last, whole.last});
      }
    }
  }

  // Removes the pieces that overlap `keys` and contain no keys.
  void DropIfEmpty(KeyRange keys) {
    auto at = PieceFrom(keys.first);
    while (at != pieces_.end() && at->first <= keys.last) {
      const auto run = keys_.NextRun(at->first.value());
      const bool holds = run.has_value() && run->first <= at->second.last.value();
      at = holds ? std::next(at) : ErasePiece(at);
    }
  }

  base::IntervalSet keys_;
  Pieces pieces_;
  Watcher watcher_;
};

}  // namespace warren::queue
