#include "formats/amqp10/conversion/envelope.h"

#include <utility>

#include "base/coding.h"
#include "formats/amqp10/writer.h"

namespace warren::amqp10 {
namespace {

constexpr char kFormat = 1;  // Envelopes of other protocols begin with other values.

}  // namespace

void Envelope::Encode(std::string_view message, const Sections& sections, uint64_t arrived_ms,
                      std::string* out) {
  std::string part;
  out->assign(1, kFormat);
  base::PutVarint64(out, arrived_ms);
  if (!sections.message_annotations.is_null()) Writer(&part).Copy(sections.message_annotations);
  base::PutLengthPrefixed(out, part);
  base::PutLengthPrefixed(out,
                          sections.bare.substr(0, sections.bare.size() - sections.body.size()));
  part.clear();
  Decoder decoder(sections.body_kind == Section::kData ? sections.body : std::string_view());
  while (!decoder.AtEnd()) {
    const char* const begin = decoder.rest().data();
    const std::string_view content = decoder.Next()->data();
    base::PutLengthPrefixed(&part, std::string_view(begin, content.data()));
    base::PutVarint64(&part, content.size());
  }
  base::PutLengthPrefixed(out, part);
  out->append(sections.body.data() + sections.body.size(), message.data() + message.size());
}

std::optional<Envelope> Envelope::Parse(std::string_view bytes, size_t body_size) {
  if (!bytes.starts_with(kFormat)) return std::nullopt;
  base::Reader reader(bytes.substr(1));
  const std::optional<uint64_t> arrived_ms = reader.Varint64();
  const std::optional<std::string_view> annotations = reader.LengthPrefixed();
  const std::optional<std::string_view> head = reader.LengthPrefixed();
  const std::optional<std::string_view> framing = reader.LengthPrefixed();
  if (!arrived_ms || !annotations || !head || !framing) return std::nullopt;
  for (base::Reader sections(*framing); !sections.AtEnd();) {
    const std::optional<uint64_t> size =
        sections.LengthPrefixed() ? sections.Varint64() : std::nullopt;
    if (!size || *size > body_size) return std::nullopt;
    body_size -= *size;
  }
  if (!framing->empty() && body_size > 0) return std::nullopt;
  return Envelope{*arrived_ms, *annotations, *head, *framing,
                  bytes.substr(bytes.size() - reader.remaining())};
}

std::string Envelope::Encode() const {
  std::string out(1, kFormat);
  base::PutVarint64(&out, arrived_ms);
  for (const std::string_view part : {annotations, head, framing})
    base::PutLengthPrefixed(&out, part);
  return out.append(footer);
}

std::string_view Envelope::FirstPrefix() const {
  return base::Reader(framing).LengthPrefixed().value_or("");
}

base::BytesChain Envelope::AfterFirstPrefix(base::BytesChain body) const {
  base::Reader sections(framing);
  size_t at = sections.LengthPrefixed() ? sections.Varint64().value_or(0) : 0;
  if (!framing.empty() && !sections.AtEnd()) {
    const base::Bytes content = body.Flatten();
    base::BytesBuilder joined(content.size() + framing.size());
    joined.Append(content.view().substr(0, at));
    while (const std::optional<std::string_view> prefix = sections.LengthPrefixed()) {
      const size_t size = sections.Varint64().value_or(0);
      joined.Append(*prefix);
      joined.Append(content.view().substr(std::exchange(at, at + size), size));
    }
    body = base::BytesChain(joined.Freeze());
  }
  if (!footer.empty()) body.Append(base::Bytes::Copy(footer));
  return body;
}

}  // namespace warren::amqp10
