// Members: the destinations of an exchange that sends each message to only one of them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/containers/persistent_map.h"
#include "broker/routing/destination.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// A destination, identified by a hash of its name. So the order of members is the same on all
// nodes, independent of the history of the bindings.
struct Member {
  uint64_t seed = 0;
  Destination destination;
  friend bool operator==(const Member&, const Member&) = default;
};
struct MemberHash {
  uint64_t operator()(const Member& member) const { return member.seed; }
};

// Contains each destination once, numbered from 0, with the weights of its bindings. Copies share
// memory.
class Members {
 public:
  // A binding key that is a positive integer is a weight, up to this value. All others have weight
  // 1.
  static constexpr uint32_t kWeightMax = uint32_t{1} << 31;

  void Add(const cluster::Binding& binding, Destination destination);
  void Remove(const cluster::Binding& binding, Destination destination);

  bool empty() const { return weights_.empty(); }
  size_t size() const { return weights_.size(); }
  Destination operator[](size_t number) const { return weights_.Nth(number).key.destination; }

  // Calls visit(const Member&, weight) in order. If a destination has several bindings, the lowest
  // weight counts: unlike the first or last binding, it is the same on all nodes.
  template <typename Visit>
  void ForEach(Visit visit) const {
    weights_.ForEach([&](const Member& member, const std::vector<uint32_t>& weights) {
      visit(member, *std::ranges::min_element(weights));
    });
  }

 private:
  // One weight per binding.
  base::PersistentMap<Member, std::vector<uint32_t>, MemberHash> weights_;
};

}  // namespace warren::broker
