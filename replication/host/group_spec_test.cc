#include "replication/host/group_spec.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "raft/core/core.h"
#include "replication/host/removed_groups.h"
#include "replication/transport/hello.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::testing::HasSubstr;
using ::warren::testing::IsOk;
using ::warren::testing::StatusIs;

GroupSpec Spec() {
  return {.group = GroupId(300),
          .kind = GroupKind::kQueue,
          .voters = {NodeId(1), NodeId(2), NodeId(3)},
          .state = "how it begins"};
}

TEST(GroupSpecTest, IsDecodedUnchanged) {
  const base::Bytes bytes = EncodeGroupSpec(Spec()).Flatten();
  const auto spec = DecodeGroupSpec(bytes);
  ASSERT_THAT(spec, IsOk());
  EXPECT_EQ(*spec, Spec());
  EXPECT_EQ(EncodeGroupSpec(*spec), bytes.view());
}

TEST(GroupSpecTest, ContainsTheDurability) {
  GroupSpec spec = Spec();
  spec.voters = {NodeId(2)};
  spec.durability = Durability::kInMemory;
  std::string bytes(EncodeGroupSpec(spec).Flatten().view());
  EXPECT_EQ(DecodeGroupSpec(base::Bytes::Copy(bytes))->durability, Durability::kInMemory);
  bytes[2] = 7;
  EXPECT_THAT(DecodeGroupSpec(base::Bytes::Copy(bytes)),
              StatusIs(absl::StatusCode::kUnimplemented, HasSubstr("durability 7")));
}

TEST(GroupSpecTest, OnlyGroupsWithOneMemberCanBeInMemory) {
  GroupSpec spec = Spec();
  EXPECT_THAT(Validate(spec), IsOk());
  spec.durability = Durability::kInMemory;
  EXPECT_THAT(Validate(spec),
              StatusIs(absl::StatusCode::kInvalidArgument,
                       HasSubstr("group 300: a group in memory has exactly one member, not 3")));
  spec.voters.Clear();
  EXPECT_THAT(Validate(spec), StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("not 0")));
  spec.voters = {NodeId(2)};
  EXPECT_THAT(Validate(spec), IsOk());
}

TEST(GroupSpecTest, ReservedGroupNumberIsRefused) {
  GroupSpec spec = Spec();
  spec.group = kNodeGroup;
  EXPECT_THAT(Validate(spec), StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST(GroupSpecTest, TruncatedOrLongerDataIsRefused) {
  const base::Bytes bytes = EncodeGroupSpec(Spec()).Flatten();
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeGroupSpec(bytes.Slice(0, size)).ok()) << size;
  }
  EXPECT_THAT(DecodeGroupSpec(base::Bytes::Copy(std::string(bytes.view()) + "x")),
              StatusIs(absl::StatusCode::kDataLoss));
}

TEST(GroupSpecTest, DuplicateVoterIsRefused) {
  std::string bytes(EncodeGroupSpec(Spec()).Flatten().view());
  const std::string second("\2\0\0\0\0\0\0\0", 8);
  const std::string first("\1\0\0\0\0\0\0\0", 8);
  bytes.replace(bytes.find(second), 8, first);
  EXPECT_THAT(DecodeGroupSpec(base::Bytes::Copy(bytes)), StatusIs(absl::StatusCode::kDataLoss));
}

TEST(GroupSpecTest, InvalidGroupOrNumberOfVotersIsRefused) {
  const auto decoded = [](const GroupSpec& spec) {
    return DecodeGroupSpec(EncodeGroupSpec(spec).Flatten());
  };
  GroupSpec spec = Spec();
  spec.group = GroupId();
  EXPECT_THAT(decoded(spec), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("names no group")));
  spec = Spec();
  spec.voters.Clear();
  EXPECT_THAT(decoded(spec), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("0 voters")));
  for (uint64_t voter = 1; voter <= 64; ++voter) spec.voters.Insert(NodeId(voter));
  EXPECT_THAT(decoded(spec), IsOk());
  spec.voters.Insert(NodeId(65));
  EXPECT_THAT(decoded(spec), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("65 voters")));
  spec.voters = {NodeId(), NodeId(2)};
  EXPECT_THAT(decoded(spec), StatusIs(absl::StatusCode::kDataLoss, HasSubstr("voter is invalid")));
}

TEST(GroupSpecTest, LaterVersionsAndKindsAreNamed) {
  const std::string bytes(EncodeGroupSpec(Spec()).Flatten().view());
  for (const std::string& first :
       {std::string("\3\1"), std::string("\1\3"), std::string("\1\0", 2)}) {
    EXPECT_THAT(DecodeGroupSpec(base::Bytes::Copy(first + bytes.substr(2))),
                StatusIs(absl::StatusCode::kUnimplemented));
  }
}

