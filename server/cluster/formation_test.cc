#include "server/cluster/formation.h"

#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "replication/host/identity.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/testing/temp_dir.h"
#include "server/cluster/peers_file.h"
#include "tests/support/status_matchers.h"

namespace warren::server {
namespace {

using replication::NodeId;
using replication::PeerAddress;
using ::warren::testing::IsOk;

constexpr NodeId kSelf{7};
constexpr NodeId kOther{8};

// Returns whether a node creates the catalog when it starts again with these saved peers.
bool Founds(const std::vector<PeerAddress>& peers) {
  const log::TempDir directory;
  log::PosixFileSystem files;
  EXPECT_THAT(replication::OpenIdentity(&files, directory.path(),
                                        {.cluster = "c", .name = "n", .node = kSelf},
                                        [] { return uint64_t{0}; }),
              IsOk());
  EXPECT_THAT(SavePeers(directory.path(), peers), IsOk());
  const auto formed = LoadFormation(directory.path());
  EXPECT_THAT(formed, IsOk());
  return formed.ok() && formed->has_value() && (*formed)->founds;
}

TEST(FormationTest, OnlyTheFounderCreatesTheCatalogAfterARestart) {
  const PeerAddress self{.node = kSelf, .name = "n", .address = "n:1"};
  const PeerAddress other{.node = kOther, .name = "o", .address = "o:1"};
  EXPECT_TRUE(Founds({self}));
  EXPECT_FALSE(Founds({self, other}));
  EXPECT_FALSE(Founds({other}));
  EXPECT_FALSE(Founds({}));  // The file was lost.
}

}  // namespace
}  // namespace warren::server
