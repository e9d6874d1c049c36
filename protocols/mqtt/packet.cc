#include "protocols/mqtt/packet.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/str_cat.h"

#include "amqp/wire.h"
#include "base/coding.h"
#include "broker/messages/mqtt_topic.h"

namespace warren::broker::mqtt {
namespace {

enum class Encoding : uint8_t { kFlag, kShort, kLong, kVarint, kText, kBinary, kPair };

// Where a client may send a property.
constexpr uint8_t kInConnect = 1;
constexpr uint8_t kInWill = 2;
constexpr uint8_t kInPublish = 4;
constexpr uint8_t kInAcknowledgement = 8;
constexpr uint8_t kInSubscribe = 16;
constexpr uint8_t kInUnsubscribe = 32;
constexpr uint8_t kInDisconnect = 64;
constexpr uint8_t kInMessage = kInWill | kInPublish;

struct PropertyRule {
  PropertyId id;
  Encoding encoding;
  uint8_t places;
  bool may_be_zero = true;
};
constexpr auto kPropertyRules = std::to_array<PropertyRule>({
    {PropertyId::kUserProperty, Encoding::kPair, 0xff},
    {PropertyId::kPayloadFormat, Encoding::kFlag, kInMessage},
    {PropertyId::kMessageExpiry, Encoding::kLong, kInMessage},
    {PropertyId::kContentType, Encoding::kText, kInMessage},
    {PropertyId::kResponseTopic, Encoding::kText, kInMessage},
    {PropertyId::kCorrelationData, Encoding::kBinary, kInMessage},
    {PropertyId::kTopicAlias, Encoding::kShort, kInPublish},
    {PropertyId::kSubscriptionId, Encoding::kVarint, kInSubscribe, false},
    {PropertyId::kSessionExpiry, Encoding::kLong, kInConnect | kInDisconnect},
    {PropertyId::kAssignedClientId, Encoding::kText, 0},
    {PropertyId::kServerKeepAlive, Encoding::kShort, 0},
    {PropertyId::kAuthenticationMethod, Encoding::kText, kInConnect},
    {PropertyId::kAuthenticationData, Encoding::kBinary, kInConnect},
    {PropertyId::kRequestProblemInformation, Encoding::kFlag, kInConnect},
    {PropertyId::kWillDelay, Encoding::kLong, kInWill},
    {PropertyId::kRequestResponseInformation, Encoding::kFlag, kInConnect},
    {PropertyId::kServerReference, Encoding::kText, kInDisconnect},
    {PropertyId::kReasonString, Encoding::kText, kInAcknowledgement | kInDisconnect},
    {PropertyId::kReceiveMaximum, Encoding::kShort, kInConnect, false},
    {PropertyId::kTopicAliasMaximum, Encoding::kShort, kInConnect},
    {PropertyId::kMaximumPacketSize, Encoding::kLong, kInConnect, false},
});

const PropertyRule* FindRule(PropertyId id) {
  const auto* const found = std::ranges::find(kPropertyRules, id, &PropertyRule::id);
  return found == kPropertyRules.end() ? nullptr : found;
}

void PutShort(uint16_t value, std::string* out) { amqp::PutInteger(amqp::ExtendBy(out, 2), value); }

void PutString(std::string_view text, std::string* out) {
  PutShort(static_cast<uint16_t>(text.size()), out);
  *out += text;
}

// After the first error, the values mean nothing.
class PacketReader {
 public:
  explicit PacketReader(std::string_view bytes) : reader_(bytes) {}

  uint8_t Byte() { return reader_.Octet(); }
  uint16_t Short() { return reader_.Short(); }
  std::string_view Binary() { return reader_.View(reader_.Short()); }
  std::string_view Text() { return Checked(Binary()); }
  std::string_view Rest() { return reader_.View(rest().size()); }
  uint16_t PacketId() {
    const uint16_t id = Short();
    Expect(id != 0, Reason::kProtocolError, "the packet identifier is 0");
    return id;
  }
  uint32_t Varint() {
    uint32_t value = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      const uint8_t byte = Byte();
      value |= (byte & 0x7fU) << shift;
      if (byte < 0x80) return value;
    }
    Expect(false, Reason::kMalformed, "a number has more than four bytes");
    return 0;
  }

