#include "formats/amqp10/conversion/from_amqp091.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <optional>

#include "absl/strings/numbers.h"

#include "amqp/wire.h"
#include "base/text/percent_encoding.h"
#include "base/text/text.h"
#include "base/text/utf8.h"
#include "formats/amqp10/conversion/names.h"
#include "formats/amqp10/sections.h"

namespace warren::amqp10 {
namespace {

static_assert(amqp::kTableDepthMax <= kDepthMax, "Decoder must accept all converted headers");

// Longer strings become binaries without being checked, as in RabbitMQ.
constexpr size_t kCheckedTextBytesMax = 4096;

bool IsText(std::string_view bytes) {
  return bytes.size() <= kCheckedTextBytesMax && !bytes.contains('\0') && base::IsUtf8(bytes);
}

void WriteStringOrBinary(std::string_view bytes, Writer* writer) {
  IsText(bytes) ? writer->String(bytes) : writer->Binary(bytes);
}

// Returns nullopt if the milliseconds do not fit, as when a publisher has sent nanoseconds.
std::optional<int64_t> MillisecondsOf(uint64_t seconds) {
  const auto value = static_cast<int64_t>(seconds);
  if (value > INT64_MAX / 1000 || value < INT64_MIN / 1000) return std::nullopt;
  return value * 1000;
}

void WriteDecimalText(uint8_t scale, uint32_t unscaled, Writer* writer) {
  std::array<char, 2 + UINT8_MAX> text = {};  // At most "0." and `scale` digits.
  size_t begin = text.size();
  for (int digits = 0; digits <= scale || unscaled != 0; ++digits, unscaled /= 10) {
    if (digits == scale && digits != 0) text[--begin] = '.';
    text[--begin] = static_cast<char>('0' + unscaled % 10);
  }
  writer->String(std::string_view(text.data() + begin, text.size() - begin));
}

void WriteFieldValue(char tag, std::string_view raw, Writer* writer);

void WriteArrayAsList(std::string_view values, Writer* writer) {
  const Writer::Open list = writer->BeginList();
  while (!values.empty()) {
    const size_t size = amqp::ValueSize(values[0], values.substr(1));
    WriteFieldValue(values[0], values.substr(1, size), writer);
    values.remove_prefix(1 + size);
  }
  writer->End(list);
}

// Requires: the value is part of a valid table.
void WriteFieldValue(char tag, std::string_view raw, Writer* writer) {
  amqp::WireReader reader(raw);
  switch (tag) {
    case 't':
      return writer->Bool(reader.Octet() != 0);
    case 'b':
      return writer->Byte(static_cast<int8_t>(reader.Octet()));
    case 'B':
      return writer->Ubyte(reader.Octet());
    case 's':
      return writer->Short(static_cast<int16_t>(reader.Short()));
    case 'u':
      return writer->Ushort(reader.Short());
    case 'I':
      return writer->Int(static_cast<int32_t>(reader.Long()));
    case 'i':
      return writer->Uint(reader.Long());
    case 'l':
    case 'L':
      return writer->Long(static_cast<int64_t>(reader.LongLong()));
    case 'f':
      return writer->Float(std::bit_cast<float>(reader.Long()));
    case 'd':
      return writer->Double(std::bit_cast<double>(reader.LongLong()));
    case 'D': {
      const uint8_t scale = reader.Octet();
      return WriteDecimalText(scale, reader.Long(), writer);
    }
    case 'T': {
      const uint64_t seconds = reader.LongLong();
      const std::optional<int64_t> ms = MillisecondsOf(seconds);
      return ms ? writer->Timestamp(*ms) : writer->Ulong(seconds);
    }
    case 'S':
      return WriteStringOrBinary(reader.LongString(), writer);
    case 'x':
      return writer->Binary(reader.LongString());
    case 'A':
      return WriteArrayAsList(reader.LongString(), writer);
    case 'F':
      return WriteTable(amqp::TableView(reader.LongString()), Type::kSymbol, writer);
    default:
      return writer->Null();
  }
}

// Returns at least 1, because some clients take 0 for no limit.
uint32_t RemainingTtl(uint32_t ttl, uint64_t waited_ms, const amqp::PropertiesView& properties) {
  constexpr uint64_t kTransitMsMax = 1000;
  // The time begins after a delay, which an exchange leaves in the header as a negative number.
  const auto header = properties.headers().value_or(amqp::TableView()).Find("x-delay");
  if (const int64_t delay = header ? header->AsInteger().value_or(0) : 0; delay < 0)
    waited_ms -= std::min(waited_ms, 0 - static_cast<uint64_t>(delay));
  // The queue has not expired it, so it has counted from a later time, as after a restore.
  if (waited_ms > ttl + kTransitMsMax) return ttl;
  return ttl - static_cast<uint32_t>(std::min<uint64_t>(ttl - 1, waited_ms));
}

void WriteHeaderSection(const amqp::PropertiesView& properties, const FromAmqp091::Options& options,
                        Writer* writer) {
  const FromAmqp091::Delivery* const delivery = options.delivery;
  DescribeSection(Section::kHeader, writer);
  const Writer::Open list = writer->BeginList();
  writer->Bool(properties.delivery_mode() == amqp::kPersistent);
  const std::optional<uint8_t> priority = properties.priority();
  priority ? writer->Ubyte(*priority) : writer->Null();
  const std::optional<std::string_view> expiration = properties.expiration();
  uint32_t ttl = 0;
  const bool has_ttl = expiration && absl::SimpleAtoi(base::Text(*expiration), &ttl);
  const uint64_t arrived_ms = options.envelope == nullptr ? 0 : options.envelope->arrived_ms;
  if (ttl > 0 && arrived_ms > 0 && delivery != nullptr && delivery->now_ms > arrived_ms)
    ttl = RemainingTtl(ttl, delivery->now_ms - arrived_ms, properties);
  has_ttl ? writer->Uint(ttl) : writer->Null();
  if (delivery != nullptr) {
    writer->Bool(delivery->is_first && !options.has_deaths);
    writer->Uint(delivery->failures);
  }
  writer->EndFields(list);
}

bool IsWrittenByLinks(std::string_view name) {
  return name == "x-received-from" || name.starts_with("x-shovelled") ||
         name.starts_with("x-opt-shovel") || name.starts_with("x-refused-") ||
         name.starts_with("x-original-") || name == "x-warren-only-queues";
}

// A symbol has only ASCII.
bool IsSymbol(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return (c & 0x80) == 0; });
}
bool IsAnnotation(std::string_view name) {
  return name.starts_with(kAnnotationPrefix) && IsSymbol(name);
}