TEST(GroupSpecTest, NewGroupStartsACore) {
  raft::Config config;
  config.id = NodeId(2);
  const auto core = raft::Core::Create(config, FirstOf(Spec(), Incarnation(1)));
  ASSERT_THAT(core, IsOk());
  EXPECT_EQ(core->applied(), raft::Index(1));
  EXPECT_EQ(core->membership().voters, Spec().voters);
}

TEST(GroupSpecTest, SnapshotStateContainsItsKind) {
  const base::Bytes sealed = SealState(GroupKind{2}, "state", kProtocolMax);
  const auto opened = OpenState(sealed);
  ASSERT_THAT(opened, IsOk());
  EXPECT_EQ(opened->kind, GroupKind{2});
  EXPECT_EQ(opened->state(), "state");
  EXPECT_THAT(OpenState(base::Bytes()), StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_EQ(KindOfState(sealed), GroupKind{2});
  EXPECT_THAT(OpenState(base::Bytes::Copy("\x7f\1state")),
              StatusIs(absl::StatusCode::kUnimplemented));
}

TEST(GroupSpecTest, LargeStateIsCompressed) {
  std::string state;
  for (int i = 0; i < 10'000; ++i) state += "a binding of queue " + std::to_string(i);
  const base::Bytes sealed = SealState(GroupKind{2}, state, kProtocolMax);
  EXPECT_LT(sealed.size(), state.size() / 3);
  const auto opened = OpenState(sealed);
  ASSERT_THAT(opened, IsOk());
  EXPECT_EQ(opened->kind, GroupKind{2});
  EXPECT_EQ(opened->state(), state);
  const std::string_view whole = sealed.view();
  EXPECT_THAT(OpenState(base::Bytes::Copy(whole.substr(0, whole.size() - 9))),
              StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_THAT(OpenState(base::Bytes::Copy(whole.substr(0, 4))),
              StatusIs(absl::StatusCode::kDataLoss));
}

TEST(GroupSpecTest, EarlierProtocolHasPlainStates) {
  const std::string state(1 << 20, 's');
  const base::Bytes sealed = SealState(GroupKind::kQueue, state, kProtocolCompressingStates - 1);
  EXPECT_EQ(sealed.view().substr(2), state);
  EXPECT_EQ(OpenState(sealed)->protocol, kProtocolMin);
  const base::Bytes later = SealState(GroupKind::kQueue, state, kProtocolCompressingStates);
  EXPECT_EQ(OpenState(later)->protocol, kProtocolCompressingStates);
}

TEST(GroupSpecTest, SnapshotStateKeepsItsHistoryAndResults) {
  History history(raft::Index(1));
  history.Append({.id = {raft::Index(2), raft::Term(2)}, .time = {}, .payload = {}}, true);
  const base::Bytes sealed = SealState(GroupKind{3}, "state", kProtocolMax);
  for (const char* const results : {"", "results"}) {
    const base::Bytes whole = AddCopyVersion(AddHistory(AddResults(sealed, results), history), 7);
    const auto opened = OpenState(whole);
    ASSERT_THAT(opened, IsOk());
    EXPECT_EQ(opened->history, history);
    EXPECT_EQ(opened->copy_version, 7u);
    EXPECT_EQ(opened->results.view(), results);
    EXPECT_EQ(opened->state(), "state");
    EXPECT_EQ(opened->protocol, kProtocolUpgradingMachines);
    EXPECT_EQ(KindOfState(whole), GroupKind{3});
  }
}

TEST(GroupSpecTest, SnapshotStateKeepsItsLegacy) {
  const base::Bytes sealed = AddCopyVersion(SealState(GroupKind{3}, "state", kProtocolMax), 7);
  const auto opened = OpenState(AddLegacy(sealed, raft::Index(300), "map"));
  ASSERT_THAT(opened, IsOk());
  EXPECT_EQ(opened->legacy_index, raft::Index(300));
  EXPECT_EQ(opened->legacy.view(), "map");
  EXPECT_EQ(opened->copy_version, 7u);
  EXPECT_EQ(opened->state(), "state");
  EXPECT_EQ(opened->protocol, kProtocolMirroredQueues);
}

TEST(GroupSpecTest, DecompressionIsLimitedToTheAnnouncedSize) {
  const std::string claims_a_terabyte("\2\2\x28\xB5\x2F\xFD\xE0\0\0\0\0\0\1\0\0", 15);
  EXPECT_THAT(OpenState(base::Bytes::Copy(claims_a_terabyte)),
              StatusIs(absl::StatusCode::kDataLoss, ::testing::HasSubstr("too large")));
}

}  // namespace
}  // namespace warren::replication
