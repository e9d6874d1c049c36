#include "broker/streams/link_positions.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace warren::broker::streams {

std::optional<uint64_t> LinkPositions::Find(std::string_view reference) const {
  const auto found = positions_.find(reference);
  return found == positions_.end() ? std::nullopt : std::optional(found->second.offset);
}

std::optional<TrackedValue> LinkPositions::Set(const LinkPosition& position) {
  LinkOwner owner = position.owner;
  std::optional<TrackedValue> forgotten;
  if (const auto known = positions_.find(position.reference); known != positions_.end()) {
    if (owner.IsNone()) owner = known->second.owner;
    Erase(known);
  } else if (positions_.size() == kReferencesMax) {
    forgotten = MakeRoomFor(owner);
  }
  positions_.emplace(position.reference, Stored{position.offset, owner, ++last_use_});
  owners_[owner].emplace(last_use_, position.reference);
  return forgotten;
}

TrackedValue LinkPositions::MakeRoomFor(LinkOwner owner) {
  const auto loser = std::ranges::max_element(owners_, {}, [&](const auto& each) {
    const uint64_t age = last_use_ - each.second.begin()->first;
    return std::tuple(each.second.size(), each.first == owner, age);
  });
  const auto oldest = positions_.find(loser->second.begin()->second);
  TrackedValue forgotten = {oldest->first, oldest->second.offset};
  Erase(oldest);
  return forgotten;
}

void LinkPositions::Erase(Positions::iterator position) {
  const auto owner = owners_.find(position->second.owner);
  owner->second.erase(position->second.use);
  if (owner->second.empty()) owners_.erase(owner);
  positions_.erase(position);
}

std::vector<LinkPosition> LinkPositions::List() const {
  std::map<uint64_t, LinkPosition> by_use;
  for (const auto& [reference, stored] : positions_) {
    by_use.emplace(stored.use, LinkPosition{reference, stored.offset, stored.owner});
  }
  std::vector<LinkPosition> list;
  list.reserve(by_use.size());
  for (auto& [use, position] : by_use) list.push_back(std::move(position));
  return list;
}

size_t LinkPositions::MemoryBytes() const {
  constexpr size_t kPositionBytes = 256;  // Two nodes of a map, each with the name.
  return positions_.size() * kPositionBytes;
}

}  // namespace warren::broker::streams