bool IsDeathMark(std::string_view name) {
  return name.starts_with("x-first-death-") || name.starts_with("x-last-death-");
}

std::string_view TextOrEmpty(const amqp::Value& value) {
  const std::string* const text = value.AsString();
  return text != nullptr && base::IsUtf8(*text) ? std::string_view(*text) : "";
}

// x-death has no time of the last death, so that is known only if it is also the first one.
void WriteDeathField(const amqp::Table& death, const amqp::Table::Field& field, Writer* writer) {
  const auto& [name, value] = field;
  uint32_t ttl = 0;
  if (name == "queue" || name == "exchange" || name == "reason") {
    writer->Symbol(name);
    name == "reason" ? writer->Symbol(TextOrEmpty(value)) : writer->String(TextOrEmpty(value));
  } else if (name == "count") {
    writer->Symbol(name);
    writer->Ulong(static_cast<uint64_t>(value.AsInteger().value_or(1)));
  } else if (name == "routing-keys" && value.AsArray() != nullptr) {
    writer->Symbol(name);
    const Writer::Open keys = writer->BeginArray(Type::kString);
    for (const amqp::Value& key : *value.AsArray()) writer->String(TextOrEmpty(key));
    writer->End(keys);
  } else if (name == "original-expiration" &&
             absl::SimpleAtoi(base::Text(TextOrEmpty(value)), &ttl)) {
    writer->Symbol("ttl");
    writer->Uint(ttl);
  } else if (const auto* const time = std::get_if<amqp::Timestamp>(&value.data);
             time && name == "time") {
    const amqp::Value* const count = death.Find("count");
    writer->Symbol("first-time");
    writer->Timestamp(MillisecondsOf(time->seconds).value_or(0));
    if (count == nullptr || count->AsInteger() != 1) return;
    writer->Symbol("last-time");
    writer->Timestamp(MillisecondsOf(time->seconds).value_or(0));
  }
}

void WriteDeaths(const amqp::PropertiesView& properties, Writer* writer) {
  const std::optional<amqp::Value> deaths =
      properties.headers().value_or(amqp::TableView()).Find(kDeathsHeader);
  if (!deaths || deaths->AsArray() == nullptr) return;
  writer->Symbol(kDeathsAnnotation);
  const Writer::Open array = writer->BeginArray(Type::kMap);
  for (const amqp::Value& each : *deaths->AsArray()) {
    if (each.AsTable() == nullptr) continue;
    const Writer::Open map = writer->BeginMap();
    for (const auto& field : *each.AsTable()) WriteDeathField(*each.AsTable(), field, writer);
    writer->End(map);
  }
  writer->End(array);
}

void WriteId(std::optional<std::string_view> id, Writer* writer) {
  if (!id) return writer->Null();
  const std::optional<Uuid> uuid = ParseUuidUrn(*id);
  if (!uuid) return WriteStringOrBinary(*id, writer);
  writer->Opaque(Type::kUuid, std::string_view(uuid->data(), uuid->size()));
}

