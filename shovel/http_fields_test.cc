#include "shovel/http_fields.h"

#include "gtest/gtest.h"

namespace warren::shovel {
namespace {

std::string FieldsOf(const amqp::Properties& properties, std::string_view key = "k") {
  const std::string encoded = properties.Encode();
  amqp::client::DeliveryView message;
  message.exchange = "x";
  message.routing_key = key;
  message.properties = encoded;
  return HttpFields(message);
}

TEST(HttpFieldsTest, PropertiesBecomeFields) {
  amqp::Properties properties;
  properties.content_type = "application/json";
  properties.message_id = "7";
  properties.priority = 3;
  properties.headers = amqp::Table{{"a", 1}, {"b", "c"}};
  EXPECT_EQ(FieldsOf(properties),
            "Content-Type: application/json\r\nAMQP-Exchange: x\r\nAMQP-Routing-Key: k\r\n"
            "AMQP-Headers: {\"a\":1,\"b\":\"c\"}\r\nAMQP-Priority: 3\r\nAMQP-Message-Id: 7\r\n");
}

TEST(HttpFieldsTest, ThePositionOfAMessageIdentifiesIt) {
  amqp::Properties properties;
  properties.headers =
      amqp::Table{{"x-warren-position-queue", "c//7/4"}, {"x-warren-position", 12}};
  EXPECT_EQ(FieldsOf(properties),
            "Content-Type: application/octet-stream\r\nAMQP-Exchange: x\r\nAMQP-Routing-Key: k\r\n"
            "Idempotency-Key: \"c//7/4/12\"\r\n");
}

TEST(HttpFieldsTest, ValuesCannotAddFieldsOrRequests) {
  amqp::Properties properties;
  properties.content_type = "a\r\nHost: b";
  EXPECT_EQ(FieldsOf(properties, "100% \xC3\xA9\n"),
            "Content-Type: a%0D%0AHost: b\r\nAMQP-Exchange: x\r\n"
            "AMQP-Routing-Key: 100%25 %C3%A9%0A\r\n");
}

}  // namespace
}  // namespace warren::shovel
