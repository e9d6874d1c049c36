#include "formats/amqp10/conversion/to_amqp091.h"

#include <initializer_list>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::amqp10 {
namespace {

using ::warren::testing::FromHex;

class ToAmqp091Test : public ::testing::Test {
 protected:
  // Appends a section with these keys, and values that are given in hexadecimal.
  void AddMap(Section section, std::initializer_list<std::pair<std::string, std::string>> entries) {
    std::string content;
    for (const auto& [key, hex] : entries) {
      Writer(&content).Symbol(key);
      content += FromHex(hex);
    }
    DescribeSection(section, &writer_);
    stored_ += FromHex("d1") + BigEndian(content.size() + 4) + BigEndian(2 * entries.size());
    stored_ += content;
  }
  static std::string BigEndian(size_t value) {
    return {0, 0, static_cast<char>(value >> 8), static_cast<char>(value)};
  }
  // Converts the collected sections, and starts a new message.
  amqp::Properties Convert() {
    bytes_ = base::Bytes::Copy(std::exchange(stored_, ""));
    message_ = converter_.Convert(bytes_, options_);
    return amqp::Properties::Decode(message_.properties).value();
  }

  std::string stored_;
  Writer writer_{&stored_};
  ToAmqp091::Options options_ = {.default_routing_key = "orders"};
  ToAmqp091 converter_;
  base::Bytes bytes_;
  Amqp091Message message_;
};

TEST_F(ToAmqp091Test, DataSectionBecomesTheBodyWithoutACopy) {
  stored_ = FromHex("005375 a0026869");
  EXPECT_EQ(Convert(), amqp::Properties());
  EXPECT_EQ(message_.exchange, "");
  EXPECT_EQ(message_.routing_key, "orders");
  EXPECT_EQ(message_.body, "hi");
  EXPECT_TRUE(message_.body.data() == bytes_.data() + 5);
}

TEST_F(ToAmqp091Test, DataSectionsAreJoined) {
  stored_ = FromHex("005375a00168 005375a000 005375a00169 005378c10100");
  Convert();
  EXPECT_EQ(message_.body, "hi");
}

TEST_F(ToAmqp091Test, ValuesAndSequencesStayEncoded) {
  for (const char* hex : {"005377 a10161", "00537645 00537645"}) {
    stored_ = FromHex(hex) + FromHex("005378c10100");
    EXPECT_EQ(Convert().type, "amqp-1.0");
    EXPECT_EQ(message_.body, FromHex(hex));
  }
}

TEST_F(ToAmqp091Test, OnlyASingleDataSectionIsNotParsed) {
  const auto parsed_bytes = [](const std::string& message) {
    Sections sections;
    EXPECT_EQ(Sections::Parse(message, &sections), SectionsFault::kNone);
    return sections.ParsedBytes(message.size());
  };
  EXPECT_EQ(parsed_bytes(FromHex("005375a0026869")), 0u);
  EXPECT_EQ(parsed_bytes(FromHex("00537645 00537645")), 8u);
  EXPECT_EQ(parsed_bytes(FromHex("005375a000 005375a000")), 10u);
}

TEST_F(ToAmqp091Test, BytesThatAreNotAmqpBecomeTheBody) {
  options_.stream_offset = 7;
  for (const char* hex : {"", "68656c6c6f", "005370c0020141 005375a00268", "005375a000 00537345"}) {
    stored_ = FromHex(hex);
    amqp::Properties expected;
    expected.headers = amqp::Table{{"x-stream-offset", int64_t{7}}};
    EXPECT_EQ(Convert(), expected);
    EXPECT_EQ(message_.body, FromHex(hex));
    EXPECT_EQ(message_.routing_key, "orders");
  }
}

TEST_F(ToAmqp091Test, DeliveryModeIsSetOnlyIfTheHeaderStatesIt) {
  stored_ = FromHex("005370 c0020142");
  EXPECT_EQ(Convert().delivery_mode, 1);
  stored_ = FromHex("005370 45");
  EXPECT_EQ(Convert().delivery_mode, std::nullopt);
}

TEST_F(ToAmqp091Test, AnnotationsOfOldServersReplaceAMissingHeader) {
  AddMap(Section::kMessageAnnotations, {{"x-basic-delivery-mode", "5002"},
                                        {"x-basic-priority", "5005"},
                                        {"x-basic-expiration", "a10139"}});
  amqp::Properties expected;
  expected.delivery_mode = 2;
  expected.priority = 5;
  expected.expiration = "9";
  EXPECT_EQ(Convert(), expected);
}

TEST_F(ToAmqp091Test, HeadersAreSortedAndUnique) {
  options_.stream_offset = 7;
  AddMap(Section::kMessageAnnotations, {{"x-stream-offset", "5501"},
                                        {"x-exchange", "a10165"},
                                        {"x-routing-key", "a1016b"},
                                        {"x-a", "5401"},
                                        {"other", "5401"}});
  AddMap(Section::kApplicationProperties, {{"z", "41"}, {"x-a", "5402"}, {"z", "42"}});
  EXPECT_EQ(Convert().headers,
            (amqp::Table{{"x-a", 1}, {"x-stream-offset", int64_t{7}}, {"z", true}}));
  EXPECT_EQ(message_.exchange, "e");
  EXPECT_EQ(message_.routing_key, "k");
}

TEST_F(ToAmqp091Test, TypesThatTablesLackAreConvertedOrLeftOut) {
  AddMap(Section::kApplicationProperties, {{"array", "e0040254 0102"},
                                           {"binary", "a001ff"},
                                           {"chars", "e00e0373 00000061 000020ac 0001f600"},
                                           {"decimal", "7400000000"},
                                           {"described", "0044 5401"},
                                           {"list", "c00802 727fc00000 5401"},
                                           {"map", "c10804 4141 a10161 5401"},
                                           {"surrogate", "730000d800"},
                                           {"ulong", "80ffffffffffffffff"},
                                           {"uuid", "98 00112233445566778899aabbccddeeff"},
                                           {std::string(256, 'n'), "41"}});
  const amqp::Table expected = {{"array", amqp::Array{1, 2}},
                                {"binary", "\xff"},
                                {"chars", amqp::Array{"a", "\xe2\x82\xac", "\xf0\x9f\x98\x80"}},
                                {"described", 1},
                                {"list", amqp::Array{1}},
                                {"map", amqp::Table{{"a", 1}}},
                                {"ulong", int64_t{-1}},
                                {"uuid", "urn:uuid:00112233-4455-6677-8899-aabbccddeeff"}};
  EXPECT_EQ(Convert().headers, expected);
}

TEST_F(ToAmqp091Test, IdsThatAreNoShortStringsBecomeHeaders) {
  stored_ = FromHex("005373 c0 0a 06 532a 40404040 a001ff");
  const amqp::Properties properties = Convert();
  EXPECT_EQ(properties.message_id, "42");
  EXPECT_EQ(properties.headers, (amqp::Table{{"x-correlation-id", amqp::ByteArray{"\xff"}}}));

  const std::string id(256, 'i');
  stored_ = FromHex("005373 d0 00000109 00000001 b100000100") + id;
  EXPECT_EQ(Convert().headers, (amqp::Table{{"x-message-id", id}}));
}

TEST_F(ToAmqp091Test, OnlyValidQueueAddressesAreDecoded) {
  const auto reply_to = [this](const std::string& address) {
    DescribeSection(Section::kProperties, &writer_);
    const Writer::Open list = writer_.BeginList();
    for (int i = 0; i < 4; ++i) writer_.Null();
    writer_.String(address);
    writer_.End(list);
    return Convert().reply_to;
  };
  EXPECT_EQ(reply_to("/queues/a%2Fb"), "a/b");
  EXPECT_EQ(reply_to("/queues/a%2"), "/queues/a%2");
  EXPECT_EQ(reply_to("/exchanges/a%2Fb"), "/exchanges/a%2Fb");
  EXPECT_EQ(reply_to(std::string(256, 'a')), std::nullopt);
}

TEST_F(ToAmqp091Test, DeathsGetTheFormOfXDeath) {
  DescribeSection(Section::kMessageAnnotations, &writer_);
  const Writer::Open annotations = writer_.BeginMap();
  writer_.Symbol("x-opt-deaths");
  const Writer::Open deaths = writer_.BeginArray(Type::kMap);
  const Writer::Open death = writer_.BeginMap();
  writer_.Symbol("count");
  writer_.Ulong(2);
  writer_.Symbol("first-time");
  writer_.Timestamp(5'000);
  writer_.Symbol("last-time");
  writer_.Timestamp(9'000);
  writer_.Symbol("ttl");
  writer_.Uint(100);
  for (const Writer::Open& open : {death, deaths, annotations}) writer_.End(open);

  const amqp::Table expected = {
      {"count", int64_t{2}}, {"time", amqp::Timestamp{5}}, {"original-expiration", "100"}};
  EXPECT_EQ(Convert().headers, (amqp::Table{{"x-death", amqp::Array{expected}}}));
}

TEST_F(ToAmqp091Test, HeadersThatDoNotFitAreLeftOutButNeverTheOffset) {
  options_.stream_offset = 7;
  options_.properties_bytes_max = 4000;
  // Flags, the size of the table, the offset, and name, tag and size of the header.
  constexpr size_t kRoom = 4000 - 2 - 4 - 25 - 7;
  for (const size_t size : {kRoom, kRoom + 1}) {
    AddMap(Section::kApplicationProperties,
           {{"a", "b1" + absl::BytesToHexString(BigEndian(size)) + std::string(2 * size, '6')}});
    const amqp::Table headers = *Convert().headers;
    EXPECT_LE(message_.properties.size(), 4000u);
    EXPECT_EQ(headers.Find("a") != nullptr, size == kRoom);
    EXPECT_NE(headers.Find("x-stream-offset"), nullptr);
  }
}

TEST_F(ToAmqp091Test, KeepsTheLimitOfFieldsInTablesAndArrays) {
  options_.stream_offset = 7;
  DescribeSection(Section::kApplicationProperties, &writer_);
  const Writer::Open map = writer_.BeginMap();
  writer_.String("list");
  const Writer::Open list = writer_.BeginList();
  for (size_t i = 0; i <= amqp::kTableFieldsMax; ++i) writer_.Null();
  writer_.End(list);
  for (size_t i = 0; i < 2 * (amqp::kTableFieldsMax + 1); ++i) writer_.String(std::to_string(i));
  writer_.End(map);

  const amqp::Table headers = *Convert().headers;
  EXPECT_EQ(headers.Find("list"), nullptr);
  EXPECT_NE(headers.Find("0"), nullptr);
  EXPECT_NE(headers.Find("x-stream-offset"), nullptr);
}

}  // namespace
}  // namespace warren::amqp10