bool HasFieldOfPropertiesSection(const amqp::PropertiesView& properties) {
  using amqp::Property;
  for (const Property property :
       {Property::kMessageId, Property::kUserId, Property::kReplyTo, Property::kCorrelationId,
        Property::kContentType, Property::kContentEncoding, Property::kTimestamp,
        Property::kAppId}) {
    if (properties.Has(property)) return true;
  }
  return false;
}

// Refuses all other sections, because a publisher could forge a user id with them.
bool HasOnlyBodySections(const base::BytesChain& body) {
  const base::Bytes bytes = body.Flatten();
  Sections sections;
  return !bytes.empty() &&
         Sections::Parse(bytes.view(), &sections, kMessageElementsMax) == SectionsFault::kNone &&
         sections.body.size() == bytes.size() && HasValidTextInSections(bytes.view());
}

}  // namespace

void WriteTable(amqp::TableView table, Type key_type, Writer* writer) {
  const Writer::Open map = writer->BeginMap();
  table.ForEach([&](std::string_view name, char tag, std::string_view raw) {
    if (!base::IsUtf8(name)) return true;
    key_type == Type::kSymbol ? writer->Symbol(name) : writer->String(name);
    WriteFieldValue(tag, raw, writer);
    return true;
  });
  writer->End(map);
}

std::string_view FromAmqp091::Convert(std::string_view exchange, std::string_view routing_key,
                                      const amqp::PropertiesView& properties,
                                      const base::BytesChain& body, const Options& options) {
  const Envelope* const envelope = options.envelope;
  out_.clear();
  Writer writer(&out_);
  CollectFields(properties);
  const std::optional<std::string_view> type =
      envelope == nullptr ? properties.Text(amqp::Property::kType) : std::nullopt;
  const bool is_body_encoded = type == kEncodedBodyType && HasOnlyBodySections(body);

  WriteHeaderSection(properties, options, &writer);

  DescribeSection(Section::kMessageAnnotations, &writer);
  const Writer::Open annotations = writer.BeginMap();
  if (options.has_route) {
    writer.Symbol(kExchangeAnnotation);
    WriteStringOrBinary(exchange, &writer);
    writer.Symbol(kRoutingKeyAnnotation);
    WriteStringOrBinary(routing_key, &writer);
  }
  if (type && !is_body_encoded) {
    writer.Symbol(kTypeAnnotation);
    WriteStringOrBinary(*type, &writer);
  }
  if (options.has_deaths) WriteDeaths(properties, &writer);
  if (options.delivery != nullptr && options.delivery->stream_offset) {
    writer.Symbol(kStreamOffsetName);
    writer.Long(static_cast<int64_t>(*options.delivery->stream_offset));
  }
  envelope == nullptr ? WriteAnnotationFields(options, &writer)
                      : WriteAnnotationsOfEnvelope(options, &writer);
  writer.End(annotations);
  if (envelope != nullptr) return out_.append(envelope->head).append(envelope->FirstPrefix());

  if (HasFieldOfPropertiesSection(properties)) WriteProperties(properties, &writer);
  WriteApplicationProperties(&writer);
  if (!is_body_encoded) {
    DescribeSection(Section::kData, &writer);
    writer.BinaryPrefix(body.size());
  }
  return out_;
}

// A table may repeat a name, but a map must not repeat a key. The first field is kept.
void FromAmqp091::CollectFields(const amqp::PropertiesView& properties) {
  fields_.clear();
  header_count_ = 0;
  const std::optional<amqp::TableView> headers = properties.headers();
  if (!headers || !headers->IsValid()) return;
  headers->ForEach([this](std::string_view name, char tag, std::string_view raw) {
    ++header_count_;
    if (base::IsUtf8(name)) fields_.push_back({name, tag, raw});
    return true;
  });
  std::sort(fields_.begin(), fields_.end(), [](const Field& a, const Field& b) {
    const int order = a.name.compare(b.name);
    return order != 0 ? order < 0 : a.name.data() < b.name.data();
  });
  const auto same_name = [](const Field& a, const Field& b) { return a.name == b.name; };
  fields_.erase(std::unique(fields_.begin(), fields_.end(), same_name), fields_.end());
}

const FromAmqp091::Field* FromAmqp091::FindField(std::string_view name) const {
  const auto found = std::ranges::lower_bound(fields_, name, {}, &Field::name);
  return found != fields_.end() && found->name == name ? &*found : nullptr;
}

