#include "broker/messages/message.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/coding.h"

namespace warren::broker {
namespace {

constexpr char kVersion = 1;
constexpr char kVersionWithEnvelope = 2;
constexpr uint8_t kHasDeaths = 1;
constexpr uint8_t kHasBlindKeys = 2;

// Bodies up to this size are copied behind the message's head, into one block of memory. A slice
// would keep the whole read buffer of up to 256 KiB in memory as long as the message is in a queue.
constexpr size_t kJoinMax = size_t{32} << 10;

constexpr int64_t kExpirationMax = int64_t{10} * 365 * 86'400 * 1000;  // 10 years, as in RabbitMQ.
constexpr std::string_view kDelayHeader = "x-delay";
constexpr int64_t kDelayMax = UINT32_MAX;  // The limit of RabbitMQ's plugin.

absl::Status Bad(std::string_view what) {
  return absl::InvalidArgumentError(absl::string_view(what.data(), what.size()));
}

// Decodes a number of milliseconds. Errors have RabbitMQ's wording.
absl::StatusOr<uint64_t> ReadExpiration(std::string_view expiration) {
  const absl::string_view text(expiration.data(), expiration.size());
  const auto wrong = [text](std::string_view what) {
    return Bad(absl::StrCat("invalid expiration '", text.substr(0, 64),
                            "': ", absl::string_view(what.data(), what.size())));
  };
  const size_t sign = absl::StartsWith(text, "-") || absl::StartsWith(text, "+") ? 1 : 0;
  const size_t end = std::min(text.find_first_not_of("0123456789", sign), text.size());
  if (end == sign) return wrong("no_integer");
  if (end < text.size()) {
    return wrong(absl::StrCat("{leftover_string,\"", text.substr(end, 64), "\"}"));
  }
  int64_t number = 0;
  if (!absl::SimpleAtoi(text, &number)) number = text[0] == '-' ? INT64_MIN : INT64_MAX;
  if (number < 0) return wrong(absl::StrCat("{value_negative,", text.substr(0, 64), "}"));
  if (number > kExpirationMax) {
    return wrong(absl::StrCat("{value_too_large,", text.substr(0, 64), "}"));
  }
  return static_cast<uint64_t>(number);
}

// Returns the value of a header that must be a non-negative integer.
absl::StatusOr<std::optional<uint64_t>> CountOf(const amqp::TableView& headers,
                                                std::string_view name) {
  const std::optional<amqp::Value> value = headers.Find(name);
  if (!value) return std::optional<uint64_t>();
  const std::optional<int64_t> integer = value->AsInteger();
  if (!integer || *integer < 0) {
    return Bad(absl::StrCat("header '", absl::string_view(name.data(), name.size()),
                            "' must be a whole number that is not negative"));
  }
  return std::optional<uint64_t>(static_cast<uint64_t>(*integer));
}

absl::Status ReadProducer(const amqp::TableView& headers, ProducerOwner owner,
                          queue::NewMessage* message) {
  message->producer = StampOfPosition(headers, owner);
  if (message->producer) return absl::OkStatus();
  const std::optional<amqp::Value> id = headers.Find("x-warren-producer-id");
  if (!id) return absl::OkStatus();
  const std::string* text = id->AsString();
  if (text == nullptr || text->empty() || text->size() > kProducerNameBytesMax) {
    return Bad(absl::StrCat("header 'x-warren-producer-id' must be a string of 1 to ",
                            kProducerNameBytesMax, " bytes"));
  }
  queue::ProducerStamp stamp;
  stamp.producer = ProducerId(owner, *text);
  for (const auto& [name, field] : {std::pair("x-warren-producer-epoch", &stamp.epoch),
                                    std::pair("x-warren-producer-sequence", &stamp.sequence),
                                    std::pair("x-warren-producer-floor", &stamp.floor)}) {
    const auto count = CountOf(headers, name);
    if (!count.ok()) return count.status();
    *field = count->value_or(0);
  }
  if (!headers.Has("x-warren-producer-sequence")) {
    return Bad("header 'x-warren-producer-sequence' is missing beside 'x-warren-producer-id'");
  }
  message->producer = std::move(stamp);
  return absl::OkStatus();
}

// All headers that concern queues contain one of these names. Most messages have none.
bool MayConcernQueues(const amqp::TableView& headers) {
  return headers.bytes().contains("x-warren-") ||
         headers.bytes().contains("x-deduplication-header");
}

}  // namespace

namespace {

size_t PrefixedSize(std::string_view bytes) {
  return base::Varint64Size(bytes.size()) + bytes.size();
}

char* PutPrefixed(char* at, std::string_view bytes) {
  return amqp::PutBytes(base::EncodeVarint64(at, bytes.size()), bytes);
}

size_t HeadSize(const MessageHead& head) {
  return 2 + amqp::ShortStringSize(head.exchange) + amqp::ShortStringSize(head.routing_key) +
         PrefixedSize(head.properties) +
         (head.blind_keys.empty() ? 0 : PrefixedSize(head.blind_keys)) +
         (head.envelope.empty() ? 0 : PrefixedSize(head.envelope));
}

char* PutHead(char* at, const MessageHead& head) {
  *at++ = head.envelope.empty() ? kVersion : kVersionWithEnvelope;
  *at++ = static_cast<char>((head.has_deaths ? kHasDeaths : 0) |
                            (head.blind_keys.empty() ? 0 : kHasBlindKeys));
  at = amqp::PutShortString(at, head.exchange);
  at = amqp::PutShortString(at, head.routing_key);
  at = PutPrefixed(at, head.properties);
  if (!head.blind_keys.empty()) at = PutPrefixed(at, head.blind_keys);
  return head.envelope.empty() ? at : PutPrefixed(at, head.envelope);
}

}  // namespace

std::string JoinKeys(std::span<const std::string> keys) {
  std::string joined;
  for (const std::string& key : keys) base::PutLengthPrefixed(&joined, key);
  return joined;
}

std::vector<std::string> Message::BlindKeys() const {
  std::vector<std::string> keys;
  base::Reader reader(head_.blind_keys);
  while (!reader.AtEnd()) {
    const auto key = reader.LengthPrefixed();
    if (!key) break;
    keys.emplace_back(*key);
  }
  return keys;
}

base::Bytes EncodeMessageHead(const MessageHead& head) {
  base::BytesBuilder out(HeadSize(head));
  PutHead(out.Extend(HeadSize(head)), head);
  return out.Freeze();
}

base::Bytes EncodeMessage(const MessageHead& head, const base::BytesChain& body) {
  const size_t size = HeadSize(head) + body.size();
  base::BytesBuilder out(size);
  body.CopyTo(PutHead(out.Extend(size), head));
  return out.Freeze();
}

void AppendMessage(const MessageHead& head, const base::BytesChain& body, base::BytesChain* out) {
  if (body.size() <= kJoinMax) return out->Append(EncodeMessage(head, body));
  out->Append(EncodeMessageHead(head));
  out->Append(body);
}

base::BytesChain PackMessage(const MessageHead& head, const base::BytesChain& body) {
  base::BytesChain content;
  AppendMessage(head, body, &content);
  return content;
}

absl::StatusOr<Message> Message::Parse(const base::Bytes& content) {
  const std::string_view all = content.view();
  if (all.size() < 2 || (all[0] != kVersion && all[0] != kVersionWithEnvelope)) {
    return absl::DataLossError("a stored message does not begin with a version that is known");
  }
  Message message;
  message.head_.has_deaths = (static_cast<uint8_t>(all[1]) & kHasDeaths) != 0;
  amqp::WireReader names(all.substr(2));
  message.head_.exchange = names.ShortString();
  message.head_.routing_key = names.ShortString();
  if (!names.ok()) return absl::DataLossError("a stored message ends within its names");
  const std::string_view behind = names.rest();
  message.names_ = all.substr(2, all.size() - 2 - behind.size());
  base::Reader reader(behind);
  const std::optional<std::string_view> properties = reader.LengthPrefixed();
  if (!properties) return absl::DataLossError("a stored message ends within its properties");
  message.head_.properties = *properties;
  if ((static_cast<uint8_t>(all[1]) & kHasBlindKeys) != 0) {
    const std::optional<std::string_view> keys = reader.LengthPrefixed();
    if (!keys) return absl::DataLossError("a stored message ends within its keys");
    message.head_.blind_keys = *keys;
  }
  if (all[0] == kVersionWithEnvelope) {
    const std::optional<std::string_view> envelope = reader.LengthPrefixed();
    if (!envelope) return absl::DataLossError("a stored message ends within its envelope");
    message.head_.envelope = *envelope;
  }
  message.body_ = content.Slice(all.size() - reader.remaining());
  return message;
}

queue::Span DelayOf(const amqp::PropertiesView& properties) {
  const std::optional<amqp::TableView> headers = properties.headers();
  if (!headers) return 0;
  const std::optional<amqp::Value> value = headers->Find(kDelayHeader);
  if (!value) return 0;
  std::optional<int64_t> delay = value->AsInteger();
  if (const std::string* text = value->AsString()) {
    int64_t number = 0;
    if (absl::SimpleAtoi(*text, &number)) delay = number;
  }
  if (!delay || *delay <= 0 || *delay > kDelayMax) return 0;
  return static_cast<uint64_t>(*delay) * queue::kMillisecond;
}

void MarkAsDelayed(queue::Span delay, amqp::Properties* properties) {
  if (!properties->headers) properties->headers.emplace();
  properties->headers->Set(kDelayHeader, -static_cast<int64_t>(delay / queue::kMillisecond));
}

absl::StatusOr<queue::NewMessage> DescribeMessage(const amqp::PropertiesView& properties,
                                                  uint64_t body_size, ProducerOwner owner) {
  queue::NewMessage message;
  message.size = static_cast<uint32_t>(body_size);
  message.persistent = properties.delivery_mode() == amqp::kPersistent;
  if (const auto priority = properties.priority()) message.priority = *priority;
  if (const auto expiration = properties.expiration()) {
    const absl::StatusOr<uint64_t> milliseconds = ReadExpiration(*expiration);
    if (!milliseconds.ok()) return milliseconds.status();
    message.ttl = *milliseconds * queue::kMillisecond;
  }
  const std::optional<amqp::TableView> headers = properties.headers();
  if (!headers || !MayConcernQueues(*headers)) return message;
  if (absl::Status status = ReadProducer(*headers, owner, &message); !status.ok()) return status;
  if (const auto id = headers->Find("x-deduplication-header")) {
    const std::string* text = id->AsString();
    if (text == nullptr || text->size() > queue::kDeduplicationIdBytesMax) {
      return Bad("header 'x-deduplication-header' must be a string of at most 255 bytes");
    }
    message.deduplication_id = base::Bytes::Copy(*text);
  }
  return message;
}

}  // namespace warren::broker
