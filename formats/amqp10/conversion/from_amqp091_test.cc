#include "formats/amqp10/conversion/from_amqp091.h"

#include <string>

#include "gtest/gtest.h"

#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/amqp10/sections.h"
#include "tests/support/hex.h"

namespace warren::amqp10 {
namespace {

using ::warren::testing::FromHex;

class FromAmqp091Test : public ::testing::Test {
 protected:
  void ConvertEncoded(const std::string& properties, const std::string& body) {
    const base::BytesChain chain(base::Bytes::Copy(body));
    stored_ = converter_.Convert("e", "k", *amqp::PropertiesView::Parse(properties), chain);
    stored_ += body;
    ASSERT_EQ(Sections::Parse(stored_, &sections_), SectionsFault::kNone);
  }
  void Convert(const std::string& body = "hi") { ConvertEncoded(properties_.Encode(), body); }
  amqp::Properties ConvertBack() {
    ToAmqp091 back;
    return *amqp::Properties::Decode(back.Convert(base::Bytes::Copy(stored_), {}).properties);
  }
  Value Annotation(std::string_view key) const {
    return sections_.message_annotations.Find(key).value_or(Value());
  }
  Value ApplicationProperty(std::string_view key) const {
    return sections_.application_properties.Find(key).value_or(Value());
  }