bool FromAmqp091::IsWrittenByBroker(std::string_view annotation, const Options& options) const {
  if (annotation == kStreamOffsetName)
    return options.delivery != nullptr && options.delivery->stream_offset;
  if (annotation == kDeathsAnnotation || annotation == kDeathsHeader) return options.has_deaths;
  // The header has the count of this queue. An annotation is that of an earlier one.
  if (annotation == "x-delivery-count") return options.delivery != nullptr;
  return annotation == kExchangeAnnotation || annotation == kRoutingKeyAnnotation;
}

// Dead-lettering, links and interceptors change only the headers, so these replace the publisher's
// values.
void FromAmqp091::WriteAnnotationsOfEnvelope(const Options& options, Writer* writer) const {
  constexpr std::string_view kReceivedTime = "x-opt-rabbitmq-received-time";
  const auto is_in_headers = [&options](std::string_view name) {
    return name == "x-routed-by" || IsWrittenByLinks(name) ||
           (options.has_deaths && IsDeathMark(name));
  };
  for (const auto& [name, tag, raw] : fields_) {
    if (!is_in_headers(name) || !IsSymbol(name)) continue;
    writer->Symbol(name);
    WriteFieldValue(tag, raw, writer);
  }
  const Field* time = FindField("timestamp_in_ms");
  if (time != nullptr && time->tag != 'l') time = nullptr;
  if (time != nullptr) {
    writer->Symbol(kReceivedTime);
    writer->Timestamp(static_cast<int64_t>(amqp::WireReader(time->raw).LongLong()));
  }
  const Value map = Decoder(options.envelope->annotations).Next().value_or(Value());
  for (Elements elements = map.elements(); !elements.AtEnd();) {
    const Value key = elements.Next();
    const Value value = elements.Next();
    const std::string_view name = key.AsText().value_or("");
    const bool is_replaced = is_in_headers(name) || (time != nullptr && name == kReceivedTime) ||
                             (name == kCcAnnotation && FindField(kCcHeader) == nullptr);
    if (is_replaced || IsWrittenByBroker(name, options) || IsOfProducer(name)) continue;
    writer->Copy(key);
    writer->Copy(value);
  }
}

void FromAmqp091::WriteAnnotationFields(const Options& options, Writer* writer) const {
  for (const auto& [name, tag, raw] : fields_) {
    const bool is_cc = name == kCcHeader && tag == 'A';
    const bool is_reserved =
        IsWrittenByBroker(name, options) || name == kTypeAnnotation || name == kCcAnnotation;
    if (!is_cc && (is_reserved || !IsAnnotation(name))) continue;
    writer->Symbol(is_cc ? kCcAnnotation : name);
    WriteFieldValue(tag, raw, writer);
  }
}

void FromAmqp091::WriteProperties(const amqp::PropertiesView& properties, Writer* writer) {
  const auto write_text = [&](amqp::Property property, void (Writer::*write)(std::string_view)) {
    const std::optional<std::string_view> text = properties.Text(property);
    const bool fits = text && (write == &Writer::Symbol ? IsSymbol(*text) : base::IsUtf8(*text));
    fits ? (writer->*write)(*text) : writer->Null();
  };
  DescribeSection(Section::kProperties, writer);
  const Writer::Open list = writer->BeginList();
  WriteId(properties.message_id(), writer);
  const std::optional<std::string_view> user_id = properties.user_id();
  user_id ? writer->Binary(*user_id) : writer->Null();
  writer->Null();  // to
  writer->Null();  // subject
  if (const std::optional<std::string_view> queue = properties.reply_to()) {
    address_ = kQueueAddressPrefix;
    const bool is_plain = std::all_of(queue->begin(), queue->end(), base::IsUnreservedInUri);
    writer->String(is_plain ? address_.append(*queue)
                            : address_.append(base::EncodePercent(*queue)));
  } else {
    writer->Null();
  }
  WriteId(properties.correlation_id(), writer);
  write_text(amqp::Property::kContentType, &Writer::Symbol);
  write_text(amqp::Property::kContentEncoding, &Writer::Symbol);
  writer->Null();  // absolute-expiry-time
  const std::optional<uint64_t> seconds = properties.timestamp();
  const std::optional<int64_t> ms = seconds ? MillisecondsOf(*seconds) : std::nullopt;
  ms ? writer->Timestamp(*ms) : writer->Null();
  write_text(amqp::Property::kAppId, &Writer::String);
  writer->EndFields(list);
}

void FromAmqp091::WriteApplicationProperties(Writer* writer) const {
  std::optional<Writer::Open> map;
  for (const auto& [name, tag, raw] : fields_) {
    if (IsAnnotation(name) || tag == 'A' || tag == 'F') continue;
    if (!map) {
      DescribeSection(Section::kApplicationProperties, writer);
      map = writer->BeginMap();
    }
    writer->String(name);
    WriteFieldValue(tag, raw, writer);
  }
  if (map) writer->End(*map);
}

}  // namespace warren::amqp10
