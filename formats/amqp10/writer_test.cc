#include "formats/amqp10/writer.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"

#include "tests/support/hex.h"

namespace warren::amqp10 {
namespace {

using ::warren::testing::FromHex;

class Amqp10WriterTest : public ::testing::Test {
 protected:
  std::string Take() { return std::exchange(out_, ""); }

  std::string out_;
  Writer writer_{&out_};
};

TEST_F(Amqp10WriterTest, IntegersGetTheirShortestEncoding) {
  for (const uint32_t value : {0u, 255u, 256u}) writer_.Uint(value);
  EXPECT_EQ(Take(), FromHex("43 52ff 7000000100"));
  for (const uint32_t value : {0u, 255u, 256u}) writer_.Ulong(value);
  EXPECT_EQ(Take(), FromHex("44 53ff 800000000000000100"));
  for (const int32_t value : {-129, -128, 127, 128}) writer_.Int(value);
  EXPECT_EQ(Take(), FromHex("71ffffff7f 5480 547f 7100000080"));
  for (const int32_t value : {-129, 0}) writer_.Long(value);
  EXPECT_EQ(Take(), FromHex("81ffffffffffffff7f 5500"));
}

TEST_F(Amqp10WriterTest, WritesTheTypesOfFixedWidth) {
  writer_.Null();
  writer_.Bool(true);
  writer_.Bool(false);
  writer_.Ubyte(1);
  writer_.Byte(-1);
  writer_.Ushort(2);
  writer_.Short(-2);
  EXPECT_EQ(Take(), FromHex("40 41 42 5001 51ff 600002 61fffe"));
  writer_.Float(1.5f);
  writer_.Double(-1.5);
  writer_.Char(U'a');
  writer_.Timestamp(258);
  writer_.Opaque(Type::kDecimal32, "abcd");
  EXPECT_EQ(Take(),
            FromHex("723fc00000 82bff8000000000000 7300000061 830000000000000102 7461626364"));
}

TEST_F(Amqp10WriterTest, SizesAbove255TakeFourBytes) {
  writer_.String(std::string(255, 'a'));
  EXPECT_EQ(Take(), FromHex("a1ff") + std::string(255, 'a'));
  writer_.Symbol(std::string(256, 'a'));
  EXPECT_EQ(Take(), FromHex("b300000100") + std::string(256, 'a'));
  for (const auto& [size, start] :
       {std::pair(252u, "c0 ff 01 a0fc"), std::pair(253u, "d0 00000103 00000001 a0fd")}) {
    const Writer::Open list = writer_.BeginList();
    writer_.Binary(std::string(size, 'a'));
    writer_.End(list);
    EXPECT_EQ(Take(), FromHex(start) + std::string(size, 'a'));
  }
}

TEST_F(Amqp10WriterTest, NestedValuesCountAsOneElement) {
  const Writer::Open map = writer_.BeginMap();
  writer_.Symbol("a");
  writer_.Descriptor("b");
  writer_.End(writer_.BeginList());
  writer_.End(map);
  EXPECT_EQ(Take(), FromHex("c1 09 02 a30161 00a30162 45"));
}

TEST_F(Amqp10WriterTest, EndFieldsRemovesOnlyPlainNullsAtTheEnd) {
  const Writer::Open list = writer_.BeginList();
  writer_.Null();
  writer_.Descriptor(1);
  writer_.Null();
  writer_.Null();
  writer_.Null();
  writer_.EndFields(list);
  EXPECT_EQ(Take(), FromHex("c0 06 02 40 00530140"));
}

TEST_F(Amqp10WriterTest, ArraysHaveOneConstructorAndWideElements) {
  const Writer::Open numbers = writer_.BeginArray(Type::kUint);
  writer_.Uint(0);
  writer_.Uint(1);
  writer_.End(numbers);
  EXPECT_EQ(Take(), FromHex("e0 0a 02 70 00000000 00000001"));

  const Writer::Open lists = writer_.BeginArray(Type::kList, 0x10);
  const Writer::Open list = writer_.BeginList();
  writer_.Bool(true);
  writer_.End(list);
  writer_.End(lists);
  EXPECT_EQ(Take(), FromHex("e0 0e 01 005310 d0 00000005 00000001 41"));
}

}  // namespace
}  // namespace warren::amqp10
