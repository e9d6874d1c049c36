// LinkPositions: how far shovels and federation links have read a stream.

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/streams/duplicates.h"
#include "broker/streams/formats.h"
#include "broker/streams/recent_values.h"

namespace warren::broker::streams {

// Any reader can claim to be a link, and so add positions. Their names depend on its user, so it
// cannot change those of other users. Nor can it displace them: if there are too many positions,
// the user that has most of them loses its oldest one.
//
// Thread safety: a plain value.
class LinkPositions {
 public:
  std::optional<uint64_t> Find(std::string_view reference) const;
  // A position keeps its owner if `position` names none. Returns the position that it has
  // forgotten to make room, if any.
  std::optional<TrackedValue> Set(const LinkPosition& position);

  std::vector<LinkPosition> List() const;  // Set() restores them in this order.
  size_t MemoryBytes() const;

 private:
  using Owners = std::map<LinkOwner, RecentValues<kReferencesMax>>;

  Owners owners_;  // None of them is empty.
  size_t size_ = 0;
};

}  // namespace warren::broker::streams
