#include <limits>
#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "base/rng.h"
#include "replication/liveness/heartbeat.h"
#include "tests/support/hex.h"
#include "tests/support/status_matchers.h"

namespace warren::replication {
namespace {

using ::testing::HasSubstr;
using warren::testing::IsOkAndHolds;
using warren::testing::StatusIs;

Heartbeat Example() {
  return {.from = NodeId(0x0102030405060708),
          .incarnation = Incarnation(5),
          .number = 300,
          .echo_number = 299,
          .echo_incarnation = Incarnation(9),
          .shard_progress = {1, 128},
          .sees = {{.node = NodeId(2),
                    .reachable = true,
                    .since = absl::Milliseconds(1500),
                    .holds_lease = true,
                    .incarnation = Incarnation(7)},
                   {.node = NodeId(3), .reachable = false, .since = absl::ZeroDuration()}},
          .holds_lease = true,
          .clock = absl::FromUnixMicros(0x0605040302),
          .timeout_factor = 4,
          .wanted_factor = 2};
}

std::string Encoded(const Heartbeat& beat) { return std::string(EncodeBeat(beat).view()); }

// Decodes hexadecimal digits. Ignores blanks; "clock" stands for a clock that shows 1970.
std::string FromHex(std::string_view digits) {
  return warren::testing::FromHex(
      absl::StrReplaceAll(std::string(digits), {{"clock", "0000000000000000"}}));
}

TEST(BeatCodecTest, BytesMatchTheFormat) {
  const std::string_view golden =
      "03 01 0807060504030201 0203040506000000 "             // Holds its lease; from, clock.
      "05 ac02 09 ab02 04 02 "                               // Numbers.
      "02 01 8001 "                                          // Shards.
      "02 0200000000000000 f32e 07 0300000000000000 00 00";  // Peers; 4 x 1,500 + 3.
  EXPECT_EQ(absl::BytesToHexString(Encoded(Example())), absl::BytesToHexString(FromHex(golden)));
}

TEST(BeatCodecTest, RoundTrip) {
  EXPECT_THAT(DecodeBeat(Encoded(Example())), IsOkAndHolds(Example()));
  const Heartbeat least{.from = NodeId(1),
                        .incarnation = Incarnation(1),
                        .number = 1,
                        .echo_number = 0,
                        .echo_incarnation = Incarnation(),
                        .shard_progress = {},
                        .sees = {},
                        .holds_lease = false,
                        .clock = absl::UnixEpoch()};
  EXPECT_THAT(DecodeBeat(Encoded(least)), IsOkAndHolds(least));
}

TEST(BeatCodecTest, LargestBeatIsEncoded) {
  Heartbeat beat = Example();
  beat.shard_progress.assign(kBeatShardsMax, std::numeric_limits<uint64_t>::max());
  beat.sees.clear();
  for (uint64_t i = 1; i <= kBeatPeersMax; ++i) {
    beat.sees.push_back({.node = NodeId(i), .reachable = true, .since = absl::Hours(24 * 365)});
  }
  EXPECT_THAT(DecodeBeat(Encoded(beat)), IsOkAndHolds(beat));
}

TEST(BeatCodecTest, AgesAreLimited) {
  Heartbeat beat = Example();
  beat.sees[0].since = absl::InfiniteDuration();
  beat.sees[1].since = -absl::Seconds(1);
  const auto decoded = DecodeBeat(Encoded(beat));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->sees[0].since, absl::Milliseconds(int64_t{1} << 42));
  EXPECT_EQ(decoded->sees[1].since, absl::ZeroDuration());
}

TEST(BeatCodecTest, LaterVersionIsNotReportedAsDamage) {
  std::string bytes = Encoded(Example());
  bytes[0] = 4;
  EXPECT_THAT(DecodeBeat(bytes),
              StatusIs(absl::StatusCode::kUnimplemented, HasSubstr("version 4")));
  bytes[0] = 0;
  EXPECT_THAT(DecodeBeat(bytes), StatusIs(absl::StatusCode::kDataLoss));
}

TEST(BeatCodecTest, ShorterAndLongerDataIsRefused) {
  const std::string bytes = Encoded(Example());
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_THAT(DecodeBeat(bytes.substr(0, size)), StatusIs(absl::StatusCode::kDataLoss)) << size;
  }
  EXPECT_THAT(DecodeBeat(bytes + '\0'), StatusIs(absl::StatusCode::kDataLoss));
}

