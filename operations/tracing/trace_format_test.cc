#include "operations/tracing/trace_format.h"

#include <boost/json/parse.hpp>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace warren::operations {
namespace {

using ::testing::HasSubstr;

const amqp::Table& Headers() {
  static const auto* const headers = new amqp::Table{
      {"exchange_name", "orders"},
      {"routing_keys", amqp::Array{"new", "urgent"}},
      {"properties", amqp::Table{{"content_type", "text/plain"}, {"delivery_mode", int32_t{2}}}},
      {"node", "warren@a"},
      {"vhost", "/"},
      {"connection", "127.0.0.1:5 -> 127.0.0.1:5672"},
      {"channel", int32_t{3}},
      {"user", "guest"},
      {"routed_queues", amqp::Array{"q"}}};
  return *headers;
}

std::string Format(TraceFormat format, std::string_view routing_key, size_t payload_bytes_max) {
  return FormatTrace(format,
                     {.routing_key = routing_key, .headers = Headers(), .body = "he\xFFllo"},
                     absl::FromUnixMillis(1'000'123), payload_bytes_max);
}

TEST(TraceFormatTest, TextHasTheLayoutOfRabbitMq) {
  const std::string published = Format(TraceFormat::kText, "publish.orders", 2);
  EXPECT_TRUE(published.starts_with("\n" + std::string(80, '=') + "\n1970-01-01T"));
  EXPECT_THAT(published, HasSubstr(".123"));
  EXPECT_THAT(published, HasSubstr(": Message published\n\nNode:         warren@a\n"));
  EXPECT_THAT(published, HasSubstr("Channel:      3\nExchange:     orders\n"
                                   "Routing keys: [<<\"new\">>,<<\"urgent\">>]\n"
                                   "Routed queues: [<<\"q\">>]\n"
                                   "Properties:   [{<<\"delivery_mode\">>,signedint,2},"
                                   "{<<\"content_type\">>,longstr,<<\"text/plain\">>}]\n"
                                   "Payload: \nhe\n"));
  const std::string received = Format(TraceFormat::kText, "deliver.q.1", 100);
  EXPECT_THAT(received, HasSubstr(": Message received\n"));
  EXPECT_THAT(received, HasSubstr("\nQueue:        q.1\n"));
  EXPECT_THAT(received, HasSubstr("Payload: \nhe\xFFllo\n"));
}

TEST(TraceFormatTest, JsonIsOneObjectPerLine) {
  const std::string line = Format(TraceFormat::kJson, "publish.orders", 100);
  EXPECT_EQ(line.find('\n'), line.size() - 1);
  const boost::json::value record = boost::json::parse(line);
  EXPECT_EQ(record.at("type"), "published");
  EXPECT_EQ(record.at("channel"), 3);
  EXPECT_EQ(record.at("queue"), "none");
  EXPECT_EQ(record.at("routed_queues"), (boost::json::array{"q"}));
  EXPECT_EQ(record.at("routing_keys").at(1), "urgent");
  EXPECT_EQ(record.at("properties").at("delivery_mode"), 2);
  EXPECT_EQ(record.at("payload"), "aGX/bGxv");
  EXPECT_EQ(boost::json::parse(Format(TraceFormat::kJson, "deliver.q", 0)).at("queue"), "q");
}

TEST(TraceFormatTest, IncompleteCopiesAreFormatted) {
  for (const TraceFormat format : {TraceFormat::kText, TraceFormat::kJson}) {
    EXPECT_FALSE(FormatTrace(format, {.routing_key = "", .headers = amqp::Table(), .body = ""},
                             absl::UnixEpoch(), 10)
                     .empty());
  }
}

}  // namespace
}  // namespace warren::operations
