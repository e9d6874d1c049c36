#include "management/json/binding_hash.h"

#include <cstdint>
#include <limits>
#include <vector>

#include "gtest/gtest.h"

namespace warren::management {
namespace {

using amqp::Array;
using amqp::ByteArray;
using amqp::Decimal;
using amqp::Table;
using amqp::Timestamp;
using amqp::Value;

// The expected texts are from RabbitMQ.
TEST(BindingHashTest, IsRabbitMqsHashForEachType) {
  const struct {
    Table::Field field;
    const char* hash;
  } rows[] = {
      {{"a", Value()}, "OfJhaA"},
      {{"b", true}, "_sQtSA"},
      {{"c", int8_t{-5}}, "6iRvog"},
      {{"d", uint8_t{200}}, "aszPlw"},
      {{"e", int16_t{-300}}, "Itifqw"},
      {{"f", uint16_t{60000}}, "0cB6dA"},
      {{"g", int32_t{-134217729}}, "UylpGQ"},
      {{"h", uint32_t{4000000000}}, "gOkEXg"},
      {{"i", std::numeric_limits<int64_t>::min()}, "pkze6A"},
      {{"j", 1.5F}, "1n3yPQ"},
      {{"k", -0.1}, "Q-8t8Q"},
      {{"l", Decimal{2, 314}}, "wWq8OQ"},
      {{"m", "a text of thirty bytes, or more"}, "4TebuA"},
      {{"n", ByteArray{{'\0', '\xff'}}}, "EqvxMw"},
      {{"o", Timestamp{1700000000}}, "H1c1pw"},
      {{"p", Array{"", int64_t{1}}}, "J-vSVw"},
      {{"q", Table()}, "BheihA"},
  };
  std::vector<Table::Field> all;
  for (const auto& row : rows) {
    EXPECT_EQ(BindingHash(Table{row.field}), row.hash) << row.field.first;
    all.push_back(row.field);
  }
  EXPECT_EQ(BindingHash(Table::FromFields(all)), "jFX0kg");
}

}  // namespace
}  // namespace warren::management
