#include "broker/clients/stream_selection.h"

#include <cstdint>
#include <optional>
#include <string_view>

#include "gtest/gtest.h"

#include "broker/ports/stream_handle.h"

namespace warren::broker {
namespace {

LinkOwner OwnerOfPosition(std::string_view user, uint64_t link) {
  const ClientConfig config{};
  ClientPlatform platform;
  platform.config = &config;
  platform.wall_now = [] { return absl::UnixEpoch(); };
  Consumer::Options options;
  options.prefetch = 1;
  options.link = queue::LinkClaim{queue::LinkId(link), queue::ConnectionNumber(1)};
  EXPECT_FALSE(
      SelectFromStream(cluster::Queue(), amqp::Table(), platform, user, &options).has_value());
  return options.selection->owner;
}

TEST(StreamSelectionTest, LinksShareAnOwnerOnlyIfTheyHaveTheSameUser) {
  EXPECT_EQ(OwnerOfPosition("ann", 1), OwnerOfPosition("ann", 2));
  EXPECT_NE(OwnerOfPosition("ann", 1), OwnerOfPosition("bob", 1));
  EXPECT_NE(OwnerOfPosition("", 1), OwnerOfPosition("", 2));
}

}  // namespace
}  // namespace warren::broker
