#include "links/amqp10/translated_messages.h"

#include "amqp/properties.h"
#include "broker/messages/sections.h"
#include "formats/amqp10/conversion/envelope.h"

namespace warren::links {

TranslatedMessages::Sent TranslatedMessages::ToServer(const Published& message, Route route,
                                                      const amqp10::Edits& edits) {
  const auto properties =
      amqp::PropertiesView::Parse(message.properties).value_or(amqp::PropertiesView());
  amqp10::FromAmqp091::Options options{.has_route = route == Route::kInAnnotations};
  message_ = base::Bytes::Copy(message.body);
  amqp10::Sections sections;
  amqp10::Edits all = edits;
  if (broker::HasSections(message.properties) &&
      amqp10::Sections::Parse(message_.view(), &sections, amqp10::kMessageElementsMax) ==
          amqp10::SectionsFault::kNone &&
      sections.body_sections > 0) {
    std::string encoded;
    amqp10::Envelope::Encode(message_.view(), sections, 0, &encoded);
    const base::BytesChain body(amqp10::BodyOf(message_, sections));
    const amqp10::Envelope envelope = *amqp10::Envelope::Parse(encoded, body.size());
    options.envelope = &envelope;
    all.removes_user_id =
        !amqp10::Properties::Of(sections.properties).user_id.is_null() && !properties.user_id();
    bytes_ =
        from_amqp091_.Convert(message.exchange, message.routing_key, properties, body, options);
    body_ = envelope.AfterFirstPrefix(body).Flatten();
  } else if (broker::HasSections(message.properties)) {
    return {{}, message_.view()};  // The server decides about what the source has accepted.
  } else {
    bytes_ = from_amqp091_.Convert(message.exchange, message.routing_key, properties,
                                   base::BytesChain(message_), options);
    body_ = message_;
  }
  if (all.empty()) return {bytes_, body_.view()};
  bytes_ += body_.view();
  if (amqp10::Sections::Parse(bytes_, &sections) == amqp10::SectionsFault::kNone)
    bytes_ = amqp10::Edit(bytes_, sections, all);
  return {bytes_, {}};
}

TranslatedMessages::Received TranslatedMessages::ToClient(std::string_view message, Body body) {
  constexpr uint32_t kPropertiesBytesMax = 120 << 10;  // Links add headers.
  constexpr std::string_view kCountHeader = "x-delivery-count";
  message_ = base::Bytes::Copy(message);
  amqp10::Sections sections;
  const bool is_valid =
      amqp10::Sections::Parse(message_.view(), &sections, amqp10::kMessageElementsMax) ==
      amqp10::SectionsFault::kNone;
  const amqp10::Amqp091Message converted =
      to_amqp091_.Convert(message_, is_valid ? &sections : nullptr,
                          {.properties_bytes_max = kPropertiesBytesMax, .is_published = true});
  const amqp10::Header header = amqp10::Header::Of(is_valid ? sections.header : amqp10::Value());
  const uint64_t failures = header.delivery_count.AsUnsigned().value_or(0);
  const bool has_sections = body == Body::kSections && (!is_valid || sections.body_sections > 0);
  body_ = has_sections ? message_ : converted.body;
  Received received{{converted.exchange, converted.routing_key, converted.properties, body_.view()},
                    failures > 0 || header.first_acquirer.AsBool() == false};
  std::string_view& properties = received.content.properties;
  // RabbitMQ before 4.3 has an annotation, which counts all returns.
  const amqp10::Value count =
      sections.message_annotations.Find(kCountHeader).value_or(amqp10::Value());
  if (failures > count.AsUnsigned().value_or(static_cast<uint64_t>(count.AsSigned().value_or(0)))) {
    amqp::Properties decoded = amqp::Properties::DecodeValid(properties);
    if (!decoded.headers) decoded.headers.emplace();
    decoded.headers->Set(kCountHeader, static_cast<int64_t>(failures));
    properties = bytes_ = decoded.Encode();
  }
  if (has_sections || broker::MentionsSections(properties))
    properties = bytes_ = broker::MarkSections(properties, has_sections);
  return received;
}

}  // namespace warren::links
