#include "formats/amqp10/conversion/envelope.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "formats/amqp10/conversion/to_amqp091.h"
#include "tests/support/hex.h"

namespace warren::amqp10::envelope_test {
namespace {

using ::warren::testing::FromHex;

TEST(EnvelopeTest, GivesTheBareMessageAndTheFooterBackInTheirOwnEncoding) {
  for (const char* const hex :
       {"005375a0026869", "00800000000000000075b0000000026869",
        "005373c0020143 005375a00161 005375b000000000 005375a00162 005378c10100",
        "005374d10000000400000000 005377a10161", "00537645 00537645 00537840"}) {
    const base::Bytes message = base::Bytes::Copy(FromHex(hex));
    Sections sections;
    ASSERT_EQ(Sections::Parse(message.view(), &sections), SectionsFault::kNone) << hex;
    std::string encoded;
    Envelope::Encode(message.view(), sections, 0, &encoded);
    const base::BytesChain body(ToAmqp091().Convert(message, {}).body);
    const Envelope envelope = Envelope::Parse(encoded, body.size()).value();
    std::string whole(envelope.head);
    whole.append(envelope.FirstPrefix()).append(envelope.AfterFirstPrefix(body).Flatten().view());
    EXPECT_EQ(whole, message.view()) << hex;
  }
}

TEST(EnvelopeTest, MustFitItsBody) {
  const std::string message = FromHex("005375a0026869");
  Sections sections;
  Sections::Parse(message, &sections);
  std::string encoded;
  Envelope::Encode(message, sections, 0, &encoded);
  EXPECT_FALSE(Envelope::Parse(encoded, 1));
  EXPECT_FALSE(Envelope::Parse(encoded, 3));
  for (size_t size = 0; size < encoded.size(); ++size)
    EXPECT_FALSE(Envelope::Parse(encoded.substr(0, size), 2)) << size;
}

}  // namespace
}  // namespace warren::amqp10::envelope_test
