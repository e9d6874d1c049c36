#include "federation/destination_room.h"

#include "gtest/gtest.h"

namespace warren::federation {
namespace {

TEST(DestinationRoomTest, AnUnknownLimitIsAssumedLongerEachTime) {
  DestinationRoom room;
  const base::MonotonicTime start = base::MonotonicTime() + absl::Hours(1);
  const auto after = [start](int seconds) { return start + absl::Seconds(seconds); };
  EXPECT_FALSE(room.HasUnknownLimit(start));

  room.OnRefused({}, start);
  room.OnRefused({}, after(5));
  EXPECT_TRUE(room.HasUnknownLimit(after(14)));
  EXPECT_FALSE(room.HasUnknownLimit(after(15)));

  room.OnRefused({}, after(20));
  EXPECT_TRUE(room.HasUnknownLimit(after(39)));
  EXPECT_FALSE(room.HasUnknownLimit(after(40)));
}

TEST(DestinationRoomTest, AKnownLimitExplainsARefusal) {
  DestinationRoom room;
  queue::QueueConfig config;
  config.max_length = 100;
  config.overflow = queue::Overflow::kRejectPublish;
  const base::MonotonicTime now = base::MonotonicTime() + absl::Hours(1);

  room.OnRefused(config, now);

  EXPECT_FALSE(room.HasUnknownLimit(now));
}

}  // namespace
}  // namespace warren::federation