TEST(BeatCodecTest, ImpossibleValuesAreRefused) {
  const auto refused = [](std::string_view digits, const char* why) {
    EXPECT_THAT(DecodeBeat(FromHex(digits)), StatusIs(absl::StatusCode::kDataLoss, HasSubstr(why)))
        << digits;
  };
  refused("03 00 0000000000000000 clock 01 01 00 00 01 01 00 00", "the sender is missing");
  refused("03 00 0100000000000000 ffffffffffffffff 01 01 00 00 01 01 00 00",
          "clock is out of range");
  refused("03 02 0100000000000000 clock 01 01 00 00 01 01 00 00", "unknown flags");
  refused("03 00 0100000000000000 clock 00 01 00 00 01 01 00 00", "incarnation");
  refused("03 00 0100000000000000 clock 80808080808080808001 01 00 00 01 01 00 00", "incarnation");
  refused("03 00 0100000000000000 clock 01 00 00 00 01 01 00 00", "number is 0");
  refused("03 00 0100000000000000 clock 01 01 01 00 01 01 00 00",
          "the acknowledged beat is incomplete");
  refused("03 00 0100000000000000 clock 01 01 00 01 01 01 00 00",
          "the acknowledged beat is incomplete");
  refused("03 00 0100000000000000 clock 01 01 00 00 01 01 ffffffff0f 00", "too many shards");
  refused("03 00 0100000000000000 clock 01 01 00 00 01 01 00 ffffffff0f", "too many peers");
  refused("03 00 0100000000000000 clock 01 01 00 00 01 01 00 01 0000000000000000 00 00",
          "not sorted");
  refused(
      "03 00 0100000000000000 clock 01 01 00 00 01 01 00 02 0200000000000000 00 00 "
      "0200000000000000 00 00",
      "not sorted");
  refused(
      "03 00 0100000000000000 clock 01 01 00 00 01 01 00 01 0200000000000000 ffffffffffffffff7f 00",
      "an age");
  refused("03 00 0100000000000000 clock 01 01 00 00 01 00 00 00", "a timeout factor");
  refused("03 00 0100000000000000 clock 01 01 00 00 01 02 00 00", "a timeout factor");
  refused("03 00 0100000000000000 clock 01 01 00 00 8104 01 00 00", "a timeout factor");
  refused("03 00 0100000000000000 clock 8100 01 00 00 01 01 00 00",
          "truncated");  // Longer than necessary.
}

TEST(BeatCodecTest, DecodedBeatsHaveAUniqueEncoding) {
  base::Rng rng(20);
  const std::string good = Encoded(Example());
  size_t taken = 0;
  for (int i = 0; i < 200'000; ++i) {
    std::string bytes = good.substr(0, rng.OneIn(4) ? rng.Below(good.size() + 1) : good.size());
    for (uint64_t change = rng.Below(4); change > 0 && !bytes.empty(); --change) {
      bytes[rng.Below(bytes.size())] = static_cast<char>(rng.Next());
    }
    const auto beat = DecodeBeat(bytes);
    if (!beat.ok()) continue;
    ++taken;
    ASSERT_EQ(Encoded(*beat), bytes);
  }
  EXPECT_GT(taken, 1000u);
}

TEST(BeatCodecTest, ClockDetailsFollowTheOtherFields) {
  Heartbeat beat;
  beat.from = NodeId(1);
  beat.incarnation = Incarnation(1);
  beat.number = 1;
  beat.clock_details = ClockDetails{.wall = absl::FromUnixSeconds(5), .generation = 3};
  const base::Bytes bytes = EncodeBeat(beat);
  EXPECT_TRUE(DecodeBeat(bytes.view()).value() == beat);
  EXPECT_FALSE(DecodeBeat(bytes.view().substr(0, bytes.size() - 1)).ok());
}

TEST(BeatCodecTest, DelayOfTheLogFollowsTheFactors) {
  const std::string bytes = FromHex("03 10 0100000000000000 clock 01 01 00 00 01 01 ac02 00 00");
  const absl::StatusOr<Heartbeat> beat = DecodeBeat(bytes);
  ASSERT_TRUE(beat.ok()) << beat.status();
  EXPECT_EQ(beat->log_delay_seconds, 300U);
  EXPECT_EQ(Encoded(*beat), bytes);
  EXPECT_THAT(DecodeBeat(FromHex("03 10 0100000000000000 clock 01 01 00 00 01 01 00 00 00")),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("delay")));
}

}  // namespace
}  // namespace warren::replication
