#include "broker/messages/sections.h"

#include "amqp/wire.h"
#include "base/status_macros.h"
#include "broker/messages/mqtt_envelope.h"
#include "formats/amqp10/conversion/envelope.h"
#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/amqp10/published.h"

namespace warren::broker {
namespace {

amqp::PropertiesView ViewOrNone(std::string_view properties) {
  return amqp::PropertiesView::Parse(properties).value_or(amqp::PropertiesView());
}

}  // namespace

bool HasSections(std::string_view properties) {
  return MentionsSections(properties) &&
         ViewOrNone(properties).headers().value_or(amqp::TableView()).Has(kSectionsHeader);
}

std::string MarkSections(std::string_view properties, bool has_sections) {
  const amqp::PropertiesView view = ViewOrNone(properties);
  std::string fields;
  const auto add = [&fields](std::string_view name, char tag, std::string_view value) {
    amqp::PutShortString(amqp::ExtendBy(&fields, amqp::ShortStringSize(name)), name);
    fields.append(1, tag).append(value);
  };
  if (has_sections) add(kSectionsHeader, 't', "\1");
  view.headers()
      .value_or(amqp::TableView())
      .ForEach([&add](std::string_view name, char tag, std::string_view value) {
        if (name != kSectionsHeader) add(name, tag, value);
        return true;
      });
  return view.WithHeaders(fields);
}

bool HasEnvelopeOfSections(const MessageHead& head) {
  return !head.envelope.empty() && !mqtt::Envelope::IsIn(head.envelope);
}

base::Bytes ToSections(const MessageHead& head, const base::BytesChain& body) {
  const auto envelope = amqp10::Envelope::Parse(head.envelope, body.size());
  amqp10::FromAmqp091 converter;
  base::BytesChain all(base::Bytes::Copy(converter.Convert(
      head.exchange, head.routing_key, ViewOrNone(head.properties), body,
      {.envelope = envelope ? &*envelope : nullptr, .has_deaths = head.has_deaths})));
  all.Append(envelope ? envelope->AfterFirstPrefix(body) : body);
  return all.Flatten();
}

absl::StatusOr<FromSections> FromSections::Read(std::string_view properties, base::Bytes message,
                                                uint64_t now_ms) {
  const amqp::PropertiesView view = ViewOrNone(properties);
  amqp10::Sections sections;
  WARREN_RETURN_IF_ERROR(amqp10::ParsePublished(message.view(), &sections));
  if (const amqp10::Value user_id = amqp10::Properties::Of(sections.properties).user_id;
      !user_id.is_null() && (!view.user_id() || user_id.AsBytes() != view.user_id())) {
    message = base::Bytes::Copy(amqp10::Edit(message.view(), sections, {.removes_user_id = true}));
    WARREN_RETURN_IF_ERROR(amqp10::ParsePublished(message.view(), &sections));
  }
  FromSections read{.properties = MarkSections(properties, false),
                    .envelope = {},
                    .body = base::BytesChain(amqp10::BodyOf(message, sections)),
                    .parsed_bytes = sections.ParsedBytes(message.size())};
  amqp10::Envelope::Encode(message.view(), sections, view.expiration() ? now_ms : 0,
                           &read.envelope);
  return read;
}

}  // namespace warren::broker