  // Returns nullopt at the end, and after an error. Does not check the texts.
  std::optional<Property> NextProperty() {
    if (rest().empty() || !ok()) return std::nullopt;
    const std::string_view start = rest();
    Property property{.id = static_cast<PropertyId>(Byte())};
    const PropertyRule* const rule = FindRule(property.id);
    if (!Expect(rule != nullptr, Reason::kMalformed, "a property is unknown")) return std::nullopt;
    switch (rule->encoding) {
      case Encoding::kFlag:
        property.number = Byte();
        break;
      case Encoding::kShort:
        property.number = Short();
        break;
      case Encoding::kLong:
        property.number = reader_.Long();
        break;
      case Encoding::kVarint:
        property.number = Varint();
        break;
      case Encoding::kText:
      case Encoding::kBinary:
        property.text = Binary();
        break;
      case Encoding::kPair:
        property.text = Binary();
        property.value = Binary();
    }
    property.encoded = start.substr(0, start.size() - rest().size());
    return ok() ? std::optional(property) : std::nullopt;
  }

  Properties PropertiesIn(uint8_t place, Version version) {
    if (version != Version::k5) return {};
    const Properties properties{reader_.View(Varint())};
    PacketReader list(properties.bytes);
    uint64_t seen = 0;
    while (const std::optional<Property> each = list.NextProperty()) {
      const uint64_t bit = uint64_t{1} << static_cast<uint8_t>(each->id);
      Expect((seen & bit) == 0, Reason::kProtocolError, "a property is repeated");
      if (each->id != PropertyId::kUserProperty) seen |= bit;
      CheckProperty(*each, place);
    }
    Expect(list.ok(), Reason::kMalformed, "a property is unknown or truncated");
    return properties;
  }

  bool Expect(bool condition, Reason reason, const char* otherwise) {
    if (!condition && ok()) error_ = Error{reason, otherwise};
    return condition;
  }
  bool ok() const { return !error_ && reader_.ok(); }
  std::string_view rest() const { return reader_.rest(); }
  template <typename Packet>
  Decoded<Packet> Finish(Packet packet) {
    Expect(rest().empty(), Reason::kMalformed, "the packet is longer than its content");
    if (ok()) return packet;
    return error_.value_or(Error{Reason::kMalformed, "the packet is truncated"});
  }

 private:
  std::string_view Checked(std::string_view text) {
    Expect(IsValidText(text), Reason::kMalformed,
           "a text is not UTF-8, or has a control character");
    return text;
  }
  void CheckProperty(const Property& property, uint8_t place) {
    const PropertyRule& rule = *FindRule(property.id);
    Expect((rule.places & place) != 0,
           property.id == PropertyId::kSubscriptionId ? Reason::kProtocolError : Reason::kMalformed,
           "a property does not belong in this packet");
    Expect((rule.may_be_zero || property.number != 0) &&
               (rule.encoding != Encoding::kFlag || property.number <= 1),
           Reason::kProtocolError, "a property has a forbidden value");
    if (rule.encoding != Encoding::kBinary) Checked(property.text);
    Checked(property.value);
    Expect(property.id != PropertyId::kResponseTopic || IsValidTopic(property.text),
           Reason::kProtocolError, "the response topic is empty or has a wildcard");
  }

  amqp::WireReader reader_;
  std::optional<Error> error_;
};

}  // namespace

// ---- Properties

void Properties::ForEach(absl::FunctionRef<void(const Property&)> visit) const {
  PacketReader reader(bytes);
  while (const std::optional<Property> each = reader.NextProperty()) visit(*each);
}

std::optional<Property> Properties::Find(PropertyId id) const {
  PacketReader reader(bytes);
  std::optional<Property> each = reader.NextProperty();
  while (each && each->id != id) each = reader.NextProperty();
  return each;
}

std::optional<uint32_t> Properties::Number(PropertyId id) const {
  const std::optional<Property> found = Find(id);
  return found ? std::optional(found->number) : std::nullopt;
}

