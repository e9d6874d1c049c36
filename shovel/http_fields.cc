#include "shovel/http_fields.h"

#include <boost/json/serialize.hpp>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

#include "amqp/properties.h"
#include "base/text/percent_encoding.h"
#include "broker/messages/message_position.h"
#include "cluster/definitions/table_json.h"

namespace warren::shovel {
namespace {

void Add(std::string_view name, std::string_view value, std::string* fields) {
  const auto is_kept = [](char c) { return c >= ' ' && c < 0x7f && c != '%'; };
  fields->append(name).append(": ").append(base::EncodePercent(value, is_kept)).append("\r\n");
}

// "message_id" -> "AMQP-Message-Id"
std::string FieldName(std::string_view property) {
  std::string name = "AMQP";
  bool begins = true;
  for (const char c : property) {
    if (begins) name.push_back('-');
    if (c != '_') {
      name.push_back(begins ? absl::ascii_toupper(static_cast<unsigned char>(c)) : c);
    }
    begins = c == '_';
  }
  return name;
}

// When a message is posted again, its key is the same. So the server can detect the repetition.
void AddIdempotencyKey(const amqp::Table& headers, std::string* fields) {
  const amqp::Value* const queue = headers.Find(broker::kPositionQueueHeader);
  const amqp::Value* const position = headers.Find(broker::kPositionHeader);
  if (queue == nullptr || position == nullptr) return;
  if (queue->AsString() == nullptr || !position->AsInteger()) return;
  Add("Idempotency-Key", absl::StrCat("\"", *queue->AsString(), "/", *position->AsInteger(), "\""),
      fields);
}

}  // namespace

std::string HttpFields(const amqp::client::DeliveryView& message) {
  amqp::Properties properties = amqp::Properties::DecodeValid(message.properties);
  std::string fields;
  Add("Content-Type", properties.content_type.value_or("application/octet-stream"), &fields);
  if (properties.content_encoding) Add("Content-Encoding", *properties.content_encoding, &fields);
  properties.content_type.reset();
  properties.content_encoding.reset();
  Add("AMQP-Exchange", message.exchange, &fields);
  Add("AMQP-Routing-Key", message.routing_key, &fields);
  if (properties.headers) {
    AddIdempotencyKey(*properties.headers, &fields);
    properties.headers->Erase(broker::kPositionQueueHeader);
    properties.headers->Erase(broker::kPositionHeader);
    if (properties.headers->empty()) properties.headers.reset();
  }
  for (const auto& property : cluster::PropertiesToJson(properties)) {
    const boost::json::value& value = property.value();
    const std::string text = value.is_string()
                                 ? std::string(value.get_string().data(), value.get_string().size())
                                 : boost::json::serialize(value);
    Add(FieldName({property.key().data(), property.key().size()}), text, &fields);
  }
  return fields;
}

}  // namespace warren::shovel
