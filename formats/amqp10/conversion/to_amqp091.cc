#include "formats/amqp10/conversion/to_amqp091.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/text/percent_encoding.h"
#include "formats/amqp10/conversion/names.h"
#include "formats/amqp10/conversion/table_writer.h"

namespace warren::amqp10 {
namespace {

// Leaves room for x-stream-offset and the two ids.
constexpr size_t kCollectedFieldsMax = amqp::kTableFieldsMax - 3;

base::Bytes SliceOf(const base::Bytes& whole, std::string_view part) {
  if (part.empty()) return {};
  return whole.Slice(static_cast<size_t>(part.data() - whole.data()), part.size());
}

std::string_view ShortName(const Value& name, std::string_view otherwise) {
  return name.AsBytes().value_or(otherwise).substr(0, amqp::kShortStringMax);
}

}  // namespace

base::Bytes BodyOf(const base::Bytes& message, const Sections& sections) {
  if (sections.body_kind != Section::kData) return SliceOf(message, sections.body);
  if (sections.body_sections == 1) return SliceOf(message, sections.first_body_section.data());
  base::BytesBuilder joined(sections.body.size());
  Decoder decoder(sections.body);
  while (const std::optional<Value> data = decoder.Next()) joined.Append(data->data());
  return joined.Freeze();
}

Amqp091Message ToAmqp091::Convert(const base::Bytes& message, const Options& options) {
  Sections sections;
  const bool is_amqp = Sections::Parse(message.view(), &sections) == SectionsFault::kNone;
  return Convert(message, is_amqp ? &sections : nullptr, options);
}

Amqp091Message ToAmqp091::Convert(const base::Bytes& message, const Sections* parsed,
                                  const Options& options) {
  static constexpr Sections kNone = {};
  const bool is_amqp = parsed != nullptr;
  const Sections& sections = is_amqp ? *parsed : kNone;

  fields_.clear();
  const Annotations annotations = CollectAnnotations(sections.message_annotations);
  CollectApplicationProperties(sections.application_properties, options);
  flags_ = 0;
  out_.assign(sizeof(flags_), '\0');
  PutAllButHeaders(sections, annotations, options);
  InsertHeaders(options);
  amqp::PutInteger(out_.data(), flags_);
  return {.exchange = ShortName(annotations.exchange, ""),
          .routing_key = ShortName(annotations.routing_key, options.default_routing_key),
          .properties = out_,
          .body = is_amqp ? BodyOf(message, sections) : message};
}

void ToAmqp091::AddField(std::string_view name, Origin origin, const Value& value) {
  if (origin > Origin::kId && fields_.size() >= kCollectedFieldsMax) return;
  fields_.push_back({name, origin, static_cast<uint32_t>(fields_.size()), value});
}

ToAmqp091::Annotations ToAmqp091::CollectAnnotations(const Value& map) {
  Annotations annotations;
  for (Elements elements = map.elements(); !elements.AtEnd();) {
    const std::string_view name = elements.Next().AsText().value_or("");
    const Value value = elements.Next();
    if (name == kExchangeAnnotation) {
      annotations.exchange = value;
    } else if (name == kRoutingKeyAnnotation) {
      annotations.routing_key = value;
    } else if (name == kCcAnnotation) {
      AddField(kCcHeader, Origin::kAnnotation, value);
    } else if (name == kDeathsAnnotation) {
      AddField(kDeathsHeader, Origin::kDeaths, value);
    } else if (name.starts_with("x-basic-")) {
      if (name == kTypeAnnotation) annotations.type = value;
      if (name == "x-basic-delivery-mode") annotations.delivery_mode = value;
      if (name == "x-basic-priority") annotations.priority = value;
      if (name == "x-basic-expiration") annotations.expiration = value;
    } else if (name.starts_with(kAnnotationPrefix)) {
      AddField(name, Origin::kAnnotation, value);
    }
  }
  return annotations;
}

void ToAmqp091::CollectApplicationProperties(const Value& map, const Options& options) {
  for (Elements elements = map.elements(); !elements.AtEnd();) {
    const std::optional<std::string_view> name = elements.Next().AsText();
    const Value value = elements.Next();
    if (!name || (options.is_published && (name == kCcHeader || name == "BCC" ||
                                           name == "x-warren-only-queues" || IsOfProducer(*name))))
      continue;
    AddField(*name, Origin::kApplicationProperty, value);
  }
}

void ToAmqp091::PutText(amqp::Property property, std::optional<std::string_view> text) {
  if (!text || text->size() > amqp::kShortStringMax) return;
  flags_ |= amqp::PropertiesView::FlagOf(property);
  out_.push_back(static_cast<char>(text->size()));
  out_.append(*text);
}

void ToAmqp091::PutOctet(amqp::Property property, std::optional<uint64_t> value) {
  if (!value || *value > UINT8_MAX) return;
  flags_ |= amqp::PropertiesView::FlagOf(property);
  out_.push_back(static_cast<char>(*value));
}

void ToAmqp091::PutDecimal(amqp::Property property, uint64_t value) {
  const absl::AlphaNum digits(value);
  PutText(property, std::string_view(digits.data(), digits.size()));
}

void ToAmqp091::PutId(amqp::Property property, std::string_view header_name, const Value& id) {
  if (const std::optional<uint64_t> number = id.AsUnsigned()) return PutDecimal(property, *number);
  if (id.type() == Type::kUuid) {
    const UuidUrn urn = FormatUuidUrn(id.data());
    return PutText(property, std::string_view(urn.data(), urn.size()));
  }
  if (id.AsText() && id.data().size() <= amqp::kShortStringMax) return PutText(property, id.data());
  if (id.AsBytes()) AddField(header_name, Origin::kId, id);
}

void ToAmqp091::PutReplyTo(const Value& address) {
  const std::optional<std::string_view> text = address.AsBytes();
  if (!text || !text->starts_with(kQueueAddressPrefix)) {
    return PutText(amqp::Property::kReplyTo, text);
  }
  const std::string_view queue = text->substr(kQueueAddressPrefix.size());
  if (!queue.contains('%')) return PutText(amqp::Property::kReplyTo, queue);
  const std::optional<std::string> decoded = base::DecodePercent(queue);
  PutText(amqp::Property::kReplyTo, decoded ? std::string_view(*decoded) : *text);
}

void ToAmqp091::PutAllButHeaders(const Sections& sections, const Annotations& annotations,
                                 const Options& options) {
  using amqp::Property;
  const bool has_header = !sections.header.is_null();
  const Header header = Header::Of(sections.header);
  const Properties properties = Properties::Of(sections.properties);

  PutText(Property::kContentType, properties.content_type.AsBytes());
  PutText(Property::kContentEncoding, properties.content_encoding.AsBytes());
  headers_at_ = out_.size();
  if (const std::optional<bool> is_durable = header.durable.AsBool()) {
    if (*is_durable || !options.is_published)
      PutOctet(Property::kDeliveryMode, *is_durable ? amqp::kPersistent : 1);
  } else if (!has_header) {
    PutOctet(Property::kDeliveryMode, annotations.delivery_mode.AsUnsigned());
  }
  PutOctet(Property::kPriority, (has_header ? header.priority : annotations.priority).AsUnsigned());
  PutId(Property::kCorrelationId, "x-correlation-id", properties.correlation_id);
  PutReplyTo(properties.reply_to);
  if (const std::optional<uint64_t> ttl =
          options.ttl_ms ? options.ttl_ms : header.ttl.AsUnsigned()) {
    PutDecimal(Property::kExpiration, *ttl);
  } else if (!has_header) {
    PutText(Property::kExpiration, annotations.expiration.AsBytes());
  }
  PutId(Property::kMessageId, "x-message-id", properties.message_id);
  if (const std::optional<int64_t> ms = properties.creation_time.AsTimestamp()) {
    flags_ |= amqp::PropertiesView::FlagOf(Property::kTimestamp);
    amqp::PutInteger(amqp::ExtendBy(&out_, sizeof(uint64_t)), static_cast<uint64_t>(*ms / 1000));
  }
  const bool is_body_encoded = sections.body_kind && sections.body_kind != Section::kData;
  // RabbitMQ before 3.13 wrote no header section, and these two as application properties.
  const auto text_or_old = [&](const Value& value, std::string_view old_name) {
    if (has_header || !value.is_null()) return value.AsBytes();
    const auto old = std::ranges::find(fields_, old_name, &Field::name);
    if (old == fields_.end() || !old->value.AsBytes()) return value.AsBytes();
    const std::optional<std::string_view> text = old->value.AsBytes();
    fields_.erase(old);
    return text;
  };
  PutText(Property::kType,
          is_body_encoded ? kEncodedBodyType : text_or_old(annotations.type, kTypeAnnotation));
  PutText(Property::kUserId, properties.user_id.AsBytes());
  PutText(Property::kAppId, text_or_old(properties.group_id, "x-basic-app-id"));
}

// The headers are written last, because they get the room that the other properties leave.
void ToAmqp091::InsertHeaders(const Options& options) {
  if (options.stream_offset) AddField(kStreamOffsetName, Origin::kOffset, Value());
  std::sort(fields_.begin(), fields_.end(), [](const Field& a, const Field& b) {
    return std::tie(a.name, a.origin, a.position) < std::tie(b.name, b.origin, b.position);
  });
  const auto same_name = [](const Field& a, const Field& b) { return a.name == b.name; };
  fields_.erase(std::unique(fields_.begin(), fields_.end(), same_name), fields_.end());

  const size_t room =
      std::max<size_t>(options.properties_bytes_max, kPropertiesBytesMin) - out_.size();
  size_t reserved = options.stream_offset ? TableWriter::LongFieldSize(kStreamOffsetName) : 0;
  headers_.assign(sizeof(uint32_t), '\0');
  for (const Field& field : fields_) {
    if (field.origin == Origin::kOffset) reserved = 0;
    TableWriter table(&headers_, room - reserved);
    if (field.origin == Origin::kOffset) {
      table.LongField(field.name, static_cast<int64_t>(*options.stream_offset));
    } else if (field.origin == Origin::kId) {
      table.IdField(field.name, field.value);
    } else if (field.origin == Origin::kDeaths) {
      table.DeathsField(field.name, field.value);
    } else {
      table.Field(field.name, field.value);
    }
  }
  const auto size = static_cast<uint32_t>(headers_.size() - sizeof(uint32_t));
  if (size == 0) return;
  amqp::PutInteger(headers_.data(), size);
  flags_ |= amqp::PropertiesView::FlagOf(amqp::Property::kHeaders);
  out_.insert(headers_at_, headers_);
}

}  // namespace warren::amqp10
