#include "broker/messages/annotations.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>

#include "broker/messages/message.h"
#include "broker/messages/mqtt_envelope.h"
#include "formats/amqp10/conversion/envelope.h"
#include "formats/amqp10/conversion/names.h"
#include "formats/amqp10/conversion/table_writer.h"
#include "formats/amqp10/writer.h"
#include "queue/annotations.h"

namespace warren::broker {
namespace {

using AddedAnnotations = std::map<std::string_view, amqp10::Value>;

std::string AnnotateProperties(const Message& message, const AddedAnnotations& added) {
  // The properties must fit into a frame of the usual size, also with a later x-death.
  constexpr size_t kPropertiesBytesMax = size_t{120} << 10;
  std::string fields;
  amqp10::TableWriter writer(&fields, queue::kAnnotationBytesMax);
  for (const auto& [name, value] : added) writer.Field(name, value);
  amqp::Properties properties = message.DecodeProperties();
  if (!properties.headers) properties.headers.emplace();
  for (const auto& [name, value] : amqp::TableView(fields).Decode().value_or(amqp::Table()))
    properties.headers->Set(name, value);
  std::string encoded = properties.Encode();
  const bool fits =
      encoded.size() <= kPropertiesBytesMax && properties.headers->size() <= amqp::kTableFieldsMax;
  return fits ? encoded : std::string(message.properties());
}

std::string AnnotateEnvelope(amqp10::Envelope envelope, const AddedAnnotations& added) {
  std::string map;
  amqp10::Writer writer(&map);
  const amqp10::Writer::Open open = writer.BeginMap();
  const amqp10::Value earlier =
      amqp10::Decoder(envelope.annotations).Next().value_or(amqp10::Value());
  for (amqp10::Elements elements = earlier.elements(); !elements.AtEnd();) {
    const amqp10::Value key = elements.Next();
    const amqp10::Value value = elements.Next();
    if (added.contains(key.AsText().value_or(""))) continue;
    writer.Copy(key);
    writer.Copy(value);
  }
  for (const auto& [name, value] : added) {
    writer.Symbol(name);
    writer.Copy(value);
  }
  writer.End(open);
  if (amqp10::Decoder(map).Next()) envelope.annotations = map;  // It may have too many elements.
  return envelope.Encode();
}

}  // namespace

bool MayConsumersAnnotate(std::string_view name) {
  constexpr auto kPrefixes =
      std::to_array<std::string_view>({"x-warren-", "x-basic-", "x-first-death-", "x-last-death-",
                                       "x-original-", "x-refused-", "x-shovelled", "x-opt-shovel"});
  constexpr auto kNames = std::to_array<std::string_view>(
      {amqp10::kExchangeAnnotation, amqp10::kRoutingKeyAnnotation, amqp10::kCcAnnotation,
       amqp10::kDeathsAnnotation, amqp10::kDeathsHeader, "x-routed-by", "x-received-from",
       "x-delivery-count", "x-acquired-count", "x-opt-delivery-time"});
  return name.starts_with(amqp10::kAnnotationPrefix) && std::ranges::count(kNames, name) == 0 &&
         std::ranges::none_of(kPrefixes, [name](auto prefix) { return name.starts_with(prefix); });
}

base::Bytes WithAnnotations(const base::Bytes& content, const base::Bytes& annotations) {
  if (annotations.empty()) return content;
  const absl::StatusOr<Message> message = Message::Parse(content);
  const auto decoded = queue::DecodeAnnotations(annotations.view());
  if (!message.ok() || !decoded) return content;
  AddedAnnotations added;
  for (const auto& [name, encoded] : *decoded) {
    const std::optional<amqp10::Value> value = amqp10::Decoder(encoded).Next();
    if (value && MayConsumersAnnotate(name)) added[name] = *value;
  }
  const auto envelope = amqp10::Envelope::Parse(message->envelope(), message->body().size());
  const std::string new_envelope = envelope ? AnnotateEnvelope(*envelope, added) : "";
  const std::string properties = AnnotateProperties(*message, added);
  MessageHead head = message->head();
  head.properties = properties;
  if (!mqtt::Envelope::IsIn(head.envelope)) head.envelope = new_envelope;
  return EncodeMessage(head, base::BytesChain(message->body()));
}

}  // namespace warren::broker
