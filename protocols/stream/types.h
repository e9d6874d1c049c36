// The keys, codes and ids of the stream protocol.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace warren::broker::stream_protocol {

// A response has the key of its request; a separate bit in the frame marks it as a response.
enum class Key : uint16_t {
  kDeclarePublisher = 1,
  kPublish = 2,
  kPublishConfirm = 3,
  kPublishError = 4,
  kQueryPublisherSequence = 5,
  kDeletePublisher = 6,
  kSubscribe = 7,
  kDeliver = 8,
  kCredit = 9,
  kStoreOffset = 10,
  kQueryOffset = 11,
  kUnsubscribe = 12,
  kCreate = 13,
  kDelete = 14,
  kMetadata = 15,
  kMetadataUpdate = 16,
  kPeerProperties = 17,
  kSaslHandshake = 18,
  kSaslAuthenticate = 19,
  kTune = 20,
  kOpen = 21,
  kClose = 22,
  kHeartbeat = 23,
  kRoute = 24,
  kPartitions = 25,
  kConsumerUpdate = 26,
  kExchangeCommandVersions = 27,
  kStreamStats = 28,
  kCreateSuperStream = 29,
  kDeleteSuperStream = 30,
  kResolveOffsetSpec = 31,
};

enum class Code : uint16_t {
  kOk = 1,
  kStreamDoesNotExist = 2,
  kSubscriptionIdInUse = 3,
  kSubscriptionIdUnknown = 4,
  kStreamExists = 5,
  kStreamNotAvailable = 6,
  kSaslMechanismNotSupported = 7,
  kAuthenticationFailure = 8,
  kSaslError = 9,
  kSaslChallenge = 10,
  kSaslLoopbackOnly = 11,
  kVhostAccessRefused = 12,
  kUnknownFrame = 13,
  kFrameTooLarge = 14,
  kInternalError = 15,
  kAccessRefused = 16,
  kPreconditionFailed = 17,
  kPublisherDoesNotExist = 18,
  kNoOffset = 19,
  kSaslCannotChangeMechanism = 20,
  kSaslCannotChangeUser = 21,
};

// The first field of an offset specification. A value of 64 bits follows kOffset and kTimestamp.
enum class OffsetType : uint16_t { kNone, kFirst, kLast, kNext, kOffset, kTimestamp };

// Chosen by the sender of a request. Every value is valid, including 0.
enum class CorrelationId : uint32_t {};
enum class PublisherId : uint8_t {};
enum class SubscriptionId : uint8_t {};

// Keeps the order of the frame, and repeated keys.
template <typename Value>
using Map = std::vector<std::pair<std::string_view, Value>>;
using StringMap = Map<std::string_view>;
using Strings = std::vector<std::string_view>;

// Identifies the layout of a frame.
struct CommandId {
  Key key = {};
  bool is_response = false;
  uint16_t version = 1;
  friend bool operator==(const CommandId&, const CommandId&) = default;
};
constexpr CommandId RequestId(Key key, uint16_t version = 1) { return {key, false, version}; }
constexpr CommandId ResponseId(Key key) { return {key, true, 1}; }

// Fields with an encoding of their own.
struct Blob {  // Has a size of 32 bits, while a string has one of 16 bits.
  std::string_view bytes;
};
struct Challenge {  // A Blob at the end of a frame. Left out if it is empty.
  std::string_view bytes;
};
struct TrailingMap {  // A map at the end of a frame. Left out if it is empty.
  StringMap entries;
};

// Each command is a struct with its `kId` and a function Fields(), which passes its fields to
// `visit` in the order of the frame. The codec is derived from these. All strings are borrowed.
//
// This is the response of the requests that return only a code.
template <Key kKey>
struct PlainResponse {
  static constexpr CommandId kId = ResponseId(kKey);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.code); }
};

}  // namespace warren::broker::stream_protocol
