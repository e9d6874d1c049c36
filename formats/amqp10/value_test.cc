#include "formats/amqp10/value.h"

#include <deque>
#include <string>

#include "gtest/gtest.h"

#include "formats/amqp10/writer.h"
#include "tests/support/hex.h"

namespace warren::amqp10 {
namespace {

using ::warren::testing::FromHex;

bool IsOneValue(std::string_view bytes) {
  Decoder decoder(bytes);
  return decoder.Next() && decoder.AtEnd();
}

class Amqp10ValueTest : public ::testing::Test {
 protected:
  // Also checks that no prefix of the encoding is accepted.
  Value Read(std::string_view hex) {
    const std::string& bytes = inputs_.emplace_back(FromHex(hex));
    EXPECT_TRUE(IsOneValue(bytes)) << hex;
    for (size_t size = 0; size < bytes.size(); ++size) {
      EXPECT_FALSE(IsOneValue(bytes.substr(0, size))) << hex << " cut to " << size;
    }
    return Decoder(bytes).Next().value_or(Value());
  }

 private:
  std::deque<std::string> inputs_;
};

TEST_F(Amqp10ValueTest, KnowsExactlyTheCodesOfTheSpecification) {
  std::string known;
  for (int code = 0; code < 256; ++code) {
    if (TypeOf(static_cast<uint8_t>(code))) known.push_back(static_cast<char>(code));
  }
  EXPECT_EQ(known, FromHex("404142434445 50515253545556 6061 7071727374 8081828384 9498 a0a1a3 "
                           "b0b1b3 c0c1 d0d1 e0 f0"));
}

TEST_F(Amqp10ValueTest, ReadsEveryEncodingOfNumbers) {
  for (const char* hex : {"43", "44"}) EXPECT_EQ(Read(hex).AsUnsigned(), 0u);
  for (const char* hex : {"50fe", "6000fe", "52fe", "53fe", "70000000fe", "8000000000000000fe"}) {
    EXPECT_EQ(Read(hex).AsUnsigned(), 254u);
  }
  for (const char* hex : {"51fe", "61fffe", "54fe", "55fe", "71fffffffe", "81fffffffffffffffe"}) {
    EXPECT_EQ(Read(hex).AsSigned(), -2);
  }
  EXPECT_EQ(Read("818000000000000000").AsSigned(), INT64_MIN);
  EXPECT_EQ(Read("723fc00000").AsFloat(), 1.5f);
  EXPECT_EQ(Read("82bff8000000000000").AsDouble(), -1.5);
}

TEST_F(Amqp10ValueTest, ReadsTheOtherSimpleTypes) {
  EXPECT_TRUE(Read("40").is_null());
  for (const char* hex : {"41", "5601"}) EXPECT_EQ(Read(hex).AsBool(), true);
  for (const char* hex : {"42", "5600"}) EXPECT_EQ(Read(hex).AsBool(), false);
  EXPECT_TRUE(Read("73000020ac").AsChar() == U'\u20ac');
  EXPECT_EQ(Read("83ffffffffffffffff").AsTimestamp(), -1);
  EXPECT_EQ(Read("7401020304").type(), Type::kDecimal32);
  EXPECT_EQ(Read("98 30313233343536373839616263646566").data(), "0123456789abcdef");
  for (const char* hex : {"a1026869", "b1000000026869", "a3026869", "b3000000026869"}) {
    EXPECT_EQ(Read(hex).AsText(), "hi");
  }
  for (const char* hex : {"a0026869", "b0000000026869"}) EXPECT_EQ(Read(hex).AsBytes(), "hi");
}

TEST_F(Amqp10ValueTest, AccessorsRefuseOtherTypes) {
  EXPECT_EQ(Read("5401").AsUnsigned(), std::nullopt);
  EXPECT_EQ(Read("5201").AsSigned(), std::nullopt);
  EXPECT_EQ(Read("a000").AsText(), std::nullopt);
  EXPECT_EQ(Read("40").AsBytes(), std::nullopt);
  EXPECT_TRUE(Read("a1026869").elements().AtEnd());
}

TEST_F(Amqp10ValueTest, ListsAndArraysHaveElementsAndThenNulls) {
  for (const char* hex : {"c0 05 02 5207 5208", "d0 00000008 00000002 5207 5208",
                          "e0 04 02 52 07 08", "f0 00000007 00000002 52 07 08"}) {
    Elements elements = Read(hex).elements();
    EXPECT_EQ(elements.remaining(), 2u);
    EXPECT_EQ(elements.Next().AsUnsigned(), 7u);
    EXPECT_EQ(elements.Next().AsUnsigned(), 8u);
    EXPECT_TRUE(elements.Next().is_null());
  }
  for (const char* hex : {"45", "c00100", "c10100", "e0020052", "e00100"}) {
    EXPECT_TRUE(Read(hex).elements().AtEnd());
  }
}

TEST_F(Amqp10ValueTest, FindLooksAtKeysOnly) {
  const Value map = Read("c1 0c 04 a30161 a10162 a10162 5207");
  EXPECT_EQ(map.Find("a")->AsText(), "b");
  EXPECT_EQ(map.Find("b")->AsUnsigned(), 7u);
  EXPECT_FALSE(map.Find("c"));
}

TEST_F(Amqp10ValueTest, DescriptorsAreRemovedOneByOne) {
  const Value outer = Read("00 5377 00 a30161 5207");
  EXPECT_EQ(outer.Descriptor().AsUnsigned(), 0x77u);
  EXPECT_EQ(outer.Undescribed().Descriptor().AsText(), "a");
  EXPECT_FALSE(outer.Undescribed().Undescribed().is_described());
  EXPECT_EQ(outer.AsUnsigned(), 7u);
}

TEST_F(Amqp10ValueTest, ElementsOfAnArrayShareItsDescriptor) {
  Elements elements = Read("e0 0b 02 00 5310 c0 020141 020142").elements();
  for (const bool expected : {true, false}) {
    const Value element = elements.Next();
    EXPECT_EQ(element.Descriptor().AsUnsigned(), 0x10u);
    EXPECT_EQ(element.elements().Next().AsBool(), expected);
  }
}

TEST_F(Amqp10ValueTest, RefusesMalformedValues) {
  for (const char* hex : {"57", "5602", "c000", "c0020240", "c003014040", "c1020140", "c0020101",
                          "e0020101", "e00101", "e003025207", "d000000004ffffffff", "b0ffffffff",
                          "00 00 5301 5301 40", "00 c00100 40"}) {
    EXPECT_FALSE(Decoder(FromHex(hex)).Next()) << hex;
  }
}

TEST_F(Amqp10ValueTest, LimitsDepthAndDescriptors) {
  const auto nested = [](size_t depth) {
    std::string bytes;
    Writer writer(&bytes);
    std::deque<Writer::Open> lists;
    while (lists.size() < depth) lists.push_front(writer.BeginList());
    for (const Writer::Open& list : lists) writer.End(list);
    return bytes;
  };
  EXPECT_TRUE(IsOneValue(nested(kDepthMax)));
  EXPECT_FALSE(IsOneValue(nested(kDepthMax + 1)));
  EXPECT_FALSE(IsOneValue(nested(10'000)));

  std::string described = FromHex("40");
  for (int i = 0; i < kDescriptorsMax; ++i) described.insert(0, FromHex("0044"));
  EXPECT_TRUE(IsOneValue(described));
  EXPECT_FALSE(IsOneValue(FromHex("0044") + described));
  EXPECT_FALSE(IsOneValue(std::string(10'000, '\0')));
}

TEST_F(Amqp10ValueTest, ElementsWithoutBytesHaveOneLimitForTheWholeInput) {
  EXPECT_FALSE(IsOneValue(FromHex("f0 00000005 ffffffff 40")));

  std::string arrays;
  for (int i = 0; i < 10; ++i) arrays += FromHex("e0 02 ff 41");
  Decoder decoder(arrays);
  size_t accepted = 0;
  while (decoder.Next()) ++accepted;
  EXPECT_EQ(accepted, (kEmptyElementsMax + arrays.size()) / 255);
}

TEST_F(Amqp10ValueTest, TextIsCheckedOnRequest) {
  EXPECT_TRUE(HasValidText(Read("c0 0d 03 a102c3a4 a0 01ff 730010ffff")));
  for (const char* hex : {"a101ff", "a302c3a4", "730000d800", "7300110000", "c00401a101ff"}) {
    EXPECT_FALSE(HasValidText(Read(hex))) << hex;
  }
}

}  // namespace
}  // namespace warren::amqp10