  amqp::Properties properties_;
  FromAmqp091 converter_;
  std::string stored_;
  Sections sections_;
};

TEST_F(FromAmqp091Test, PlainMessageHasHeaderAnnotationsAndData) {
  Convert();
  EXPECT_EQ(stored_, FromHex("005370 c0020142 005372 c12204 a30a") + "x-exchange" +
                         FromHex("a10165 a30d") + "x-routing-key" +
                         FromHex("a1016b 005375 a0026869"));
  Convert(std::string(256, 'a'));
  EXPECT_TRUE(sections_.body.starts_with(FromHex("005375 b000000100")));
}

TEST_F(FromAmqp091Test, AllPropertiesButTheClusterIdSurvive) {
  properties_ = {.content_type = "text/plain",
                 .content_encoding = "gzip",
                 .headers = amqp::Table{{"a", 1}},
                 .delivery_mode = amqp::kPersistent,
                 .priority = 3,
                 .correlation_id = "urn:uuid:00112233-4455-6677-8899-aabbccddeeff",
                 .reply_to = "a/b c",
                 .expiration = "60000",
                 .message_id = "id",
                 .timestamp = 1'700'000'000,
                 .type = "order",
                 .user_id = "guest",
                 .app_id = "shop",
                 .cluster_id = "lost"};
  Convert();

  const Header header = Header::Of(sections_.header);
  EXPECT_EQ(header.durable.AsBool(), true);
  EXPECT_EQ(header.priority.type(), Type::kUbyte);
  EXPECT_EQ(header.ttl.AsUnsigned(), 60'000u);
  const Properties stored = Properties::Of(sections_.properties);
  EXPECT_EQ(stored.message_id.AsText(), "id");
  EXPECT_EQ(stored.user_id.type(), Type::kBinary);
  EXPECT_EQ(stored.reply_to.AsText(), "/queues/a%2Fb%20c");
  EXPECT_EQ(stored.correlation_id.data(), FromHex("00112233445566778899aabbccddeeff"));
  EXPECT_EQ(stored.content_type.type(), Type::kSymbol);
  EXPECT_EQ(stored.creation_time.AsTimestamp(), 1'700'000'000'000);
  EXPECT_EQ(stored.group_id.AsText(), "shop");
  EXPECT_EQ(Annotation("x-basic-type").AsText(), "order");
  properties_.cluster_id.reset();
  EXPECT_EQ(ConvertBack(), properties_);
}

TEST_F(FromAmqp091Test, HeadersKeepTheirTypes) {
  properties_.headers = amqp::Table{
      {"B", uint8_t{200}},
      {"CC", amqp::Array{"k1", "k2"}},
      {"I", -70'000},
      {"S", "text"},
      {"T", amqp::Timestamp{17}},
      {"V", amqp::Value()},
      {"b", int8_t{-2}},
      {"d", 2.5},
      {"f", 1.5f},
      {"i", uint32_t{7}},
      {"l", int64_t{-1}},
      {"s", int16_t{-300}},
      {"t", true},
      {"u", uint16_t{300}},
      {"x-nested", amqp::Table{{"list", amqp::Array{1, amqp::Array{}}}}},
  };
  Convert();
  EXPECT_EQ(ApplicationProperty("T").AsTimestamp(), 17'000);
  EXPECT_EQ(Annotation("x-cc").type(), Type::kList);
  EXPECT_EQ(Annotation("x-nested").elements().Next().type(), Type::kSymbol);
  EXPECT_EQ(ConvertBack().headers, properties_.headers);
}

TEST_F(FromAmqp091Test, TablesAndArraysAreNoApplicationProperties) {
  properties_.headers = amqp::Table{{"a", amqp::Array{1}}, {"b", amqp::Table{}}, {"\xff", 1}};
  Convert();
  EXPECT_TRUE(sections_.application_properties.is_null());
}

TEST_F(FromAmqp091Test, OnlyShortUtf8WithoutNulIsAString) {
  properties_.message_id = "\xff";
  properties_.headers = amqp::Table{{"text", std::string(4096, 'a')},
                                    {"long", std::string(4097, 'a')},
                                    {"nul", std::string(1, '\0')},
                                    {"invalid", "\xff"},
                                    {"bytes", amqp::ByteArray{"a"}}};
  Convert();
  EXPECT_EQ(Properties::Of(sections_.properties).message_id.type(), Type::kBinary);
  EXPECT_EQ(ApplicationProperty("text").type(), Type::kString);
  for (const char* name : {"long", "nul", "invalid", "bytes"}) {
    EXPECT_EQ(ApplicationProperty(name).type(), Type::kBinary) << name;
  }
}

TEST_F(FromAmqp091Test, DecimalsBecomeText) {
  properties_.headers = amqp::Table{{"a", amqp::Decimal{2, 12345}},
                                    {"b", amqp::Decimal{3, 5}},
                                    {"c", amqp::Decimal{0, 0}},
                                    {"d", amqp::Decimal{255, UINT32_MAX}}};
  Convert();
  EXPECT_EQ(ApplicationProperty("a").AsText(), "123.45");
  EXPECT_EQ(ApplicationProperty("b").AsText(), "0.005");
  EXPECT_EQ(ApplicationProperty("c").AsText(), "0");
  EXPECT_EQ(ApplicationProperty("d").AsText(), "0." + std::string(245, '0') + "4294967295");
}

TEST_F(FromAmqp091Test, NumbersThatDoNotFitNeverWrap) {
  constexpr uint64_t kNanoseconds = 1'700'000'000'000'000'000;
  properties_.expiration = "4294967296";
  properties_.timestamp = kNanoseconds;
  properties_.headers = amqp::Table{{"a", amqp::Timestamp{kNanoseconds}}};
  Convert();
  EXPECT_TRUE(Header::Of(sections_.header).ttl.is_null());
  EXPECT_TRUE(Properties::Of(sections_.properties).creation_time.is_null());
  EXPECT_EQ(ApplicationProperty("a").AsUnsigned(), kNanoseconds);
}

TEST_F(FromAmqp091Test, UuidInUpperCaseComesBackUnchanged) {
  properties_.message_id = "urn:uuid:00112233-4455-6677-8899-AABBCCDDEEFF";
  Convert();
  EXPECT_EQ(ConvertBack().message_id, properties_.message_id);
}

TEST_F(FromAmqp091Test, HeadersCannotRepeatOrForgeKeys) {
  properties_.headers = amqp::Table{
      {"x-exchange", "forged"}, {"x-cc", amqp::Array{"forged"}}, {"x-a", 1}, {"x-a", 2}};
  Convert();
  EXPECT_EQ(sections_.message_annotations.elements().remaining(), 6u);
  EXPECT_EQ(Annotation("x-exchange").AsText(), "e");
  EXPECT_EQ(Annotation("x-a").AsSigned(), 1);
}

TEST_F(FromAmqp091Test, MalformedHeadersAreLeftOut) {
  ConvertEncoded(FromHex("2000 00000003 01613f"), "hi");
  EXPECT_TRUE(sections_.application_properties.is_null());
}

TEST_F(FromAmqp091Test, EncodedBodyIsTakenOnlyIfItHasOnlyBodySections) {
  properties_.type = "amqp-1.0";
  Convert(FromHex("005377 a10161"));
  EXPECT_EQ(sections_.body_kind, Section::kValue);
  EXPECT_EQ(ConvertBack().type, "amqp-1.0");

  for (const char* hex : {"", "6869", "005373 c00502 40 a00161 005377 40"}) {
    Convert(FromHex(hex));
    EXPECT_EQ(sections_.first_body_section.AsBytes(), FromHex(hex));
    EXPECT_TRUE(sections_.properties.is_null());
    EXPECT_EQ(ConvertBack().type, "amqp-1.0");
  }
}

}  // namespace
}  // namespace warren::amqp10
