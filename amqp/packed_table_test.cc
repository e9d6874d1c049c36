#include "amqp/packed_table.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::amqp {
namespace {

TEST(PackedTableTest, HasTheFieldsOfTheTable) {
  const Table table = {{"b", 1}, {"a", "text"}, {"c", Table{{"d", Array{true, 2.5}}}}};
  const PackedTable packed = table;
  EXPECT_EQ(packed.Unpack(), table);
  EXPECT_EQ(packed.Find("b"), Value(1));
  EXPECT_EQ(packed.Find("d"), std::nullopt);
  EXPECT_EQ(packed.FindText("a"), "text");
  EXPECT_EQ(packed.FindText("b"), std::nullopt);
  EXPECT_EQ(packed.FindText("d"), std::nullopt);
  EXPECT_FALSE(packed.empty());
  EXPECT_TRUE(PackedTable(Table()).empty());
  EXPECT_EQ(PackedTable().Unpack(), Table());
}

TEST(PackedTableTest, CopyUsesTheFirstValueOfARepeatedName) {
  const std::string bytes = EncodeTable({{"a", "first"}, {"b", 1}, {"a", "second"}});
  const PackedTable copy = PackedTable::Copy(TableView(bytes)).value();
  EXPECT_EQ(copy.FindText("a"), "first");
  EXPECT_EQ(copy.Unpack(), (Table{{"a", "first"}, {"b", 1}}));
  EXPECT_EQ(copy.Sorted().Unpack(), copy.Unpack());
}

TEST(PackedTableTest, CopyRefusesAMalformedTable) {
  const std::string bytes = EncodeTable({{"a", "text"}}) + "\1b?";
  EXPECT_FALSE(PackedTable::Copy(TableView(bytes)).has_value());
  EXPECT_TRUE(PackedTable::Copy(TableView()).value().empty());
}

TEST(PackedTableTest, ItsViewFindsOnlyValuesOfTheRequestedType) {
  const PackedTable packed = {{"table", Table{{"yes", true}, {"no", false}, {"one", 1}}},
                              {"text", "yes"}};
  const TableView inner = packed.view().FindTable("table");
  EXPECT_TRUE(inner.IsTrue("yes"));
  for (const char* name : {"no", "one", "missing"}) EXPECT_FALSE(inner.IsTrue(name)) << name;
  EXPECT_TRUE(packed.view().FindTable("text").empty());
  EXPECT_TRUE(packed.view().FindTable("missing").empty());
}

TEST(PackedTableTest, SortedIsTheSameForTheSameFieldsInAnyOrder) {
  const PackedTable one = {{"b", 1}, {"", 2}, {"a", "text"}};
  const PackedTable other = {{"a", "text"}, {"b", 1}, {"", 2}};
  EXPECT_FALSE(one == other);
  EXPECT_TRUE(one.Sorted() == other.Sorted());
  EXPECT_EQ(one.Sorted().Unpack(), (Table{{"", 2}, {"a", "text"}, {"b", 1}}));
  EXPECT_TRUE(PackedTable().Sorted() == PackedTable());
}

// Decoding needs the most additional memory for small fields.
TEST(PackedTableTest, CopiesShareTheBytesOfTheWireForm) {
  Table table;
  for (int i = 0; i < 1000; ++i) table.Set(std::to_string(i), Value());
  const PackedTable packed = table;
  EXPECT_EQ(packed.bytes(), EncodeTable(table));
  const PackedTable copy = packed;  // NOLINT(performance-unnecessary-copy-initialization)
  EXPECT_EQ(copy.bytes().data(), packed.bytes().data());
}

}  // namespace
}  // namespace warren::amqp
