#include "protocols/stomp/conversion.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

#include "base/text/text.h"

namespace warren::broker::stomp {
namespace {

using Kind = Address::Kind;

constexpr std::array<std::pair<std::string_view, Kind>, 6> kPrefixes = {
    {{"/queue/", Kind::kQueue},
     {"/amq/queue/", Kind::kExistingQueue},
     {"/topic/", Kind::kTopic},
     {"/exchange/", Kind::kExchange},
     {"/temp-queue/", Kind::kTemporary},
     {"/reply-queue/", Kind::kReply}}};

const std::pair<std::string_view, Kind>* FindPrefix(std::string_view text) {
  const auto* const found = std::ranges::find_if(
      kPrefixes, [text](const auto& each) { return text.starts_with(each.first); });
  return found == kPrefixes.end() ? nullptr : found;
}

using TextProperty = std::optional<std::string> amqp::Properties::*;
constexpr std::array<std::pair<std::string_view, TextProperty>, 9> kTextProperties = {
    {{"content-type", &amqp::Properties::content_type},
     {"content-encoding", &amqp::Properties::content_encoding},
     {"correlation-id", &amqp::Properties::correlation_id},
     {"reply-to", &amqp::Properties::reply_to},
     {"expiration", &amqp::Properties::expiration},
     {"amqp-message-id", &amqp::Properties::message_id},
     {"type", &amqp::Properties::type},
     {"user-id", &amqp::Properties::user_id},
     {"app-id", &amqp::Properties::app_id}}};

// A message must not repeat or contradict the headers that the broker writes.
constexpr std::array<std::string_view, 9> kOwnHeaders = {
    "ack",      "content-length", "destination",  "message-id", "persistent",
    "priority", "redelivered",    "subscription", "timestamp"};

constexpr std::array<std::string_view, 7> kNumberArguments = {"x-expires",
                                                              "x-max-length",
                                                              "x-max-length-bytes",
                                                              "x-max-priority",
                                                              "x-message-ttl",
                                                              "x-stream-filter-size-bytes",
                                                              "x-stream-max-segment-size-bytes"};
constexpr std::array<std::string_view, 5> kTextArguments = {
    "x-dead-letter-exchange", "x-dead-letter-routing-key", "x-max-age", "x-overflow",
    "x-queue-type"};

absl::Status BadHeader(std::string_view name, const char* expected) {
  return absl::InvalidArgumentError(
      absl::StrCat("the header '", base::Text(name), "' must be ", expected));
}

std::string EncodeName(std::string_view name) {
  std::string encoded;
  for (const char each : name) {
    const auto byte = static_cast<uint8_t>(each);
    const bool is_plain = byte >= ' ' && byte < 128 && each != '/' && each != '%';
    encoded += is_plain ? std::string(1, each) : absl::StrFormat("%%%02X", byte);
  }
  return encoded;
}

// The external term format of Erlang for a list of bytes.
std::string ErlangString(std::string_view text) {
  if (text.empty()) return "\x6a";
  return std::string{'\x6b', static_cast<char>(text.size() >> 8), static_cast<char>(text.size())} +
         std::string(text);
}

}  // namespace

absl::StatusOr<Address> ParseDestination(std::string_view text, const Config& config) {
  const auto* const prefix = FindPrefix(text);
  const auto invalid = [text] {
    return absl::StrCat("'", base::Text(text), "' is not a valid destination");
  };
  if (prefix == nullptr && text.contains('/')) {
    return absl::NotFoundError(invalid() +
                               "; it must begin with /queue/, /amq/queue/, /topic/, /exchange/, "
                               "/temp-queue/ or /reply-queue/");
  }
  const Kind kind = prefix == nullptr ? Kind::kQueue : prefix->second;
  const std::string rest(text.substr(prefix == nullptr ? 0 : prefix->first.size()));
  if (rest.empty()) return absl::InvalidArgumentError(invalid() + ": the name is missing");
  if (kind == Kind::kTemporary || kind == Kind::kReply) return Address{.kind = kind, .key = rest};
  std::vector<std::string> parts = absl::StrSplit(rest, absl::MaxSplits('/', 2));
  if (parts.size() > (kind == Kind::kExchange ? 2U : 1U)) {
    return absl::InvalidArgumentError(invalid() + ": write a slash in a name as %2F");
  }
  for (std::string& part : parts) part = absl::StrReplaceAll(part, {{"%2F", "/"}});
  if (kind == Kind::kExchange)
    return Address{.kind = kind, .exchange = parts[0], .key = parts.size() > 1 ? parts[1] : ""};
  return Address{
      .kind = kind, .exchange = kind == Kind::kTopic ? config.topic_exchange : "", .key = parts[0]};
}

std::string DestinationOf(std::string_view exchange, std::string_view key, const Config& config) {
  if (exchange.empty()) return "/queue/" + EncodeName(key);
  if (exchange == config.topic_exchange) return "/topic/" + EncodeName(key);
  return absl::StrCat("/exchange/", EncodeName(exchange), key.empty() ? "" : "/", EncodeName(key));
}

absl::StatusOr<QueueDeclaration> QueueFor(const Address& destination, const Frame& frame) {
  QueueDeclaration queue;
  if (destination.kind == Kind::kQueue) {
    // In a SEND frame, `persistent` describes the message.
    const bool is_persistent = frame.command == "SEND" || frame.IsTrue("persistent", true);
    queue = {.name = destination.key, .durable = frame.IsTrue("durable", is_persistent)};
  } else {
    queue = {.name = frame.Get("x-queue-name"),
             .durable = frame.IsTrue("durable") || frame.IsTrue("persistent")};
    if (queue.name.empty() && queue.durable)
      queue.name = DurableQueueName(destination.key, frame.Get("id"));
  }
  // The broker would remove them from the name, and then not find the queue.
  if (queue.name.find_first_of("\r\n") != std::string::npos)
    return absl::InvalidArgumentError("the name of a queue must not contain line ends");
  queue.auto_delete = frame.IsTrue("auto-delete", destination.kind != Kind::kQueue);
  // No other connection can know a generated name.
  queue.exclusive = frame.IsTrue("exclusive", queue.name.empty());
  for (const std::string_view name : kTextArguments) {
    if (const std::string* const value = frame.Find(name)) queue.arguments.Set(name, *value);
  }
  for (const std::string_view name : kNumberArguments) {
    const std::string* const value = frame.Find(name);
    int64_t number = 0;
    if (value != nullptr && !absl::SimpleAtoi(*value, &number))
      return BadHeader(name, "a whole number");
    if (value != nullptr) queue.arguments.Set(name, number);
  }
  return queue;
}

absl::StatusOr<amqp::Table> StreamArgumentsOf(const Frame& subscribe) {
  amqp::Table arguments;
  if (const std::string* const start = subscribe.Find("x-stream-offset")) {
    absl::string_view rest = *start;
    const bool is_time = absl::ConsumePrefix(&rest, "timestamp=");
    int64_t number = 0;
    if (!is_time && !absl::ConsumePrefix(&rest, "offset=")) {
      arguments.Set("x-stream-offset", *start);
    } else if (!absl::SimpleAtoi(rest, &number) || number < 0) {
      return BadHeader("x-stream-offset", "first, last, next, offset=NUMBER or timestamp=SECONDS");
    } else if (is_time) {
      arguments.Set("x-stream-offset", amqp::Timestamp{static_cast<uint64_t>(number)});
    } else {
      arguments.Set("x-stream-offset", number);
    }
  }
  if (const std::string* const filter = subscribe.Find("x-stream-filter")) {
    amqp::Array values;
    for (const absl::string_view each : absl::StrSplit(*filter, ',')) {
      values.emplace_back(std::string(each));
    }
    arguments.Set("x-stream-filter", std::move(values));
  }
  if (subscribe.IsTrue("x-stream-match-unfiltered"))
    arguments.Set("x-stream-match-unfiltered", true);
  return arguments;
}

std::string DurableQueueName(std::string_view key, std::string_view id) {
  const std::string pair = absl::StrCat("\x83\x68\x02", ErlangString(key), ErlangString(id));
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest = {};
  unsigned int size = 0;
  EVP_Digest(pair.data(), pair.size(), digest.data(), &size, EVP_md5(), nullptr);
  return "stomp-subscription-" +
         absl::WebSafeBase64Escape({reinterpret_cast<const char*>(digest.data()), size});
}

absl::StatusOr<amqp::Properties> PropertiesOf(const Frame& send) {
  amqp::Properties properties;
  std::vector<amqp::Table::Field> others;
  for (const auto& [name, value] : send.headers) {
    const auto* const text =
        std::ranges::find(kTextProperties, name, [](const auto& each) { return each.first; });
    uint64_t number = 0;
    const bool is_number = absl::SimpleAtoi(value, &number);
    if (text != kTextProperties.end()) {
      if (value.size() > UINT8_MAX) return BadHeader(name, "at most 255 bytes long");
      properties.*text->second = value;
    } else if (name == "priority") {
      if (!is_number || number > UINT8_MAX) return BadHeader(name, "a number from 0 to 255");
      properties.priority = static_cast<uint8_t>(number);
    } else if (name == "timestamp") {
      if (!is_number) return BadHeader(name, "a number of seconds");
      properties.timestamp = number;
    } else if (name == "message-id") {
      return BadHeader(name, "left to the broker; use amqp-message-id");
    } else if (name.size() > UINT8_MAX) {
      return absl::InvalidArgumentError("the name of a header is longer than 255 bytes");
    } else if (name != "destination" && name != "persistent") {
      others.emplace_back(name, value);
    }
  }
  if (send.IsTrue("persistent")) properties.delivery_mode = amqp::kPersistent;
  properties.headers = amqp::Table::FromFields(std::move(others));
  return properties;
}

void AppendHeaders(const amqp::Properties& properties, std::string* head) {
  for (const auto& [name, property] : kTextProperties) {
    const std::optional<std::string>& value = properties.*property;
    if (!value) continue;
    const bool is_queue_name = name == "reply-to" && FindPrefix(*value) == nullptr;
    AppendHeader(name, is_queue_name ? "/reply-queue/" + *value : *value, head);
  }
  if (properties.delivery_mode == amqp::kPersistent) AppendHeader("persistent", "true", head);
  if (properties.priority) AppendHeader("priority", std::to_string(*properties.priority), head);
  if (properties.timestamp) AppendHeader("timestamp", std::to_string(*properties.timestamp), head);
  if (!properties.headers) return;
  for (const auto& [name, value] : *properties.headers) {
    // A header must not pose as a property, especially not as the checked user-id.
    const auto is_property = [&header = name](const auto& each) { return each.first == header; };
    if (std::ranges::count(kOwnHeaders, name) > 0 ||
        std::ranges::any_of(kTextProperties, is_property))
      continue;
    if (const std::string* const text = value.AsString()) AppendHeader(name, *text, head);
    if (const std::optional<int64_t> number = value.AsInteger())
      AppendHeader(name, std::to_string(*number), head);
  }
}

}  // namespace warren::broker::stomp
