#include "cli/output.h"

#include <sstream>
#include <string>

#include "gtest/gtest.h"

#include "proto/admin.pb.h"

namespace warren::cli {
namespace {

std::string Printed(OutputSettings settings, int rows) {
  std::ostringstream out;
  Output output(settings, &out);
  admin::v1::Queue row;
  const auto* const descriptor = row.GetDescriptor();
  output.BeginRows({{"name", descriptor->FindFieldByName("name")},
                    {"messages", descriptor->FindFieldByName("messages")}});
  for (int i = 0; i < rows; ++i) {
    row.set_name(i == 0 ? "a,\"b\"" : "c");
    row.set_messages(static_cast<uint64_t>(i));
    output.AddRow(row);
  }
  output.EndRows("nothing");
  return out.str();
}

TEST(CliOutputTest, TablesAreTabSeparated) {
  EXPECT_EQ(Printed({}, 2), "name\tmessages\na,\"b\"\t0\nc\t1\n");
  EXPECT_EQ(Printed({.has_headers = false}, 2), "a,\"b\"\t0\nc\t1\n");
}

TEST(CliOutputTest, EmptyTablesPrintATextForUsers) {
  EXPECT_EQ(Printed({}, 0), "nothing\n");
  EXPECT_EQ(Printed({.is_quiet = true}, 0), "");
  EXPECT_EQ(Printed({.format = Format::kCsv}, 0), "");
}

TEST(CliOutputTest, JsonHasAResultIfThereIsNoData) {
  const auto finish = [](Format format, bool has_data) {
    std::ostringstream out;
    Output output({.format = format}, &out);
    output.Remark("user 'a' was created");
    if (has_data) output.Write("1\n");
    output.Finish();
    return out.str();
  };
  EXPECT_EQ(finish(Format::kJson, false), "{\"result\":\"ok\"}\n");
  EXPECT_EQ(finish(Format::kJson, true), "1\n");
  EXPECT_EQ(finish(Format::kCsv, false), "");
}

TEST(CliOutputTest, CsvIsQuotedIfNecessary) {
  EXPECT_EQ(Printed({.format = Format::kCsv}, 2), "name,messages\n\"a,\"\"b\"\"\",0\nc,1\n");
}

TEST(CliOutputTest, PrettyTablesHaveLines) {
  EXPECT_EQ(Printed({.format = Format::kPrettyTable}, 2),
            "┌───────┬──────────┐\n"
            "│ name  │ messages │\n"
            "├───────┼──────────┤\n"
            "│ a,\"b\" │ 0        │\n"
            "├───────┼──────────┤\n"
            "│ c     │ 1        │\n"
            "└───────┴──────────┘\n");
}

TEST(CliOutputTest, JsonHasOneRowPerLine) {
  EXPECT_EQ(Printed({.format = Format::kJson}, 0), "[]\n");
  EXPECT_EQ(Printed({.format = Format::kJson}, 2),
            "[\n{\"name\":\"a,\\\"b\\\"\",\"messages\":0},\n{\"name\":\"c\",\"messages\":1}\n]\n");
}

TEST(CliOutputTest, JsonStreamsHaveNoBrackets) {
  EXPECT_EQ(Printed({.format = Format::kJsonStream}, 0), "");
  EXPECT_EQ(Printed({.format = Format::kJsonStream}, 2),
            "{\"name\":\"a,\\\"b\\\"\",\"messages\":0}\n{\"name\":\"c\",\"messages\":1}\n");
}

TEST(CliOutputTest, NestedFieldsAreIndented) {
  admin::v1::ClusterStatus status;
  status.set_cluster_name("c");
  status.add_members()->set_node("warren@a");
  std::ostringstream out;
  Output({}, &out).Show(status);
  EXPECT_EQ(
      out.str(),
      "cluster_name: c\nmembers:\n  node: warren@a\n  running: false\n  has_majority: \n"
      "  reaches: []\n  in_maintenance: false\n  address: \n  zone: \n  disk_stalled: \n  id: \n"
      "alarms: none\nprotocol: 0\nlast_removed: \n");
}

}  // namespace
}  // namespace warren::cli
