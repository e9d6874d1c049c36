#include "operations/tracing/trace_format.h"

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <iterator>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

#include "base/text/text.h"
#include "base/text/utf8.h"
#include "cluster/catalog/records/refusals.h"
#include "cluster/definitions/table_json.h"

namespace warren::operations {
namespace {

namespace json = boost::json;

json::string Text(std::string_view text) { return json::string(text.data(), text.size()); }

constexpr std::string_view kPublished = "publish.";
constexpr std::string_view kDelivered = "deliver.";

// The parts that both formats contain.
struct Traced {
  bool is_published = false;
  std::string queue;  // "none" if the message was published, not delivered.
  std::string time;
  std::string_view payload;
};

Traced Read(const TracedCopy& copy, absl::Time time, size_t payload_bytes_max) {
  Traced traced{.is_published = copy.routing_key.starts_with(kPublished),
                .queue = "none",
                .time = absl::FormatTime("%Y-%m-%dT%H:%M:%E3S%Ez", time, absl::LocalTimeZone()),
                .payload = copy.body.substr(0, payload_bytes_max)};
  if (copy.routing_key.starts_with(kDelivered)) {
    traced.queue = copy.routing_key.substr(kDelivered.size());
  }
  return traced;
}

std::string TextIn(const amqp::Table& headers, std::string_view name) {
  const amqp::Value* const value = headers.Find(name);
  if (value == nullptr) return "";
  return value->AsString() == nullptr ? value->ToText() : *value->AsString();
}

// ---- Text: names and properties are Erlang terms

std::string ToTerm(const amqp::Value& value);

std::string ToBinary(std::string_view text) {
  bool is_printable = true;
  for (const char c : text) is_printable = is_printable && c >= ' ' && c <= '~';
  if (!is_printable) {
    std::vector<int> bytes;
    for (const char c : text) bytes.push_back(static_cast<uint8_t>(c));
    return absl::StrCat("<<", absl::StrJoin(bytes, ","), ">>");
  }
  std::string escaped;
  for (const char c : text) {
    if (c == '"' || c == '\\') escaped.push_back('\\');
    escaped.push_back(c);
  }
  return absl::StrCat("<<\"", escaped, "\">>");
}

// Like RabbitMQ, writes the fields in reverse order.
std::string ToTerm(const amqp::Table& table) {
  std::vector<std::string> fields;
  for (const auto& [name, value] : table) {
    fields.push_back(absl::StrCat("{", ToBinary(name), ",", base::Text(cluster::TypeText(value)),
                                  ",", ToTerm(value), "}"));
  }
  return absl::StrCat("[", absl::StrJoin(fields.rbegin(), fields.rend(), ","), "]");
}

std::string ToTerm(const amqp::Value& value) {
  if (const std::string* const text = value.AsString()) return ToBinary(*text);
  if (const auto* const bytes = std::get_if<amqp::ByteArray>(&value.data)) {
    return ToBinary(bytes->bytes);
  }
  if (const auto* const time = std::get_if<amqp::Timestamp>(&value.data)) {
    return absl::StrCat(time->seconds);
  }
  if (const amqp::Table* const table = value.AsTable()) return ToTerm(*table);
  if (const amqp::Array* const array = value.AsArray()) {
    std::vector<std::string> elements;
    for (const amqp::Value& each : *array) {
      elements.push_back(
          absl::StrCat("{", base::Text(cluster::TypeText(each)), ",", ToTerm(each), "}"));
    }
    return absl::StrCat("[", absl::StrJoin(elements, ","), "]");
  }
  return std::holds_alternative<std::monostate>(value.data) ? "undefined" : value.ToText();
}

// Formats a header that contains a list of names. Omits the types of the names.
std::string NamesIn(const amqp::Table& headers, std::string_view name) {
  std::vector<std::string> names;
  const amqp::Value* const value = headers.Find(name);
  const amqp::Array* const array = value == nullptr ? nullptr : value->AsArray();
  if (array != nullptr) {
    for (const amqp::Value& each : *array) names.push_back(ToTerm(each));
  }
  return absl::StrCat("[", absl::StrJoin(names, ","), "]");
}

std::string PropertiesIn(const amqp::Table& headers) {
  const amqp::Value* const properties = headers.Find("properties");
  return properties == nullptr ? "[]" : ToTerm(*properties);
}

std::string FormatText(const amqp::Table& headers, const Traced& traced) {
  std::string text = absl::StrCat("\n", std::string(80, '='), "\n", traced.time, ": Message ",
                                  traced.is_published ? "published" : "received", "\n\n");
  const auto line = [&text](const char* label, const std::string& value) {
    absl::StrAppend(&text, label, value, "\n");
  };
  line("Node:         ", TextIn(headers, "node"));
  line("Connection:   ", TextIn(headers, "connection"));
  line("Virtual host: ", TextIn(headers, "vhost"));
  line("User:         ", TextIn(headers, "user"));
  line("Channel:      ", TextIn(headers, "channel"));
  line("Exchange:     ", TextIn(headers, "exchange_name"));
  line("Routing keys: ", NamesIn(headers, "routing_keys"));
  if (traced.is_published) {
    line("Routed queues: ", NamesIn(headers, "routed_queues"));
  } else {
    line("Queue:        ", traced.queue);
  }
  line("Properties:   ", PropertiesIn(headers));
  absl::StrAppend(&text, "Payload: \n", base::Text(traced.payload), "\n");
  return text;
}

// ---- JSON: one object per line

json::value Listed(const amqp::Table& headers, const char* name) {
  const amqp::Value* const value = headers.Find(name);
  if (value == nullptr) return "none";
  return cluster::TableToJson({{name, *value}}).at(name);
}

std::string FormatJson(const amqp::Table& headers, const Traced& traced) {
  const amqp::Value* const properties = headers.Find("properties");
  const amqp::Table* const table = properties == nullptr ? nullptr : properties->AsTable();
  const amqp::Value* const channel = headers.Find("channel");
  const json::object record{
      {"timestamp", Text(traced.time)},
      {"type", traced.is_published ? "published" : "received"},
      {"node", Text(TextIn(headers, "node"))},
      {"connection", Text(TextIn(headers, "connection"))},
      {"vhost", Text(TextIn(headers, "vhost"))},
      {"user", Text(TextIn(headers, "user"))},
      {"channel", channel == nullptr ? 0 : channel->AsInteger().value_or(0)},
      {"exchange", Text(TextIn(headers, "exchange_name"))},
      {"queue", Text(traced.queue)},
      {"routed_queues", Listed(headers, "routed_queues")},
      {"routing_keys", Listed(headers, "routing_keys")},
      {"properties", table == nullptr ? json::object() : cluster::TableToJson(*table)},
      {"payload", Text(absl::Base64Escape(base::Text(traced.payload)))}};
  return base::ToValidUtf8(json::serialize(record)) + "\n";
}

}  // namespace

std::optional<TraceFormat> FindTraceFormat(std::string_view name) {
  if (name == TraceFormatName(TraceFormat::kText)) return TraceFormat::kText;
  if (name == TraceFormatName(TraceFormat::kJson)) return TraceFormat::kJson;
  return std::nullopt;
}

std::string_view TraceFormatName(TraceFormat format) {
  return format == TraceFormat::kJson ? "json" : "text";
}

std::string FormatTrace(TraceFormat format, const TracedCopy& copy, absl::Time time,
                        size_t payload_bytes_max) {
  const Traced traced = Read(copy, time, payload_bytes_max);
  return format == TraceFormat::kJson ? FormatJson(copy.headers, traced)
                                      : FormatText(copy.headers, traced);
}

}  // namespace warren::operations
