#include "management/list.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace warren::management {
namespace {

// Thirty queues, page.00 to page.29. The tenth one has the most messages.
net::HttpResponse Ask(const std::string& query) {
  std::vector<json::object> rows;
  for (int i = 0; i < 30; ++i) {
    const std::string name = absl::StrCat("page.", i < 10 ? "0" : "", i);
    rows.push_back({{"name", Text(name)}, {"messages", i == 9 ? 5 : 0}});
  }
  const net::HttpRequest http;
  return AnswerPages({.http = http, .query = Query(query)}, RowsOf(std::move(rows)));
}

json::value Answer(const std::string& query) {
  const net::HttpResponse response = Ask(query);
  EXPECT_EQ(response.status, 200) << query << ": " << response.body;
  return json::parse(response.body);
}

TEST(ListTest, PagesContainTheirPosition) {
  const json::value page = Answer("page=10&page_size=3&columns=name");
  EXPECT_EQ(json::serialize(page),
            R"({"filtered_count":30,"item_count":3,"items":[{"name":"page.27"},)"
            R"({"name":"page.28"},{"name":"page.29"}],"page":10,"page_count":10,"page_size":3,)"
            R"("total_count":30})");
  EXPECT_EQ(Answer("page=1").at("page_size"), 100);
  EXPECT_EQ(Answer("page_size=3").get_array().size(), 30U);  // Without `page`, it has no effect.
}

TEST(ListTest, PagesAfterTheLastAreEmptyOrRefused) {
  EXPECT_EQ(Answer("page=11&page_size=3").at("item_count"), 0);
  EXPECT_EQ(Ask("page=12&page_size=3").body,
            R"({"error":"page_out_of_range","reason":"Page out of range, page: 12 page size: 3, )"
            R"(len: 30"})");
  for (const char* const wrong :
       {"page=0", "page=-1", "page=1&page_size=501", "page=1&page_size=0", "page=x",
        "page=9223372036854775807&page_size=500", "page=1&page_size=99999999999999999999"}) {
    EXPECT_EQ(Ask(wrong).status, 400) << wrong;
  }
}

TEST(ListTest, NameFilterNeedsAPage) {
  EXPECT_EQ(Answer("page=1&name=GE.1").at("filtered_count"), 10);
  EXPECT_EQ(Answer("page=1&name=%5Epage%5C.2&use_regex=true").at("filtered_count"), 10);
  EXPECT_EQ(Answer("page=1&name=%5EPAGE(?!%5C.2)&use_regex=true").at("filtered_count"), 20);
  EXPECT_EQ(Answer("page=1&name=%5Epage%5C.2").at("filtered_count"), 0);
  EXPECT_EQ(Answer("page=1&name=").at("filtered_count"), 30);
  EXPECT_EQ(Answer("name=nosuch").get_array().size(), 30U);
  EXPECT_EQ(Ask("page=1&name=%5B&use_regex=true").status, 400);
  EXPECT_EQ(Ask("page=1&name=" + std::string(1025, 'a')).status, 400);
}

TEST(ListTest, SlowRegularExpressionsAreRefused) {
  std::vector<json::object> rows;
  rows.push_back({{"name", Text(std::string(200, 'a') + "!")}});
  const net::HttpRequest http;
  const Query query("page=1&use_regex=true&name=%5E(?!x)(a%2B)%2B%24");  // ^(?!x)(a+)+$
  EXPECT_EQ(AnswerPages({.http = http, .query = query}, RowsOf(std::move(rows))).status, 400);
}

TEST(ListTest, RowsCanBeSortedByAColumn) {
  EXPECT_EQ(Answer("sort=messages&sort_reverse=true").at(0).at("name"), "page.09");
  EXPECT_EQ(Answer("sort=messages&sort_reverse=true").at(1).at("name"), "page.29");
  EXPECT_EQ(Answer("sort=messages").at(0).at("name"), "page.00");
  EXPECT_EQ(Answer("sort=nosuch.field").at(0).at("name"), "page.00");
  EXPECT_EQ(Answer("sort=name&sort_reverse=yes").at(0).at("name"), "page.00");
  EXPECT_EQ(
      Answer("page=1&page_size=1&sort=messages&sort_reverse=true").at("items").at(0).at("name"),
      "page.09");
}

TEST(ListTest, RowsWithoutTheValueCanComeLast) {
  const auto names = [](const std::string& query) {
    const net::HttpRequest http;
    return AnswerList({.http = http, .query = Query("columns=name&sort=rate&" + query)},
                      RowsOf({{{"name", "slow"}, {"rate", 1}},
                              {{"name", "unused"}},
                              {{"name", "fast"}, {"rate", 9}}}))
        .body;
  };
  EXPECT_EQ(names("sort_reverse=true"), R"([{"name":"unused"},{"name":"fast"},{"name":"slow"}])");
  EXPECT_EQ(names("sort_reverse=true&absent_last=true"),
            R"([{"name":"fast"},{"name":"slow"},{"name":"unused"}])");
}

}  // namespace
}  // namespace warren::management
