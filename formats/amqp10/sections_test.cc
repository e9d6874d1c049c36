#include "formats/amqp10/sections.h"

#include <array>
#include <string>

#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::amqp10 {
namespace {

using ::warren::testing::FromHex;

SectionsFault FaultOf(std::string_view message) {
  Sections sections;
  return Sections::Parse(message, &sections);
}

TEST(Amqp10SectionsTest, FindsEverySection) {
  const std::string body = FromHex("005375 a00161 005375 a00162");
  const std::string bare = FromHex("005373 c0 08 04 5307 40 40 a10173 005374 c10100") + body;
  const std::string message = FromHex("005370 c0 04 02 41 5009 005371 c10100 005372 c10100") +
                              bare + FromHex("005378 c10100");
  Sections sections;
  ASSERT_EQ(Sections::Parse(message, &sections), SectionsFault::kNone);

  const Header header = Header::Of(sections.header);
  EXPECT_EQ(header.durable.AsBool(), true);
  EXPECT_EQ(header.priority.AsUnsigned(), 9u);
  EXPECT_TRUE(header.ttl.is_null());
  EXPECT_EQ(Properties::Of(sections.properties).message_id.AsUnsigned(), 7u);
  EXPECT_EQ(Properties::Of(sections.properties).subject.AsText(), "s");
  for (const Value& map : {sections.delivery_annotations, sections.message_annotations,
                           sections.application_properties, sections.footer}) {
    EXPECT_EQ(map.type(), Type::kMap);
  }
  EXPECT_EQ(sections.body_kind, Section::kData);
  EXPECT_EQ(sections.body_sections, 2u);
  EXPECT_EQ(sections.first_body_section.data(), "a");
  EXPECT_EQ(sections.body, body);
  EXPECT_EQ(sections.bare, bare);
}

TEST(Amqp10SectionsTest, AcceptsPairsOfSectionsOnlyInTheirOrder) {
  const std::array<const char*, 9> all = {"00537045", "005371c10100", "005372c10100",
                                          "00537345", "005374c10100", "005375a000",
                                          "00537645", "00537740",     "005378c10100"};
  const auto is_body = [](size_t i) { return i >= 5 && i <= 7; };
  for (size_t a = 0; a < all.size(); ++a) {
    for (size_t b = 0; b < all.size(); ++b) {
      const bool is_valid = is_body(a) && is_body(b) ? a == b && a != 7 : a < b;
      EXPECT_EQ(FaultOf(FromHex(all[a]) + FromHex(all[b])),
                is_valid ? SectionsFault::kNone : SectionsFault::kWrongOrder)
          << all[a] << " " << all[b];
    }
  }
}

TEST(Amqp10SectionsTest, DescriptorsMustMatchExactly) {
  const auto with_symbol = [](std::string_view symbol) {
    std::string message;
    Writer writer(&message);
    writer.Descriptor(symbol);
    writer.Binary("a");
    return FaultOf(message);
  };
  EXPECT_EQ(with_symbol("amqp:data:binary"), SectionsFault::kNone);
  EXPECT_EQ(with_symbol("amqp:data:binaryX"), SectionsFault::kNotASection);
  EXPECT_EQ(with_symbol("amqp:data"), SectionsFault::kNotASection);
  EXPECT_EQ(FaultOf(FromHex("00 800000000000000075 a000")), SectionsFault::kNone);
  for (const char* hex :
       {"a000", "00536f45", "00537945", "005275a000", "00800000000100000075a000"}) {
    EXPECT_EQ(FaultOf(FromHex(hex)), SectionsFault::kNotASection) << hex;
  }
}

TEST(Amqp10SectionsTest, ChecksTheTypeOfEachSection) {
  for (const char* hex :
       {"005370c10100", "00537245", "005375a100", "00537540", "005375 0044 a000"}) {
    EXPECT_EQ(FaultOf(FromHex(hex)), SectionsFault::kWrongType) << hex;
  }
  EXPECT_EQ(FaultOf(FromHex("00537440 005377 0044 a000")), SectionsFault::kNone);
  EXPECT_EQ(FaultOf(FromHex("005375 a00261")), SectionsFault::kMalformedValue);
}

}  // namespace
}  // namespace warren::amqp10
