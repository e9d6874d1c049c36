#include "cli/columns.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

#include "cli/line.h"
#include "cli/table.h"
#include "proto/admin.pb.h"

namespace warren::cli {
namespace {

using ::testing::Contains;

Column ColumnOf(const google::protobuf::Message& row, const std::string& field) {
  const auto* const found = row.GetDescriptor()->FindFieldByName(field);
  return {ColumnName(*found), found};
}

std::string JsonString(std::string_view text) {
  std::string json;
  AppendJsonString(text, &json);
  return json;
}

TEST(CliColumnsTest, ColumnsHaveRabbitMqsNames) {
  const Command& policies = *FindCommand("list_policies", AllCommands());
  EXPECT_THAT(ColumnNames(policies), Contains("apply-to"));
  const Command& queues = *FindCommand("list_queues", AllCommands());
  EXPECT_THAT(ColumnNames(queues), Contains("messages_unacknowledged"));
  EXPECT_EQ(ColumnsOf(queues, {"memory"}).front().field, nullptr);  // It has no meaning here.
}

TEST(CliColumnsTest, ValuesAreFormattedByType) {
  admin::v1::Vhost vhost;
  vhost.set_name("a\tb\x1b[31m");
  vhost.add_tags("x");
  vhost.add_tags("y");
  vhost.set_tracing(true);
  EXPECT_EQ(ToText(vhost, ColumnOf(vhost, "name")), "a\\011b\\033[31m");
  EXPECT_EQ(ToText(vhost, ColumnOf(vhost, "tags")), "[x, y]");
  EXPECT_EQ(ToText(vhost, ColumnOf(vhost, "tracing")), "true");
  EXPECT_EQ(ToText(vhost, {"blank"}), "");
}

TEST(CliColumnsTest, JsonKeepsNumbersAndNestedJson) {
  admin::v1::Policy policy;
  policy.set_name("p");
  policy.set_priority(-1);
  policy.mutable_definition()->set_text(R"({"max-length":5})");
  std::string json;
  AppendJson(policy, &json);
  EXPECT_EQ(json, R"({"vhost":"","name":"p","pattern":"","apply-to":"",)"
                  R"("definition":{"max-length":5},"priority":-1})");
}

// Protobuf refuses a whole message if one of its strings is invalid UTF-8. So queue names must have
// the type bytes; otherwise a client could prevent the recovery of a cluster with its queue's name.
TEST(CliColumnsTest, ClientDefinedNamesAreBytes) {
  using google::protobuf::FieldDescriptor;
  const google::protobuf::FileDescriptor& file = *admin::v1::Vhost::descriptor()->file();
  int seen = 0;
  for (int i = 0; i < file.message_type_count(); ++i) {
    const google::protobuf::Descriptor& row = *file.message_type(i);
    if (row.FindFieldByName("vhost") == nullptr) continue;
    const bool has_address_as_name = row.name() == "Connection" || row.name() == "Channel";
    for (const std::string name : {"vhost", "name", "new_name", "queue", "user", "result", "why"}) {
      const FieldDescriptor* const field = row.FindFieldByName(name);
      if (row.name() == "CriticalQueue" && name == "why") continue;  // One of a few fixed texts.
      if (field == nullptr || (has_address_as_name && name == "name")) continue;
      EXPECT_EQ(field->type(), FieldDescriptor::TYPE_BYTES) << field->full_name();
      ++seen;
    }
  }
  EXPECT_GT(seen, 30);
}

TEST(CliColumnsTest, JsonStringsAreAlwaysValidUtf8) {
  EXPECT_EQ(JsonString("a\"b\\c\n"), R"("a\"b\\c\u000a")");
  EXPECT_EQ(JsonString("h\xc3\xa4user \xf0\x9f\x90\x87"), "\"h\xc3\xa4user \xf0\x9f\x90\x87\"");
  EXPECT_EQ(JsonString("\xff\xc0\xaf\xed\xa0\x80\xe2\x82"),
            R"("\ufffd\ufffd\ufffd\ufffd\ufffd\ufffd\ufffd\ufffd")");
}

TEST(CliColumnsTest, TablesAreErlangTermsOrJsonObjects) {
  admin::v1::Connection row;
  row.mutable_client_properties()->set_text(
      R"({"connection_name":"a","capabilities":{"basic.nack":true},"list":[1,null]})");
  const Column column{"client_properties",
                      row.GetDescriptor()->FindFieldByName("client_properties")};
  EXPECT_EQ(
      ToText(row, column),
      R"([{"connection_name","a"},{"capabilities",[{"basic.nack",true}]},{"list",[1,undefined]}])");
  std::string json;
  AppendJson(row, column, &json);
  EXPECT_EQ(json, row.client_properties().text());
  row.clear_client_properties();
  EXPECT_EQ(ToText(row, column), "");
  row.mutable_client_properties();
  EXPECT_EQ(ToText(row, column), "[]");
}

}  // namespace
}  // namespace warren::cli
