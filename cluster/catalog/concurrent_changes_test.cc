// Commands whose senders have read the same state: neither may undo the other.
#include "gtest/gtest.h"

#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"
#include "cluster/catalog/state.h"

namespace warren::cluster {
namespace {

class ConcurrentChangesTest : public ::testing::Test {
 protected:
  // Also passes the command through its encoding.
  bool Succeeds(const Command& command) {
    return catalog_.Apply(*DecodeCommand(EncodeCommand(command)), &changes_).ok();
  }
  const VhostContent& Root() const { return *catalog_.state().FindVhost("/"); }

  Catalog catalog_;
  std::vector<Change> changes_;
};

TEST_F(ConcurrentChangesTest, DifferentLimitsBothChange) {
  EXPECT_TRUE(
      Succeeds(SetVhostLimits{"/", {.max_connections = 5, .max_queues = {}}, {"max-connections"}}));
  EXPECT_TRUE(
      Succeeds(SetVhostLimits{"/", {.max_connections = {}, .max_queues = -1}, {"max-queues"}}));
  EXPECT_EQ(Root().vhost->limits, (VhostLimits{.max_connections = 5, .max_queues = -1}));
}

TEST_F(ConcurrentChangesTest, AParameterChangesOnlyFromTheExpectedValue) {
  const auto put = [](const char* value, std::optional<std::string> expected) {
    return PutParameter{{.vhost = "/", .component = "c", .name = "p", .value_json = value},
                        std::move(expected)};
  };
  EXPECT_FALSE(Succeeds(put("2", "1"))) << "it was deleted";
  EXPECT_TRUE(Succeeds(put("1", {})));
  EXPECT_TRUE(Succeeds(put("2", "1")));
  EXPECT_TRUE(Succeeds(put("2", "1"))) << "a command may be repeated";
  EXPECT_FALSE(Succeeds(put("3", "1")));
  EXPECT_FALSE(Succeeds(DeleteParameter{"/", "c", "p", "1"}));
  EXPECT_TRUE(Succeeds(DeleteParameter{"/", "c", "p", "2"}));
}

TEST_F(ConcurrentChangesTest, AChangeDoesNotCreateADeletedUserOrVhost) {
  PutVhost vhost;
  vhost.name = "gone";
  vhost.must_exist = true;
  EXPECT_FALSE(Succeeds(vhost));
  EXPECT_FALSE(Succeeds(PutUser{"gone", {}, {}, {}, Presence::kMustExist}));
}

TEST_F(ConcurrentChangesTest, ANewUserDoesNotReplaceAnother) {
  const auto add = [](const char* hash) {
    return PutUser{"ann", PasswordHash{.bytes = hash}, {}, {}, Presence::kMustBeNew};
  };
  EXPECT_TRUE(Succeeds(add("first")));
  EXPECT_TRUE(Succeeds(add("first")));
  EXPECT_FALSE(Succeeds(add("second")));
}

TEST_F(ConcurrentChangesTest, ANewMemberDoesNotRemoveAnother) {
  DeclareQueue declare;
  declare.vhost = "/";
  declare.name = "q";
  declare.default_type = QueueType::kQuorum;
  declare.members = {NodeId(1)};
  ASSERT_TRUE(Succeeds(declare));
  const GroupId group = Root().queues.at("q")->group;
  EXPECT_TRUE(Succeeds(PlaceQueue{group, {NodeId(1), NodeId(2)}, 2, declare.members}));
  EXPECT_FALSE(Succeeds(PlaceQueue{group, {NodeId(1), NodeId(3)}, 2, declare.members}));
}

}  // namespace
}  // namespace warren::cluster
