// Fuzz target: values and messages of AMQP 1.0, and the conversion from and to AMQP 0-9-1. Each
// input is used in three ways: as values, as a stored message, and as properties of AMQP 0-9-1.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "amqp/properties.h"
#include "base/check.h"
#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/amqp10/sections.h"
#include "formats/amqp10/value.h"
#include "formats/amqp10/writer.h"

namespace warren::amqp10 {
namespace {

// Writes the value without descriptors, with lists for arrays, and integers in their widest type.
// Counts the values that it visits.
void Rewrite(const Value& value, Writer* writer, size_t* visited) {
  ++*visited;
  WARREN_CHECK(!value.Descriptor().is_described());
  WARREN_CHECK(value.Undescribed().type() == value.type());
  if (value.is_null()) return writer->Null();
  if (const auto flag = value.AsBool()) return writer->Bool(*flag);
  if (const auto number = value.AsUnsigned()) return writer->Ulong(*number);
  if (const auto number = value.AsSigned()) return writer->Long(*number);
  if (const auto bytes = value.AsBytes()) return writer->Binary(*bytes);
  if (!HasCount(WideCode(value.type()))) return writer->Opaque(value.type(), value.data());
  const Writer::Open open = value.type() == Type::kMap ? writer->BeginMap() : writer->BeginList();
  for (Elements elements = value.elements(); !elements.AtEnd();) {
    Rewrite(elements.Next(), writer, visited);
  }
  writer->End(open);
}

std::string RewriteAll(std::string_view input) {
  std::string out;
  Writer writer(&out);
  size_t visited = 0;
  Decoder decoder(input);
  while (const std::optional<Value> value = decoder.Next()) {
    HasValidText(*value);
    Rewrite(*value, &writer, &visited);
  }
  WARREN_CHECK(visited <= kEmptyElementsMax + 2 * input.size());
  return out;
}

// For any stored bytes, a consumer gets valid properties within its limit, and the offset.
Amqp091Message CheckDelivery(const base::Bytes& stored, ToAmqp091* converter) {
  constexpr uint32_t kLimit = ToAmqp091::kPropertiesBytesMin;
  Amqp091Message message =
      converter->Convert(stored, {.stream_offset = 7, .properties_bytes_max = kLimit});
  WARREN_CHECK(message.properties.size() <= kLimit && message.body.size() <= stored.size());
  const auto properties = amqp::PropertiesView::Parse(message.properties);
  WARREN_CHECK(properties.ok() && properties->headers() && properties->headers()->IsValid());
  WARREN_CHECK(properties->headers()->Find("x-stream-offset") == amqp::Value(int64_t{7}));
  return message;
}

// Any published message becomes valid sections, from which names and body come back.
void CheckPublishing(std::string_view encoded_properties, const base::Bytes& body) {
  const auto properties = amqp::PropertiesView::Parse(encoded_properties);
  if (!properties.ok()) return;
  FromAmqp091 from;
  std::string converted(from.Convert("e", "k", *properties, base::BytesChain(body)));
  const base::Bytes stored = base::Bytes::Copy(converted.append(body.view()));
  Sections sections;
  WARREN_CHECK(Sections::Parse(stored.view(), &sections) == SectionsFault::kNone);
  WARREN_CHECK(Properties::Of(sections.properties).user_id.AsBytes() == properties->user_id());

  ToAmqp091 to;
  const Amqp091Message message = CheckDelivery(stored, &to);
  WARREN_CHECK(message.exchange == "e" && message.routing_key == "k");
  WARREN_CHECK(message.body == body || properties->Text(amqp::Property::kType) == "amqp-1.0");
}

void CheckInput(std::string_view input) {
  const std::string rewritten = RewriteAll(input);
  WARREN_CHECK(RewriteAll(rewritten) == rewritten);

  const base::Bytes bytes = base::Bytes::Copy(input);
  ToAmqp091 converter;
  const Amqp091Message message = CheckDelivery(bytes, &converter);
  CheckPublishing(message.properties, message.body);
  CheckPublishing(input, bytes);
}

}  // namespace
}  // namespace warren::amqp10

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  warren::amqp10::CheckInput(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
