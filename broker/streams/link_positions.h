// LinkPositions: how far shovels and federation links have read a stream.

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/streams/duplicates.h"
#include "broker/streams/formats.h"

namespace warren::broker::streams {

// Any reader can claim to be a link, and so add positions. Their names depend on its user, so it
// cannot change those of other users. Nor can it displace them: if there are too many positions,
// the owner that has most of them loses its oldest one. Among such owners, the owner of the new
// position loses, or else the one with the oldest position.
//
// Thread safety: a plain value.
class LinkPositions {
 public:
  std::optional<uint64_t> Find(std::string_view reference) const;
  // A position keeps its owner if `position` names none. Returns the position that it has
  // forgotten to make room, if any.
  std::optional<TrackedValue> Set(const LinkPosition& position);

  std::vector<LinkPosition> List() const;  // The latest is last. Set() restores them in this order.
  size_t MemoryBytes() const;

 private:
  struct Stored {
    uint64_t offset = 0;
    LinkOwner owner = {};
    uint64_t use = 0;  // Increases with each Set().
  };
  using Positions = std::map<std::string, Stored, std::less<>>;
  using ReferencesByUse = std::map<uint64_t, std::string>;

  TrackedValue MakeRoomFor(LinkOwner owner);
  void Erase(Positions::iterator position);

  Positions positions_;
  std::map<LinkOwner, ReferencesByUse> owners_;  // None of them is empty.
  uint64_t last_use_ = 0;
};

}  // namespace warren::broker::streams
