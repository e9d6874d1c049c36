// The commands of consumers.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "formats/stream/chunk.h"
#include "formats/stream/offset_spec.h"
#include "formats/stream/types.h"
#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

struct Subscribe {
  static constexpr CommandId kId = RequestId(Key::kSubscribe);
  CorrelationId correlation_id = {};
  SubscriptionId subscription_id = {};
  std::string_view stream = {};
  stream::OffsetSpec start = stream::NamedOffset::kNext;
  uint16_t credit = 0;  // Chunks.
  TrailingMap properties = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.subscription_id, self.stream, self.start, self.credit,
          self.properties);
  }
};
using SubscribeResponse = PlainResponse<Key::kSubscribe>;

struct Unsubscribe {
  static constexpr CommandId kId = RequestId(Key::kUnsubscribe);
  CorrelationId correlation_id = {};
  SubscriptionId subscription_id = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.subscription_id); }
};
using UnsubscribeResponse = PlainResponse<Key::kUnsubscribe>;

// A frame contains neither the filter nor the trailer of a chunk, even if the header states their
// sizes. Decoding does not check stream::IsIntact().
struct DeliveredChunk {
  stream::ChunkHeader header = {};
  std::string_view data = {};  // Has header.data_bytes bytes.
};
struct Deliver {
  static constexpr CommandId kId = RequestId(Key::kDeliver);
  SubscriptionId subscription_id = {};
  DeliveredChunk chunk = {};
  static void Fields(auto& self, auto& visit) { visit(self.subscription_id, self.chunk); }
};
// Only for clients that have listed this version in ExchangeCommandVersions.
struct DeliverV2 {
  static constexpr CommandId kId = RequestId(Key::kDeliver, 2);
  SubscriptionId subscription_id = {};
  stream::Offset committed_chunk_id = {};
  DeliveredChunk chunk = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.subscription_id, self.committed_chunk_id, self.chunk);
  }
};

struct Credit {
  static constexpr CommandId kId = RequestId(Key::kCredit);
  SubscriptionId subscription_id = {};
  uint16_t credit = 0;  // Additional chunks.
  static void Fields(auto& self, auto& visit) { visit(self.subscription_id, self.credit); }
};
// Sent only if Credit has failed.
struct CreditResponse {
  static constexpr CommandId kId = ResponseId(Key::kCredit);
  Code code = Code::kSubscriptionIdUnknown;
  SubscriptionId subscription_id = {};
  static void Fields(auto& self, auto& visit) { visit(self.code, self.subscription_id); }
};

// Has no response, even if it fails.
struct StoreOffset {
  static constexpr CommandId kId = RequestId(Key::kStoreOffset);
  std::string_view reference = {};
  std::string_view stream = {};
  stream::Offset offset = {};
  static void Fields(auto& self, auto& visit) { visit(self.reference, self.stream, self.offset); }
};

struct QueryOffset {
  static constexpr CommandId kId = RequestId(Key::kQueryOffset);
  CorrelationId correlation_id = {};
  std::string_view reference = {};
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.reference, self.stream);
  }
};
struct QueryOffsetResponse {
  static constexpr CommandId kId = ResponseId(Key::kQueryOffset);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  stream::Offset offset = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.offset);
  }
};

struct ResolveOffsetSpec {
  static constexpr CommandId kId = RequestId(Key::kResolveOffsetSpec);
  CorrelationId correlation_id = {};
  std::string_view stream = {};
  stream::OffsetSpec spec = stream::NamedOffset::kNext;
  StringMap properties = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.stream, self.spec, self.properties);
  }
};
struct ResolveOffsetSpecResponse {
  static constexpr CommandId kId = ResponseId(Key::kResolveOffsetSpec);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  stream::OffsetSpec offset = stream::Offset();  // Always holds an Offset.
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.offset);
  }
};

// The server sends this request to the members of a group with a single active consumer.
struct ConsumerUpdate {
  static constexpr CommandId kId = RequestId(Key::kConsumerUpdate);
  CorrelationId correlation_id = {};
  SubscriptionId subscription_id = {};
  bool is_active = false;
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.subscription_id, self.is_active);
  }
};
struct ConsumerUpdateResponse {
  static constexpr CommandId kId = ResponseId(Key::kConsumerUpdate);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  std::optional<stream::OffsetSpec> start = {};  // If not set, the start of Subscribe applies.
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.code, self.start); }
};

}  // namespace warren::broker::stream_protocol