void PutNumber(PropertyId id, uint32_t number, std::string* properties) {
  *properties += static_cast<char>(id);
  const Encoding encoding = FindRule(id)->encoding;
  if (encoding == Encoding::kShort) return PutShort(static_cast<uint16_t>(number), properties);
  if (encoding != Encoding::kLong) return base::PutVarint64(properties, number);
  amqp::PutInteger(amqp::ExtendBy(properties, sizeof(number)), number);
}

void PutText(PropertyId id, std::string_view text, std::string* properties) {
  *properties += static_cast<char>(id);
  PutString(text, properties);
}

void PutUserProperty(std::string_view name, std::string_view value, std::string* properties) {
  PutText(PropertyId::kUserProperty, name, properties);
  PutString(value, properties);
}

// ---- Decoding

FixedHeader FixedHeader::Parse(std::string_view bytes) {
  constexpr size_t kSizeMax = 5;
  FixedHeader header;
  for (size_t at = 1; at < std::min(bytes.size(), kSizeMax); ++at) {
    const auto byte = static_cast<uint8_t>(bytes[at]);
    header.body_bytes |= size_t{byte & 0x7fU} << (7 * (at - 1));
    if (byte >= 0x80) continue;
    return {State::kComplete, static_cast<uint8_t>(bytes[0]), at + 1, header.body_bytes};
  }
  return {.state = bytes.size() < kSizeMax ? State::kIncomplete : State::kMalformed};
}

size_t SizeOfSentPacket(std::string_view output) {
  return FixedHeader::Parse(output).PacketBytes();
}

bool HasValidFlags(uint8_t first, Version version) {
  const auto type = static_cast<Type>(first >> 4);
  if (type == Type::kPublish) return true;
  const bool has_qos =
      type == Type::kPubrel || type == Type::kSubscribe || type == Type::kUnsubscribe;
  const uint8_t checked = version == Version::k31 && has_qos ? 0x07 : 0x0f;  // 3.1 has DUP there.
  return (first & checked) == (has_qos ? 2 : 0);
}

Decoded<Connect> DecodeConnect(std::string_view body, Version* version) {
  PacketReader reader(body);
  const std::string_view name = reader.Binary();
  const uint8_t level = reader.Byte();
  if (name != "MQTT" && name != "MQIsdp")
    return Error{Reason::kMalformed, "the protocol is not MQTT"};
  if (name == "MQTT" ? level != 4 && level != 5 : level != 3)
    return Error{Reason::kUnsupportedVersion,
                 absl::StrCat("protocol level ", level, " is unknown")};
  *version = static_cast<Version>(level);
  const uint8_t flags = reader.Byte();
  Connect connect{.version = *version,
                  .is_clean = (flags & 0x02) != 0,
                  .keep_alive_seconds = reader.Short(),
                  .properties = reader.PropertiesIn(kInConnect, *version),
                  .client_id = reader.Text()};
  const bool has_will = (flags & 0x04) != 0;
  reader.Expect((flags & 0x01) == 0 && (flags & 0x18) != 0x18 && (has_will || (flags & 0x38) == 0),
                Reason::kMalformed, "the flags are invalid");
  if (has_will) {
    Publish& will = connect.will.emplace();
    will.qos = (flags >> 3) & 3;
    will.retains = (flags & 0x20) != 0;
    will.properties = reader.PropertiesIn(kInWill, *version);
    will.topic = reader.Text();
    will.payload = reader.Binary();
    reader.Expect(IsValidTopic(will.topic), Reason::kInvalidTopic,
                  "the will's topic is empty or has a wildcard");
  }
  if ((flags & 0x80) != 0) connect.user = reader.Text();
  if ((flags & 0x40) != 0) connect.password = reader.Binary();
  return reader.Finish(connect);
}

