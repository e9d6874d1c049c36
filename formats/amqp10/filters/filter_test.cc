#include "formats/amqp10/filters/filter.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "formats/amqp10/writer.h"

namespace warren::amqp10::filter_test {
namespace {

class FilterTest : public ::testing::Test {
 protected:
  void SetUp() override { Make("it's"); }
  void Make(const std::string& text) {
    bytes_.clear();
    Writer writer(&bytes_);
    DescribeSection(Section::kProperties, &writer);
    const Writer::Open properties = writer.BeginList();
    writer.Ulong(7);
    writer.Binary("J");
    writer.Null();
    writer.String("gr\xc3\xbcn");
    writer.End(properties);
    DescribeSection(Section::kApplicationProperties, &writer);
    const Writer::Open map = writer.BeginMap();
    writer.String("n");
    writer.Int(3);
    writer.String("a b");
    writer.Bool(true);
    writer.String("t");
    writer.String(text);
    writer.End(map);
    ASSERT_EQ(Sections::Parse(bytes_, &message_), SectionsFault::kNone);
  }
  bool Selects(const absl::StatusOr<FilterPointer>& filter) {
    EXPECT_TRUE(filter.ok()) << filter.status();
    work_ = {.now_ms = 1000};
    return filter.ok() && (*filter)->Selects(message_, &work_);
  }
  bool SelectsBySubject(const std::string& subject) {
    std::string map;
    Writer writer(&map);
    const Writer::Open open = writer.BeginMap();
    writer.Symbol("subject");
    writer.String(subject);
    writer.Symbol("message-id");
    writer.Int(7);
    writer.Symbol("to");
    writer.Null();
    writer.End(open);
    return Selects(MakePropertyFilter(*Decoder(map).Next(), Value()));
  }

  std::string bytes_;
  Sections message_;
  Filter::Work work_;
};

TEST_F(FilterTest, SqlSelects) {
  for (const char* const sql : {"n = 3",
                                "a.n > 2.5 AND n <> 4",
                                "n / 2 = 1.5",
                                "-n + 2 * 2 = 1",
                                "n % 2 = 1",
                                "1.2E1 = n * 4",
                                "[a b]",
                                "t = 'it''s'",
                                "t = \"it's\"",
                                "t < 'j'",
                                "t LIKE 'i%s'",
                                "p.subject LIKE 'gr_n'",
                                "t NOT LIKE 'it!%' ESCAPE '!'",
                                "n IN (1, 3)",
                                "n NOT IN ('3', 4)",
                                "none IS NULL",
                                "properties.message_id IS NOT NULL",
                                "p.user_id = 0x4A",
                                "UTC() = 1000",
                                "none = 1 OR TRUE",
                                "NOT (none = 1 AND FALSE)",
                                "9223372036854775807 + n > 0"})
    EXPECT_TRUE(Selects(MakeSqlFilter(sql))) << sql;
}

TEST_F(FilterTest, AnUnknownResultSelectsNothing) {
  for (const char* const sql :
       {"none = 1", "NOT none = 1", "n = '3'", "NOT n = '3'", "n / 0 = 1", "n % 0 = 0", "n",
        "n LIKE '%'", "TRUE > FALSE", "none NOT IN (1)", "n NOT IN ('3')", "t LIKE 'it'"})
    EXPECT_FALSE(Selects(MakeSqlFilter(sql))) << sql;
}

TEST_F(FilterTest, InvalidSqlIsRefused) {
  for (const std::string& sql : std::vector<std::string>{
           "", "n =", "n = 1 and TRUE", "n BETWEEN 1 AND 2", "m.x = 1", "LOWER(t) = 'a'",
           "t = 'open", "t LIKE n", "0x4 = n", std::string(201, '(') + "TRUE",
           "t = '" + std::string(4096, 'a') + "'"})
    EXPECT_FALSE(MakeSqlFilter(sql).ok()) << sql;
}

// CVE-2026-67240
TEST_F(FilterTest, LikeTakesBoundedTime) {
  Make(std::string(65'536, 'a'));
  EXPECT_FALSE(Selects(MakeSqlFilter("t LIKE '%a%a%a%a%a%a%a%a%a%a%a%a%b'")));
  EXPECT_LT(work_.steps, 200'000u);
  EXPECT_TRUE(Selects(MakeSqlFilter("t LIKE '%" + std::string(4000, 'a') + "b'")));
  EXPECT_LT(work_.steps, Filter::kStepsMax + 100);
}

TEST_F(FilterTest, AllPropertiesMustMatch) {
  for (const char* const subject : {"gr\xc3\xbcn", "&p:gr", "&s:n"})
    EXPECT_TRUE(SelectsBySubject(subject)) << subject;
  for (const char* const subject : {"gr", "&p:n", "&&p:gr"})
    EXPECT_FALSE(SelectsBySubject(subject)) << subject;
}

}  // namespace
}  // namespace warren::amqp10::filter_test
