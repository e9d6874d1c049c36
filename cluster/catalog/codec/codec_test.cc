#include "cluster/catalog/codec/codec.h"

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"

#include "base/rng.h"
#include "cluster/catalog/testing/catalog_fixture.h"
#include "cluster/catalog/testing/random_command.h"
#include "tests/support/hex.h"

namespace warren::cluster::testing {
namespace {

TEST(CatalogCommandCodecTest, EveryCommandIsDecodedUnchanged) {
  base::Rng rng(11);
  std::vector<bool> seen(std::variant_size_v<Command>);
  for (int i = 0; i < 20'000; ++i) {
    const Command command = AnyCommand(rng);
    seen[command.index()] = true;
    const auto decoded = DecodeCommand(EncodeCommand(command));
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    ASSERT_EQ(*decoded, command);
  }
  EXPECT_THAT(seen, ::testing::Each(true));
}

// The encoded bytes. Logs keep them for years, so they must never change.
TEST(CatalogCommandCodecTest, Golden) {
  const auto hex = [](const Command& command) {
    return absl::BytesToHexString(EncodeCommand(command));
  };
  DeclareQueue declare = QueueOf("q", {{"a", int32_t{1}}});
  declare.auto_delete = true;
  declare.exclusive = OwnerOf(5);
  declare.user = "u";
  EXPECT_EQ(hex(declare),
            "010a330a012f120171180120012a0d0907000000000000001001180532070161490000"
            "00013a08070000000000000040014801520175");
  EXPECT_EQ(hex(AddBinding{BindingOf("x", "q", "k")}),
            "01"
            "2a0e0a012f120178180122017"
            "12a016b");
  EXPECT_EQ(hex(DropOwner{.node = NodeId(1), .incarnation = Incarnation(2), .connection = 0}),
            "01"
            "ca010d09010000000000000010021800");
  const Parameter parameter{.vhost = "/", .component = "c", .name = "n", .value_json = "1"};
  EXPECT_EQ(hex(PutParameter{parameter}),
            "01"
            "9a010c0a012f1201631a016e220131");
  EXPECT_EQ(hex(Batch{{DeleteUser{"a"}}}),
            "01"
            "d201070a055a030a0161");
}

TEST(CatalogCommandCodecTest, UnknownVersionsAreReported) {
  std::string bytes = EncodeCommand(DeleteUser{"a"});
  bytes[0] = 2;
  EXPECT_EQ(DecodeCommand(bytes).status().code(), absl::StatusCode::kUnimplemented);
  // An unknown kind of command: field 99.
  EXPECT_EQ(DecodeCommand(warren::testing::FromHex("019a0600")).status().code(),
            absl::StatusCode::kUnimplemented);
  EXPECT_EQ(DecodeCommand("").status().code(), absl::StatusCode::kInvalidArgument);
  // A batch within a batch.
  EXPECT_EQ(DecodeCommand(warren::testing::FromHex("01d201050a03d20100")).status().code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(CatalogCommandCodecTest, DamagedCommandsDoNotCrashTheDecoder) {
  base::Rng rng(12);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes = EncodeCommand(AnyCommand(rng));
    if (rng.Below(3) == 0) bytes.resize(rng.Below(bytes.size() + 1));
    for (uint64_t flips = rng.Below(4); flips > 0 && !bytes.empty(); --flips) {
      bytes[rng.Below(bytes.size())] = static_cast<char>(rng.Next());
    }
    const auto decoded = DecodeCommand(bytes);
    if (!decoded.ok()) continue;
    Catalog catalog;
    std::vector<Change> changes;
    catalog.Apply(*decoded, &changes);
    catalog.state().CheckInvariants();
  }
}

class CatalogSnapshotTest : public CatalogFixture {
 protected:
  void Fill() {
    base::Rng rng(13);
    for (int i = 0; i < 500; ++i) {
      changes_.clear();
      catalog_.Apply(AnyCommand(rng), &changes_);
    }
  }
};

TEST_F(CatalogSnapshotTest, IsRestoredAndEncodesToTheSameBytes) {
  Fill();
  const std::string bytes = EncodeSnapshot(catalog_.state());
  auto state = DecodeSnapshot(bytes);
  ASSERT_TRUE(state.ok()) << state.status();
  (*state)->CheckInvariants();
  EXPECT_EQ(EncodeSnapshot(**state), bytes);
  EXPECT_EQ((*state)->next_group(), catalog_.state().next_group());
  // Calculated fields must be equal.
  for (const auto& [name, content] : catalog_.state().vhosts()) {
    for (const auto& [queue_name, queue] : content.queues) {
      EXPECT_EQ(**(*state)->FindQueue(name, queue_name), *queue);
    }
    for (const auto& [exchange_name, exchange] : content.exchanges) {
      EXPECT_EQ(**(*state)->FindExchange(name, exchange_name), *exchange);
    }
  }
}

// See the test for commands.
TEST_F(CatalogSnapshotTest, Golden) {
  Do(DeleteVhost{"/"});
  Do(UserOf("u"));
  EXPECT_EQ(absl::BytesToHexString(EncodeSnapshot(catalog_.state())),
            "01120a10088008120b0880a4a7da0610808ece1c0b22090a01751202080122000412020802");
}

TEST_F(CatalogSnapshotTest, TruncatedSnapshotsAreDetected) {
  Do(QueueOf("q"));
  const std::string bytes = EncodeSnapshot(catalog_.state());
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeSnapshot(std::string_view(bytes).substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(DecodeSnapshot(bytes + "x").ok());
  std::string later = bytes;
  later[0] = 9;
  EXPECT_EQ(DecodeSnapshot(later).status().code(), absl::StatusCode::kUnimplemented);
}

TEST_F(CatalogSnapshotTest, DamagedSnapshotsDoNotCrashTheDecoder) {
  Fill();
  const std::string whole = EncodeSnapshot(catalog_.state());
  base::Rng rng(14);
  for (int i = 0; i < 3000; ++i) {
    std::string bytes = whole;
    for (uint64_t flips = rng.Between(1, 3); flips > 0; --flips) {
      bytes[rng.Below(bytes.size())] = static_cast<char>(rng.Next());
    }
    const auto state = DecodeSnapshot(bytes);
    if (state.ok()) (*state)->CheckInvariants();
  }
}

}  // namespace
}  // namespace warren::cluster::testing