Decoded<Publish> DecodePublish(uint8_t first, std::string_view body, Version version) {
  PacketReader reader(body);
  Publish publish{.topic = reader.Text(),
                  .qos = static_cast<uint8_t>((first >> 1) & 3),
                  .retains = (first & 1) != 0};
  reader.Expect(publish.qos != 3 && (first & 0x0e) != 0x08, Reason::kMalformed,
                "the flags are invalid");
  if (publish.qos > 0) publish.id = reader.PacketId();
  publish.properties = reader.PropertiesIn(kInPublish, version);
  if (publish.topic.empty()) {
    reader.Expect(publish.properties.Find(PropertyId::kTopicAlias).has_value(),
                  Reason::kProtocolError, "the topic is empty");
  } else {
    reader.Expect(IsValidTopic(publish.topic), Reason::kInvalidTopic, "the topic has a wildcard");
  }
  publish.payload = reader.Rest();
  return reader.Finish(publish);
}

Decoded<FilterList> DecodeFilters(Type type, std::string_view body, Version version) {
  PacketReader reader(body);
  FilterList list{.id = reader.PacketId(), .has_options = type == Type::kSubscribe};
  const Properties properties =
      reader.PropertiesIn(list.has_options ? kInSubscribe : kInUnsubscribe, version);
  list.subscription_id = properties.Number(PropertyId::kSubscriptionId).value_or(0);
  list.rest = reader.rest();
  reader.Expect(!list.rest.empty(), Reason::kProtocolError, "the packet has no filter");
  while (reader.ok() && !reader.rest().empty()) {
    const std::string_view filter = reader.Text();
    const uint8_t options = list.has_options ? reader.Byte() : 0;
    reader.Expect((options & (version == Version::k5 ? 0xc0 : 0xfc)) == 0, Reason::kMalformed,
                  "an option is unknown");
    reader.Expect((options & 0x03) != 0x03 && (options & 0x30) != 0x30, Reason::kProtocolError,
                  "an option is invalid");
    reader.Expect((options & 0x04) == 0 || !filter.starts_with("$share/"), Reason::kProtocolError,
                  "a shared subscription has the option No Local");
  }
  return reader.Finish(list);
}

std::optional<FilterList::Entry> FilterList::Next() {
  if (rest.empty()) return std::nullopt;
  PacketReader reader(rest);
  const std::string_view filter = reader.Binary();
  const uint8_t bits = has_options ? reader.Byte() : 0;
  rest = reader.rest();
  return Entry{.filter = filter,
               .options = {.qos = static_cast<uint8_t>(bits & 3),
                           .no_local = (bits & 4) != 0,
                           .keeps_retain_flag = (bits & 8) != 0,
                           .retained = static_cast<SubscriptionOptions::Retained>(bits >> 4),
                           .id = subscription_id}};
}

Decoded<Acknowledgement> DecodeAcknowledgement(Type type, std::string_view body, Version version) {
  PacketReader reader(body);
  Acknowledgement packet;
  if (type != Type::kDisconnect) packet.id = reader.PacketId();
  if (version == Version::k5 && !reader.rest().empty())
    packet.reason = static_cast<Reason>(reader.Byte());
  if (!reader.rest().empty())
    packet.properties = reader.PropertiesIn(
        type == Type::kDisconnect ? kInDisconnect : kInAcknowledgement, version);
  return reader.Finish(packet);
}

// ---- Encoding

PacketWriter::PacketWriter(Type type, uint8_t flags)
    : first_(static_cast<uint8_t>(static_cast<uint8_t>(type) << 4 | flags)) {}

PacketWriter& PacketWriter::Byte(uint8_t value) {
  body_ += static_cast<char>(value);
  return *this;
}

PacketWriter& PacketWriter::Short(uint16_t value) {
  PutShort(value, &body_);
  return *this;
}

PacketWriter& PacketWriter::Text(std::string_view text) {
  PutString(text, &body_);
  return *this;
}

PacketWriter& PacketWriter::WithProperties(Version version, std::string_view properties) {
  if (version == Version::k5) base::PutLengthPrefixed(&body_, properties);
  return *this;
}

size_t PacketWriter::SizeWith(size_t payload_bytes) const {
  const size_t remaining = body_.size() + payload_bytes;
  return 1 + base::Varint64Size(remaining) + remaining;
}

std::string PacketWriter::Finish(size_t payload_bytes) const {
  std::string packet(1, static_cast<char>(first_));
  base::PutVarint64(&packet, body_.size() + payload_bytes);
  packet += body_;
  return packet;
}

}  // namespace warren::broker::mqtt
