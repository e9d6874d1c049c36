#include "shovel/publish_properties.h"

#include <optional>
#include <string>
#include <utility>

namespace warren::shovel {
namespace {

std::optional<std::string> TextIn(const boost::json::object& object, const char* name) {
  const boost::json::value* const value = object.if_contains(name);
  if (value == nullptr || !value->is_string()) return std::nullopt;
  return std::string(value->get_string().data(), value->get_string().size());
}

std::optional<uint64_t> NumberIn(const boost::json::object& object, const char* name) {
  const boost::json::value* const value = object.if_contains(name);
  if (value == nullptr || !value->is_int64() || value->get_int64() < 0) return std::nullopt;
  return static_cast<uint64_t>(value->get_int64());
}

std::optional<uint8_t> OctetIn(const boost::json::object& object, const char* name) {
  const std::optional<uint64_t> number = NumberIn(object, name);
  if (!number || *number > UINT8_MAX) return std::nullopt;
  return static_cast<uint8_t>(*number);
}

template <typename T>
void Replace(const std::optional<T>& by, std::optional<T>* value) {
  if (by) *value = by;
}

}  // namespace

amqp::Properties PropertiesFromJson(const boost::json::object& object) {
  amqp::Properties properties;
  properties.content_type = TextIn(object, "content_type");
  properties.content_encoding = TextIn(object, "content_encoding");
  properties.delivery_mode = OctetIn(object, "delivery_mode");
  properties.priority = OctetIn(object, "priority");
  properties.correlation_id = TextIn(object, "correlation_id");
  properties.reply_to = TextIn(object, "reply_to");
  properties.expiration = TextIn(object, "expiration");
  properties.message_id = TextIn(object, "message_id");
  properties.timestamp = NumberIn(object, "timestamp");
  properties.type = TextIn(object, "type");
  properties.user_id = TextIn(object, "user_id");
  properties.app_id = TextIn(object, "app_id");
  properties.cluster_id = TextIn(object, "cluster_id");
  return properties;
}

void Override(const amqp::Properties& by, amqp::Properties* properties) {
  Replace(by.content_type, &properties->content_type);
  Replace(by.content_encoding, &properties->content_encoding);
  Replace(by.delivery_mode, &properties->delivery_mode);
  Replace(by.priority, &properties->priority);
  Replace(by.correlation_id, &properties->correlation_id);
  Replace(by.reply_to, &properties->reply_to);
  Replace(by.expiration, &properties->expiration);
  Replace(by.message_id, &properties->message_id);
  Replace(by.timestamp, &properties->timestamp);
  Replace(by.type, &properties->type);
  Replace(by.user_id, &properties->user_id);
  Replace(by.app_id, &properties->app_id);
  Replace(by.cluster_id, &properties->cluster_id);
}

void Prepend(std::string_view name, amqp::Table entry, amqp::Table* headers) {
  amqp::Array list = {amqp::Value(std::move(entry))};
  const amqp::Value* const before = headers->Find(name);
  if (before != nullptr && before->AsArray() != nullptr) {
    list.insert(list.end(), before->AsArray()->begin(), before->AsArray()->end());
  } else if (before != nullptr) {
    list.push_back(*before);
  }
  headers->Set(name, amqp::Value(std::move(list)));
}

}  // namespace warren::shovel
