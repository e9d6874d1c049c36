#include "broker/streams/link_positions.h"

#include <cstdint>
#include <optional>
#include <string>

#include "gtest/gtest.h"

namespace warren::broker::streams {
namespace {

// Returns a full table in which each owner has one position. That of the owner 2 is the oldest.
LinkPositions OnePositionEach() {
  LinkPositions positions;
  for (uint64_t owner = 1; owner <= kReferencesMax; ++owner) {
    positions.Set({std::to_string(owner), 0, LinkOwner(owner)});
  }
  positions.Set({"1", 5, LinkOwner(1)});
  return positions;
}

TEST(LinkPositionsTest, LinkThatStartsAgainDisplacesItsOwnPosition) {
  EXPECT_EQ(OnePositionEach().Set({"new", 0, LinkOwner(7)}).value().reference, "7");
}

TEST(LinkPositionsTest, NewOwnerDisplacesTheOldestPositionAlsoAfterASnapshot) {
  LinkPositions restored;
  for (const LinkPosition& each : OnePositionEach().List()) restored.Set(each);
  EXPECT_EQ(restored.Set({"new", 0, LinkOwner(kReferencesMax + 1)}).value().reference, "2");
  EXPECT_EQ(restored.Find("1"), 5u);
}

}  // namespace
}  // namespace warren::broker::streams
