#include "management/http/columns.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "gtest/gtest.h"

namespace warren::management {
namespace {

std::string Select(const char* columns, const char* object) {
  return json::serialize(Columns(columns).Select(json::parse(object).get_object()));
}

TEST(ColumnsTest, OnlyRequestedFieldsRemain) {
  constexpr char kObject[] =
      R"({"name":"q","n":1,"stats":{"publish":5,"publish_details":{"rate":0.5,"avg":1}}})";
  EXPECT_EQ(Select("name,nosuch", kObject), R"({"name":"q"})");
  EXPECT_EQ(Select("stats.publish_details.rate", kObject),
            R"({"stats":{"publish_details":{"rate":5E-1}}})");
  EXPECT_EQ(Select("stats,stats.publish", kObject), Select("stats", kObject));
  EXPECT_EQ(Select("stats.nosuch", kObject), R"({"stats":{}})");
  EXPECT_EQ(Select("", kObject), "{}");
  EXPECT_EQ(Select(",.,..a,", kObject), "{}");
}

TEST(ColumnsTest, SelectsFieldsWithinLists) {
  EXPECT_EQ(Select("links.name", R"({"links":[{"name":"a","n":1},{"name":"b"},5]})"),
            R"({"links":[{"name":"a"},{"name":"b"},5]})");
}

TEST(ColumnsTest, UnrequestedValuesAreNotComputed) {
  const Columns columns("name");
  Fields fields(columns);
  fields.Put("name", "q");
  fields.Put("expensive", [] {
    ADD_FAILURE();
    return json::value();
  });
  EXPECT_EQ(json::serialize(fields.Take()), R"({"name":"q"})");
}

}  // namespace
}  // namespace warren::management
