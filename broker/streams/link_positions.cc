#include "broker/streams/link_positions.h"

#include <algorithm>
#include <utility>

namespace warren::broker::streams {

std::optional<uint64_t> LinkPositions::Find(std::string_view reference) const {
  for (const auto& [owner, positions] : owners_) {
    if (const std::optional<uint64_t> found = positions.Find(reference)) return found;
  }
  return std::nullopt;
}

std::optional<TrackedValue> LinkPositions::Set(const LinkPosition& position) {
  const auto has_it = [&position](const Owners::value_type& each) {
    return each.second.Find(position.reference).has_value();
  };
  auto loser = owners_.find(position.owner);
  if (loser == owners_.end() || !has_it(*loser)) loser = std::ranges::find_if(owners_, has_it);
  std::optional<TrackedValue> forgotten;
  if (loser != owners_.end()) {
    if (loser->first == position.owner || position.owner.IsNone()) {
      return loser->second.Set(position.reference, position.offset);
    }
    loser->second.Erase(position.reference);
  } else if (size_ == kReferencesMax) {
    loser = std::ranges::max_element(owners_, {}, [&position](const Owners::value_type& each) {
      return std::pair(each.second.size(), each.first == position.owner);
    });
    forgotten = loser->second.ForgetOldest();
  } else {
    ++size_;
  }
  if (loser != owners_.end() && loser->second.size() == 0) owners_.erase(loser);
  owners_[position.owner].Set(position.reference, position.offset);
  return forgotten;
}

std::vector<LinkPosition> LinkPositions::List() const {
  std::vector<LinkPosition> list;
  for (const auto& [owner, positions] : owners_) {
    for (TrackedValue& each : positions.List()) {
      list.push_back({std::move(each.reference), each.value, owner});
    }
  }
  return list;
}

size_t LinkPositions::MemoryBytes() const {
  size_t bytes = 0;
  for (const auto& [owner, positions] : owners_) bytes += positions.MemoryBytes();
  return bytes;
}

}  // namespace warren::broker::streams
