// x-consistent-hash exchanges: most keys keep their destination when bindings are added or removed.
// Binding keys are weights.
#pragma once

#include <cstdint>
#include <vector>

#include "base/containers/copy_on_write.h"
#include "broker/routing/hash_input.h"
#include "broker/routing/members.h"
#include "broker/routing/route_input.h"
#include "broker/routing/route_scratch.h"
#include "cluster/catalog/records/records.h"

namespace warren::broker {

// Uses a Maglev table with 8,191 buckets. Each destination has its own order of preference for the
// buckets. The destinations take turns, in proportion to their weights, and each takes its first
// free bucket. So shares are exact to one bucket, and a change moves few keys of the other
// destinations. All nodes get the same table, because it depends only on the names and weights of
// the destinations.
//
// Routing a key costs one lookup. Large weights take no memory. (In a hash ring they would, so a
// client could use up memory with one binding.) Seal() builds the table if bindings have changed,
// in about 0.2 ms.
class ConsistentHashRouter {
 public:
  ConsistentHashRouter() = default;
  explicit ConsistentHashRouter(const amqp::PackedTable& arguments) : hashed_(arguments) {}

  void Add(const cluster::Binding& binding, Destination destination);
  void Remove(const cluster::Binding& binding, Destination destination);
  void Seal();  // Call after changes, before Route().
  void Route(const RouteInput& input, RouteScratch* scratch) const;

 private:
  static constexpr uint32_t kBuckets = 8191;  // A prime number.

  HashInput hashed_;
  Members members_;
  base::CopyOnWrite<std::vector<Destination>> table_;  // Empty, or kBuckets entries.
  bool sealed_ = true;
};

}  // namespace warren::broker
