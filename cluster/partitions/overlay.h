// Overlay: the definitions that a node has created without a majority.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "cluster/catalog/records/command.h"

namespace warren::cluster {

// A queue whose data exists only on the node that declared it.
struct ProvisionalQueue {
  DeclareQueue declare;  // As for the catalog; `members` contains only this node.
  uint64_t messages = 0;
  bool IsTransient() const { return !declare.durable || declare.exclusive.has_value(); }
  friend bool operator==(const ProvisionalQueue&, const ProvisionalQueue&) = default;
};

struct Overlay {
  std::vector<ProvisionalQueue> queues;
  std::vector<DeclareExchange> exchanges;
  std::vector<Binding> bindings;

  size_t size() const { return queues.size() + exchanges.size() + bindings.size(); }
  friend bool operator==(const Overlay&, const Overlay&) = default;
};

// Maximum number of objects, because an overlay is sent as one entry of the catalog's log. Further
// definitions are refused.
inline constexpr size_t kOverlayMax = 10'000;

}  // namespace warren::cluster
