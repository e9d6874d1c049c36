// The commands that create, delete and describe streams and super streams.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "protocols/stream/types.h"

namespace warren::broker::stream_protocol {

struct Create {
  static constexpr CommandId kId = RequestId(Key::kCreate);
  CorrelationId correlation_id = {};
  std::string_view stream = {};
  StringMap arguments = {};  // The names have no "x-".
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.stream, self.arguments);
  }
};
using CreateResponse = PlainResponse<Key::kCreate>;

struct Delete {
  static constexpr CommandId kId = RequestId(Key::kDelete);
  CorrelationId correlation_id = {};
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.stream); }
};
using DeleteResponse = PlainResponse<Key::kDelete>;

struct StreamStats {
  static constexpr CommandId kId = RequestId(Key::kStreamStats);
  CorrelationId correlation_id = {};
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.stream); }
};
struct StreamStatsResponse {
  static constexpr CommandId kId = ResponseId(Key::kStreamStats);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  Map<int64_t> statistics = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.statistics);
  }
};

// Identifies a node within one MetadataResponse.
enum class NodeReference : uint16_t { kNone = 0xffff };
struct NodeMetadata {
  NodeReference reference = {};
  std::string_view host = {};
  uint32_t port = 0;
  static void Fields(auto& self, auto& visit) { visit(self.reference, self.host, self.port); }
};
struct StreamMetadata {
  std::string_view stream = {};
  Code code = Code::kOk;
  NodeReference leader = NodeReference::kNone;
  std::vector<NodeReference> replicas = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.stream, self.code, self.leader, self.replicas);
  }
};
struct Metadata {
  static constexpr CommandId kId = RequestId(Key::kMetadata);
  CorrelationId correlation_id = {};
  Strings streams = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.streams); }
};
struct MetadataResponse {
  static constexpr CommandId kId = ResponseId(Key::kMetadata);
  CorrelationId correlation_id = {};
  std::vector<NodeMetadata> nodes = {};
  std::vector<StreamMetadata> streams = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.nodes, self.streams);
  }
};

// The server has ended the connection's publishers and subscriptions of the stream.
struct MetadataUpdate {
  static constexpr CommandId kId = RequestId(Key::kMetadataUpdate);
  Code code = Code::kStreamNotAvailable;
  std::string_view stream = {};
  static void Fields(auto& self, auto& visit) { visit(self.code, self.stream); }
};

struct CreateSuperStream {
  static constexpr CommandId kId = RequestId(Key::kCreateSuperStream);
  CorrelationId correlation_id = {};
  std::string_view super_stream = {};
  Strings partitions = {};
  Strings binding_keys = {};
  StringMap arguments = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.super_stream, self.partitions, self.binding_keys,
          self.arguments);
  }
};
using CreateSuperStreamResponse = PlainResponse<Key::kCreateSuperStream>;

struct DeleteSuperStream {
  static constexpr CommandId kId = RequestId(Key::kDeleteSuperStream);
  CorrelationId correlation_id = {};
  std::string_view super_stream = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.super_stream); }
};
using DeleteSuperStreamResponse = PlainResponse<Key::kDeleteSuperStream>;

struct Route {
  static constexpr CommandId kId = RequestId(Key::kRoute);
  CorrelationId correlation_id = {};
  std::string_view routing_key = {};
  std::string_view super_stream = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.routing_key, self.super_stream);
  }
};
struct RouteResponse {
  static constexpr CommandId kId = ResponseId(Key::kRoute);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  Strings streams = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.streams);
  }
};

struct Partitions {
  static constexpr CommandId kId = RequestId(Key::kPartitions);
  CorrelationId correlation_id = {};
  std::string_view super_stream = {};
  static void Fields(auto& self, auto& visit) { visit(self.correlation_id, self.super_stream); }
};
struct PartitionsResponse {
  static constexpr CommandId kId = ResponseId(Key::kPartitions);
  CorrelationId correlation_id = {};
  Code code = Code::kOk;
  Strings streams = {};
  static void Fields(auto& self, auto& visit) {
    visit(self.correlation_id, self.code, self.streams);
  }
};

}  // namespace warren::broker::stream_protocol
