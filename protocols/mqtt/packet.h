// The packets of MQTT 3.1, 3.1.1 and 5. The decoded ones refer to their input.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"

namespace warren::broker::mqtt {

enum class Version : uint8_t { k31 = 3, k311 = 4, k5 = 5 };

enum class Type : uint8_t {
  kConnect = 1,
  kConnack,
  kPublish,
  kPuback,
  kPubrec,
  kPubrel,
  kPubcomp,
  kSubscribe,
  kSuback,
  kUnsubscribe,
  kUnsuback,
  kPingreq,
  kPingresp,
  kDisconnect,
  kAuth,
};

// The reason codes of version 5.
enum class Reason : uint8_t {
  kSuccess = 0x00,
  kNoSubscribers = 0x10,
  kNoSubscription = 0x11,
  kUnspecified = 0x80,
  kMalformed = 0x81,
  kProtocolError = 0x82,
  kRefusedByQueue = 0x83,
  kUnsupportedVersion = 0x84,
  kInvalidClientId = 0x85,
  kBadCredentials = 0x86,
  kNotAuthorized = 0x87,
  kUnavailable = 0x88,
  kBusy = 0x89,
  kShuttingDown = 0x8b,
  kBadAuthenticationMethod = 0x8c,
  kKeepAliveTimeout = 0x8d,
  kTakenOver = 0x8e,
  kInvalidFilter = 0x8f,
  kInvalidTopic = 0x90,
  kUnknownPacketId = 0x92,
  kReceiveMaximumExceeded = 0x93,
  kInvalidTopicAlias = 0x94,
  kTooLarge = 0x95,
  kQuotaExceeded = 0x97,
  kAdministrative = 0x98,
  kCredentialExpired = 0xa0,
};
constexpr bool IsFailure(Reason reason) { return reason >= Reason::kUnspecified; }

struct Error {
  Reason reason = Reason::kUnspecified;
  std::string text = {};
};
template <typename Packet>
using Decoded = std::variant<Packet, Error>;

enum class PropertyId : uint8_t {
  kPayloadFormat = 0x01,
  kMessageExpiry = 0x02,
  kContentType = 0x03,
  kResponseTopic = 0x08,
  kCorrelationData = 0x09,
  kSubscriptionId = 0x0b,
  kSessionExpiry = 0x11,
  kAssignedClientId = 0x12,
  kServerKeepAlive = 0x13,
  kAuthenticationMethod = 0x15,
  kAuthenticationData = 0x16,
  kRequestProblemInformation = 0x17,
  kWillDelay = 0x18,
  kRequestResponseInformation = 0x19,
  kServerReference = 0x1c,
  kReasonString = 0x1f,
  kReceiveMaximum = 0x21,
  kTopicAliasMaximum = 0x22,
  kTopicAlias = 0x23,
  kUserProperty = 0x26,
  kMaximumPacketSize = 0x27,
};

struct Property {
  PropertyId id = PropertyId::kUserProperty;
  uint32_t number = 0;
  std::string_view text = {};
  std::string_view value = {};  // Of a user property, whose name is `text`.
  std::string_view encoded = {};
};

// Encoded properties without their length. Reading ends at a malformed one.
struct Properties {
  void ForEach(absl::FunctionRef<void(const Property&)> visit) const;
  std::optional<Property> Find(PropertyId id) const;
  std::optional<uint32_t> Number(PropertyId id) const;

  std::string_view bytes = {};
};
// Requires: the id has a value of this kind, and texts have at most 65,535 bytes.
void PutNumber(PropertyId id, uint32_t number, std::string* properties);
void PutText(PropertyId id, std::string_view text, std::string* properties);
void PutUserProperty(std::string_view name, std::string_view value, std::string* properties);

struct FixedHeader {
  enum class State : uint8_t { kComplete, kIncomplete, kMalformed };
  static FixedHeader Parse(std::string_view bytes);
  Type type() const { return static_cast<Type>(first >> 4); }
  size_t PacketBytes() const { return size + body_bytes; }

  State state = State::kIncomplete;
  uint8_t first = 0;
  size_t size = 0;
  size_t body_bytes = 0;
};
size_t SizeOfSentPacket(std::string_view output);  // Returns that of the first packet.

struct Publish {
  std::string_view topic = {};  // Empty if an alias stands for it.
  uint8_t qos = 0;
  bool retains = false;
  uint16_t id = 0;
  Properties properties = {};
  std::string_view payload = {};
};

struct Connect {
  Version version = Version::k311;
  bool is_clean = false;
  uint16_t keep_alive_seconds = 0;
  Properties properties = {};
  std::string_view client_id = {};
  std::optional<Publish> will = {};
  std::optional<std::string_view> user = {};
  std::optional<std::string_view> password = {};
};

struct SubscriptionOptions {
  enum class Retained : uint8_t { kAlways, kIfNew, kNever };
  uint8_t qos = 0;
  bool no_local = false;
  bool keeps_retain_flag = false;
  Retained retained = Retained::kAlways;
  uint32_t id = 0;  // 0: none.
  friend bool operator==(const SubscriptionOptions&, const SubscriptionOptions&) = default;
};
inline constexpr uint32_t kSubscriptionIdMax = 268'435'455;

// SUBSCRIBE or UNSUBSCRIBE. Next() decodes one filter at a time, because there may be millions.
struct FilterList {
  struct Entry {
    std::string_view filter;
    SubscriptionOptions options = {};
  };
  std::optional<Entry> Next();

  uint16_t id = 0;
  bool has_options = false;
  uint32_t subscription_id = 0;
  std::string_view rest = {};
};

// PUBACK, PUBREC, PUBREL, PUBCOMP, or DISCONNECT, which has no id.
struct Acknowledgement {
  uint16_t id = 0;
  Reason reason = Reason::kSuccess;
  Properties properties = {};
};

// Sets `version` as soon as it is known, so that an error can be answered in it.
Decoded<Connect> DecodeConnect(std::string_view body, Version* version);
Decoded<Publish> DecodePublish(uint8_t first, std::string_view body, Version version);
Decoded<FilterList> DecodeFilters(Type type, std::string_view body, Version version);
Decoded<Acknowledgement> DecodeAcknowledgement(Type type, std::string_view body, Version version);
bool HasValidFlags(uint8_t first, Version version);

// Builds a packet without its payload.
class PacketWriter {
 public:
  explicit PacketWriter(Type type, uint8_t flags = 0);
  PacketWriter& Byte(uint8_t value);
  PacketWriter& Code(Reason reason) { return Byte(static_cast<uint8_t>(reason)); }
  PacketWriter& Short(uint16_t value);
  PacketWriter& Text(std::string_view text);
  PacketWriter& WithProperties(Version version, std::string_view properties = {});  // Only in 5.
  // Returns all bytes before the payload. The size must fit the remaining length; see SizeWith().
  std::string Finish(size_t payload_bytes = 0) const;
  size_t SizeWith(size_t payload_bytes) const;

 private:
  uint8_t first_;
  std::string body_;
};
inline constexpr uint32_t kPacketBytesMax = 268'435'455 + 5;

}  // namespace warren::broker::mqtt
