#include "formats/stream/offset_spec.h"

#include "gtest/gtest.h"

namespace warren::stream {
namespace {

std::optional<OffsetSpec> SpecAtNoon(const amqp::Value& argument) {
  return OffsetSpecOf(&argument, Timestamp{12 * 3'600'000});
}

TEST(OffsetSpecTest, KnowsThreeNamesAndDefaultsToNext) {
  EXPECT_EQ(SpecAtNoon("first"), OffsetSpec(NamedOffset::kFirst));
  EXPECT_EQ(SpecAtNoon("last"), OffsetSpec(NamedOffset::kLast));
  EXPECT_EQ(SpecAtNoon("next"), OffsetSpec(NamedOffset::kNext));
  EXPECT_EQ(OffsetSpecOf(nullptr, {}), OffsetSpec(NamedOffset::kNext));
}

TEST(OffsetSpecTest, IntegerIsAlwaysAnOffset) {
  EXPECT_EQ(SpecAtNoon(uint8_t{5}), OffsetSpec(Offset(5)));
  EXPECT_EQ(SpecAtNoon(int64_t{1'700'000'000'000}), OffsetSpec(Offset(1'700'000'000'000)));
  EXPECT_EQ(SpecAtNoon(-1), OffsetSpec(Offset(0)));
}

TEST(OffsetSpecTest, TimesAreSecondsOrAnAge) {
  EXPECT_EQ(SpecAtNoon(amqp::Timestamp{17}), OffsetSpec(Timestamp{17'000}));
  EXPECT_EQ(SpecAtNoon(amqp::Timestamp{UINT64_MAX}),
            OffsetSpec(Timestamp{INT64_MAX / 1000 * 1000}));
  EXPECT_EQ(SpecAtNoon("1h"), OffsetSpec(Timestamp{11 * 3'600'000}));
}

TEST(OffsetSpecTest, RefusesOtherValues) {
  for (const amqp::Value& value : amqp::Array{"5", "yesterday", "First", 1.5, true, {}}) {
    EXPECT_FALSE(SpecAtNoon(value)) << value.ToText();
  }
}

}  // namespace
}  // namespace warren::stream
